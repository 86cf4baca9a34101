// Runs the simulations whose figures the docs give, with the commands as they stand there. The docs
// state bounds ("at least 90 %"), because the exact figures move with every change of the search.
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import manifest from "../../package.json" with { type: "json" };
import { isFullSweep } from "../helpers/long.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const scripts: Readonly<Record<string, string>> = manifest.scripts;

const statements = ["docs/design/benchmarks.md", "docs/SECURITY.md"].flatMap((page) => {
	const lines = readFileSync(`${root}${page}`, "utf8").matchAll(
		/`npm run (simulate|benchmark(?= -- crowd)) -- ([^`]+)`(.*)/g,
	);
	return [...lines].map(([, script = "", args = "", text = ""]) => ({ script, args, text }));
});

/** The figures that a simulation has printed, in the order in which the docs give their bounds. */
function figuresOf(command: string, output: string): number[] {
	const read = (pattern: RegExp): number => Number(pattern.exec(output)?.[1]);
	if (command.includes("crowd")) {
		return [read(/^lease.*reaches (\S+) %/m), read(/^lease.* (\S+) s;/m), read(/^PRIME.* (\S+) s;/m)];
	}

	if (command.includes("--hunting")) {
		const quit = read(/by quitting +(\S+) %/);
		return [quit, 100 - quit - read(/useful +(\S+) %/), read(/checked +(\S+) %/), read(/(\S+) times each/)];
	}

	if (command.includes("--colluders")) {
		const lies = read(/(\S+) false results/);
		return [lies, lies];
	}

	return [read(/^useful work +(\S+) %/m)];
}

/** The gate runs the simulation behind docs/SECURITY.md. The benchmarks are part of the full sweeps. */
const sample = statements.filter(({ args }) => isFullSweep || args.includes("--colluders"));

test.for(sample)("$script $args", async ({ script, args, text }) => {
	const command = scripts[script]!.slice(scripts[script]!.indexOf(" test/") + 1).split(" ");
	const { stdout } = await promisify(execFile)(process.execPath, [...command, ...args.split(" ")], { cwd: root });
	const figures = figuresOf(`${script} ${args}`, stdout);
	const bounds = [...text.matchAll(/at (least|most) (\d+(?:\.\d+)?)/gi)];
	expect(bounds).toHaveLength(figures.length);

	for (const [index, [, side, bound]] of bounds.entries()) {
		if (side === "least") expect(figures[index], stdout).toBeGreaterThanOrEqual(Number(bound));
		else expect(figures[index], stdout).toBeLessThanOrEqual(Number(bound));
	}
});
