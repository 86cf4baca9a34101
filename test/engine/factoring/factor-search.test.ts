/** @module-tag long */
// Pollard's P-1 factoring: which factors each stage finds with which bounds, and how the stages
// save, resume and recover from errors.
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assert, asyncProperty, constantFrom, integer } from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { isPrime } from "../../../src/engine/integers/primes.ts";
import { StageOne, stageOneExponent } from "../../../src/engine/factoring/stage-one.ts";
import { searchPMinusOne } from "../../../src/engine/factoring/p-minus-1.ts";
import type { Bounds } from "../../../src/engine/factoring/p-minus-1-bound.ts";
import { coveredUpTo, StageTwo } from "../../../src/engine/factoring/stage-two.ts";
import { chooseStageTwo, type StageTwoPlan, stageTwoStart } from "../../../src/engine/factoring/stage-two-plan.ts";
import { decodeSave, encodeSave } from "../../../src/engine/saves/save-file.ts";
import type { SequenceState } from "../../../src/engine/saves/save.ts";
import { bytesToBigInt } from "../../../src/engine/integers/residue-bytes.ts";
import type { WorkContext } from "../../../src/engine/sequence/sequence-run.ts";
import { gcd, inverse } from "../../../src/engine/integers/half-gcd.ts";
import { BigIntSquarer } from "../../../src/engine/squaring/bigint-squarer.ts";
import type { Squarer } from "../../../src/engine/squaring/squarer.ts";
import { createSquarer } from "../squaring/create-squarer.ts";
import { leastCommonMultiple, primePowers, residueBytes } from "../reference.ts";
import { bigIntSquarers } from "../squaring/bigint-source.ts";
import { candidateFor, stageTwoFactors } from "./known-factors.ts";
import { isFullSweep } from "../../helpers/long.ts";

let dataDir = "";

interface Settings {
	readonly squarers?: WorkContext["squarers"];
	readonly options?: Partial<Pick<WorkContext, "dataDir" | "signal">>;
	readonly onSquarings?: (count: number) => void;
	readonly onWarning?: (line: string) => void;
}

/**
 * Runs P-1 and returns the factor that it finds. If `bounds` is a number, it is B1, and there is no
 * second stage.
 */
async function find(exponent: number, bounds: number | Bounds, settings: Settings = {}): Promise<bigint | undefined> {
	const { squarers = bigIntSquarers, options = {}, onSquarings = () => {}, onWarning = () => {} } = settings;
	const { signal } = new AbortController();
	const { b1, b2 } = typeof bounds === "number" ? { b1: bounds, b2: 0 } : bounds;
	const { factor } = await searchPMinusOne(
		exponent,
		{ b1, b2 },
		{
			dataDir: null,
			saveIntervalMs: Number.POSITIVE_INFINITY,
			signal,
			squarers,
			onProgress: () => {},
			onSquarings,
			onWarning,
			...options,
		},
	);
	return factor;
}

/**
 * A fake SquarerSource that gets its squarers from `squarer`, and has memory for `slots` residues.
 */
function fakeSource(squarer: (slots?: number, coefficients?: number) => Squarer, slots = 500): WorkContext["squarers"] {
	return {
		fastest: (_exponent, wanted) => Promise.resolve(squarer(wanted.slots)),
		forStageTwo: (_exponent, wanted) => Promise.resolve(squarer(wanted.slots, wanted.coefficients)),
		slotsFor: () => slots,
		msPerIteration: () => 1,
		safer: (failed) => failed,
		different: () => squarer(),
	};
}

/**
 * The prime factors below 2^26 of 2^exponent - 1. Below that limit, the products are exact in
 * doubles.
 */
function smallFactors(exponent: number): bigint[] {
	const factors: bigint[] = [];
	const bits = Array.from(exponent.toString(2), Number);
	for (let q = 2 * exponent + 1; q < 2 ** 26; q += 2 * exponent) {
		if (q % 8 !== 1 && q % 8 !== 7) continue;
		let power = 1;
		for (const bit of bits) power = (power * power * (bit + 1)) % q;
		if (power === 1 && isPrime(q)) factors.push(BigInt(q));
	}

	return factors;
}

/**
 * The smallest B1 that finds the prime q: the largest prime power in the order of 3 modulo q, after
 * dividing out what 2p covers.
 */
function smallestB1(q: bigint, exponent: number): number {
	let order = q - 1n;
	for (const [prime] of primePowers(q - 1n)) {
		while (order % prime === 0n && power3(order / prime, q) === 1n) order /= prime;
	}
	return Math.max(
		1,
		...primePowers(order / gcd(order, 2n * BigInt(exponent))).map(([prime, times]) => Number(prime) ** times),
	);
}

function power3(power: bigint, modulus: bigint): bigint {
	let result = 1n;
	for (const bit of power.toString(2)) result = (result * result * (bit === "1" ? 3n : 1n)) % modulus;
	return result;
}

beforeAll(async () => {
	dataDir = await mkdtemp(join(tmpdir(), "p-minus-1-"));
});
afterAll(() => rm(dataDir, { recursive: true }));

describe("stage 1 of P-1", () => {
	it("finds a factor of M67 with B1 = 2677, but not with 2676", async () => {
		// 193707721 - 1 = 2^3 3^3 5 67 2677.
		expect(await find(67, 2676)).toBeUndefined();
		expect(await find(67, 2677)).toBe(193_707_721n);
	});

	it("finds known factors at the largest prime power of the order of 3 and not before", async () => {
		let tried = 0;
		for (const exponent of [
			79, 97, 113, 131, 151, 163, 179, 181, 191, 211, 223, 233, 239, 251, 263, 317, 367, 383, 397, 419, 431, 1213,
		]) {
			const factors = smallFactors(exponent);
			const bounds = factors.map((q) => smallestB1(q, exponent));
			for (const [i, q] of factors.entries()) {
				const b1 = bounds[i] ?? 0;
				if (b1 < 3 || b1 > 20_000) continue;

				tried++;
				const found = (await find(exponent, b1)) ?? 1n;
				expect(found % q, `${q} of M${exponent} with ${b1}`).toBe(0n);
				expect(((1n << BigInt(exponent)) - 1n) % found).toBe(0n);
				expect(((await find(exponent, b1 - 1)) ?? 1n) % q, `${q} of M${exponent} with ${b1 - 1}`).not.toBe(0n);
			}
		}

		expect(tried).toBeGreaterThan(20);
	});

	it("finds nothing if there is no factor, and a proper factor if the bound covers all at once", async () => {
		for (const exponent of [3, 5, 7, 13, 17, 19, 31, 61, 89, 107, 127, 521]) {
			expect(await find(exponent, 400), `M${exponent}`).toBeUndefined();
		}
		// This bound covers both factors of M11 (23 and 89), and all three of M29.
		expect(await find(11, 100)).toBe(23n);
		expect([233n, 1103n, 2089n, 233n * 1103n, 233n * 2089n, 1103n * 2089n]).toContain(await find(29, 100));
	});

	it.each(["wasm-128", "wasm-fma-128", "wasm-fma-256"] as const)(
		"finds with %s what the reference finds",
		async (kernel) => {
			for (const exponent of [1009, 1213, 2357, 4567]) {
				const squarers = fakeSource(() => createSquarer(exponent, { kernel }));
				expect(await find(exponent, 1000, { squarers }), `M${exponent}`).toBe(await find(exponent, 1000));
			}
		},
	);

	it("saves when aborted, and resumes from there with the same result", async () => {
		const exponent = 1213;
		const b1 = 20_000;
		const uninterrupted = counter();
		const expected = await find(exponent, b1, uninterrupted);
		const abort = new AbortController();
		const before = counter(() => abort.abort());
		await expect(find(exponent, b1, { ...before, options: { dataDir, signal: abort.signal } })).rejects.toThrow(
			"aborted",
		);
		expect(await readdir(join(dataDir, "tests"))).toEqual([`M${exponent}-p-1-${b1}.save`]);

		const after = counter();
		expect(await find(exponent, b1, { ...after, options: { dataDir } })).toBe(expected);
		expect(before.squarings() + after.squarings()).toBe(uninterrupted.squarings());
		expect(await readdir(join(dataDir, "tests"))).toEqual([]);
	});

	it("can stop at every squaring", async () => {
		const exponent = 89;
		const b1 = 60;
		const power = stageOneExponent(exponent, b1);
		let sequence = new StageOne({ squarer: new BigIntSquarer(exponent), exponentBits: power });
		while (!sequence.finished) {
			if (sequence.checkDue) expect(await sequence.check(() => Promise.resolve())).toBe(true);
			else expect(sequence.advance(1)).toBe(1);
			sequence = new StageOne({ squarer: new BigIntSquarer(exponent), exponentBits: power, resume: sequence.state() });
		}

		expect(bytesToBigInt(sequence.result().residue)).toBe(
			power3(2n * BigInt(exponent) * leastCommonMultiple(b1), (1n << BigInt(exponent)) - 1n),
		);
	});

	it("rolls back to the last verified point if the round-off is too large or the residue becomes zero", async () => {
		const exponent = 1213;
		const b1 = 20_000;
		const expected = await find(exponent, b1);
		const roundOffs = [0.5, 0.1, Number.NaN];
		const inexact = new BigIntSquarer(exponent);
		inexact.takeRoundOff = () => roundOffs.shift() ?? 0.1;

		const lines: string[] = [];
		expect(
			await find(exponent, b1, { squarers: fakeSource(() => inexact), onWarning: (line) => lines.push(line) }),
		).toBe(expected);
		expect(lines).toHaveLength(2);

		const zeroed = new BigIntSquarer(exponent);
		let squarings = 0;
		zeroed.raise = (bits) => {
			squarings += bits.length;
			if (squarings > 12_000 && squarings - bits.length <= 12_000) zeroed.load(0n);
			BigIntSquarer.prototype.raise.call(zeroed, bits);
		};
		expect(
			await find(exponent, b1, { squarers: fakeSource(() => zeroed), onWarning: (line) => lines.push(line) }),
		).toBe(expected);
		expect(lines[2]).toContain("check failed");
	});
});

describe("both stages of P-1", () => {
	/**
	 * Each of these Mersenne numbers has small factors and a large one, so P-1 never finds all
	 * factors at once.
	 */
	const exponents = [197, 211, 223, 239, 251, 263, 317, 367, 397, 419, 431, 601, 1213, 2357];
	const factors = new Map(exponents.map((exponent) => [exponent, smallFactors(exponent)]));

	it("find every factor whose k is B1-smooth except for one prime up to B2, like the reference computation", async () => {
		let checked = 0;
		await assert(
			asyncProperty(
				constantFrom(...exponents),
				integer({ min: 11, max: 300 }),
				integer({ min: 1, max: 60 }),
				integer({ min: 8, max: 400 }),
				async (exponent, b1, ratio, slots) => {
					const b2 = b1 * ratio;
					const found =
						(await find(exponent, { b1, b2 }, { squarers: fakeSource(() => new BigIntSquarer(exponent), slots) })) ??
						1n;
					expect(((1n << BigInt(exponent)) - 1n) % found).toBe(0n);

					for (const q of factors.get(exponent) ?? []) {
						if (!mustBeFound(q, exponent, { b1, b2 })) continue;
						checked++;
						expect(found % q, `${q} of M${exponent}`).toBe(0n);
					}
					if (exponent < 500) expect(found % referencePMinusOne(exponent, { b1, b2 })).toBe(0n);
				},
			),
			{ numRuns: 60 },
		);
		expect(checked).toBeGreaterThan(10);
	});

	it.each(["wasm-128", "wasm-fma-128", "wasm-fma-256"] as const)(
		"find with %s what the reference finds",
		async (kernel) => {
			for (const exponent of [1009, 1213, 2357, 4567]) {
				const bounds = { b1: 60, b2: 3000 };
				const squarers = fakeSource(
					(slots = 0, coefficients = 0) => createSquarer(exponent, { kernel, slots, coefficients }),
					200,
				);
				expect(await find(exponent, bounds, { squarers }), `M${exponent}`).toBe(await find(exponent, bounds));
			}
		},
	);

	const findsKnownFactor = (index: number) => async () => {
		const row = stageTwoFactors({ fromK: 20_000, b1: 200, b2: 30_000 }).at(index);
		if (row === undefined) throw new Error("no known factors");
		const squarers = fakeSource(
			(slots = 0, coefficients = 0) => createSquarer(row.exponent, { slots, coefficients }),
			500,
		);
		expect(await find(row.exponent, row, { squarers }), JSON.stringify(row)).toBe(candidateFor(row));
	};
	it(
		"find a known factor just below 1.2 million with the smallest sufficient bounds",
		{ tags: "long" },
		findsKnownFactor(0),
	);
	it(
		"find one just above 1.2 million, where the greatest common divisor is computed in a thread",
		findsKnownFactor(-1),
	);

	it.each([
		{ slots: 40, later: 40 },
		{ slots: 40, later: 12 },
		{ slots: 100, later: 100 },
		{ slots: 100, later: 30 },
		{ slots: 100, later: 500 },
		{ slots: 500, later: 500 },
		{ slots: 500, later: 30 },
	])(
		"save in the second stage when aborted, and resume from there, with memory for $slots residues and then $later",
		async ({ slots, later }) => {
			const exponent = 1213;
			const bounds = { b1: 100, b2: 300_000 };
			const withSlots = (count: number) => fakeSource(() => new BigIntSquarer(exponent), count);
			const uninterrupted = counter();
			const expected = await find(exponent, bounds, { ...uninterrupted, squarers: withSlots(slots) });
			const abort = new AbortController();
			const before = counter((squarings) => {
				if (squarings > uninterrupted.squarings() / 3) abort.abort();
			});

			const options = { dataDir, signal: abort.signal };
			await expect(find(exponent, bounds, { ...before, squarers: withSlots(slots), options })).rejects.toThrow(
				"aborted",
			);
			expect(await readdir(join(dataDir, "tests"))).toEqual([
				`M${exponent}-p-1-100-300000.save`,
				`M${exponent}-p-1-100.save`,
			]);

			const after = counter();
			expect(await find(exponent, bounds, { ...after, squarers: withSlots(later), options: { dataDir } })).toBe(
				expected,
			);

			// No work is repeated, except for the preparation of the second stage.
			if (later === slots) expect(before.squarings() + after.squarings()).toBeLessThan(1.6 * uninterrupted.squarings());
			expect(await readdir(join(dataDir, "tests"))).toEqual([]);
		},
	);

	it.each([
		{ method: "pairs", step: 30, length: 1, slots: 9 },
		{ method: "pairs", step: 30, length: 1, slots: 12 },
		{ method: "polynomials", step: 30, length: 16, slots: 26 },
	] as const)("can stop anywhere, with %o", async (sizes) => {
		const [b1, b2] = [20, 400];

		// If the estimated cost were below the real one, a single advance(1) could run to the end.
		const plan = { ...sizes, squarings: 1e6 };
		for (const order of sophieGermainPrimes(b1, b2)) {
			const exponent = 2 * order;
			const base = residueBytes(9n, exponent);
			let [covered, start] = [b1, residueBytes(1n, exponent)];
			let stages = 0;
			// Each stage stops as soon as it has made progress, and a new one resumes from its state.
			while (covered < b2) {
				const stage = new StageTwo({ squarer: new BigIntSquarer(exponent), base, plan, b1, from: covered, b2, start });
				while (!stage.finished && stage.state().coveredUpTo === covered) {
					await (stage.checkDue ? stage.check() : stage.advance(1));
				}
				const state = stage.state();
				[covered, start] = [state.coveredUpTo ?? 0, state.current.residue];
				stages++;
			}
			expect(stages).toBeGreaterThan(10);

			const product = bytesToBigInt(start);
			expect(product, `${order}`).not.toBe(0n);
			expect(product % BigInt(2 * order + 1), `${order}`).toBe(0n);
		}
	});

	it.each([[1], [2], [3], [8], [4, 1, 3, 2], [2, 8]])(
		"can stop anywhere in the sweeps of the recurrence, and go on with other widths: %j",
		async (...widths) => {
			const [b1, b2] = [20, 1_200];
			for (const order of sophieGermainPrimes(b1, b2).filter((_, index) => isFullSweep || index % 4 === 0)) {
				const exponent = 2 * order;
				const options = { base: baseFor("recurrence", order), b1, b2 };
				let state: Pick<SequenceState, "coveredUpTo" | "sweep"> = { coveredUpTo: b1 };
				let start = residueBytes(1n, exponent);

				// The stages end after more and more giant steps, so that some get beyond the first values.
				for (let stages = 0; state.coveredUpTo! < b2; stages++) {
					const width = widths[stages % widths.length]!;
					const plan = { method: "recurrence", step: 60, length: 2 * width + 1, slots: 30, squarings: 1e6 } as const;
					const { coveredUpTo: from = 0, sweep } = state;
					const stage = new StageTwo({ ...options, squarer: new BigIntSquarer(exponent), plan, from, sweep, start });
					const positions = new Set<string>();
					while (!stage.finished && positions.size < 3 * stages + 3) {
						await (stage.checkDue ? stage.check() : stage.advance(1));
						positions.add(JSON.stringify(stage.state().sweep));
					}

					const history = { seconds: 0, errors: 0, roundOff: 0 };
					const save = decodeSave(Buffer.concat([...encodeSave({ iterations: 1e9, state: stage.state(), history })]));
					[state, start] = [save.state, save.state.current.residue];
				}

				const product = bytesToBigInt(start);
				expect(product, `${order}`).not.toBe(0n);
				expect(product % BigInt(2 * order + 1), `${order}`).toBe(0n);
			}
		},
	);

	it.each([11, 500])("add no small number to a product, which long transforms would lose, from %i on", async (from) => {
		const exponent = 1213;
		const modulus = (1n << BigInt(exponent)) - 1n;
		const squarer = new BigIntSquarer(exponent);
		const added: bigint[] = [];
		squarer.sumProducts = (sums) => {
			const x = squarer.read();
			for (const { products, plus = [], minus = [] } of sums) {
				for (const slot of products === undefined ? [] : [...plus, ...minus]) {
					squarer.load(1n);
					squarer.multiplyByKept(slot);
					added.push(squarer.read());
				}
			}

			squarer.load(x);
			BigIntSquarer.prototype.sumProducts.call(squarer, sums);
		};

		const base = residueBytes(3n ** 5_000n % modulus, exponent);
		const plan = { method: "recurrence", step: 60, length: 9, slots: 18, squarings: 1 } as const;
		const stage = new StageTwo({ squarer, base, plan, b1: 11, from, b2: 2_000, start: base });
		while (!stage.finished) await (stage.checkDue ? stage.check() : stage.advance(1_000));
		expect(added.length).toBeGreaterThan(100);
		expect(added.filter((value) => value < 2n ** 64n || modulus - value < 2n ** 64n)).toEqual([]);
	});

	it.each([
		{ step: 6, length: 4, slots: 10 },
		{ step: 30, length: 10, slots: 19 },
		{ step: 30, length: 16, slots: 25 },
		// The first window reaches far below 0, and there are three chains.
		{ step: 90, length: 160, slots: 150 },
	])("cover each prime in any window, with %o", async (sizes) => {
		const [b1, b2] = [20, 1_500];
		const orders = sophieGermainPrimes(b1, b2);
		expect(orders.length).toBeGreaterThan(40);

		for (const order of orders) {
			const squarer = new BigIntSquarer(2 * order);
			const [base, start] = [residueBytes(9n, 2 * order), residueBytes(1n, 2 * order)];
			const plan = { method: "polynomials", ...sizes, squarings: 1 } as const;
			const stage = new StageTwo({ squarer, base, plan, b1, from: b1, b2, start });
			while (!stage.finished) await (stage.checkDue ? stage.check() : stage.advance(1_000));
			expect(bytesToBigInt(stage.result().residue) % BigInt(2 * order + 1), `${order}`).toBe(0n);
		}
	});

	it.each([40, 100, 500])(
		"roll back to the last verified point if the round-off is too large, with %i residues",
		async (slots) => {
			const exponent = 1213;
			const bounds = { b1: 100, b2: 300_000 };
			const expected = await find(exponent, bounds);

			const lines: string[] = [];
			const roundOffs = [0.1, 0.1, 0.5, 0.1, Number.NaN];
			const inexact = new BigIntSquarer(exponent);
			inexact.takeRoundOff = () => roundOffs.shift() ?? 0.1;
			expect(
				await find(exponent, bounds, {
					squarers: fakeSource(() => inexact, slots),
					onWarning: (line) => lines.push(line),
				}),
			).toBe(expected);
			expect(lines).toHaveLength(2);
		},
	);

	it.each([9, 20, 40, 200])("cover each prime, also those below B2 / 13, with %i residues", async (slots) => {
		const [b1, b2] = [11, 6_000];
		const from = stageTwoStart(b1, b2);
		const plan = chooseStageTwo(from, b2, slots)!;
		const orders = sophieGermainPrimes(b1, 1_000);
		expect(orders.filter((order) => 13 * 13 * order <= b2).length).toBeGreaterThan(1);

		for (const order of orders) {
			const [base, start] = [baseFor(plan.method, order), residueBytes(1n, 2 * order)];
			const stage = new StageTwo({ squarer: new BigIntSquarer(2 * order), base, plan, b1, from, b2, start });
			while (!stage.finished) await (stage.checkDue ? stage.check() : stage.advance(1_000));
			expect(bytesToBigInt(stage.result().residue) % BigInt(2 * order + 1), `${order}`).toBe(0n);
		}
	});

	it.each([
		{ method: "pairs", step: 30, length: 1, slots: 9, exponent: 127, order: 77_158_673_929 },
		{ method: "recurrence", step: 60, length: 9, slots: 18, exponent: 521, order: 108_140_989_558_681 },
		{ method: "polynomials", step: 30, length: 16, slots: 26, exponent: 521, order: 108_140_989_558_681 },
	] as const)("stay exact near $order with $method", async ({ exponent, order, ...sizes }) => {
		// Modulo the prime 2^n - 1, a base of order r makes the product zero exactly if r is covered.
		const modulus = (1n << BigInt(exponent)) - 1n;
		const h = power3((modulus - 1n) / BigInt(order), modulus);
		const base = residueBytes(sizes.method === "recurrence" ? (h + inverse(h, modulus)) % modulus : h, exponent);
		const productFrom = async (from: number): Promise<bigint> => {
			const options = { base, plan: { ...sizes, squarings: 1 }, b1: 11, from, b2: from + 2_000 };
			const stage = new StageTwo({
				...options,
				squarer: new BigIntSquarer(exponent),
				start: residueBytes(1n, exponent),
			});
			while (!stage.finished) await (stage.checkDue ? stage.check() : stage.advance(1_000));
			return bytesToBigInt(stage.result().residue);
		};
		expect(await productFrom(order - 1_500)).toBe(0n);
		expect(await productFrom(order + 200)).not.toBe(0n);
	});

	it("resume after the bound in a save of version 1.0.0", () => {
		const point = { iteration: 30, shift: 0, residue: residueBytes(5n, 1213) };
		const state = { kind: "P-1 stage 2", exponent: 1213, current: point, verified: point, doneUpTo: 5_055 } as const;
		const file = Buffer.concat([
			...encodeSave({ iterations: 1e9, state, history: { seconds: 0, errors: 0, roundOff: 0 } }),
		]);
		expect(coveredUpTo(decodeSave(file), 1000, 20_000)).toBe(5_055);
	});

	it("resume from a save of version 0.1.0, however large B2 is", () => {
		const point = { iteration: 30_000, shift: 0, residue: residueBytes(5n, 1213) };
		const pairing = { from: 1000, step: 30, reach: 15 };
		const state = { kind: "P-1 stage 2", exponent: 1213, current: point, verified: point, pairing } as const;
		const file = Buffer.concat([
			...encodeSave({ iterations: 1e9, state, history: { seconds: 0, errors: 0, roundOff: 0 } }),
		]);
		const done = coveredUpTo(decodeSave(file), 1000, 2 ** 40);

		let primes = 0;
		for (let number = 1001; number <= done + 2 * pairing.reach; number++) {
			if (isPrime(number)) primes++;
		}
		expect(primes).toBe(point.iteration + 1);
	});

	it("report if there is too little memory", async () => {
		const squarers = fakeSource(() => new BigIntSquarer(1213), 5);
		await expect(find(1213, { b1: 100, b2: 200 }, { squarers })).rejects.toThrow("more memory");
	});
});

/**
 * Whether all prime powers in the k of q = 2kp + 1 are at most b1, except for at most one prime up
 * to b2.
 */
function mustBeFound(q: bigint, exponent: number, { b1, b2 }: Bounds): boolean {
	const powers = primePowers((q - 1n) / (2n * BigInt(exponent)));
	const above = powers.filter(([prime, times]) => prime ** BigInt(times) > BigInt(b1));
	return above.length === 0 || (above.length === 1 && above[0]![1] === 1 && above[0]![0] <= BigInt(b2));
}

/**
 * The primes r with b1 < r <= b2 for which q = 2r + 1 is prime too. Then q divides 2^(2r) - 1, and
 * 9 has the order r modulo q. So a second stage with the base 9 finds q only if it covers r.
 */
function sophieGermainPrimes(b1: number, b2: number): number[] {
	return Array.from({ length: b2 }, (_, i) => i + 1).filter((r) => r > b1 && isPrime(r) && isPrime(2 * r + 1));
}

/** The base of a second stage with h = 9. The recurrence needs h + 1/h, here only modulo q. */
function baseFor(method: StageTwoPlan["method"], order: number): Uint8Array {
	return residueBytes(method === "recurrence" ? 9n + inverse(9n, BigInt(2 * order + 1)) : 9n, 2 * order);
}

/** P-1 written directly from its definition. Returns the gcd, which is 1 if no factor was found. */
function referencePMinusOne(exponent: number, { b1, b2 }: Bounds): bigint {
	const modulus = (1n << BigInt(exponent)) - 1n;
	const power = (base: bigint, by: bigint): bigint => {
		let result = 1n;
		for (const bit of by.toString(2)) result = (result * result * (bit === "1" ? base : 1n)) % modulus;
		return result;
	};

	const first = power(3n, 2n * BigInt(exponent) * leastCommonMultiple(b1));
	let product = first - 1n;
	for (let prime = b1 + 1; prime <= b2; prime++) {
		if (isPrime(prime)) product = (product * (power(first, BigInt(prime)) - 1n + modulus)) % modulus;
	}

	return gcd(product, modulus);
}

function counter(
	after: (squarings: number) => void = () => {},
): Required<Pick<Settings, "onSquarings">> & { squarings(): number } {
	let squarings = 0;
	return {
		squarings: () => squarings,
		onSquarings: (count) => {
			squarings += count;
			after(squarings);
		},
	};
}
