// Parses the checkpoint file of an unfinished primality test by Prime95 or mprime, the usual GIMPS clients, and
// converts it to our own Save. The layouts follow Prime95's published source code (commonb.c, commonc.c). This module
// does no I/O.
//
// A test repeatedly squares a "residue" modulo 2^p - 1, whose bits are rotated by a "shift". It is either a
// Lucas-Lehmer test (LL) or a probable-prime test (PRP). PRP runs in blocks of squarings, and multiplies the residue
// after each block into a product for the Gerbicz error check.
import { bigIntToBytes, bytesToBigInt, isResidue, isZero } from "../integers/residue-bytes.ts";
import { MAX_TRANSFORM_EXPONENT } from "../limits.ts";
import { InvalidSaveError } from "./save-file.ts";
import type { GerbiczState, Point, Save } from "./save.ts";

const LL_MAGIC = 0x2c7330a8;
const PRP_MAGIC = 0x87f2a91b;
/** Offsets in the header. The tested number is k * b^n + c, and the checksum covers the body. */
const OFFSET = { magic: 0, version: 4, k: 8, b: 16, n: 20, c: 24, checksum: 48, body: 52 } as const;
/** The error counters that Prime95 packs into the 32-bit field `errors`. */
const ERROR_COUNTERS = {
	jacobi: { shift: 4, mask: 0xf },
	roundOff: { shift: 8, mask: 0x3f },
	gerbicz: { shift: 20, mask: 0xf },
} as const;
/** GIMPS's codes for the result of a Fermat test, without and with known factors. */
const FERMAT_RESIDUE_TYPES = new Set([1, 5]);
/** The bytes that a Prime95 save reserves for the hex digits of the result. An unfinished test doesn't use them. */
const RESULT_BYTES = 512 + 16;
/** The format version of Prime95 30.3. Earlier versions kept other residues for a proof, or none. */
const MIN_PRP_VERSION = 6;
/** The highest proof power accepted in a save. Prime95 itself goes up to 12. */
const MAX_PROOF_POWER = 16;
/** The leading 32-bit fields of a saved PRP test, in file order. */
const PRP_FIELDS = [
	"base",
	"shift",
	// 1 if the test consists of plain squarings.
	"onlySquares",
	"residueType",
	"unused",
	// A key of PRP_STATES.
	"state",
	"alternateShift",
	// The number of squarings in a block.
	"block",
	// The iterations of the last and the next error check.
	"lastCheckAt",
	"unused",
	"nextCheckAt",
] as const;

/**
 * The residues that a Prime95 save can hold. `alternate` belongs to a repeated run or to an error check in progress,
 * and `verified` passed the last check.
 */
type ResidueName = "current" | "alternate" | "verified" | "product";

interface PrpState {
	readonly phase: "squaring" | "firstRun" | "secondRun" | "beforeProduct" | "checking";
	/** The residues that the file contains, in their order. */
	readonly residues: readonly ResidueName[];
}

const PRP_STATES: Readonly<Record<number, PrpState>> = {
	// The state of a test without an error check.
	0: { phase: "squaring", residues: ["current"] },
	// The states of the check that does all squarings twice.
	10: { phase: "firstRun", residues: ["current", "alternate"] },
	11: { phase: "secondRun", residues: ["current", "alternate"] },
	// The states of the Gerbicz check: right after a check, within a block, at its end, and during a check.
	22: { phase: "squaring", residues: ["current", "alternate"] },
	23: { phase: "squaring", residues: ["current", "verified", "product"] },
	24: { phase: "beforeProduct", residues: ["current", "verified", "product"] },
	25: { phase: "checking", residues: ["current", "alternate", "verified", "product"] },
	26: { phase: "checking", residues: ["current", "alternate", "verified", "product"] },
	27: { phase: "checking", residues: ["current", "alternate", "product"] },
};

/** The parsed contents of a Prime95 save of a PRP test. `counter` is Prime95's iteration number. */
interface PrpRecord extends Readonly<Record<(typeof PRP_FIELDS)[number] | "counter", number>> {
	readonly proof: PlannedProof;
	readonly phase: PrpState["phase"];
	readonly residues: Partial<Record<ResidueName, Uint8Array>>;
}

/** The proof for which Prime95 stores 2^power residues in a separate file. The power is 0 for none. */
interface PlannedProof {
	readonly power: number;
	/** To save disk space, Prime95 may prove the parts of a test one after the other, as in "7x2". */
	readonly parts: number;
	readonly version: number;
}

export interface Prime95Save extends Save {
	readonly proof: PlannedProof;
}

/**
 * Returns the Mersenne exponent in the first bytes of a file of Prime95, or undefined if it is another file or number.
 */
export function exponentOfPrime95(file: Buffer): number | undefined {
	const isMersenne =
		file.length >= OFFSET.body &&
		file.readDoubleLE(OFFSET.k) === 1 &&
		file.readUInt32LE(OFFSET.b) === 2 &&
		file.readInt32LE(OFFSET.c) === -1;
	return isMersenne ? file.readUInt32LE(OFFSET.n) : undefined;
}

/** Converts a Prime95 save to our format. Throws InvalidSaveError if the file is damaged or cannot be converted. */
export function decodePrime95Save(file: Buffer): Prime95Save {
	const exponent = exponentOfPrime95(file);
	if (exponent === undefined || ![LL_MAGIC, PRP_MAGIC].includes(file.readUInt32LE(OFFSET.magic))) {
		throw new InvalidSaveError("it is not an unfinished test of a Mersenne number");
	}

	assertOrdered(3, exponent, MAX_TRANSFORM_EXPONENT);

	const isLucasLehmer = file.readUInt32LE(OFFSET.magic) === LL_MAGIC;
	const body = new BodyReader(file, exponent);
	const { errors, counter } = body.words("errors", "counter");
	const test = isLucasLehmer
		? readLucasLehmer(body, exponent, counter)
		: convertPrp(readPrp(body, counter, file.readUInt32LE(OFFSET.version)), exponent);

	body.verifyChecksum();
	const count = ({ shift, mask }: { shift: number; mask: number }): number => (errors >>> shift) & mask;
	const failedChecks = count(isLucasLehmer ? ERROR_COUNTERS.jacobi : ERROR_COUNTERS.gerbicz);
	const roundOffErrors = count(ERROR_COUNTERS.roundOff);
	return { ...test, history: { seconds: 0, errors: failedChecks + roundOffErrors, failedChecks, roundOff: 0 } };
}

function readLucasLehmer(body: BodyReader, exponent: number, counter: number): Omit<Prime95Save, "history"> {
	// `counter` is Prime95's iteration number, which starts at 2 in this test.
	const current = { iteration: counter - 2, shift: body.word(), residue: body.residue() };
	assertOrdered(0, current.iteration, exponent - 2);
	assertOrdered(0, current.shift, exponent);
	const proof = { power: 0, parts: 0, version: 0 };
	return { state: { kind: "LL", exponent, current, verified: current }, iterations: exponent - 2, proof };
}

function readPrp(body: BodyReader, counter: number, version: number): PrpRecord {
	if (version < MIN_PRP_VERSION) throw new InvalidSaveError("it was written by a Prime95 version before 30.3");
	const fields = body.words(...PRP_FIELDS);
	if (fields.base !== 3 || fields.onlySquares !== 1 || !FERMAT_RESIDUE_TYPES.has(fields.residueType)) {
		throw new InvalidSaveError("it is not a test with base 3 and residue type 1");
	}

	const { power, hasResult } = body.words("power", "unused", "unused", "hasResult");
	if (hasResult !== 0) throw new InvalidSaveError("its test has already finished");

	body.skipBytes(RESULT_BYTES);
	const { proofParts } = body.words("proofParts", "unused");

	// Older saves don't store the proof version. They use version 1, which stores residues at different iterations than
	// ours.
	const proofVersion = version > MIN_PRP_VERSION ? body.word() : 1;
	assertOrdered(0, power, MAX_PROOF_POWER);

	const proof = { power, parts: proofParts, version: proofVersion };
	const state = PRP_STATES[fields.state];
	if (state === undefined) throw new InvalidSaveError("it is damaged: the state of its test is unknown");

	const residues = Object.fromEntries(state.residues.map((name) => [name, body.residue()]));
	return { ...fields, counter, proof, phase: state.phase, residues };
}

function convertPrp(record: PrpRecord, exponent: number): Omit<Prime95Save, "history"> {
	const { phase, residues, block, lastCheckAt, proof } = record;
	const current = pointToResumeFrom(record);
	assertOrdered(0, current.iteration, exponent);
	assertOrdered(0, current.shift, exponent);

	let verified = current;
	let gerbicz: GerbiczState | undefined;
	if (residues.verified !== undefined && residues.product !== undefined) {
		assertOrdered(0, lastCheckAt, current.iteration);
		assertOrdered(1, block, exponent);

		const shift = shiftBefore(current.shift, current.iteration - lastCheckAt, exponent);
		verified = { iteration: lastCheckAt, shift, residue: residues.verified };

		const product =
			phase === "beforeProduct" ? productOf(residues.product, current.residue, exponent) : residues.product;
		gerbicz = { block, product, checkDue: phase === "checking" };
	}

	return { state: { kind: "PRP", exponent, current, verified, gerbicz }, iterations: exponent, proof };
}

function pointToResumeFrom(record: PrpRecord): Point {
	const { counter, shift, alternateShift, residues } = record;
	switch (record.phase) {
		case "squaring":
			return { iteration: counter, shift, residue: residues.current! };
		// Prime95's counter lags behind the residue: by one iteration in "beforeProduct", and by a block in "checking".
		case "beforeProduct":
			return { iteration: counter + 1, shift, residue: residues.current! };
		case "checking":
			return { iteration: record.nextCheckAt, shift, residue: residues.current! };
		// If Prime95 checks for errors by doing all squarings twice, resume from the state of its second run.
		case "firstRun":
			return { iteration: record.lastCheckAt, shift: alternateShift, residue: residues.alternate! };
		case "secondRun":
			return { iteration: counter, shift: alternateShift, residue: residues.alternate! };
	}
}

/** Checks a counter's range. Counters control loops, so they are validated before use, regardless of the checksum. */
function assertOrdered(min: number, counter: number, max: number): void {
	if (counter < min || counter > max) throw new InvalidSaveError("it is damaged: one of its counters is out of range");
}

/** Reads the values after the header in order, and adds them up for the checksum. */
class BodyReader {
	readonly #file: Buffer;
	readonly #exponent: number;
	#offset = OFFSET.body;
	#sum = 0;

	constructor(file: Buffer, exponent: number) {
		this.#file = file;
		this.#exponent = exponent;
	}

	word(): number {
		if (this.#offset + 4 > this.#file.length) throw new InvalidSaveError("it is truncated");
		const value = this.#file.readUInt32LE(this.#offset);
		this.#offset += 4;
		this.#sum = (this.#sum + value) >>> 0;
		return value;
	}

	words<Name extends string>(...names: readonly Name[]): Record<Name, number> {
		return Object.fromEntries(names.map((name) => [name, this.word()])) as Record<Name, number>;
	}

	skipBytes(count: number): void {
		for (const byte of this.#file.subarray(this.#offset, this.#offset + count)) this.#sum = (this.#sum + byte) >>> 0;
		this.#offset += count;
	}

	residue(): Uint8Array {
		const wordCount = this.word();
		// The checksum includes the length twice.
		this.#sum = (this.#sum + wordCount) >>> 0;
		const start = this.#offset;
		for (let i = 0; i < wordCount; i++) this.word();

		const stored = this.#file.subarray(start, this.#offset);
		const residue = new Uint8Array(Math.ceil(this.#exponent / 8));
		residue.set(stored.subarray(0, residue.length));

		if (!isZero(stored.subarray(residue.length)) || !isResidue(residue, this.#exponent)) {
			throw new InvalidSaveError("it contains a value that is not a residue of its exponent");
		}

		return residue;
	}

	verifyChecksum(): void {
		if (this.#offset !== this.#file.length || this.#sum !== this.#file.readUInt32LE(OFFSET.checksum)) {
			throw new InvalidSaveError("its checksum is wrong");
		}
	}
}

function productOf(a: Uint8Array, b: Uint8Array, exponent: number): Uint8Array {
	return bigIntToBytes((bytesToBigInt(a) * bytesToBigInt(b)) % ((1n << BigInt(exponent)) - 1n), a.length);
}

/** Each squaring doubles the shift modulo the exponent. This undoes that for the given number of squarings. */
function shiftBefore(shift: number, squarings: number, exponent: number): number {
	let before = shift;
	for (let i = 0; i < squarings; i++) before = (before % 2 === 0 ? before : before + exponent) / 2;
	return before;
}
