import { describe, expect, it } from "vitest";
import { PROOF_PIECE_BYTES } from "../../src/search/limits.ts";
import { type Batch, recordsOf } from "../../src/search/batch.ts";
import { read } from "../../src/common/json-schemas.ts";
import { isEncodedRecord, BATCHES, PIECE } from "../../src/protocol/messages/shared.ts";
import { base64Length, proofsOf, proofToWire } from "../../src/search/payloads.ts";
import { resultsIn, toWire, type JournalRecord } from "../../src/search/record.ts";

const HASH = "a-_0".repeat(11).slice(1);
const PROOF = { exponent: 10_007, power: 3, bytes: 4 * 1_251 + 60, hash: HASH };

function batch(...records: JournalRecord[]): Batch {
	return { key: HASH, seq: 1, prev: "", time: 1, records, sig: "s".repeat(86) };
}

describe("a proof in a batch", () => {
	it("is read back unchanged, and does not count as a result", () => {
		const [parsed] = read(
			BATCHES,
			JSON.parse(JSON.stringify([batch([10_007, "R", "0123456789ABCDEF", 5], proofToWire(PROOF))])),
		)!;
		expect(proofsOf(parsed!)).toEqual([PROOF]);
		expect(recordsOf(parsed!)).toEqual([{ kind: "PRP", exponent: 10_007, res64: "0123456789ABCDEF", shift: 5 }]);
	});

	it.each<[string, unknown[]]>([
		["has no power", [10_007, "P", 0, PROOF.bytes, HASH]],
		["has too high a power", [10_007, "P", 13, PROOF.bytes, HASH]],
		["is shorter than its residues", [10_007, "P", 3, 4 * 1_251, HASH]],
		["is longer than its residues and lines", [10_007, "P", 3, 4 * 1_251 + 129, HASH]],
		["has no hash", [10_007, "P", 3, PROOF.bytes, "short"]],
	])("is ignored if it %s", (_, wire) => expect(proofsOf(batch(wire as unknown as JournalRecord))).toEqual([]));
});

describe("a residue from the check of a proof", () => {
	it("is written without a shift", () => {
		const record = { kind: "PRP", exponent: 10_007, res64: "0123456789ABCDEF", shift: 0, isByProof: true } as const;
		expect(toWire(record)).toEqual([10_007, "V", "0123456789ABCDEF"]);
		expect(resultsIn(toWire(record))).toEqual([record]);
		expect(isEncodedRecord([10_007, "V", "0123"])).toBe(false);
	});
});

describe("a piece of a proof file", () => {
	it("is valid as a request, as an answer and as an empty answer", () => {
		for (const piece of [
			{ hash: HASH, at: 0 },
			{ hash: HASH, at: PROOF_PIECE_BYTES, bytes: "" },
			{ hash: HASH, at: 0, bytes: "x".repeat(base64Length(PROOF_PIECE_BYTES)) },
		]) {
			expect(read(PIECE, piece)).toEqual(piece);
		}
	});

	it.each([
		[null],
		[{ hash: HASH }],
		[{ hash: HASH, at: 1 }],
		[{ hash: HASH, at: -PROOF_PIECE_BYTES }],
		[{ hash: HASH, at: 1e12 * PROOF_PIECE_BYTES }],
		[{ hash: HASH, at: 0, bytes: 5 }],
		[{ hash: HASH, at: 0, bytes: "=" }],
		[{ hash: HASH, at: 0, bytes: "x".repeat(base64Length(PROOF_PIECE_BYTES) + 1) }],
	])("is rejected if it is malformed: %j", (value) => expect(read(PIECE, value)).toBeUndefined());

	it("has the length that base64Length returns", () => {
		for (let bytes = 0; bytes < 10; bytes++) {
			expect(Buffer.alloc(bytes).toString("base64url")).toHaveLength(base64Length(bytes));
		}
	});
});
