import { describe, expect, it } from "vitest";
import { decodePrime95Save, exponentOfPrime95 } from "../../../src/engine/saves/prime95-save.ts";
import { BigIntSquarer } from "../../../src/engine/squaring/bigint-squarer.ts";
import { InvalidSaveError } from "../../../src/engine/saves/save-file.ts";
import { verifyOldSave } from "../../../src/engine/sequence/open-prp-save.ts";
import { bigIntSquarers } from "../squaring/bigint-source.ts";
import { run } from "../sequence/run-sequence.ts";
import { BLOCK, END, prime95File, P, productUpTo, prpSave, residueOf, shiftAt, START, x } from "./prime95-file.ts";

function verify(file: Buffer, onWarning = (line: string): void => expect.unreachable(line)) {
	const signal = new AbortController().signal;
	return verifyOldSave(decodePrime95Save(file), { squarers: bigIntSquarers, signal, onWarning });
}

describe("an unfinished test of Prime95", () => {
	it("resumes at the right iteration, although Prime95 counts Lucas-Lehmer from 2", () => {
		const file = prime95File({
			magic: 0x2c7330a8,
			version: 1,
			fields: [0x00_00_01_10, 102, 7],
			values: [123_456_789n],
		});
		expect(exponentOfPrime95(file)).toBe(P);
		expect(decodePrime95Save(file)).toMatchObject({
			iterations: P - 2,
			history: { errors: 2, failedChecks: 1 },
			state: { kind: "LL", exponent: P, current: { iteration: 100, shift: 7, residue: residueOf(123_456_789n) } },
		});
	});

	// One row for each state of Prime95's Gerbicz check: the file, and the iteration and Gerbicz
	// product with which the test must resume.
	it.each([
		["at a block's start", prpSave(22, START, START, [x(START), x(START)]), START, undefined],
		["within a block", prpSave(23, 134, 134, [x(134), x(START), productUpTo(4)]), 134, productUpTo(4)],
		[
			"before a multiplication into the product",
			prpSave(24, 139, 140, [x(140), x(START), productUpTo(4)]),
			140,
			productUpTo(5),
		],
		["in the check", prpSave(25, 193, END, [x(END), 5n, x(START), productUpTo(10)]), END, productUpTo(10)],
		["late in the check", prpSave(26, 199, END, [x(END), 5n, x(START), productUpTo(10)]), END, productUpTo(10)],
		[
			"before the check's comparison",
			prpSave(27, 199, END, [x(END), productUpTo(11), productUpTo(10)]),
			END,
			undefined,
		],
	])("resumes a PRP test that was saved %s, without an error", async (_, file, iteration, product) => {
		const { state, proof } = decodePrime95Save(file);
		const point = (at: number) => ({ iteration: at, shift: shiftAt(at), residue: residueOf(x(at)) });
		expect(state.current).toEqual(point(iteration));
		expect(state.verified).toEqual(point(product === undefined ? iteration : START));

		const checkDue = iteration === END;
		expect(state.gerbicz).toEqual(
			product === undefined ? undefined : { block: BLOCK, product: residueOf(product), checkDue },
		);
		expect(proof).toEqual({ power: 6, parts: 1, version: 2 });

		const { residue, history } = await run({
			kind: "PRP",
			exponent: P,
			iterations: P,
			shift: 0,
			squarer: new BigIntSquarer(P),
			resume: (await verify(file)).state,
		});
		expect(history.errors).toBe(0);
		expect((await verify(file)).state.current).toMatchObject(point(iteration));
		expect(residue).toBe(9n);
	});

	it.each([
		["current residue", [x(134) ^ 4n, x(START), productUpTo(4)]],
		["verified residue", [x(134), x(START) ^ 4n, productUpTo(4)]],
		["product", [x(134), x(START), productUpTo(4) ^ 4n]],
	])("goes back to the right verified residue if a bit of its %s had flipped", async (_, residues) => {
		const log: string[] = [];
		const { state, history } = await verify(prpSave(23, 134, 134, residues), (line) => log.push(line));

		expect(state.current).toMatchObject({ iteration: START, residue: residueOf(x(START)) });
		expect([history.errors, log]).toEqual([1, [expect.stringContaining("check failed at iteration 134")]]);
	});

	it("ends if it was saved in a check after its last squaring", async () => {
		const { state } = await verify(prpSave(27, P - 1, P, [x(P), 5n, 5n], P));
		const squarer = new BigIntSquarer(P);
		const signal = AbortSignal.timeout(200_000);
		const { residue } = await run({
			kind: "PRP",
			exponent: P,
			iterations: P,
			shift: 0,
			squarer,
			resume: state,
			signal,
		});
		expect(residue).toBe(9n);
	});

	it("is refused if a counter is beyond the end of the test, even with the right checksum", () => {
		const file = prpSave(23, 2 ** 32 - 2, 134, [x(134), x(START), productUpTo(4)]);
		expect(() => decodePrime95Save(file)).toThrow(/counters is out of range/);
	});

	it("is refused if it is damaged or truncated", () => {
		const file = prpSave(27, 199, END, [x(END), productUpTo(11), productUpTo(10)]);
		for (const at of [0, 60, 100, file.length - 1]) {
			const damaged = Buffer.from(file);
			damaged[at]! ^= 1;
			expect(() => decodePrime95Save(damaged), `byte ${at}`).toThrow(InvalidSaveError);
		}
		for (const length of [0, 51, 60, file.length - 4]) {
			expect(() => decodePrime95Save(file.subarray(0, length))).toThrow(InvalidSaveError);
		}
	});
});
