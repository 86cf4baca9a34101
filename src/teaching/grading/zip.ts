// Reads one zip archive with zip.js: its directory, its files, and the archives inside it. Every failure becomes an
// ArchiveError that names the cause. archives.ts uses it to read students' submissions. A large compressed archive
// inside another is not held in memory whole: only the byte ranges that grading needs are kept (archive-bytes.ts).
import { type FileEntry, Reader, ZipReader } from "@zip.js/zip.js/lib/zip-core-custom.js";
import { type Bytes, bytesOfPieces, keepRanges, NotKeptError, type Range, sliceOf } from "./archive-bytes.ts";
import { foldersOf, isClutter, isRoster, isZip, mayContainCode } from "./file-source.ts";
import { ARCHIVE_LIMITS as LIMITS, MAX_DEPTH, MAX_SOURCE_BYTES, TOO_LARGE } from "./limits.ts";
import { languageOf } from "./submissions.ts";

export interface Archive {
	readonly bytes: Bytes;
	/** The archive's files by path. Only those that grading may read are kept, since an entry takes 8 KB of memory. */
	readonly files: ReadonlyMap<string, FileEntry>;
	readonly folders: ReturnType<typeof foldersOf>;
	/** Where each entry begins, in ascending order. */
	readonly offsets: readonly number[];
	/** A close lower bound on the offset at which the files' data ends and the zip's central directory begins. */
	readonly dataEnd: number;
	readonly hasUnknownCodePage: boolean;
	/** For a nested archive that is too large to keep in memory whole, the size of the parts that were kept. */
	readonly keptBytes?: number;
}

/** Thrown if an archive, or a file in it, cannot be read. The message says why. */
export class ArchiveError extends Error {}

/** Entries with longer paths are skipped, since no file system supports them. */
const MAX_PATH_CHARACTERS = 4_096;
/**
 * How many bytes to keep from the end of a compressed nested archive, where its central directory is. A smaller archive
 * is kept whole.
 */
const TAIL_BYTES = 32e6;
/**
 * The minimum number of bytes kept in memory from each end of a nested archive. zip.js reads an archive's first bytes,
 * and searches this far from the end for its directory.
 */
const EDGE_BYTES = 2 ** 17;
/** The layout of a zip local file header: its signature, its fixed size, and the offsets of its two length fields. */
const LOCAL_HEADER = { signature: "PK\u0003\u0004", bytes: 30, nameLengthAt: 26, extraLengthAt: 28 };
const METHODS = { stored: 0, deflate: 8, deflate64: 9 };

/** Ignored files count too, because each must be read from the archive's directory. In a folder they cost nothing. */
const TOO_MANY_ENTRIES = `${LIMITS.entries} entries, including ignored ones such as node_modules; extract it and try again`;
export const DAMAGED = "the archive is damaged";
const READER_OPTIONS = {
	useWebWorkers: false,
	checkCrc32: true,
	// Unsafe file names are harmless here, because nothing is written to disk.
	filenameValidation: "tolerant",
	// Convert backslashes, which Windows PowerShell writes as path separators in zip archives.
	normalizeFilename: (name: string) => name.replaceAll("\\", "/"),
} as const;

/** Opens a zip archive. The paths of its files are prefixed with `path`. */
export async function openArchive(bytes: Bytes, path: string): Promise<Archive> {
	const archive = await listFiles(bytes, path).catch(explain);
	const obstacles = [...archive.files.values()].map(obstacleOf);
	const [first] = obstacles;
	if (first !== undefined && !obstacles.includes(undefined)) throw new ArchiveError(first);
	return archive;
}

/** Opens an archive that is a file of another one. */
export async function openInnerArchive(outer: Archive, path: string): Promise<Archive> {
	const entry = outer.files.get(path)!;
	refuseLink(entry);
	if (entry.compressionMethod === METHODS.stored && !entry.encrypted) {
		return openArchive(await storedBytesOf(entry, outer.bytes).catch(explain), path);
	}
	const size = entry.uncompressedSize;
	if (size <= TAIL_BYTES) return openArchive(await unpackRanges(entry, [{ start: 0, end: size }]), path);

	const head = { start: 0, end: EDGE_BYTES };
	const listed = await openArchive(await unpackRanges(entry, [head, { start: size - TAIL_BYTES, end: size }]), path);
	const directory = { start: Math.max(size - TAIL_BYTES, Math.min(listed.dataEnd, size - EDGE_BYTES)), end: size };
	const ranges = [head, directory, ...rangesOfFiles(listed)];
	const keptBytes = ranges.reduce((sum, { start, end }) => sum + end - start, 0);
	return { ...(await openArchive(await unpackRanges(entry, ranges), path)), keptBytes };
}

export async function readFile(entry: FileEntry): Promise<Uint8Array> {
	refuseLink(entry);
	const size = entry.uncompressedSize;
	if (size > MAX_SOURCE_BYTES) throw new ArchiveError(TOO_LARGE);
	const bytes = await unpackRanges(entry, [{ start: 0, end: size }]);
	return size === 0 ? new Uint8Array() : bytes.read(0, size);
}

export function exceeds(limit: string): ArchiveError {
	return new ArchiveError(`the archive exceeds the limit of ${limit}`);
}

export function inMb(bytes: number): string {
	return `${bytes / 1e6} MB`;
}

/** Reads an archive's directory. Clutter such as node_modules is skipped, but its parent folder is still listed. */
async function listFiles(bytes: Bytes, path: string): Promise<Archive> {
	const paths = new Set<string>();
	const files = new Map<string, FileEntry>();
	const offsets: number[] = [];
	let dataEnd = 0;
	let hasUnknownCodePage = false;

	const reader = Object.assign(new Reader(bytes), { size: bytes.size, readUint8Array: bytes.read });
	for await (const entry of new ZipReader(reader, READER_OPTIONS).getEntriesGenerator()) {
		if (offsets.push(entry.offset) > LIMITS.entries) throw exceeds(TOO_MANY_ENTRIES);
		dataEnd = Math.max(dataEnd, entry.offset + entry.compressedSize);

		// Drop "." and ".." from the path, as unzip does.
		const names = entry.filename.split("/").filter((name) => !/^\.{0,2}$/.test(name));
		const end = names.findIndex((name, depth) => isClutter(name) || depth > MAX_DEPTH);
		const kept = [path, ...(end === -1 ? names : names.slice(0, end))].join("/");
		if (kept.length > MAX_PATH_CHARACTERS) continue;

		const isFile = !entry.directory && end === -1;
		paths.add(isFile ? kept : `${kept}/`);

		if (isFile && (isZip(kept) || isRoster(kept) || mayContainCode(kept) || languageOf(kept) !== null)) {
			files.set(kept, entry);
		}
		hasUnknownCodePage ||= !entry.filenameUTF8 && /\P{ASCII}/u.test(kept.slice(path.length));
	}
	offsets.sort((a, b) => a - b);

	// Detect a truncated download that ends just after a student's nested archive. zip.js would mistake the nested
	// archive's directory for that of the whole download.
	if (offsets[0] !== 0 && (await beginsWithFile(bytes))) throw new ArchiveError(DAMAGED);

	return { bytes, files, folders: foldersOf(paths), offsets, dataEnd, hasUnknownCodePage };
}

async function beginsWithFile(bytes: Bytes): Promise<boolean> {
	const { signature } = LOCAL_HEADER;
	return String.fromCodePoint(...(await bytes.read(0, signature.length))) === signature;
}

async function storedBytesOf({ offset, compressedSize }: FileEntry, outer: Bytes): Promise<Bytes> {
	const header = await outer.read(offset, LOCAL_HEADER.bytes);
	const lengthAt = (at: number): number => new DataView(header.buffer, header.byteOffset).getUint16(at, true);
	const headerBytes = LOCAL_HEADER.bytes + lengthAt(LOCAL_HEADER.nameLengthAt) + lengthAt(LOCAL_HEADER.extraLengthAt);
	return sliceOf(outer, offset + headerBytes, compressedSize);
}

/** The byte ranges of the files that grading may read: the code, and then as many others as the limit allows. */
function rangesOfFiles({ bytes, files, offsets }: Archive): Range[] {
	const nextOffsets = new Map(offsets.map((offset, index) => [offset, offsets[index + 1] ?? bytes.size]));
	const archives = [...files.values()].filter(({ filename }) => isZip(filename));

	const small = [...files.values()].filter(
		(file) => !isZip(file.filename) && file.uncompressedSize <= MAX_SOURCE_BYTES,
	);
	const code = small.filter(({ filename }) => languageOf(filename) !== null);
	const texts = small.filter(({ filename }) => languageOf(filename) === null);
	const ranges: Range[] = [];
	let freeBytes = LIMITS.keptBytes;
	for (const { offset: start } of [...code, ...archives, ...texts]) {
		const end = Math.min(nextOffsets.get(start)!, bytes.size);
		if (end <= start || end - start > freeBytes) continue;
		freeBytes -= end - start;
		ranges.push({ start, end });
	}

	return ranges;
}

/**
 * Unpacks an entry, keeping only `ranges`. Fails as soon as the data exceeds the size that the archive has declared.
 */
async function unpackRanges(entry: FileEntry, ranges: readonly Range[]): Promise<Bytes> {
	const obstacle = obstacleOf(entry);
	if (obstacle !== undefined) throw new ArchiveError(obstacle);
	const unpack = async (onChunk: (chunk: Uint8Array) => void): Promise<void> => {
		let remaining = entry.uncompressedSize;
		const write = (chunk: Uint8Array): void => {
			remaining -= chunk.length;
			if (remaining < 0) throw new ArchiveError(DAMAGED);
			onChunk(chunk);
		};
		await entry.getData(new WritableStream({ write }));
	};
	return bytesOfPieces(await keepRanges(unpack, ranges).catch(explain), entry.uncompressedSize);
}

/** Throws for a symbolic link, whose data is only the path of its target. */
function refuseLink({ symlink }: FileEntry): void {
	if (symlink) throw new ArchiveError("it is a link, not a file");
}

/** Why a file cannot be unpacked, even if it is intact. */
function obstacleOf({ encrypted, compressionMethod: method }: FileEntry): string | undefined {
	if (encrypted) return "the archive is encrypted";
	if (method === METHODS.stored || method === METHODS.deflate) return undefined;
	const name =
		method === METHODS.deflate64 ? "the compression method Deflate64" : "a compression method other than Deflate";
	return `the archive uses ${name}; extract it and try again`;
}

function explain(error: Error): never {
	if (error instanceof ArchiveError) throw error;
	if (error instanceof NotKeptError) throw exceeds(`${inMb(LIMITS.keptBytes)} in memory`);
	throw new ArchiveError(DAMAGED, { cause: error });
}
