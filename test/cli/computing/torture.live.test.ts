// The command torture, which tests whether this machine computes reliably.
import { tmpdir } from "node:os";
import { expect, it } from "vitest";
import { TortureTotals } from "../../../src/cli/computing/torture.ts";
import { runGimpsNode } from "../gimps-node.ts";

it("torture prints what it has tested, and that there was no error", async () => {
	const { code, out, stderr } = await runGimpsNode(["torture", "--minutes", "0.02", "--workers", "2", "--json"], {
		dataDir: tmpdir(),
	});
	expect(code).toBe(0);
	expect(stderr).toContain("no errors in");

	interface Report {
		readonly errors: number;
		readonly kernels: readonly {
			readonly lengths: readonly number[];
			readonly squarings: number;
			readonly roundOff: number;
		}[];
	}

	const { errors, kernels }: Report = JSON.parse(out);
	expect(errors).toBe(0);
	// Each of the two workers completes at least one transform length, however short the time is.
	expect(kernels.flatMap(({ lengths }) => lengths).length).toBeGreaterThanOrEqual(2);

	for (const { squarings, roundOff } of kernels) {
		expect(squarings).toBeGreaterThan(0);
		expect(roundOff).toBeGreaterThan(0);
		expect(roundOff).toBeLessThan(0.4);
	}
});

it("torture refuses an invalid time", async () => {
	const { code, stderr } = await runGimpsNode(["torture", "--minutes", "long"], { dataDir: tmpdir() });
	expect(code).toBe(2);
	expect(stderr).toContain("a number of minutes");
});

it("torture adds up the results of a long run on many cores", () => {
	const totals = new TortureTotals();
	const row = { kernel: "native-512", length: 512, exponent: 11_213, squarings: 10, roundOff: 0.2, errors: 0 };
	for (let i = 0; i < 200_000; i++) totals.add(row);
	totals.add({ ...row, kernel: "wasm-128", roundOff: 0.3, errors: 1 });
	expect(totals.all).toMatchObject({ squarings: 2_000_010, roundOff: 0.3, errors: 1 });
	expect(totals.kernels.get("native-512")).toMatchObject({ squarings: 2_000_000, roundOff: 0.2, errors: 0 });
});
