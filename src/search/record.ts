// The records of a journal, the signed log of a node's results. Most are a result for one exponent: a factor, or the residue of a test. On the wire and on
// disk a record is a short array.
// Reading never throws. A record of an unknown kind stays in its batch and is otherwise ignored, so that later versions can add kinds.
import { LARGEST_EXPONENT } from "./exponents.ts";

export type ResultRecord = FactorRecord | ResidueRecord;

export interface FactorRecord {
	readonly kind: "factor";
	readonly exponent: number;
	/** A proper factor of 2^exponent - 1, in decimal digits. */
	readonly factor: string;
	/** The first bound (B1) if the factor was found by P-1, not by trial factoring. */
	readonly b1?: number;
	/** Whether the factor comes from an imported list (see factorLists), so that the journal's owner is not the finder. */
	readonly isListed?: true;
}

export interface ResidueRecord {
	readonly kind: "LL" | "PRP";
	readonly exponent: number;
	/** The low 64 bits of the final residue as 16 upper-case hex digits: of s(p-2) for a Lucas-Lehmer test, and of a type 1 residue for PRP. */
	readonly res64: string;
	/** The number of bits by which the start value was shifted to the left. Two tests with different shifts do not make the same hardware error. */
	readonly shift: number;
	/** Whether the owner checked another key's proof of a PRP test, instead of testing the exponent. The shift is 0 then. */
	readonly isByProof?: true;
}

/** The keys that had leased an exponent when its prime was first announced, as the journal's owner saw it: [exponent, "C", key, ...]. */
export interface FinderRecord {
	readonly exponent: number;
	/** Ed25519 public keys, at most FINDERS_NAMED. The most likely finder comes first. */
	readonly keys: readonly string[];
}

/**
 * A record as it is sent and stored: [exponent, kind, ...], with the kinds F (factor), L (Lucas-Lehmer), R (PRP), V (checked proof), K (list of factors), C
 * (finders) and P (proof).
 */
export type WireRecord = readonly [exponent: number, kind: string, ...rest: readonly (string | number)[]];

/** The most elements of a record of any kind, including the exponent and the kind. */
const RECORD_FIELDS = 8;
/** The most keys in a record of finders. */
export const FINDERS_NAMED = RECORD_FIELDS - 2;
/** The longest factor that a record may contain. Factors from trial factoring are much shorter, but P-1 may find long ones. */
const LARGEST_FACTOR_DIGITS = 100;

/** Whether the record claims that 2^exponent - 1 is prime. */
export function saysPrime(record: ResultRecord): boolean {
	return record.kind !== "factor" && isResidueOfPrime(record.kind, record.res64);
}

/** Whether this is the residue of a prime: 0 for a Lucas-Lehmer test, 1 for a PRP test of type 1. res64 is null for a factor. */
export function isResidueOfPrime(kind: ResultRecord["kind"], res64: string | null): boolean {
	return kind === "LL" ? res64 === "0000000000000000" : kind === "PRP" && res64 === "0000000000000001";
}

export function toWire(record: ResultRecord): WireRecord {
	if (record.kind !== "factor") {
		const { kind, exponent, res64, shift, isByProof = false } = record;
		return isByProof ? [exponent, "V", res64] : [exponent, kind === "LL" ? "L" : "R", res64, shift];
	}
	const { exponent, factor, b1 } = record;
	return b1 === undefined ? [exponent, "F", factor] : [exponent, "F", factor, b1];
}

export const FACTOR = 0;
export const LL = 1;
export const PRP = 2;

/** A record as four numbers. This form saves memory, because there may be a million records. */
export interface PackedRecord {
	readonly kind: number;
	/** The upper and lower half of res64; 0 for a factor. */
	readonly high: number;
	readonly low: number;
	/** 0 for a factor, and for a PRP residue that comes from the check of a proof. A long test has this shift by chance only once in a million times. */
	readonly shift: number;
}

/** The length of a row in a table of packed records: the number of a key, the exponent, and the four fields of PackedRecord. */
export const PACKED_NUMBERS = 6;

export function packed(record: ResultRecord): PackedRecord {
	if (record.kind === "factor") return { kind: FACTOR, high: 0, low: 0, shift: 0 };
	const { kind, res64, shift } = record;
	const high = Number.parseInt(res64.slice(0, 8), 16);
	return { kind: kind === "LL" ? LL : PRP, high, low: Number.parseInt(res64.slice(8), 16), shift };
}

/** Whether the value is a well-formed record. Its kind may be unknown here. */
export function isWireRecord(wire: unknown): wire is WireRecord {
	if (!Array.isArray(wire) || wire.length < 2 || wire.length > RECORD_FIELDS) return false;
	const [exponent, kind, first, second] = wire as readonly unknown[];
	if (!isCount(exponent) || exponent < 3 || exponent > LARGEST_EXPONENT || typeof kind !== "string") return false;
	if (kind === "L" || kind === "R") return wire.length === 4 && isResidue(first) && isCount(second) && second < exponent;
	if (kind === "V") return wire.length === 3 && isResidue(first);
	if (kind === "K") return wire.length === 4 && isCount(first) && first >= exponent && typeof second === "string";
	if (kind !== "F") return true;
	if (wire.length > 4 || typeof first !== "string" || first.length > LARGEST_FACTOR_DIGITS || !/^[1-9]\d*$/.test(first)) return false;
	return second === undefined || isCount(second);
}

/** The highest exponent of the record. Its first element is the lowest. */
export function lastExponentOf([exponent, kind, last]: WireRecord): number {
	return kind === "K" ? Number(last) : exponent;
}

/** The results in a well-formed record; none if its kind is unknown here. */
export function recordsIn(wire: WireRecord): ResultRecord[] {
	const [exponent, kind, first, second] = wire;
	const text = first as string;
	switch (kind) {
		case "L":
			return [{ kind: "LL", exponent, res64: text, shift: second as number }];
		case "R":
			return [{ kind: "PRP", exponent, res64: text, shift: second as number }];
		case "V":
			return [{ kind: "PRP", exponent, res64: text, shift: 0, isByProof: true }];
		case "F":
			return [{ kind: "factor", exponent, factor: text, ...(second === undefined ? {} : { b1: second as number }) }];
		case "K":
			return factorsIn(wire);
		default:
			return [];
	}
}

export function finderRecord({ exponent, keys }: FinderRecord): WireRecord {
	return [exponent, "C", ...keys];
}

/** The finders that the record names; null for any other kind of record. */
export function findersIn([exponent, kind, ...keys]: WireRecord): FinderRecord | null {
	return kind === "C" && keys.length > 0 && keys.every(isKey) ? { exponent, keys } : null;
}

/** Whether the value is an integer from 0 up that JSON.parse has not rounded. */
export function isCount(value: unknown): value is number {
	return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}

/** Whether the value has the form of an Ed25519 public key: 43 characters of base64url. */
export function isKey(value: unknown): value is string {
	return typeof value === "string" && /^[\w-]{43}$/.test(value);
}

function isResidue(value: unknown): boolean {
	return typeof value === "string" && /^[0-9A-F]{16}$/.test(value);
}

// Imported factors, many in one record: [first exponent, "K", last exponent, "0 17 3 1024 ..."]. The text has two numbers for each factor 2kp + 1: half
// the difference between p and the previous exponent, and k. This takes a fifth of the space of separate records.

/** The most characters of one list, before its last factor is added. It then fits into a batch of 32 KiB. */
const LIST_LENGTH = 30 * 1_024;

/** Packs the factors into as few records as possible. The exponents must be ascending, each once. */
export function factorLists(factors: readonly Pick<FactorRecord, "exponent" | "factor">[]): WireRecord[] {
	const lists: WireRecord[] = [];
	let first = 0;
	let previous = 0;
	let text = "";
	for (const { exponent, factor } of factors) {
		const k = (BigInt(factor) - 1n) / (2n * BigInt(exponent));
		if (text.length > LIST_LENGTH) {
			lists.push([first, "K", previous, text]);
			text = "";
		}
		if (text === "") first = previous = exponent;
		text += `${text === "" ? "" : " "}${(exponent - previous) / 2} ${k}`;
		previous = exponent;
	}
	if (text !== "") lists.push([first, "K", previous, text]);
	return lists;
}

/** Reads such a record. Stops at the first malformed number, since anybody may have written the text. */
function factorsIn(list: WireRecord): FactorRecord[] {
	const [first, , , text] = list;
	const words = String(text).split(" ");
	const factors: FactorRecord[] = [];
	let exponent = first;
	for (let at = 0; at + 1 < words.length; at += 2) {
		const step = Number(words[at]);
		const k = words[at + 1]!;
		if (!isCount(step) || (step === 0) !== (at === 0) || !/^[1-9]\d*$/.test(k) || k.length > LARGEST_FACTOR_DIGITS) break;
		exponent += 2 * step;
		if (exponent > lastExponentOf(list)) break;
		factors.push({ kind: "factor", exponent, factor: String(2n * BigInt(k) * BigInt(exponent) + 1n), isListed: true });
	}
	return factors;
}
