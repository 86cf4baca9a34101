// Wraps machine code in a minimal DLL for Windows, as Microsoft's document "PE Format" specifies. It has no
// relocations, initialisation or dependencies. It is mapped into memory as it is, so an address in the library is the
// same as an offset in the file. Each of its three parts begins a new page:
//
//     headers
//     .text     the code
//     .edata    the names and addresses of the exported functions
import { alignToPage, assembleFile, type ExportedFunction, PAGE_BYTES } from "./binary-file.ts";
import { stringTable, struct, u16, u32, u64, zeros } from "./binary-file.ts";

const BYTES = { dosHeader: 64, sectionName: 8, dataDirectory: 8, exportDirectory: 40 } as const;
const MACHINE_X64 = 0x8664;
const MAGIC_64_BIT = 0x20b;
const FILE_FLAG = { executable: 0x2, largeAddresses: 0x20, dll: 0x2000 } as const;
const DLL_FLAG = { random64BitAddress: 0x20, movable: 0x40, dataNotExecutable: 0x100 } as const;
const SECTION_FLAG = { code: 0x20, data: 0x40, execute: 0x2000_0000, read: 0x4000_0000 } as const;
/** The address of the library if the system did not choose a random one. */
const PREFERRED_ADDRESS = 0x1_8000_0000;
/** Windows Vista, the first version that chooses random addresses. */
const OLDEST_WINDOWS = [6, 0] as const;
const CONSOLE_SUBSYSTEM = 3;
const DATA_DIRECTORY_COUNT = 16;
const LIBRARY_NAME = "kernel.dll";

interface Section {
	readonly start: number;
	readonly contents: Uint8Array;
}

export function dynamicLinkLibrary(machineCode: Uint8Array, functions: readonly ExportedFunction[]): Uint8Array {
	const code: Section = { start: PAGE_BYTES, contents: machineCode };
	const exports = exportSection(functions, code);
	const sectionHeaders = [
		sectionHeader(".text", code, SECTION_FLAG.code | SECTION_FLAG.execute | SECTION_FLAG.read),
		sectionHeader(".edata", exports, SECTION_FLAG.data | SECTION_FLAG.read),
	];
	const optional = optionalHeader(code, exports);
	return assembleFile(exports.start + paddedSize(exports), [
		[0, dosHeader(), fileHeader(sectionHeaders.length, optional.length), optional, ...sectionHeaders],
		[code.start, code.contents],
		[exports.start, exports.contents],
	]);
}

function paddedSize({ contents }: Section): number {
	return alignToPage(contents.length);
}

function dosHeader(): Uint8Array {
	return struct({ magic: Buffer.from("MZ"), unused: zeros(58), fileHeaderOffset: u32(BYTES.dosHeader) });
}

function fileHeader(sectionCount: number, optionalHeaderBytes: number): Uint8Array {
	return struct({
		magic: Buffer.from("PE\0\0"),
		machine: u16(MACHINE_X64),
		sectionCount: u16(sectionCount),
		timestamp: u32(0),
		debugSymbols: u32(0, 0),
		optionalHeaderSize: u16(optionalHeaderBytes),
		flags: u16(FILE_FLAG.executable | FILE_FLAG.largeAddresses | FILE_FLAG.dll),
	});
}

/** The PE "optional header", which is mandatory for a DLL. */
function optionalHeader(code: Section, exports: Section): Uint8Array {
	return struct({
		magic: u16(MAGIC_64_BIT),
		linkerVersion: u16(0),
		codeSize: u32(paddedSize(code)),
		dataSize: u32(paddedSize(exports)),
		uninitializedDataSize: u32(0),
		entryPoint: u32(0),
		codeStart: u32(code.start),
		preferredAddress: u64(PREFERRED_ADDRESS),
		alignmentInMemoryAndFile: u32(PAGE_BYTES, PAGE_BYTES),
		systemVersion: u16(...OLDEST_WINDOWS),
		libraryVersion: u16(0, 0),
		subsystemVersion: u16(...OLDEST_WINDOWS),
		reserved: u32(0),
		librarySize: u32(exports.start + paddedSize(exports)),
		headersSize: u32(code.start),
		checksum: u32(0),
		subsystem: u16(CONSOLE_SUBSYSTEM),
		flags: u16(DLL_FLAG.random64BitAddress | DLL_FLAG.movable | DLL_FLAG.dataNotExecutable),
		stackAndHeapSizes: u64(0, 0, 0, 0),
		loaderFlags: u32(0),
		directoryCount: u32(DATA_DIRECTORY_COUNT),
		exportDirectory: u32(exports.start, exports.contents.length),
		otherDirectories: zeros((DATA_DIRECTORY_COUNT - 1) * BYTES.dataDirectory),
	});
}

function sectionHeader(name: string, section: Section, flags: number): Uint8Array {
	return struct({
		name: Buffer.from(name.padEnd(BYTES.sectionName, "\0")),
		sizeInMemory: u32(section.contents.length),
		address: u32(section.start),
		sizeInFile: u32(paddedSize(section)),
		offset: u32(section.start),
		relocationsAndLineNumbers: u32(0, 0, 0),
		flags: u32(flags),
	});
}

/**
 * Builds the export section: a directory, three tables and the names. The loader finds a name by binary search, and the
 * entry at the same position among the "ordinals" is the index of its function's address.
 */
function exportSection(functions: readonly ExportedFunction[], code: Section): Section {
	const sorted = functions.toSorted((a, b) => (a.name < b.name ? -1 : 1));
	const strings = stringTable([LIBRARY_NAME, ...sorted.map(({ name }) => name)]);

	const start = code.start + paddedSize(code);
	const addressesStart = start + BYTES.exportDirectory;
	const namePointersStart = addressesStart + sorted.length * Uint32Array.BYTES_PER_ELEMENT;
	const ordinalsStart = namePointersStart + sorted.length * Uint32Array.BYTES_PER_ELEMENT;
	const stringsStart = ordinalsStart + sorted.length * Uint16Array.BYTES_PER_ELEMENT;
	const contents = struct({
		directory: struct({
			flagsTimestampAndVersion: u32(0, 0, 0),
			libraryName: u32(stringsStart + strings.offsetOf(LIBRARY_NAME)),
			firstOrdinal: u32(1),
			addressCount: u32(sorted.length),
			nameCount: u32(sorted.length),
			tables: u32(addressesStart, namePointersStart, ordinalsStart),
		}),
		addresses: u32(...sorted.map(({ offset }) => code.start + offset)),
		namePointers: u32(...sorted.map(({ name }) => stringsStart + strings.offsetOf(name))),
		ordinals: u16(...sorted.keys()),
		strings: strings.bytes,
	});
	return { start, contents };
}
