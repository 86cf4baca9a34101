// Programs that use the last release must work with the present version: everything that it offered still exists. The tables only grow.
// A line of surface.json may be changed by hand only if a wrong result was corrected, and the commit must say why.
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, describe, expect, it } from "vitest";
import type { ClusterState, LogEntry, NodeState, SeenFinds } from "../../src/http/contract.ts";
import { TestBed } from "../end-to-end/test-bed.ts";
import type * as Released from "./http-fields.ts";
import released from "./surface.json" with { type: "json" };
import { surface } from "./surface.ts";

// The type check fails if a field is missing or has another type.
export const state = (today: NodeState): Released.NodeState => today;
export const entry = (today: LogEntry): Released.LogEntry => today;
export const finds = (today: SeenFinds): Released.SeenFinds => today;
export const cluster = (today: ClusterState): Released.ClusterState => today;

describe("compared with the last release", async () => {
	const today = await surface();

	it.each(Object.entries(released.options))(
		"each option of gimps-node %s is there, with its default and all that it took",
		(command, options) => {
			const now = today.options[command] ?? {};
			for (const [name, { default: fallback, takes }] of Object.entries(options)) {
				expect(now[name]?.default, `default of --${name}`).toBe(fallback);
				const taken = new Set(now[name]?.takes.split(" "));
				expect(
					takes.split(" ").filter((text) => !taken.has(text)),
					`--${name}`,
				).toEqual([]);
			}
			expect(today.words[command]).toEqual(expect.arrayContaining(released.words[command as keyof typeof released.words]));
		},
	);

	it.each(["routes", "log", "metrics"] as const)("all %s still exist", (part) => {
		expect(released[part].filter((each) => !today[part].includes(each))).toEqual([]);
	});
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
		const ends = await Promise.all([...commands, interrupted].map(({ ended }) => ended));
		expect(ends.map(({ code }) => code)).toEqual([0, 1, 2, 130]);
	});
});
