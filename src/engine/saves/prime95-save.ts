// Parses the checkpoint file of an unfinished primality test by Prime95 or mprime, the usual GIMPS
// clients, and converts it to our own Save. The layouts follow Prime95's published source code
// (commonb.c, commonc.c). This module does no I/O.
//
// A test repeatedly squares a "residue" modulo 2^p - 1, whose bits are rotated by a "shift". It is
// either a Lucas-Lehmer test (LL) or a probable-prime test (PRP). PRP runs in blocks of squarings,
// and multiplies the residue after each block into a product for the Gerbicz error check.
import { bigIntToBytes, bytesToBigInt, isResidue, isZero } from "../integers/residue-bytes.ts";
import { type GerbiczState, type Point, type Save, InvalidSaveError } from "./save-file.ts";

const LL_MAGIC = 0x2c7330a8;
const PRP_MAGIC = 0x87f2a91b;
/**
 * The header has: magic, version, the number as k (double), b, n, c in k * b^n + c, stage (12
 * bytes), progress (double), checksum of the body.
 */
const CHECKSUM_OFFSET = 48;
const BODY_OFFSET = 52;
/** Space for the digits of the result, which an unfinished test does not have. */
const RESULT_BYTES = 512 + 16;
/**
 * The format version of Prime95 30.3. Earlier versions kept other residues for a proof, or none.
 */
const MIN_PRP_VERSION = 6;
/**
 * The first fields of a PRP test, in file order; "" is not needed. onlySquares: the test consists
 * of plain squarings. type: GIMPS's code for the kind of result. altShift: the shift of `a` (see
 * below). block: the squarings in a block. lastCheckAt, nextCheckAt: the iterations of the error
 * checks.
 */
const PRP_FIELDS = [
	"base",
	"shift",
	"onlySquares",
	"type",
	"",
	"state",
	"altShift",
	"block",
	"lastCheckAt",
	"",
	"nextCheckAt",
] as const;
/**
 * The residues that the file contains in each state of Prime95's PRP test, in file order. x: the
 * current residue. a: that of a second run, or of the check. u: x at the last check. d: the Gerbicz
 * product. State 0 has no error check, and 10 and 11 check by doing everything twice. With the
 * Gerbicz check, 22 follows a check, 23 is the normal work, 24 comes just before x is multiplied
 * into d, and 25 to 27 run the check itself.
 */
const RESIDUES_BY_STATE: Readonly<Record<number, string>> = {
	0: "x",
	10: "xa",
	11: "xa",
	22: "xa",
	23: "xud",
	24: "xud",
	25: "xaud",
	26: "xaud",
	27: "xad",
};

export interface Prime95Save extends Save {
	/**
	 * Prime95 stores 2^proofPower residues for the test's proof in a separate file. 0 unless it plans
	 * a proof of version 2 in a single part.
	 */
	readonly proofPower: number;
}

/**
 * Returns the Mersenne exponent in the first bytes of a file of Prime95, or undefined if it is
 * another file or number.
 */
export function exponentOfPrime95(file: Buffer): number | undefined {
	const isMersenne =
		file.length >= BODY_OFFSET &&
		file.readDoubleLE(8) === 1 &&
		file.readUInt32LE(16) === 2 &&
		file.readInt32LE(24) === -1;
	return isMersenne ? file.readUInt32LE(20) : undefined;
}

/** Throws InvalidSaveError if the file is damaged or cannot be converted. */
export function decodePrime95Save(file: Buffer): Prime95Save {
	const exponent = exponentOfPrime95(file);
	if (exponent === undefined || ![LL_MAGIC, PRP_MAGIC].includes(file.readUInt32LE(0)))
		throw new InvalidSaveError("it is not an unfinished test of a Mersenne number");
	const isLucasLehmer = file.readUInt32LE(0) === LL_MAGIC;
	const body = new BodyReader(file, exponent);
	const { errors, counter } = body.words("errors", "counter");
	const test = isLucasLehmer
		? readLucasLehmer(body, exponent, counter)
		: readPrp(body, exponent, counter, file.readUInt32LE(4));
	body.verifyChecksum();
	// `errors` packs several counters into one word.
	const failedChecks = (errors >>> (isLucasLehmer ? 4 : 20)) & 0xf;
	const roundOffErrors = (errors >>> 8) & 0x3f;
	return { ...test, history: { seconds: 0, errors: failedChecks + roundOffErrors, failedChecks, roundOff: 0 } };
}

function readLucasLehmer(body: BodyReader, exponent: number, counter: number): Omit<Prime95Save, "history"> {
	// `counter` is Prime95's iteration number, which starts at 2 in this test.
	const current = { iteration: counter - 2, shift: body.word(), residue: body.residue() };
	assertOrdered(0, current.iteration, exponent - 2);
	assertOrdered(0, current.shift, exponent);
	return { state: { kind: "LL", exponent, current, verified: current }, iterations: exponent - 2, proofPower: 0 };
}

function readPrp(body: BodyReader, exponent: number, counter: number, version: number): Omit<Prime95Save, "history"> {
	if (version < MIN_PRP_VERSION) throw new InvalidSaveError("Prime95 wrote it before version 30.3");
	const { base, shift, onlySquares, type, state, altShift, block, lastCheckAt, nextCheckAt } = body.words(
		...PRP_FIELDS,
	);
	if (base !== 3 || onlySquares !== 1 || (type !== 1 && type !== 5))
		throw new InvalidSaveError("it is not a test with base 3 and residue type 1");
	const { power, hasResult } = body.words("power", "", "", "hasResult");
	if (hasResult !== 0) throw new InvalidSaveError("its test has ended");
	body.skipBytes(RESULT_BYTES);
	const { proofParts } = body.words("proofParts", "");
	// Files without this field are for version 1 of proofs, which needs the residues of other
	// iterations.
	const proofVersion = version > MIN_PRP_VERSION ? body.word() : 1;
	const residues = Object.fromEntries(Array.from(RESIDUES_BY_STATE[state] ?? "", (name) => [name, body.residue()]));
	const { x = new Uint8Array(), a = x, u, d } = residues;

	const isChecking = state >= 25;
	// Prime95 decreases its counter by one in state 24, and by a block during the check.
	const iteration = isChecking ? nextCheckAt : counter + (state === 24 ? 1 : 0);
	let current: Point = { iteration, shift, residue: x };
	// In the states that do everything twice, the test resumes from the second run.
	if (state === 10 || state === 11)
		current = { iteration: state === 10 ? lastCheckAt : counter, shift: altShift, residue: a };
	assertOrdered(0, current.iteration, exponent);
	assertOrdered(0, current.shift, exponent);
	let verified = current;
	let gerbicz: GerbiczState | undefined;
	if (u !== undefined && d !== undefined) {
		assertOrdered(0, lastCheckAt, iteration);
		assertOrdered(1, block, exponent);
		verified = { iteration: lastCheckAt, shift: shiftBefore(shift, iteration - lastCheckAt, exponent), residue: u };
		gerbicz = { block, product: state === 24 ? productOf(d, x, exponent) : d, checkDue: isChecking };
	}
	const proofPower = proofParts === 1 && proofVersion === 2 ? power : 0;
	return { state: { kind: "PRP", exponent, current, verified, gerbicz }, iterations: exponent, proofPower };
}

/**
 * Counters decide how long loops run, so they are checked before they are used, whatever the
 * checksum says.
 */
function assertOrdered(min: number, counter: number, max: number): void {
	if (counter < min || counter > max) throw new InvalidSaveError("it is damaged: one of its counters is out of range");
}

/** Reads the values after the header in order, and adds them up for the checksum. */
class BodyReader {
	readonly #file: Buffer;
	readonly #exponent: number;
	#offset = BODY_OFFSET;
	#sum = 0;

	constructor(file: Buffer, exponent: number) {
		this.#file = file;
		this.#exponent = exponent;
	}

	word(): number {
		if (this.#offset + 4 > this.#file.length) throw new InvalidSaveError("it is cut short");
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
		if (!isZero(stored.subarray(residue.length)) || !isResidue(residue, this.#exponent))
			throw new InvalidSaveError("it contains a value that is not a residue of its exponent");
		return residue;
	}

	verifyChecksum(): void {
		if (this.#offset !== this.#file.length || this.#sum !== this.#file.readUInt32LE(CHECKSUM_OFFSET))
			throw new InvalidSaveError("its checksum is wrong");
	}
}

function productOf(a: Uint8Array, b: Uint8Array, exponent: number): Uint8Array {
	return bigIntToBytes((bytesToBigInt(a) * bytesToBigInt(b)) % ((1n << BigInt(exponent)) - 1n), a.length);
}

/**
 * Each squaring doubles the shift modulo the exponent. This undoes that for the given number of
 * squarings.
 */
function shiftBefore(shift: number, squarings: number, exponent: number): number {
	let before = shift;
	for (let i = 0; i < squarings; i++) before = (before % 2 === 0 ? before : before + exponent) / 2;
	return before;
}
