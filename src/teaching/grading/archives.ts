// Lets zip archives be read as folders: the files of ann.zip have paths such as ann.zip/respond.py.
// A file is unpacked only when it is read, and only into memory.
import {
	BlobReader,
	ERR_ENCRYPTED,
	ERR_UNSUPPORTED_COMPRESSION,
	type FileEntry,
	ZipReader,
} from "@zip.js/zip.js/lib/zip-core-custom.js";
import { attempt } from "../../common/attempt.ts";
import { type FileSource, foldersOf, isClutter, isZip } from "./file-source.ts";
import { ARCHIVE_LIMITS as LIMITS, MAX_DEPTH, MAX_SOURCE_BYTES, TOO_LARGE } from "./limits.ts";
import { languageOf, type ReadFile } from "./submissions.ts";

interface Archive {
	/** Only code and archives, since an entry takes 8 KB of memory. */
	readonly files: ReadonlyMap<string, FileEntry>;
	readonly folders: ReturnType<typeof foldersOf>;
}

/** The message says why an archive, or a file in it, cannot be read. */
class ArchiveError extends Error {}

/** No file system has longer paths. */
const MAX_PATH_CHARACTERS = 4_096;
const ENCRYPTED = "the archive is encrypted";
const CAUSES = new Map([
	[ERR_ENCRYPTED, ENCRYPTED],
	[ERR_UNSUPPORTED_COMPRESSION, "the archive has a compression method other than Deflate"],
]);
const READER_OPTIONS = {
	useWebWorkers: false,
	checkCrc32: true,
	// No name can do harm, since nothing is written.
	filenameValidation: "tolerant",
	// Windows PowerShell writes backslashes.
	normalizeFilename: (name: string) => name.replaceAll("\\", "/"),
	// macOS writes UTF-8 without saying so.
	decodeText: (bytes: Uint8Array) => attempt(() => new TextDecoder("utf-8", { fatal: true }).decode(bytes), undefined),
} as const;

/** One call at a time. */
export class FilesWithArchives {
	readonly #source: FileSource;
	readonly #download: string;
	/** What each listed archive unpacks to, together with those inside it. */
	readonly #totals = new Map<string, { entries: number; bytes: number }>();
	/** Only the archives around the latest path stay in memory. */
	readonly #opened = new Map<string, Archive>();

	/** `download` is the path that the lecturer has chosen. */
	constructor(source: FileSource, download: string) {
		this.#source = source;
		this.#download = download;
	}

	/** Lists a folder, whose path ends with a slash, or a zip archive. Rejects with the cause. */
	async list(path: string): Promise<readonly string[]> {
		const folder = isZip(path) ? `${path}/` : path;
		if (isZip(path)) await this.#admit(path);
		const archive = await this.#openInnermost(folder);
		return archive === undefined ? this.#source.list(folder) : [...(archive.folders.get(folder) ?? [])];
	}

	readonly read: ReadFile = async (path) => {
		const archive = await this.#openInnermost(path);
		if (archive === undefined) return this.#source.read(path);
		const entry = archive.files.get(path);
		if (entry === undefined) return null;
		if (entry.uncompressedSize > MAX_SOURCE_BYTES) throw new ArchiveError(TOO_LARGE);
		return unpack(entry).catch(explain);
	};

	/** The outermost first. */
	#archivesAround(path: string): string[] {
		const folders = [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index));
		return folders.filter((folder) => this.#totals.has(folder));
	}

	async #openInnermost(path: string): Promise<Archive | undefined> {
		const around = this.#archivesAround(path);
		for (const other of this.#opened.keys()) if (!around.includes(other)) this.#opened.delete(other);
		let archive: Archive | undefined;
		for (const each of around) {
			archive = this.#opened.get(each) ?? (await this.#open(each, archive?.files.get(each)));
			this.#opened.set(each, archive);
		}
		return archive;
	}

	/** `entry` is the archive as a file of another one. */
	async #open(path: string, entry: FileEntry | undefined): Promise<Archive> {
		if (entry !== undefined && entry.uncompressedSize > LIMITS.innerBytes) throw exceeds(inMb(LIMITS.innerBytes));
		const blob = entry === undefined ? await this.#source.open(path) : new Blob([await unpack(entry).catch(explain)]);
		return listFiles(blob, path).catch(explain);
	}

	/** Rejects if the archive cannot be read, or if it or one around it would exceed a limit. */
	async #admit(path: string): Promise<void> {
		this.#totals.set(path, { entries: 0, bytes: 0 });
		const around = this.#archivesAround(`${path}/`);
		if (around.length > LIMITS.nesting) throw exceeds(`${LIMITS.nesting} nested archives`);
		// The download has no total, so that no student can use up what the others need.
		const totals = around.filter((each) => each !== this.#download).map((each) => this.#totals.get(each)!);
		const archive = (await this.#openInnermost(`${path}/`))!;
		const files = [...archive.files.values()];
		if (files.length > 0 && files.every(({ encrypted }) => encrypted)) throw new ArchiveError(ENCRYPTED);
		const codeBytes = unpackedBytes(files, (name) => languageOf(name) !== null, MAX_SOURCE_BYTES);
		const maxCodeBytes = path === this.#download ? LIMITS.codeBytesOfDownload : LIMITS.codeBytes;
		if (codeBytes > maxCodeBytes) throw exceeds(`${inMb(maxCodeBytes)} of unpacked code`);
		const own = {
			entries: [...archive.folders.values()].reduce((sum, names) => sum + names.size, 0),
			bytes: codeBytes + unpackedBytes(files, isZip, LIMITS.innerBytes),
		};
		if (totals.some(({ entries }) => entries + own.entries > LIMITS.entries)) {
			throw exceeds(`${LIMITS.entries} entries`);
		}
		if (totals.some(({ bytes }) => bytes + own.bytes > LIMITS.totalBytes)) {
			throw exceeds(`${inMb(LIMITS.totalBytes)} unpacked`);
		}
		for (const total of totals) {
			total.entries += own.entries;
			total.bytes += own.bytes;
		}
	}
}

/** The paths begin with that of the archive. Clutter is left out, but not its folder. */
async function listFiles(blob: Blob, path: string): Promise<Archive> {
	const paths = new Set<string>();
	const files = new Map<string, FileEntry>();
	let count = 0;
	for await (const entry of new ZipReader(new BlobReader(blob), READER_OPTIONS).getEntriesGenerator()) {
		if (++count > LIMITS.entries) throw exceeds(`${LIMITS.entries} entries`);
		// Like unzip, this drops "." and "..".
		const names = entry.filename.split("/").filter((name) => !/^\.{0,2}$/.test(name));
		const end = names.findIndex((name, depth) => isClutter(name) || depth > MAX_DEPTH);
		const kept = [path, ...(end === -1 ? names : names.slice(0, end))].join("/");
		if (kept.length > MAX_PATH_CHARACTERS) continue;
		const isFile = !entry.directory && end === -1;
		paths.add(isFile ? kept : `${kept}/`);
		if (isFile && (isZip(kept) || languageOf(kept) !== null)) files.set(kept, entry);
	}
	return { files, folders: foldersOf(paths) };
}

/** Larger files are never unpacked. */
function unpackedBytes(files: readonly FileEntry[], isWanted: (name: string) => boolean, maxBytes: number): number {
	const wanted = files.filter(({ filename, uncompressedSize }) => isWanted(filename) && uncompressedSize <= maxBytes);
	return wanted.reduce((sum, { uncompressedSize }) => sum + uncompressedSize, 0);
}

function inMb(bytes: number): string {
	return `${bytes / 1e6} MB`;
}

/** Fails as soon as the data exceeds the size that the archive has declared. */
async function unpack(entry: FileEntry): Promise<Uint8Array<ArrayBuffer>> {
	const bytes = new Uint8Array(entry.uncompressedSize);
	let offset = 0;
	const write = (chunk: Uint8Array): void => {
		bytes.set(chunk, offset);
		offset += chunk.length;
	};
	await entry.getData(new WritableStream({ write }));
	return bytes;
}

function exceeds(limit: string): ArchiveError {
	return new ArchiveError(`the archive exceeds the limit of ${limit}`);
}

function explain(error: Error): never {
	if (error instanceof ArchiveError) throw error;
	throw new ArchiveError(CAUSES.get(error.message) ?? "the archive is damaged", { cause: error });
}
