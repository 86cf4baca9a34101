// Generates docs/reference/logs.md. The fields come from the compiler, which is another process.
import { expect, it } from "vitest";
import { LOG_LINES } from "../../../src/daemon/logging/log-lines.ts";
import { declarations } from "../../promises/declarations.ts";
import { LOG_NOTES } from "./log-notes.ts";
import { code, expectPage, table } from "./page.ts";

const LINES = Object.entries(LOG_LINES).toSorted(([, a], [, b]) => a.text.localeCompare(b.text, "en"));
const LEVELS = {
	error: "something failed on this node",
	warn: "a peer misbehaved, or something needs your attention",
	info: "the node's state changed",
	debug: "individual messages and other details",
};

it("every note belongs to exactly one line", () => {
	const notes = Object.values(LOG_NOTES);
	expect(notes.filter((note, index) => notes.indexOf(note) !== index)).toEqual([]);
	expect(Object.keys(LOG_NOTES).filter((event) => !(event in LOG_LINES))).toEqual([]);
});

it("the reference has every log line, with its fields", async () => {
	const paths = Object.keys(declarations());
	const entryOf = ([event, { text, sentence }]: (typeof LINES)[number]): string[] => {
		const pattern = new RegExp(`^events\\.${event}(?:<\\w+>)?\\.(\\w+)$`);
		const fields = new Set(paths.flatMap((path) => pattern.exec(path)?.[1] ?? []));
		const template = typeof sentence === "string" ? sentence : sentence((field) => `{${field}}`).replace("NaN", "…");
		const eventName = event === text.replaceAll(" ", "-") ? "" : ` (${code(event)})`;
		const meaning = [`*${template.replaceAll(/[[\]]/g, "").replaceAll("*", "\\*")}*`, LOG_NOTES[event]]
			.filter(Boolean)
			.join("<br>");
		return [code(text) + eventName, [...fields].map(code).join(", "), meaning];
	};
	await expectPage("logs", [
		"# Log lines",
		"Every line of [the JSON log](../running/monitoring.md) has pino's `level`, `time`, `pid`, `hostname` and `msg`, and a node's lines have its id as `node`. Each field has one type. The messages and their fields are stable across versions, and [the glossary](glossary.md) explains their terms. A terminal shows the sentence in italics instead, and omits or adapts the parts that do not apply. [The library](library.md) emits the same fields as an event, whose name is the `msg` with hyphens for spaces, unless another follows in parentheses.",
		"If stderr goes to the same file as the log, whatever is printed there becomes the field `text` of a `stderr` line. A cluster then logs `dashboard listening` and `visitors listening` with a `url`, and `node spawned` with `node_pid` and the log `file`.",
		"## fatal: the process exits",
		table(
			["msg", "fields", "meaning"],
			[
				["`cannot run`", "`reason`", "the node or the cluster could not start, or had to stop"],
				["`crashed`", "`err`", "a bug; `err.stack` has the stack trace"],
			],
		),
		...Object.entries(LEVELS).flatMap(([level, meaning]) => [
			`## ${level}: ${meaning}`,
			table(["msg", "fields", "meaning"], LINES.filter(([, line]) => line.level === level).map(entryOf)),
		]),
	]);
});

it("no log field has two types, or a name that pino uses", () => {
	const typesByField = new Map<string, Set<string>>();
	for (const [path, declaration] of Object.entries(declarations())) {
		const field = /^events\.[\w-]+(?:<[\w-]+>)?\.(.+)$/.exec(path)?.[1];
		if (field === undefined) continue;
		const types = declaration
			.replace("gives ", "")
			.split(" | ")
			.filter((type) => type !== "null" && type !== "undefined")
			.map((type) => type.replace(/^".*"$/, "string").replace(/^(true|false)$/, "boolean"));
		typesByField.set(field, new Set([...(typesByField.get(field) ?? []), ...types]));
	}
	expect([...typesByField].filter(([, types]) => types.size > 1).map(([field]) => field)).toEqual([]);

	const reserved = ["level", "time", "pid", "hostname", "name", "msg", "v", "node"];
	expect(reserved.filter((field) => typesByField.has(field))).toEqual([]);
	expect(typesByField.get("peers")).toEqual(new Set(["array"]));
});
