// Generates docs/reference/commands.md from what each command tells yargs.
import { expect, it } from "vitest";
import yargs, { type Argv, type Options as YargsOption } from "yargs";
import type { Command } from "../../../src/cli/command.ts";
import { COMMAND_GROUPS } from "../../../src/cli/commands.ts";
import { environmentName } from "../../../src/options/reading.ts";
import { portableDefault, surface } from "../../promises/surface.ts";
import { code, expectPage, table } from "./page.ts";

/** The written sections with the limits and special cases of each command, by their page. */
const DETAILS: Record<string, Record<string, string[]>> = {
	run: { nodes: ["Addresses and relays", "Workers and threads", "Proofs and primes", "Other programs", "Services"] },
	cluster: { nodes: ["The nodes of a cluster"], teaching: ["The assignment", "Visitors"] },
	status: { status: ["The lines of a node", "The overview", "The lines of work", "JSON"] },
	results: { hunting: ["Result lines", "Exports"] },
	pause: { nodes: ["While a node is paused"] },
	dht: { nodes: ["The bootstrap node"] },
	judge: { teaching: ["The columns of a report"] },
	class: { teaching: ["During a lesson"] },
	invite: { hunting: ["Invitations"] },
	join: { hunting: ["Joining"] },
	leave: { hunting: ["Leaving"] },
	drop: { hunting: ["Dropping and taking over"] },
	known: { hunting: ["Imported lists"] },
	work: { hunting: ["AutoPrimeNet", "Assignments"], status: ["The status file of work"] },
	verify: { hunting: ["Verifying"] },
	torture: { hunting: ["After an error of torture"] },
};

it("the reference has every command, option and variable", async () => {
	const { words } = await surface();
	const index: string[] = [];
	const sections: string[] = [];
	for (const [heading, loaders] of Object.entries(COMMAND_GROUPS)) {
		const rows: string[][] = [];
		for (const [name, load] of Object.entries(loaders)) {
			const command = await load();
			const section = sectionOf(name, command);
			const missing = words[name]!.filter((word) => /^--(?!help|version)/.test(word) && !section.join().includes(word));
			expect(missing, `in the help of ${name}`).toEqual([]);
			rows.push([`[${name}](#${name})`, command.summary]);
			sections.push(...section);
		}
		index.push(table([heading, ""], rows));
	}
	await expectPage("commands", [
		"# Commands and options",
		"Without a command, `gimps-node` defaults to `run`. Every command takes `--help` and `--version`, and `gimps-node completion` prints a completion script for your shell. See also [config files, other variables and exit codes](configuration.md).",
		...index,
		...sections,
	]);
});

function detailsOf(command: string): string[] {
	const links = Object.entries(DETAILS[command] ?? {}).flatMap(([page, headings]) =>
		headings.map((heading) => `[${heading}](${page}.md#${heading.toLowerCase().replaceAll(" ", "-")})`),
	);
	return links.length === 0 ? [] : [`Limits and special cases: ${links.join(", ")}.`];
}

function sectionOf(name: string, command: Command): string[] {
	const { usage, positionals, options } = declarationsOf(command);
	const examples = command.examples.map(([line, meaning]) => [code(line.replaceAll("$0", "gimps-node")), meaning]);
	const rowOf = ([option, { describe = "", default: value, choices }]: [string, YargsOption]): string[] => {
		const row = command.options[option];
		const allowed = choices === undefined ? "" : `: ${choices.join(", ")}`;
		if (row === undefined) return [code(`--${option}`), describe + allowed, code(value?.toString()), ""];
		const fallback = portableDefault(name, option, row.fallback ?? null) ?? "";
		return [code(`--${option}`), row.help, code(fallback), code(environmentName(option))];
	};
	const groups = Map.groupBy(
		[...options].filter(([, { hidden }]) => hidden !== true),
		([, { group = "Options" }]) => group.replace(/:$/, ""),
	);
	return [
		`## ${name}`,
		`\`gimps-node ${usage}\`: ${command.summary}.`,
		table(["Examples", "meaning"], examples),
		table(["Arguments", "meaning"], positionals),
		...[...groups].map(([group, rows]) => table([group, "meaning", "default", "variable"], rows.map(rowOf))),
		...detailsOf(name),
	];
}

/** yargs cannot list what a command has declared, so this records the calls of its builder. */
function declarationsOf({ addTo }: Command) {
	const declared = {
		usage: "",
		positionals: [] as string[][],
		options: new Map<string, YargsOption>(),
	};
	const recorders = {
		command({ command, builder }) {
			declared.usage = [command].flat()[0];
			builder(recorder);
		},
		positional: (name, { describe }) => declared.positionals.push([code(name), describe]),
		option: (name, option) => declared.options.set(name, option),
		options: (options) => Object.entries(options).forEach(([name, option]) => recorders.option(name, option)),
	};
	const recorder: Argv = new Proxy(yargs(), {
		get:
			(_, method) =>
			(...args: unknown[]) => {
				recorders[method]?.(...args);
				return recorder;
			},
	});
	addTo(recorder);
	return declared;
}
