// Programs that use the last release must work with the present version: everything that it offered
// still exists. The tables only grow. A line of them may be changed by hand only if a wrong
// result was corrected, and the commit must say why.
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, describe, expect, it } from "vitest";
import { TestBed } from "../helpers/test-bed.ts";
import releasedDeclarations from "./declarations.json" with { type: "json" };
import { breakingChanges, declarations } from "./declarations.ts";
import releasedFormats from "./formats.json" with { type: "json" };
import { formats } from "./formats.ts";
import released from "./surface.json" with { type: "json" };
import { surface } from "./surface.ts";

describe("compared with the last release", async () => {
	const current = await surface();

	it.each(Object.entries(released.options))(
		"each option of gimps-node %s is there, with its default and all that it took",
		(command, options) => {
			const currentOptions = current.options[command] ?? {};
			for (const [name, { default: fallback, takes }] of Object.entries(options)) {
				expect(currentOptions[name]?.default, `default of --${name}`).toBe(fallback);
				const accepted = new Set(currentOptions[name]?.takes.split(" "));
				expect(
					takes.split(" ").filter((text) => !accepted.has(text)),
					`--${name}`,
				).toEqual([]);
			}
			expect(current.words[command]).toEqual(
				expect.arrayContaining(released.words[command as keyof typeof released.words]),
			);
		},
	);

	it("the library, the HTTP API, the events and respond files have their types", () => {
		expect(breakingChanges(releasedDeclarations, declarations())).toEqual([]);
	});

	it("result lines, the status file and the usual log lines have their fields", async () => {
		const written = await formats();
		expect(releasedFormats.filter((row) => !written.includes(row))).toEqual([]);
	});

	it.each(["routes", "log", "metrics"] as const)("all %s still exist", (part) => {
		expect(released[part].filter((each) => !current[part].includes(each))).toEqual([]);
	});
});

it.each([
	["a removed field", { "f().a": "gives number" }, {}, 1],
	["a field that may be missing", { "f().a": "gives number" }, { "f().a": "gives number | undefined" }, 1],
	["a renamed kind", { "f()": 'gives "a" | "b"' }, { "f()": 'gives "a" | "c"' }, 1],
	["a new kind", { "f()": 'gives "a"' }, { "f()": 'gives "a" | "b"' }, 0],
	["a narrower parameter", { "f(0)": "takes number | string" }, { "f(0)": "takes number" }, 1],
	["a wider parameter", { "f(0)": 'takes "a"' }, { "f(0)": "takes number | string" }, 0],
	["a new required option", { "f(0)": "takes object" }, { "f(0)": "takes object", "f(0).a": "takes number" }, 1],
	["a new required parameter", { f: "gives function" }, { f: "gives function", "f(0)": "takes number" }, 1],
])("the comparison of types judges %s", (_, before, after, breaks) => {
	expect(breakingChanges(before, after)).toHaveLength(breaks);
});

describe("exit codes", () => {
	const bed = new TestBed();
	afterAll(() => bed.close());

	it("are 0 for success, 1 for failure, 2 for wrong usage, and 130 for an interruption", async () => {
		const folder = bed.folder();
		const commands = [
			["test", "1279", "--data-dir", folder],
			["results", "--data-dir", folder],
			["--prot", "1"],
		].map((args) => bed.run(args));
		const interrupted = bed.run(["test", "3021377", "--data-dir", bed.folder()]);
		while (!interrupted.stderr.includes("M3021377") && interrupted.child.exitCode === null) await sleep(100);
		interrupted.child.kill("SIGINT");

		const exits = await Promise.all([...commands, interrupted].map(({ ended }) => ended));
		expect(exits.map(({ code }) => code)).toEqual([0, 1, 2, 130]);
	});
});
