import { writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { afterEach, expect, test } from "vitest";
import { physicalCores } from "../../../src/platform/physical-cores.ts";
import { ROOT } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { withInterval } from "./interval.ts";
import { untunedLengths } from "./programs.ts";

const bed = new TestBed();
afterEach(() => bed.close());

test("a race against a clone prints a ratio with its interval", async ({ skip }) => {
	skip(process.platform !== "linux", "it needs Linux's /proc and taskset");
	const args = "--only sweep --exponents 20000003 --untuned --contended --seconds 0.5 --rounds 2".split(" ");
	const race = bed.run([ROOT, ...args], { program: [process.execPath, `${import.meta.dirname}/main.ts`] });
	expect((await race.ended).code, race.stderr).toBe(0);
	expect(race.stdout).toContain(`stream through memory: ${availableParallelism() - 1}`);
	expect(race.stdout).toMatch(/^\| PRP, M20000003 \| [\d,]+ \| [\d,]+ \| [\d.]+ ± [\d.]+ \|$/m);

	const ratio = /([\d.]+) ±/.exec(race.stdout)![1]!;
	expect(race.stdout).toContain(`| geometric mean |  |  | ${ratio} |\n| worst |  |  | ${ratio} |`);
});

test("the interval is that of Student's t", () => {
	// The standard deviation is 0.01, and t is 4.30 for two degrees of freedom.
	expect(withInterval([0.99, 1, 1.01])).toBe("1.000 ± 0.025");
});

test("mprime is tuned only at the lengths that it has benchmarked with a worker on each core", () => {
	const [folder, cores] = [bed.folder(), physicalCores()];
	const rows = [
		`1024K,${cores},${cores},1,04004220`,
		`320K,${cores},${cores + 1},1,04004220`,
		`384K,${cores},${cores},2,04004220`,
		`448K,${cores},${cores},1,0C004220`,
	];
	writeFileSync(`${folder}/gwnum.txt`, rows.map((row) => `BenchData=${row},2027-01-01,5,100.0\n`).join(""));
	expect(untunedLengths(folder, ["1M", "320K", "384K", "448K", "512K"])).toEqual(["320K", "384K", "448K", "512K"]);
});
