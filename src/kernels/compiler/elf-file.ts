// Wraps machine code in a minimal shared library for Linux, in the ELF format (`man 5 elf`). It has no relocations,
// initialisation or dependencies. It is mapped into memory as it is, so an address in the library is the same as an
// offset in the file. Each of its three parts begins a new page:
//
//     read-only    file header, segment headers, symbols, their hash table, their names
//     executable   the code
//     writable     the dynamic table, which leads the loader to the symbols
//
// Segments tell the loader what to map. The section headers at the end are only for disassemblers and profilers.
import { alignToPage, assembleFile, type ExportedFunction, PAGE_BYTES, type StringTable } from "./binary-file.ts";
import { stringTable, struct, u16, u32, u64, u8, zeros } from "./binary-file.ts";

const BYTES = { fileHeader: 64, segmentHeader: 56, sectionHeader: 64, symbol: 24 } as const;
const FILE = { class64Bit: 2, littleEndian: 1, version: 1, sharedObject: 3, x64: 62 } as const;
const SEGMENT_TYPE = { load: 1, dynamic: 2, stack: 0x6474_e551 } as const;
const SEGMENT_ACCESS = { execute: 1, write: 2, read: 4 } as const;
const SECTION_TYPE = { code: 1, strings: 3, dynamicSymbols: 11 } as const;
const SECTION_FLAG = { loaded: 2, execute: 4 } as const;
const DYNAMIC_TAG = { end: 0, hash: 4, names: 5, symbols: 6, namesBytes: 10, symbolBytes: 11 } as const;
const GLOBAL_FUNCTION = 0x12;

const SEGMENT_COUNT = 5;
/** Section and symbol indices start at 1, because ELF reserves index 0 for an empty entry. */
const SECTION_INDEX = { code: 1, symbols: 2, names: 3 } as const;
const SECTION_COUNT = 4;
const FIRST_SYMBOL = 1;

/** A range of bytes in the file. */
interface Area {
	readonly start: number;
	readonly bytes: number;
	readonly end: number;
}

type Layout = Readonly<Record<"symbols" | "hash" | "names" | "code" | "dynamic" | "sections", Area>>;

/** Builds the shared library. The functions must be in the order of their offsets. */
export function sharedObject(machineCode: Uint8Array, functions: readonly ExportedFunction[]): Uint8Array {
	const strings = stringTable([...functions.map(({ name }) => name), ".text", ".dynsym", ".dynstr"]);
	const symbolCount = FIRST_SYMBOL + functions.length;
	const hashBytes = hashTable(symbolCount);

	const symbols = area(BYTES.fileHeader + SEGMENT_COUNT * BYTES.segmentHeader, symbolCount * BYTES.symbol);
	const hash = area(symbols.end, hashBytes.length);
	const names = area(hash.end, strings.bytes.length);
	const code = area(alignToPage(names.end), machineCode.length);
	const dynamicBytes = dynamicTable({ symbols, hash, names });
	const dynamic = area(alignToPage(code.end), dynamicBytes.length);
	const sections = area(dynamic.end, SECTION_COUNT * BYTES.sectionHeader);
	const layout = { symbols, hash, names, code, dynamic, sections };

	return assembleFile(sections.end, [
		[0, fileHeader(layout), ...segmentHeaders(layout)],
		[symbols.start, zeros(BYTES.symbol), ...symbolTable(functions, code, strings)],
		[hash.start, hashBytes],
		[names.start, strings.bytes],
		[code.start, machineCode],
		[dynamic.start, dynamicBytes],
		[sections.start, zeros(BYTES.sectionHeader), ...sectionHeaders(layout, strings)],
	]);
}

function area(start: number, bytes: number): Area {
	return { start, bytes, end: start + bytes };
}

function fileHeader({ sections }: Layout): Uint8Array {
	return struct({
		magic: Buffer.from("\u007FELF"),
		format: u8(FILE.class64Bit, FILE.littleEndian, FILE.version),
		padding: zeros(9),
		type: u16(FILE.sharedObject),
		machine: u16(FILE.x64),
		version: u32(FILE.version),
		entryPoint: u64(0),
		segmentHeadersOffset: u64(BYTES.fileHeader),
		sectionHeadersOffset: u64(sections.start),
		flags: u32(0),
		ownSize: u16(BYTES.fileHeader),
		segmentHeadersSizeAndCount: u16(BYTES.segmentHeader, SEGMENT_COUNT),
		sectionHeadersSizeAndCount: u16(BYTES.sectionHeader, SECTION_COUNT),
		sectionWithNames: u16(SECTION_INDEX.names),
	});
}

function segmentHeaders({ names, code, dynamic }: Layout): Uint8Array[] {
	const { read, write, execute } = SEGMENT_ACCESS;
	const segments = [
		{ type: SEGMENT_TYPE.load, access: read, ...area(0, names.end), alignment: PAGE_BYTES },
		{ type: SEGMENT_TYPE.load, access: read | execute, ...code, alignment: PAGE_BYTES },
		// This segment is writable, because the loader writes addresses into the dynamic table.
		{ type: SEGMENT_TYPE.load, access: read | write, ...dynamic, alignment: PAGE_BYTES },
		{ type: SEGMENT_TYPE.dynamic, access: read | write, ...dynamic, alignment: 8 },
		// Without this entry, the loader would make the stack executable.
		{ type: SEGMENT_TYPE.stack, access: read | write, ...area(0, 0), alignment: 16 },
	];
	return segments.map(({ type, access, start, bytes, alignment }) =>
		struct({
			type: u32(type),
			access: u32(access),
			offset: u64(start),
			virtualAndPhysicalAddress: u64(start, start),
			sizeInFileAndMemory: u64(bytes, bytes),
			alignment: u64(alignment),
		}),
	);
}

function symbolTable(functions: readonly ExportedFunction[], code: Area, strings: StringTable): Uint8Array[] {
	return functions.map(({ name, offset }, i) => {
		const end = functions[i + 1]?.offset ?? code.bytes;
		return struct({
			name: u32(strings.offsetOf(name)),
			type: u16(GLOBAL_FUNCTION),
			section: u16(SECTION_INDEX.code),
			address: u64(code.start + offset),
			size: u64(end - offset),
		});
	});
}

/** Builds the symbol hash table with a single bucket, so no hashing is needed. Its chain is 1, 2, ..., 0. */
function hashTable(symbolCount: number): Uint8Array {
	const successors = Array.from({ length: symbolCount }, (_, symbol) => (symbol + 1) % symbolCount);
	return struct({
		bucketCount: u32(1),
		symbolCount: u32(symbolCount),
		firstInBucket: u32(FIRST_SYMBOL),
		nextInBucket: u32(0, ...successors.slice(FIRST_SYMBOL)),
	});
}

function dynamicTable({ symbols, hash, names }: Pick<Layout, "symbols" | "hash" | "names">): Uint8Array {
	return Buffer.concat([
		u64(DYNAMIC_TAG.hash, hash.start),
		u64(DYNAMIC_TAG.names, names.start),
		u64(DYNAMIC_TAG.symbols, symbols.start),
		u64(DYNAMIC_TAG.namesBytes, names.bytes),
		u64(DYNAMIC_TAG.symbolBytes, BYTES.symbol),
		u64(DYNAMIC_TAG.end, 0),
	]);
}

function sectionHeaders({ code, symbols, names }: Layout, strings: StringTable): Uint8Array[] {
	const { loaded, execute } = SECTION_FLAG;
	const sections = [
		{ name: ".text", type: SECTION_TYPE.code, flags: loaded | execute, ...code },
		{ name: ".dynsym", type: SECTION_TYPE.dynamicSymbols, flags: loaded, ...symbols },
		{ name: ".dynstr", type: SECTION_TYPE.strings, flags: loaded, ...names },
	];
	return sections.map(({ name, type, flags, start, bytes }) => {
		const hasSymbols = type === SECTION_TYPE.dynamicSymbols;
		return struct({
			name: u32(strings.offsetOf(name)),
			type: u32(type),
			flags: u64(flags),
			addressAndOffset: u64(start, start),
			size: u64(bytes),
			sectionWithSymbolNames: u32(hasSymbols ? SECTION_INDEX.names : 0),
			firstGlobalSymbol: u32(hasSymbols ? FIRST_SYMBOL : 0),
			alignment: u64(8),
			entrySize: u64(hasSymbols ? BYTES.symbol : 0),
		});
	});
}
