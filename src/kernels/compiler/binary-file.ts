// Helpers for writing shared libraries for Linux (elf-file.ts) and Windows (pe-file.ts): they encode integers, structs
// and string tables, and lay them out in a file.

export const PAGE_BYTES = 4096;

export interface ExportedFunction {
	readonly name: string;
	/** Offset from the start of the code. */
	readonly offset: number;
}

export function alignToPage(offset: number): number {
	return Math.ceil(offset / PAGE_BYTES) * PAGE_BYTES;
}

/** Encodes a C struct by concatenating its fields. The field names are only documentation. */
export function struct(fields: Readonly<Record<string, Uint8Array>>): Uint8Array {
	return Buffer.concat(Object.values(fields));
}

export interface StringTable {
	readonly bytes: Uint8Array;
	offsetOf(name: string): number;
}

/** Builds a table of null-terminated names, which begins with an empty name. */
export function stringTable(names: readonly string[]): StringTable {
	const text = `\0${names.join("\0")}\0`;
	return { bytes: Buffer.from(text, "latin1"), offsetOf: (name) => text.indexOf(`\0${name}\0`) + 1 };
}

/** Returns a file with these contents at these offsets, and zeros between them. */
export function assembleFile(
	length: number,
	parts: readonly (readonly [offset: number, ...contents: Uint8Array[]])[],
): Uint8Array {
	const file = Buffer.alloc(length);
	for (const [offset, ...contents] of parts) file.set(Buffer.concat(contents), offset);
	return file;
}

export function zeros(bytes: number): Uint8Array {
	return new Uint8Array(bytes);
}

// u8() to u64() use the build machine's byte order, which must be little-endian, like ELF and PE.

export function u8(...values: readonly number[]): Uint8Array {
	return Uint8Array.from(values);
}

export function u16(...values: readonly number[]): Uint8Array {
	return new Uint8Array(Uint16Array.from(values).buffer);
}

export function u32(...values: readonly number[]): Uint8Array {
	return new Uint8Array(Uint32Array.from(values).buffer);
}

export function u64(...values: readonly number[]): Uint8Array {
	return new Uint8Array(BigUint64Array.from(values, BigInt).buffer);
}
