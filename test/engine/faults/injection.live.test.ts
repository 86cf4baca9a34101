/** @module-tag long */
// No single flipped bit gives a wrong result of a PRP test. inject.ts runs in a process of its own,
// because it changes the engine's source while loading it.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { isFullSweep } from "../../helpers/long.ts";
import { SEED } from "../../helpers/seed.ts";
import { PROTECTIONS } from "./protections.ts";

const RUNS = isFullSweep ? 420 : 140;

function inject(...args: string[]): Promise<Record<string, unknown>[]> {
	return new Promise((resolve, reject) => {
		execFile(process.execPath, [join(import.meta.dirname, "inject.ts"), ...args], (error, stdout, stderr) => {
			if (stderr !== "") return reject(error ?? new Error(stderr));
			const lines = stdout.trim().split("\n");
			resolve(lines.map((line) => JSON.parse(line)));
		});
	});
}

test("a bit that flips anywhere, at any moment, leaves the result right, or withheld with a message", async () => {
	const lines = await inject("--runs", `${RUNS}`, "--seed", `${1 + (SEED - 1) * RUNS}`);
	expect(lines.filter(({ end, details }) => end === "wrong" || details === "")).toEqual([]);
	const { totals } = lines.at(-1) as { totals: Record<string, number> };
	expect(totals["repaired"], "the faults have an effect").toBeGreaterThan(RUNS / 5);
	expect(totals["withheld"], "giving up is the exception").toBeLessThan(RUNS / 20);
});

test.for(["LL", "P-1"])("in the group %s, whose checks are partial, most faults are harmless too", async (group) => {
	const lines = await inject("--runs", "60", "--group", group);
	const { totals } = lines.at(-1) as { totals: Record<string, number> };
	expect(totals["repaired"]).toBeGreaterThan(10);
	expect(totals["wrong"]! + totals["withheld"]!).toBeLessThan(10);
});

test("each protection notices the faults that are aimed at it", async () => {
	expect(await inject("--aimed")).toEqual(Object.keys(PROTECTIONS).map((protection) => ({ protection })));
});
