// Packs texts into a zip archive without compression, by PKWARE's APPNOTE, section 4.3. The writer
// of zip.js would add 15 KB to gossip.html, which every student loads.

const SIGNATURES = { file: 0x04_03_4b_50, directoryEntry: 0x02_01_4b_50, end: 0x06_05_4b_50 };
const VERSION = 20;
const NAMES_ARE_UTF8 = 0x8_00;
const STORED = 0;
const CRC_POLYNOMIAL = 0xed_b8_83_20;

/** `texts` are by the names of their files. There must be fewer than 65,536. */
export function zipTexts(texts: ReadonlyMap<string, string>, date: Date): Blob {
	const files: number[][] = [];
	const directory: number[][] = [];
	let offset = 0;
	for (const [path, text] of texts) {
		const [name, data] = [utf8(path), utf8(text)];
		const sizes = [...uint32(crc32(data), data.length, data.length), ...uint16(name.length, 0)];
		const shared = [...uint16(VERSION, NAMES_ARE_UTF8, STORED, ...dosTimeAndDate(date)), ...sizes];
		const file = [...uint32(SIGNATURES.file), ...shared, ...name, ...data];
		// The zeros stand for a comment, a disk number and the file's attributes.
		const place = [...uint16(0, 0, 0), ...uint32(0, offset)];
		files.push(file);
		directory.push([...uint32(SIGNATURES.directoryEntry), ...uint16(VERSION), ...shared, ...place, ...name]);
		offset += file.length;
	}
	const counts = uint16(0, 0, texts.size, texts.size);
	const end = [...uint32(SIGNATURES.end), ...counts, ...uint32(directory.flat().length, offset), ...uint16(0)];
	return new Blob([Uint8Array.from([...files, ...directory, end].flat())], { type: "application/zip" });
}

function utf8(text: string): Uint8Array {
	return new TextEncoder().encode(text);
}

/** Little-endian, like all numbers in a zip. */
function uint16(...values: readonly number[]): number[] {
	return values.flatMap((value) => [value & 0xff, (value >>> 8) & 0xff]);
}

function uint32(...values: readonly number[]): number[] {
	return values.flatMap((value) => uint16(value, value >>> 16));
}

function dosTimeAndDate(at: Date): [time: number, date: number] {
	const time = (at.getHours() << 11) | (at.getMinutes() << 5);
	return [time, ((at.getFullYear() - 1980) << 9) | ((at.getMonth() + 1) << 5) | at.getDate()];
}

function crc32(data: Uint8Array): number {
	let crc = -1;
	for (const byte of data) {
		crc ^= byte;
		for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? CRC_POLYNOMIAL : 0);
	}
	return ~crc;
}
