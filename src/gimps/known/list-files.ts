// Reads the lists that GIMPS publishes line by line, for `gimps-node known`. A file may be in UTF-8 or UTF-16, and may be compressed with gzip, xz or zip,
// which is detected from its first bytes. Files are streamed, so even large ones take little memory.
import { createReadStream } from "node:fs";
import { open } from "node:fs/promises";
import { createRequire } from "node:module";
import { Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { explainFileError } from "../../platform/file-error.ts";
import { StorageError } from "../../storage/types.ts";
import { encodingOf } from "../../common/text-encoding.ts";

const FIRST_BYTES_HEX = { gzip: "1f8b", xz: "fd377a585a00", zip: "504b0304" } as const;

export interface ListFile {
	/** The path, followed by the entry's name if the list is in a zip file. */
	readonly name: string;
	readonly lines: AsyncIterable<string>;
}

/** Yields the lists in a file: one, or each file in a zip archive. Read each list before you ask for the next. Throws StorageError for unreadable files. */
export async function* listsIn(path: string): AsyncGenerator<ListFile> {
	const start = await firstBytes(path).catch((error: Error) => Promise.reject(unreadable(path, error)));
	const compression = Object.entries(FIRST_BYTES_HEX).find(([, signature]) => start.startsWith(signature))?.[0];
	if (compression === "zip") yield* zipEntries(path);
	else yield { name: path, lines: linesOf(path, decompressed(createReadStream(path), compression)) };
}

async function firstBytes(path: string): Promise<string> {
	await using file = await open(path);
	const { buffer, bytesRead } = await file.read(Buffer.alloc(6), 0, 6, 0);
	return buffer.toString("hex", 0, bytesRead);
}

async function* decompressed(file: Readable, compression: string | undefined): AsyncGenerator<Uint8Array> {
	if (compression === "gzip") {
		const gunzip = createGunzip();
		file.on("error", (error) => gunzip.destroy(error));
		yield* file.pipe(gunzip);
	} else if (compression === "xz") {
		// Loaded only when needed, because its WebAssembly decoder takes time to start. It is a CommonJS module without named exports.
		const { XzReadableStream } = createRequire(import.meta.url)("xz-decompress") as typeof import("xz-decompress");
		yield* new XzReadableStream(Readable.toWeb(file));
	} else yield* file;
}

/** Excel, LibreOffice and Numbers save zip files that contain one of these entries. */
const SPREADSHEET_ENTRY = /^(\[Content_Types\]\.xml|mimetype|content\.xml|Index\/.*\.iwa)$/;

async function* zipEntries(path: string): AsyncGenerator<ListFile> {
	const { openPromise } = await import("yauzl");
	try {
		const archive = await openPromise(path);
		for await (const entry of archive.eachEntry()) {
			if (SPREADSHEET_ENTRY.test(entry.fileName))
				throw new StorageError("unusable", `${path} is a spreadsheet: open it, save it as CSV, and import that file`);
			if (!entry.fileName.endsWith("/"))
				yield { name: `${path}: ${entry.fileName}`, lines: linesOf(path, await archive.openReadStreamPromise(entry)) };
		}
	} catch (error) {
		throw error instanceof StorageError ? error : unreadable(path, error as Error);
	}
}

function unreadable(path: string, error: Error): StorageError {
	return new StorageError("unusable", `cannot read the list: ${explainFileError(error, path)}`);
}

/** Lines without their terminators: LF, CRLF, or CR as old Macs wrote. */
async function* linesOf(path: string, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
	let decoder: TextDecoder | undefined;
	let rest = "";
	try {
		for await (const bytes of chunks) {
			decoder ??= new TextDecoder(encodingOf(bytes));
			// A chunk may end between CR and LF, so a CR at its end stays in the rest.
			const lines = (rest + decoder.decode(bytes, { stream: true })).split(/\r\n|\n|\r(?!\n|$)/);
			rest = lines.pop()!;
			yield* lines;
		}
	} catch (error) {
		throw unreadable(path, error as Error);
	}
	if (rest !== "") yield rest.replace(/\r$/, "");
}
