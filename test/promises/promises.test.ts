// Programs that use the last release must work with the present version: everything that it offered
// still exists. The tables only grow. A line of surface.json may be changed by hand only if a wrong
// result was corrected, and the commit must say why.
import { spawnSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, describe, expect, it } from "vitest";
import { ROOT } from "../end-to-end/daemon-process.ts";
import { TestBed } from "../end-to-end/test-bed.ts";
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

	it("all fields of the HTTP API have their types", () => {
		const args = [`${ROOT}node_modules/typescript/bin/tsc`, "-p", import.meta.dirname];
		expect(spawnSync(process.execPath, args, { encoding: "utf8" })).toMatchObject({ stdout: "", status: 0 });
	});

	it.each(["routes", "log", "metrics"] as const)("all %s still exist", (part) => {
		expect(released[part].filter((each) => !current[part].includes(each))).toEqual([]);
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
		const exits = await Promise.all([...commands, interrupted].map(({ ended }) => ended));
		expect(exits.map(({ code }) => code)).toEqual([0, 1, 2, 130]);
	});
});
