// Reads an external program's output and log files, using bounded memory.
import { closeSync, fstatSync, openSync, readSync, truncateSync } from "node:fs";
import { stripVTControlCharacters } from "node:util";
import { attempt } from "../../../common/attempt.ts";

/** Longer lines are truncated to this length, keeping their end. */
const MAX_LINE_CHARACTERS = 1_000;
/** The most bytes that one readEnd() call reads from the end of a file. */
const MAX_READ_BYTES = 65_536;
/**
 * An external program's log file is truncated when it exceeds this size. A whole record-size test logs only about one
 * megabyte.
 */
const MAX_LOG_BYTES = 16 * 1_048_576;
const QUOTED = { lines: 5, characters: 200 };

/** Cuts text into lines without colour codes. A carriage return ends a line, too. */
export class OutputLines {
	readonly #onLine: (line: string) => void;
	#pending = "";

	constructor(onLine: (line: string) => void) {
		this.#onLine = onLine;
	}

	add(text: string): void {
		const lines = (this.#pending + text).split(/[\r\n]+/).map((line) => line.slice(-MAX_LINE_CHARACTERS));
		this.#pending = lines.pop()!;
		for (const line of lines) {
			if (line !== "") this.#onLine(stripVTControlCharacters(line));
		}
	}

	end(): void {
		this.add("\n");
	}
}

/** Keeps a program's last few distinct output lines, for error messages. */
export class LastLines {
	readonly #lines = new Set<string>();

	add(line: string): void {
		if (line.trim() !== "") this.#lines.add(line.trim().slice(0, QUOTED.characters));
		if (this.#lines.size > QUOTED.lines) this.#lines.delete(this.#lines.values().next().value!);
	}

	quote(): string {
		return this.#lines.size === 0 ? "it printed nothing" : `its last lines: ${[...this.#lines].join(" | ")}`;
	}
}

/** Returns a function that reports the lines that were added to a log since its last call. */
export function followLog(path: string, onLine: (line: string) => void): () => void {
	const lines = new OutputLines(onLine);
	let position = 0;
	return () => {
		const { text, end } = readEnd(path, position);
		position = end;
		lines.add(text);
		if (position > MAX_LOG_BYTES) attempt(() => truncateSync(path), undefined);
	};
}

/**
 * Reads a file from `position`, or from the start if it has shrunk below that. Returns at most the last MAX_READ_BYTES.
 */
export function readEnd(path: string, position = 0): { readonly text: string; readonly end: number } {
	const file = attempt(() => openSync(path, "r"), undefined);
	if (file === undefined) return { text: "", end: position };

	try {
		const { size } = fstatSync(file);
		const start = Math.max(size < position ? 0 : position, size - MAX_READ_BYTES);
		const buffer = Buffer.alloc(size - start);
		const count = attempt(() => readSync(file, buffer, { position: start }), 0);
		return { text: buffer.toString("utf8", 0, count), end: start + count };
	} finally {
		closeSync(file);
	}
}
