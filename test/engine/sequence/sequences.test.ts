/** @module-tag long */
// The Lucas-Lehmer and PRP tests in this process: their residues, how they resume, and how they
// detect and repair injected faults.
import { describe, expect, it, vi } from "vitest";
import type { TestProgress } from "../../../src/engine/engine.ts";
import { bytesToBigInt, divideByNine } from "../../../src/engine/integers/residue-bytes.ts";
import { isNative } from "../../../src/engine/kernel/variants.ts";
import type { SequenceState } from "../../../src/engine/saves/save.ts";
import { decodeSave, encodeSave } from "../../../src/engine/saves/save-file.ts";
import { ProbablePrime } from "../../../src/engine/sequence/prp.ts";
import { BigIntSquarer } from "../../../src/engine/squaring/bigint-squarer.ts";
import { availableKernels } from "../../../src/engine/squaring/kernels.ts";
import { lengthFor, nextLength } from "../../../src/engine/squaring/lengths.ts";
import { setClock } from "../host/clock.ts";
import { createSquarer } from "../squaring/create-squarer.ts";
import { fermatResidue, hex64, lucasLehmerResidue, powerResidue, residueBytes, seeded } from "../reference.ts";
import { type Fault, FaultySquarer } from "../squaring/faulty-squarer.ts";
import { runWithMemoryFault, faultTestExponent } from "../squaring/memory-faults.ts";
import { run, type RunOptions, type RunOutcome } from "./run-sequence.ts";

describe("Lucas-Lehmer", () => {
	/** The time between two steps is so long that the Jacobi symbol is checked after each of them. */
	const runWithChecks = (options: Omit<RunOptions, "kind" | "onSave" | "saveIntervalMs">): Promise<RunOutcome> => {
		let ms = 0;
		setClock(() => ms);
		const onSave = (): void => {
			ms += 2_000;
		};
		return run({ ...options, kind: "LL", saveIntervalMs: 0, onSave }).finally(() => vi.restoreAllMocks());
	};

	it("gives the right residue for every shift, with a Jacobi check after every step", { tags: "quick" }, async () => {
		const random = seeded(3);
		for (const exponent of [3, 5, 7, 11, 13, 17, 23, 29, 31, 61, 67, 127, 257, 521, 523]) {
			const shift = Math.floor(random() * exponent);
			const { residue, history } = await runWithChecks({
				exponent,
				iterations: exponent - 2,
				shift,
				squarer: new BigIntSquarer(exponent),
			});
			expect(residue, `M${exponent} shifted by ${shift}`).toBe(lucasLehmerResidue(exponent, exponent - 2));
			expect(history.errors).toBe(0);
		}
	});

	it("returns to the last verified state if the Jacobi check fails, and has the right result", async () => {
		const random = seeded(4);
		const exponent = 1277;
		let caught = 0;
		const rounds = 40;
		for (let round = 0; round < rounds; round++) {
			const faults: Fault[] = [
				{ after: 200 + Math.floor(random() * 900), position: random(), bit: Math.floor(random() * 28) },
			];
			const squarer = new FaultySquarer(new BigIntSquarer(exponent), faults);
			const { residue, history } = await runWithChecks({ exponent, iterations: exponent - 2, shift: round, squarer });
			if (history.errors === 0) continue;

			caught++;
			expect(residue).toBe(lucasLehmerResidue(exponent, exponent - 2));
		}

		// Each error is found with probability 1/2: fewer than 8 or more than 32 of 40 has a
		// probability of 1 in 10,000, and the seed is fixed.
		expect(caught).toBeGreaterThan(8);
		expect(caught).toBeLessThan(32);
	});

	it("resumes from a saved state with another length and kernel", async () => {
		const exponent = 2203;
		const states: SequenceState[] = [];
		const abort = new AbortController();
		const first = createSquarer(exponent, { kernel: "wasm-128" });

		const onSave = (state: SequenceState): void => {
			states.push(state);
			if (state.current.iteration > 500) abort.abort();
		};

		const settings = { kind: "LL", exponent, iterations: exponent - 2, shift: 99 } as const;
		await expect(run({ ...settings, squarer: first, signal: abort.signal, saveIntervalMs: 0, onSave })).rejects.toThrow(
			"aborted",
		);

		const resume = states.at(-1);
		const squarer = createSquarer(exponent, { length: nextLength(lengthFor(exponent)) });
		const outcome = await run({ ...settings, squarer, ...(resume === undefined ? {} : { resume }) });
		expect(resume?.current.iteration).toBeGreaterThan(500);
		expect(outcome.residue).toBe(0n);
	});
});

describe("PRP", () => {
	it("never reports progress beyond the end, although it keeps squaring to complete the last block of its error check", async () => {
		// The fake clock advances by a second at each reading, so that every step is reported.
		let now = 0;
		setClock(() => (now += 1_000));

		const exponent = 1_277;
		const reported: number[] = [];
		const onProgress = ({ iteration }: TestProgress): void => {
			reported.push(iteration);
		};

		await run({
			kind: "PRP",
			exponent,
			iterations: exponent,
			shift: 5,
			squarer: new BigIntSquarer(exponent),
			onProgress,
		});
		vi.restoreAllMocks();
		expect(Math.max(...reported)).toBe(exponent);
	});

	it("saves no more bytes a day than it may", async () => {
		let now = 0;
		setClock(() => (now += 100));

		const exponent = 1_277;
		const settings = {
			kind: "PRP",
			exponent,
			iterations: exponent,
			shift: 5,
			squarer: new BigIntSquarer(exponent),
		} as const;

		let saves = 0;
		// That is one save of three residues every 5 s.
		await run({
			...settings,
			saveIntervalMs: 0,
			saveBytesPerDay: (3 * 160 * 86_400) / 5,
			onSave: () => {
				saves++;
			},
		});
		vi.restoreAllMocks();
		expect(saves).toBeGreaterThan(0);
		expect(saves).toBeLessThanOrEqual(now / 5_000);
	});

	it("gives the right type 1 and type 3 residues, whatever the shift", { tags: "quick" }, async () => {
		for (const exponent of [3, 5, 7, 11, 13, 23, 31, 37, 61, 67, 127, 257, 521, 523, 1279]) {
			const settings = {
				kind: "PRP",
				exponent,
				iterations: exponent,
				shift: exponent >> 1,
				squarer: new BigIntSquarer(exponent),
			} as const;
			const { residue } = await run(settings);
			expect(residue).toBe(powerResidue(exponent, exponent));
			expect(bytesToBigInt(divideByNine(residueBytes(residue, exponent), exponent))).toBe(fermatResidue(exponent));
		}
	});

	const kernels = [
		"bigint",
		...availableKernels().filter((kernel) => isNative(kernel)),
		"wasm-128",
		"wasm-fma-128",
		"wasm-fma-256",
	] as const;
	it.each(kernels)("catches and repairs every flipped bit, %s", async (kernel) => {
		const random = seeded(5);

		// The machine code has no shorter transform.
		const exponent = isNative(kernel) ? 5101 : 1511;
		const right = powerResidue(exponent, exponent);
		for (let round = 0; round < 25; round++) {
			const fault = { after: Math.floor(random() * exponent), position: random(), bit: Math.floor(random() * 20) };
			const inner = kernel === "bigint" ? new BigIntSquarer(exponent) : createSquarer(exponent, { kernel });
			const squarer = new FaultySquarer(inner, [fault]);
			const { residue, history } = await run({ kind: "PRP", exponent, iterations: exponent, shift: round, squarer });
			expect(history.errors, JSON.stringify(fault)).toBeGreaterThan(0);
			expect(residue, JSON.stringify(fault)).toBe(right);
		}
	});

	it("repairs several errors in one test", { tags: "quick" }, async () => {
		const exponent = 2281;
		const faults = [300, 900, 1500, 2270].map((after) => ({ after, position: 0.4, bit: 3 }));
		const squarer = new FaultySquarer(new BigIntSquarer(exponent), faults);
		const { residue, history } = await run({ kind: "PRP", exponent, iterations: exponent, shift: 1, squarer });

		expect(faults).toEqual([]);
		expect(history.errors).toBeGreaterThan(0);
		expect(history.failedChecks, "exact numbers have no round-off").toBe(history.errors);
		expect(residue).toBe(9n);
	});

	it("can be aborted in the middle of a check, without losing work", async () => {
		const exponent = 1279;
		const options = { iterations: exponent, shift: 5 };
		const sequence = new ProbablePrime({ ...options, squarer: createSquarer(exponent) });
		while (!sequence.checkDue) sequence.advance(100);

		const before = sequence.state();
		await expect(sequence.check(() => Promise.reject(new Error("enough")))).rejects.toThrow("enough");
		expect(sequence.state()).toEqual(before);
		expect(sequence.checkDue).toBe(true);

		const resumed = new ProbablePrime({ ...options, squarer: new BigIntSquarer(exponent), resume: before });
		for (const each of [sequence, resumed]) {
			while (!each.finished) {
				if (each.checkDue) expect(await each.check(() => Promise.resolve())).toBe(true);
				else each.advance(100);
			}
			expect(bytesToBigInt(each.result().residue)).toBe(9n);
		}
	});

	it("resumes from any saved state and still finds an error that occurred before the save", async () => {
		const exponent = 1279;
		const states: SequenceState[] = [];
		const faults: Fault[] = [{ after: 700, position: 0.7, bit: 5 }];
		const settings = { kind: "PRP", exponent, iterations: exponent, shift: 77 } as const;
		const squarer = new FaultySquarer(new BigIntSquarer(exponent), faults);
		await run({ ...settings, squarer, saveIntervalMs: 0, onSave: (state) => states.push(state) });
		expect(states.length).toBeGreaterThan(3);

		for (const resume of states) {
			const { residue } = await run({ ...settings, squarer: new BigIntSquarer(exponent), resume });
			expect(hex64(residue), `from ${resume.current.iteration}`).toBe(hex64(9n));
		}
	});
});

describe("a PRP save of version 0.1.0", () => {
	it("resumes from the end of any block, which is already in the product unless a check was due", async () => {
		const [exponent, block] = [1279, 10];
		const point = (iteration: number) => ({
			iteration,
			shift: 0,
			residue: residueBytes(powerResidue(exponent, iteration), exponent),
		});

		let product = 1n;
		for (let done = 0; done <= block ** 2; done += block) {
			if (done < block ** 2) product = (product * powerResidue(exponent, done)) % ((1n << BigInt(exponent)) - 1n);
			const gerbicz = { block, product: residueBytes(product, exponent) };
			const state = { kind: "PRP", exponent, current: point(done), verified: point(0), gerbicz } as const;
			const saved = { iterations: exponent, state, history: { seconds: 0, errors: 0, roundOff: 0 } };
			const resume = decodeSave(Buffer.concat([...encodeSave(saved)])).state;
			const squarer = new BigIntSquarer(exponent);
			const { residue, history } = await run({
				kind: "PRP",
				exponent,
				iterations: exponent,
				shift: 0,
				squarer,
				resume,
			});
			expect({ residue, errors: history.errors }, `from ${done}`).toEqual({ residue: 9n, errors: 0 });
		}
	});
});

describe("a kernel's memory", () => {
	it("may have a bit flipped anywhere (data, carries or tables), and the final residue is still right", async () => {
		const random = seeded(8);
		let repaired = 0;
		for (let round = 0; round < 60; round++) {
			const kernel = (["wasm-128", "wasm-fma-128", "wasm-fma-256"] as const)[round % 3] ?? "wasm-128";
			const outcome = await runWithMemoryFault({
				kernel,
				position: random(),
				bit: Math.floor(random() * 8),
				when: random(),
				shift: round,
			});
			const exponent = faultTestExponent(kernel);
			expect(outcome.residue, `round ${round}`).toBe(powerResidue(exponent, exponent));
			if (outcome.history.errors > 0) repaired++;
		}

		expect(repaired).toBeGreaterThan(0);
	});
});

describe("round-off", () => {
	it("switches to a longer transform if a word may have been rounded wrongly", async () => {
		const exponent = 21701;
		// Far too short: 24.2 bits per word.
		const squarer = createSquarer(exponent, { length: 896 });
		const safer = (failed: { readonly transformLength: number }) =>
			createSquarer(exponent, { length: nextLength(failed.transformLength) });
		const settings = { kind: "LL", exponent, iterations: 500, shift: 3, squarer, safer } as const;

		const outcome = await run(settings);
		expect(outcome.history.errors).toBeGreaterThan(0);
		expect(outcome.history.failedChecks).toBe(0);
		expect(outcome.history.roundOff).toBeLessThanOrEqual(0.4);
		expect(outcome.squarer.transformLength).toBeGreaterThan(896);
		expect(hex64(outcome.residue)).toBe(hex64(lucasLehmerResidue(exponent, 500)));
		expect(outcome.log[0]).toContain("round-off");
	});
});
