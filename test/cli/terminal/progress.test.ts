// The progress line that commands show on stderr while they compute.
import { describe, expect, it, vi } from "vitest";
import { progressLine } from "../../../src/cli/terminal/progress.ts";
import { duration } from "../../../src/cli/terminal/format.ts";
import type { TestProgress } from "../../../src/engine/engine.ts";

const PROGRESS: TestProgress = {
	exponent: 86243,
	kind: "LL",
	iteration: 21560,
	iterations: 86241,
	msPerIteration: 0.0123456,
	roundOff: 0.2109,
	transformLength: 4096,
	errors: 0,
	resumedAt: 0,
};

/** What a terminal shows for reports with these speeds, ten seconds apart. */
function linesFor(progress: TestProgress, speeds: readonly number[]): string[] {
	const written: string[] = [];
	const stream = { isTTY: true, columns: 80, write: (text: string) => written.push(text.replace("\r\u001B[K", "")) };
	const line = progressLine({ stream, now: () => 10_000 * written.length });
	for (const msPerIteration of speeds) line.show({ ...progress, msPerIteration });
	return written;
}

describe("the progress line", () => {
	it("has no time left for a gcd that takes longer than expected", () => {
		const written: string[] = [];
		const line = progressLine({ stream: { isTTY: true, write: (text) => written.push(text) }, now: () => 0 });
		for (const done of [0.5, 0.95]) line.show({ exponent: 160_000_103, kind: "gcd", done, secondsToGo: 40 });
		expect(written).toEqual(["\r\u001B[KM160000103 gcd 50.00 %, 40 s to go", "\r\u001B[KM160000103 gcd 95.00 %"]);
	});

	it.each(["tuning", "waiting"] as const)("has no time left for %s without an estimate", (kind) => {
		const written: string[] = [];
		const line = progressLine({ stream: { isTTY: true, write: (text) => written.push(text) }, now: () => 0 });
		line.show({ exponent: 160_000_103, kind, done: 0, secondsToGo: 0 });
		expect(written).toEqual([`\r\u001B[KM160000103 ${kind} 0.00 %`]);
	});

	it("is updated in place on a terminal, cut at a comma to fit the width, and removed at the end", () => {
		const written: string[] = [];
		const line = progressLine({
			stream: { isTTY: true, columns: 25, write: (text) => written.push(text) },
			now: () => 0,
		});
		line.show(PROGRESS);
		line.show({ ...PROGRESS, iteration: 43121 });
		line.log("a word");
		expect(written).toEqual(["\r\u001B[KM86243 LL 25.00 %", "\r\u001B[KM86243 LL 50.00 %", "\r\u001B[K", "a word\n"]);
	});

	it("shows the remaining time at 80 columns, even if it is months", () => {
		const record = { ...PROGRESS, exponent: 136_279_841, iteration: 12_345_678, iterations: 136_279_839 };
		expect(linesFor(record, [99.4, 99.4, 99.4]).at(-1)).toBe("M136279841 LL 9.06 %, 142 d 13 h to go, 99.4 ms each");
	});

	it("shows no remaining time from a slow start", () => {
		const times = linesFor(PROGRESS, [1_258, 300, 2]).map((line) => /, ([^,]+) to go/.exec(line)?.[1]);
		expect(times).toEqual([undefined, undefined, "2 min 9 s"]);
	});

	it("is shown on a terminal that does not report its width, and on a narrow one", () => {
		const shown = (columns: number): string => {
			const written: string[] = [];
			progressLine({ stream: { isTTY: true, columns, write: (text) => written.push(text) }, now: () => 0 }).show(
				PROGRESS,
			);
			return written.join("").replace("\r\u001B[K", "");
		};
		expect(shown(0)).toBe(shown(80));
		expect(shown(0)).toMatch(/^M86243 LL 25.00 %, 1 s to go, /);
		expect(shown(12)).toBe("M86243 LL");
	});

	it("consists of plain lines on a terminal without control sequences", () => {
		vi.stubEnv("TERM", "dumb");
		const written: string[] = [];

		let now = 0;
		const line = progressLine({ stream: { isTTY: true, write: (text) => written.push(text) }, now: () => now });
		for (; now < 10_000; now += 500) line.show(PROGRESS);
		line.log("a word");
		vi.unstubAllEnvs();
		expect(written).toEqual([expect.stringMatching(/^M86243 LL 25.00 %.*\n$/), "a word\n"]);
	});

	it("is written every 30 s if the output is not a terminal", () => {
		const written: string[] = [];
		let now = 0;
		const line = progressLine({ stream: { write: (text) => written.push(text) }, now: () => now });
		for (now = 0; now < 70_000; now += 500) line.show(PROGRESS);
		line.clear();
		expect(written).toHaveLength(3);
		expect(written[0]).toBe(
			"M86243 LL 25.00 %, 1 s to go, 0.0123 ms each, iteration 21560 of 86241, 0 errors, round-off 0.211, length 4096\n",
		);
	});
});

describe("the messages about a test", () => {
	const lines: string[] = [];
	const line = progressLine({ stream: { isTTY: true, columns: 200, write: (text) => lines.push(text) }, now: () => 0 });

	it("say once from which iteration it continues, and which run it is", () => {
		line.show({ ...PROGRESS, resumedAt: 20_000 });
		line.show({ ...PROGRESS, resumedAt: 20_000, errors: 1 });
		line.show({ ...PROGRESS, isConfirmation: true });
		expect(lines[0]).toBe("M86243 LL resumes from iteration 20000 of 86241 (23.19 %)\n");
		expect(lines.slice(1).map((text) => text.replace("\r\u001B[K", ""))).toEqual([
			expect.stringMatching(/^M86243 LL 25.00 %.*, 0 errors, /),
			expect.stringMatching(/^M86243 LL 25.00 %.*, 1 error, /),
			expect.stringMatching(/^M86243 LL, second run to confirm the prime, 25.00 %/),
		]);
	});
});

describe("a duration", () => {
	it.each([
		[0.2, "0 s"],
		[59.6, "1 min"],
		[75, "1 min 15 s"],
		[11_520, "3 h 12 min"],
		[86_400, "1 d"],
		[2_678_400, "31 d"],
	])("of %d s is %s", (seconds, text) => expect(duration(seconds)).toBe(text));
});
