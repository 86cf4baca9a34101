// Checksums for the values that the engine holds in memory, where a bit can flip during the hours that they are held. A
// checksum is computed when its value is created, travels with it in saves and messages, and is verified after each
// use.
//
// The function is FNV-1a with 32 bits. It notices every change within one byte, and all but one in 2^32 of other
// changes. It does not protect against forgery.

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** The value of a sequence of squarings at one iteration, with its bits rotated left by `shift`. */
export interface Point {
	readonly iteration: number;
	/** 0 <= shift < exponent. */
	readonly shift: number;
	/** ceil(exponent / 8) bytes, little-endian. */
	readonly residue: Uint8Array;
	/** The checksum of the other three fields. A save may lack it, as Prime95's do. */
	readonly checksum?: number | undefined;
}

/** Thrown when a computation's state is corrupted. The computation must restart from its save. */
export class DamagedStateError extends Error {
	override readonly name = "DamagedStateError";
	/**
	 * True if the damage is also in the checkpoint file from which the computation was resumed, and not only in memory.
	 */
	readonly isInSave: boolean;

	constructor(message: string, { isInSave = false } = {}) {
		super(message);
		this.isInSave = isInSave;
	}
}

export function checksumOf(text: string, bytes?: Uint8Array): number {
	let sum = FNV_OFFSET;
	for (let i = 0; i < text.length; i++) sum = Math.imul(sum ^ text.charCodeAt(i), FNV_PRIME);
	if (bytes !== undefined) {
		for (let i = 0; i < bytes.length; i++) sum = Math.imul(sum ^ bytes[i]!, FNV_PRIME);
	}
	return sum >>> 0;
}

/** A checksum that consumes 32 bits per step, which is four times as fast for large tables. */
export function checksumOfTables(tables: readonly Int32Array[]): number {
	let sum = FNV_OFFSET | 0;
	for (const table of tables) {
		// Without the rotation, changes in the highest bits of two words would cancel out.
		for (let i = 0; i < table.length; i++) sum = Math.imul(((sum << 5) | (sum >>> 27)) ^ table[i]!, FNV_PRIME);
	}
	return sum >>> 0;
}

export function withChecksum({ iteration, shift, residue }: Point): Point {
	return { iteration, shift, residue, checksum: checksumOf(`${iteration} ${shift} `, residue) };
}

/** Whether the point matches its checksum. A point without one passes. */
export function isIntact(point: Point): boolean {
	return point.checksum === undefined || point.checksum === withChecksum(point).checksum;
}

/** Throws DamagedStateError if the checksum does not match. `name` says what the point is, for the user. */
export function assertIntact(point: Point, name: string): void {
	if (!isIntact(point)) throw new DamagedStateError(`${name} has changed in memory`);
}

/**
 * Runs a conversion twice, and throws DamagedStateError if the checksums differ. This catches errors in the conversion
 * itself, which a checksum of its result cannot.
 */
export function computeTwice<T extends { readonly checksum?: number | undefined }>(compute: () => T): T {
	const { checksum } = compute();
	const value = compute();
	if (value.checksum !== checksum) throw new DamagedStateError("two conversions of one residue differ");
	return value;
}

/**
 * A record that keeps a checksum for each field. Reading a field that has changed other than by set() throws
 * DamagedStateError. `name` says what the data is, for the user.
 */
export class CheckedRecord<Fields extends object> {
	readonly #name: string;
	readonly #fields: Fields;
	readonly #checksums = new Map<keyof Fields, number>();

	constructor(name: string, fields: Fields) {
		this.#name = name;
		this.#fields = { ...fields };
		for (const key of Object.keys(fields) as (keyof Fields)[]) this.set(key, fields[key]);
	}

	get<Key extends keyof Fields>(key: Key): Fields[Key] {
		const value = this.#fields[key];
		if (checksumOfData(value) !== this.#checksums.get(key)) {
			throw new DamagedStateError(`${this.#name} has changed in memory`);
		}
		return value;
	}

	set<Key extends keyof Fields>(key: Key, value: Fields[Key]): void {
		this.#fields[key] = value;
		this.#checksums.set(key, checksumOfData(value));
	}

	/** Verifies every field, which also detects damage to an object that get() returned earlier. */
	assertIntact(): void {
		for (const key of this.#checksums.keys()) this.get(key);
	}
}

function checksumOfData(value: unknown): number {
	return checksumOf(JSON.stringify(value ?? null));
}

/** The result fields that make a claim about the tested number, across all kinds of result. */
const CLAIMS = [
	"exponent",
	"kind",
	"iterations",
	"prime",
	"res64",
	"res2048",
	"shift",
	"factor",
	"sha3",
	"refusal",
	"knownFactors",
	"isCofactorPrime",
];

export function checksumOfResult(result: object): number {
	return checksumOf(JSON.stringify(result, CLAIMS));
}

/**
 * A result with a checksum that protects it on its way from a compute process to the parent, which verifies and removes
 * the checksum.
 */
export type WithChecksum<Result> = Result & { readonly checksum: number };

export function resultWithChecksum<Result extends object>(result: Result): WithChecksum<Result> {
	return { ...result, checksum: checksumOfResult(result) };
}
