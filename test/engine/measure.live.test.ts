// The process of bench() starts, sends its rows in order and exits, at the latest after its parent. A failure to
// start is reported as an error.
import { expect, test, vi } from "vitest";
import { bench } from "../../src/engine/measure.ts";
import type { BenchRow } from "../../src/engine/engine.ts";
import { descendants, HAS_PROC, isAlive, signalAll } from "../helpers/process-tree.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";

test("bench() reports a row for each exponent", async () => {
	const rows: BenchRow[] = [];
	await bench({ exponents: [2281, 9689], threads: 1, kernel: "auto" }, (row) => rows.push(row));
	expect(rows.map(({ exponent, length, threads }) => ({ exponent, length, threads }))).toEqual([
		{ exponent: 2281, length: 128, threads: 1 },
		{ exponent: 9689, length: 448, threads: 1 },
	]);
	for (const { msPerIteration } of rows) expect(msPerIteration).toBeGreaterThan(0);
});

test("a process that does not start is an error", async () => {
	vi.stubEnv("NODE_OPTIONS", "--import=data:text/javascript,process.exit(9)");
	await expect(bench({ exponents: [2281], threads: 1, kernel: "auto" }, () => {})).rejects.toThrow("exit code");
	vi.unstubAllEnvs();
});

test("the benchmark process ends when its command is terminated", async ({ skip, onTestFinished }) => {
	skip(!HAS_PROC, "needs /proc");
	const bed = new TestBed();
	onTestFinished(() => bed.close());

	// Measuring all of these would take far longer than the test may.
	const command = bed.run(["bench", "--exponents", Array(5_000).fill(9_689).join()]);
	await until("it has measured one", () => command.stdout.includes("9689"));

	const children = descendants(command.child.pid!);
	onTestFinished(() => signalAll(children.filter(isAlive), "SIGKILL"));
	expect(children).not.toEqual([]);

	command.child.kill("SIGTERM");
	await until("its children have ended", () => !children.some(isAlive));
});
