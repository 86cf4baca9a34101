// Wraps the machine code of a kernel (module.ts) in a minimal shared library: an ELF file (System V
// ABI) for Linux, or a PE32+ file (Microsoft's "PE Format") for Windows. Apart from headers, they
// contain the code, which is executable but not writable, and the names of its functions. They have
// no relocations, initialisation or dependencies. They are mapped into memory as they are, so an
// address relative to their start is also an offset in the file.

export const PAGE_BYTES = 4096;

export interface ExportedFunction {
	readonly name: string;
	/** Offset from the start of the code. */
	readonly offset: number;
}

const HEADER_BYTES = 64;
const PROGRAM_HEADER_BYTES = 56;
const SECTION_HEADER_BYTES = 64;
const SYMBOL_BYTES = 24;
const SHARED_OBJECT = 3;
const MACHINE = { elf: 62, windows: 0x8664 } as const;

const SEGMENT = { load: 1, dynamic: 2, stack: 0x6474_e551 } as const;
const ACCESS = { execute: 1, write: 2, read: 4 } as const;
const SECTION = { code: 1, strings: 3, dynamicSymbols: 11 } as const;
const SECTION_ACCESS = { loaded: 2, execute: 4 } as const;
const DYNAMIC = { hash: 4, strings: 5, symbols: 6, stringsBytes: 10, symbolBytes: 11 } as const;
/** Symbol type: a global function. */
const GLOBAL_FUNCTION = 0x12;
const CODE_SECTION = 1;

/**
 * The file consists of the headers, symbols, hash table and names; then the code; then the dynamic
 * segment and the section headers.
 */
export function sharedObject(code: Uint8Array, functions: readonly ExportedFunction[]): Uint8Array {
	const strings = stringTable([...functions.map(({ name }) => name), ".text", ".dynsym", ".dynstr"]);
	const [textName = 0, symbolsName = 0, stringsName = 0] = strings.offsets.slice(-3);
	const symbols = HEADER_BYTES + 5 * PROGRAM_HEADER_BYTES;
	const symbolsBytes = (functions.length + 1) * SYMBOL_BYTES;
	const hash = symbols + symbolsBytes;
	// The hash table has two counts, one bucket, and a link for each symbol. Symbol 0 is always
	// empty.
	const stringsStart = hash + 4 * (2 + 1 + functions.length + 1);
	const stringsBytes = strings.bytes.length;
	const codeStart = alignToPage(stringsStart + stringsBytes);
	const dynamic = alignToPage(codeStart + code.length);
	const dynamicBytes = 16 * (Object.keys(DYNAMIC).length + 1);
	const sections = dynamic + dynamicBytes;

	const segment = (type: number, access: number, start: number, bytes: number, alignment: number) =>
		Buffer.concat([u32(type, access), u64(start, start, start, bytes, bytes, alignment)]);
	const symbol = ({ offset }: ExportedFunction, i: number) => {
		const end = functions[i + 1]?.offset ?? code.length;
		return Buffer.concat([
			u32(strings.offsets[i] ?? 0),
			u16(GLOBAL_FUNCTION, CODE_SECTION),
			u64(codeStart + offset, end - offset),
		]);
	};
	const section = (
		name: number,
		type: number,
		access: number,
		start: number,
		bytes: number,
		link: number,
		info: number,
		unit: number,
	) => Buffer.concat([u32(name, type), u64(access, start, start, bytes), u32(link, info), u64(8, unit)]);
	return assembleFile(sections + 4 * SECTION_HEADER_BYTES, [
		// The ELF header: magic number, 64 bits, little-endian, version 1. Fields that are not set
		// remain 0.
		[0, Buffer.from([0x7f, 0x45, 0x4c, 0x46, 2, 1, 1])],
		[16, u16(SHARED_OBJECT, MACHINE.elf), u32(1), u64(0, HEADER_BYTES, sections), u32(0)],
		// Sizes and numbers of the headers: 5 segments, and 4 sections, of which number 3 has their
		// names.
		[52, u16(HEADER_BYTES, PROGRAM_HEADER_BYTES, 5, SECTION_HEADER_BYTES, 4, 3)],
		[
			HEADER_BYTES,
			segment(SEGMENT.load, ACCESS.read, 0, stringsStart + stringsBytes, PAGE_BYTES),
			segment(SEGMENT.load, ACCESS.read | ACCESS.execute, codeStart, code.length, PAGE_BYTES),
			// The loader writes addresses into this segment.
			segment(SEGMENT.load, ACCESS.read | ACCESS.write, dynamic, dynamicBytes, PAGE_BYTES),
			segment(SEGMENT.dynamic, ACCESS.read | ACCESS.write, dynamic, dynamicBytes, 8),
			segment(SEGMENT.stack, ACCESS.read | ACCESS.write, 0, 0, 16),
		],
		[symbols + SYMBOL_BYTES, ...functions.map(symbol)],
		// The hash table has one bucket, with all names in one chain.
		[hash, u32(1, functions.length + 1, 1, 0, ...functions.keys().map((i) => (i + 2) % (functions.length + 1)))],
		[stringsStart, strings.bytes],
		[codeStart, code],
		[
			dynamic,
			u64(DYNAMIC.hash, hash, DYNAMIC.strings, stringsStart, DYNAMIC.symbols, symbols),
			u64(DYNAMIC.stringsBytes, stringsBytes, DYNAMIC.symbolBytes, SYMBOL_BYTES),
		],
		// The section headers are only for disassemblers and profilers.
		[
			sections + SECTION_HEADER_BYTES,
			section(textName, SECTION.code, SECTION_ACCESS.loaded | SECTION_ACCESS.execute, codeStart, code.length, 0, 0, 0),
			section(symbolsName, SECTION.dynamicSymbols, SECTION_ACCESS.loaded, symbols, symbolsBytes, 3, 1, SYMBOL_BYTES),
			section(stringsName, SECTION.strings, SECTION_ACCESS.loaded, stringsStart, stringsBytes, 0, 0, 0),
		],
	]);
}

const DOS_HEADER_BYTES = 64;
const OPTIONAL_HEADER_BYTES = 240;
/** Characteristics: an executable library that supports addresses above 2 GiB. */
const CHARACTERISTICS = 0x2022;
const PE32_PLUS = 0x20b;
/** The address of the library if the system did not choose a random one. */
const PREFERRED_ADDRESS = 0x1_8000_0000;
/** Windows Vista, the first version that chooses random addresses. */
const OLDEST_WINDOWS_VERSION = 6;
const CONSOLE_SUBSYSTEM = 3;
/** DLL characteristics: random 64-bit addresses, and no execution of data. */
const DLL_CHARACTERISTICS = 0x160;
const DATA_DIRECTORY_COUNT = 16;
const EXPORTS_BYTES = 40;
const SECTION_FLAGS = { code: 0x6000_0020, data: 0x4000_0040 } as const;

/**
 * The file consists of a page of headers, then the code, then the export directory with its tables
 * of addresses, names and ordinals.
 */
export function dynamicLinkLibrary(code: Uint8Array, functions: readonly ExportedFunction[]): Uint8Array {
	// The loader finds names by binary search.
	const sorted = functions.toSorted((a, b) => (a.name < b.name ? -1 : 1));
	const strings = stringTable(["kernel.dll", ...sorted.map(({ name }) => name)]);
	const [ownName = 0, ...names] = strings.offsets;
	const codeStart = PAGE_BYTES;
	const exportsStart = alignToPage(codeStart + code.length);
	const addresses = exportsStart + EXPORTS_BYTES;
	const nameAddresses = addresses + 4 * sorted.length;
	const ordinals = nameAddresses + 4 * sorted.length;
	const stringsStart = ordinals + 2 * sorted.length;
	const exportsBytes = stringsStart + strings.bytes.length - exportsStart;
	const length = alignToPage(exportsStart + exportsBytes);

	const section = (name: string, start: number, bytes: number, flags: number) =>
		Buffer.concat([
			Buffer.from(name.padEnd(8, "\0")),
			u32(bytes, start, alignToPage(start + bytes) - start, start, 0, 0, 0, flags),
		]);
	return assembleFile(length, [
		// The DOS header, which contains only its magic number and the position of the PE header.
		[0, Buffer.from("MZ")],
		[DOS_HEADER_BYTES - 4, u32(DOS_HEADER_BYTES), Buffer.from("PE\0\0")],
		[
			DOS_HEADER_BYTES + 4,
			// Machine, number of sections; time, symbols.
			u16(MACHINE.windows, 2),
			u32(0, 0, 0),
			u16(OPTIONAL_HEADER_BYTES, CHARACTERISTICS, PE32_PLUS, 0),
			// Sizes of code and data; entry point; start of the code.
			u32(exportsStart - codeStart, length - exportsStart, 0, 0, codeStart),
			u64(PREFERRED_ADDRESS),
			// Alignment in memory and in the file.
			u32(PAGE_BYTES, PAGE_BYTES),
			u16(OLDEST_WINDOWS_VERSION, 0, 0, 0, OLDEST_WINDOWS_VERSION, 0),
			// Sizes of the library and its headers; checksum.
			u32(0, length, codeStart, 0),
			u16(CONSOLE_SUBSYSTEM, DLL_CHARACTERISTICS),
			// Sizes of stack and heap.
			u64(0, 0, 0, 0),
			u32(0, DATA_DIRECTORY_COUNT, exportsStart, exportsBytes),
		],
		[
			DOS_HEADER_BYTES + 24 + OPTIONAL_HEADER_BYTES,
			section(".text", codeStart, code.length, SECTION_FLAGS.code),
			section(".edata", exportsStart, exportsBytes, SECTION_FLAGS.data),
		],
		[codeStart, code],
		[
			exportsStart + 12,
			u32(stringsStart + ownName, 1, sorted.length, sorted.length, addresses, nameAddresses, ordinals),
		],
		[addresses, u32(...sorted.map(({ offset }) => codeStart + offset), ...names.map((name) => stringsStart + name))],
		[ordinals, u16(...sorted.keys()), strings.bytes],
	]);
}

function alignToPage(offset: number): number {
	return Math.ceil(offset / PAGE_BYTES) * PAGE_BYTES;
}

/**
 * Returns an empty name and these names, each followed by a zero byte, and the offsets of the
 * names.
 */
function stringTable(names: readonly string[]): { readonly bytes: Uint8Array; readonly offsets: readonly number[] } {
	const text = `\0${names.join("\0")}\0`;
	return { bytes: Buffer.from(text, "latin1"), offsets: names.map((name) => text.indexOf(`\0${name}\0`) + 1) };
}

/** Returns a file with these contents at these offsets, and zeros between them. */
function assembleFile(
	length: number,
	parts: readonly (readonly [offset: number, ...contents: Uint8Array[]])[],
): Uint8Array {
	const file = Buffer.alloc(length);
	for (const [offset, ...contents] of parts) file.set(Buffer.concat(contents), offset);
	return file;
}

/**
 * Numbers in the byte order of the machine that builds, which must be little-endian, as both
 * formats are.
 */
function u16(...values: readonly number[]): Uint8Array {
	return new Uint8Array(Uint16Array.from(values).buffer);
}

function u32(...values: readonly number[]): Uint8Array {
	return new Uint8Array(Uint32Array.from(values).buffer);
}

function u64(...values: readonly number[]): Uint8Array {
	return new Uint8Array(BigUint64Array.from(values, BigInt).buffer);
}
