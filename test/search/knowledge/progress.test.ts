// Tests which exponents are left to test, and the summaries of the progress, mostly across the
// borders of the chunks of 8,192 exponents in which the states are stored.
import { describe, expect, it } from "vitest";
import { failsQuickCheck } from "../../../src/search/exponents.ts";
import { Knowledge } from "../../../src/search/knowledge/knowledge.ts";
import { primesBetween } from "../primes.ts";

const candidates = (from: number, to: number): number[] =>
	primesBetween(from, to).filter((exponent) => !failsQuickCheck(exponent));
/** The exponents that need a test, in the second and third chunk. */
const OPEN = candidates(8_192, 24_576);
const between = (from: number, to: number): number[] => OPEN.filter((exponent) => exponent >= from && exponent < to);

/** For each state, the residues of the keys 1 and 2 that lead to it. */
const RESIDUES = { tested: [5], "double-checked": [5, 5], disputed: [5, 6], prime: [0] };

function give(knowledge: Knowledge, state: keyof typeof RESIDUES | "factored", ...exponents: number[]): void {
	for (const key of [1, 2]) knowledge.setTrusted(key, true);
	for (const exponent of exponents) {
		if (state === "factored") {
			knowledge.add(1, { kind: "factor", exponent, factor: "7" });
		} else {
			for (const [index, residue] of RESIDUES[state].entries()) {
				knowledge.add(index + 1, { kind: "LL", exponent, res64: String(residue).padStart(16, "0"), shift: 0 });
			}
		}
	}
}

const openIn = (knowledge: Knowledge): number[] =>
	knowledge.openBlocks(Infinity, () => false).flatMap(({ open }) => open);

describe("the exponents to test", () => {
	it("include those at the beginning of a chunk", () => {
		expect(openIn(new Knowledge({ from: 65_400, to: 65_700 }))).toEqual(candidates(65_400, 65_700));
		expect(new Knowledge({ from: 65_537, to: 65_537 }).unlistedFrontier).toBe(65_537);
	});

	it("are found behind a finished chunk, and if only an open and a disputed one are left in theirs", () => {
		const knowledge = new Knowledge({ from: 8_192, to: 24_575 });
		const [open, disputed] = OPEN.slice(-2) as [number, number];
		give(knowledge, "factored", ...OPEN.slice(0, -2));
		give(knowledge, "disputed", disputed);
		expect(knowledge.frontier).toEqual(open);
		expect(openIn(knowledge)).toEqual([open, disputed]);
	});

	it("are counted exactly, also in chunks that the search has not reached", () => {
		const knowledge = new Knowledge({ from: 8_192 });
		const interval = { start: OPEN[3]!, end: OPEN.at(-2) };
		expect(knowledge.states.countOpen(interval)).toBe(OPEN.length - 5);

		give(knowledge, "tested", OPEN[2]!, OPEN[3]!);
		give(knowledge, "disputed", OPEN[4]!);
		expect(knowledge.states.countOpen(interval)).toBe(OPEN.length - 6);

		for (const key of [1, 2]) knowledge.setTrusted(key, false);
		expect(knowledge.states.countOpen(interval)).toBe(OPEN.length - 5);
	});

	it("start at the lowest one that is open or disputed, or that is so again", () => {
		const knowledge = new Knowledge({ from: 8_192 });
		const frontiers = (): unknown => [knowledge.frontier, knowledge.unlistedFrontier];
		give(knowledge, "tested", ...OPEN.slice(0, 2));
		expect(frontiers()).toEqual([OPEN[2], OPEN[2]]);

		give(knowledge, "disputed", OPEN[5]!);
		expect(frontiers()).toEqual([OPEN[2], OPEN[2]]);

		give(knowledge, "disputed", OPEN[1]!);
		expect(frontiers()).toEqual([OPEN[1], OPEN[1]]);
	});

	it("that no list calls composite start behind the list, unless the range ends before", () => {
		const isListedComposite = (exponent: number): boolean => exponent < 17_000 && !failsQuickCheck(exponent);
		const [first, second] = between(17_000, 24_576) as [number, number];
		const frontiers = [null, second, second - 1].map((to) => {
			const knowledge = new Knowledge({ from: 16_000, to, isListedComposite });
			give(knowledge, "tested", first);
			return knowledge.unlistedFrontier;
		});
		expect(frontiers).toEqual([second, second, null]);
	});

	it("are sought only until enough for 4,096 blocks are found, so that the node keeps answering", () => {
		const knowledge = new Knowledge({ from: 1_000_000 });
		let skipped = 0;
		knowledge.openBlocks(1, () => ++skipped < 6_000);
		expect(skipped).toBeGreaterThanOrEqual(4_096);
		expect(skipped).toBeLessThan(6_000);
		expect(knowledge.isScanCutShort).toBe(true);

		knowledge.openBlocks(1, () => false, undefined, null);
		expect(knowledge.isScanCutShort).toBe(false);
	});
});

describe("the state", () => {
	it("of a number that needs no test is the same before and after its chunk is sieved", () => {
		const knowledge = new Knowledge({});
		const states = (): string[] => [1, 9, 11, 13].map((exponent) => knowledge.state(exponent));
		expect(states()).toEqual(["none", "none", "refuted", "open"]);
		expect(knowledge.frontier).toBe(3);
		expect(states()).toEqual(["none", "none", "refuted", "open"]);
	});

	it.for([
		["prime", "refuted"],
		["disputed", "refuted"],
		["factored", "factored"],
	] as const)("%s becomes %s if there is a small factor", ([given, state]) => {
		const knowledge = new Knowledge({});
		give(knowledge, given, 11);
		expect(knowledge.state(11)).toEqual(state);
		expect(knowledge.needsResidue(11)).toBe(false);
	});

	it("of an exponent with a small factor is not open when its result stops counting", () => {
		const knowledge = new Knowledge({});
		give(knowledge, "tested", 11);
		knowledge.setTrusted(1, false);
		expect(knowledge.state(11)).toBe("refuted");
	});

	it("of a prime is not changed by a result for the even number before it", () => {
		const knowledge = new Knowledge({});
		give(knowledge, "tested", 12, 18);
		expect(knowledge.state(13)).toBe("open");
		expect(knowledge.state(19)).toBe("open");
	});

	it("of 8,192 exponents takes a good 4 KiB", () => {
		const knowledge = new Knowledge({});
		const { bytes } = knowledge.size;
		give(knowledge, "tested", 13);
		expect(knowledge.size.bytes - bytes).toBe(4_096 + 18);
	});
});

describe("the highest result", () => {
	it.for(["factored", "tested", "double-checked", "prime"] as const)("may be %s, and the end of the range", (state) => {
		const knowledge = new Knowledge({ to: 9_689 });
		give(knowledge, "tested", 13);
		give(knowledge, state, 9_689);
		expect(knowledge.highest).toBe(9_689);
	});

	it("is not one above the range", () => {
		const knowledge = new Knowledge({ to: 16_000 });
		give(knowledge, "tested", 13, between(16_001, 16_384)[0]!, between(16_384, 24_576)[0]!);
		expect(knowledge.highest).toBe(13);
	});
});

describe("the gaps", () => {
	it("are the unfinished blocks below that of the highest result, joined across chunks", () => {
		const knowledge = new Knowledge({ from: 9_000 });
		give(knowledge, "factored", ...between(9_216, 9_728), ...primesBetween(16_384, 24_576));
		give(knowledge, "factored", ...primesBetween(41_088, 41_216), 41_221);
		knowledge.openBlocks(1, (start) => start < 10_000);

		const gaps = [
			{ start: 8_704, end: 9_216 },
			{ start: 9_728, end: 16_384 },
			{ start: 24_576, end: 41_088 },
		];
		expect([2, 3, 4].map((limit) => knowledge.gaps(limit))).toEqual([gaps.slice(0, 2), gaps, gaps]);
	});

	it("end where a finished chunk begins", () => {
		const knowledge = new Knowledge({ from: 8_000 });
		give(knowledge, "factored", ...primesBetween(16_384, 24_600));
		expect(knowledge.gaps(2)).toEqual([{ start: 7_168, end: 16_384 }]);
	});

	it("of a finished range do not include what lies below it", () => {
		const knowledge = new Knowledge({ from: 9_689, to: 9_689 });
		give(knowledge, "prime", 9_689);
		expect(knowledge.gaps(1)).toEqual([]);
	});
});

describe("a column of the progress bar", () => {
	const EMPTY = { open: 0, tested: 0, doubleChecked: 0, factored: 0, disputed: 0, primes: 0 };

	it("counts each state, in whole chunks and in parts of them", () => {
		const knowledge = new Knowledge({ from: 8_192, to: 24_575 });
		openIn(knowledge);

		const states = ["tested", "double-checked", "factored", "disputed", "prime"] as const;
		for (const [index, state] of states.entries()) give(knowledge, state, OPEN[index]!);

		const results = { tested: 1, doubleChecked: 1, factored: 1, disputed: 1, primes: 1 };
		expect(knowledge.states.strip([8_192, 24_576])).toEqual([{ ...results, open: OPEN.length - 5 }]);
		expect(knowledge.states.strip([8_192, 15_000, 20_000])).toEqual([
			{ ...results, open: between(8_192, 15_000).length - 5 },
			{ ...EMPTY, open: between(15_000, 20_000).length },
		]);
	});

	const [from, to] = [1_048_576, 1_048_576 + 4 * 8_192];
	const exact = candidates(from, to).length;

	it("estimates the open exponents within 3 % where they were not yet sieved or tried for small factors", () => {
		const { states } = new Knowledge({});
		const error = (): number => Math.abs(states.strip([from, to])[0]!.open / exact - 1);
		expect(error()).toBeLessThan(0.03);
		for (let start = from; start < to; start += 8_192) states.chunkOf(start);
		expect(error()).toBeLessThan(0.03);
	});

	it("is empty below 0, and a number at the lowest exponents", () => {
		expect(new Knowledge({}).states.strip([-100, 0, 2])).toEqual([EMPTY, { ...EMPTY, open: 1 }]);
	});
});
