// Cached access to results.json.txt, which grows for years. It is read once, and again only after another program has
// changed it, so that looking up or appending a result does not take longer as it grows.
import { attempt } from "../common/attempt.ts";
import type { ByteString } from "./byte-string.ts";
import { appendText, fingerprintOf, readText, truncateText } from "./text-file.ts";

export class ResultsFile {
	readonly path: string;
	/** Identifies the version of the results file that is cached. */
	#fingerprint: string | undefined;
	readonly #linesByExponent = new Map<number, ByteString[]>();
	#length = 0;
	#isTerminated = true;

	constructor(path: string) {
		this.path = path;
	}

	linesAbout(exponent: number): readonly ByteString[] {
		this.refresh();
		return this.#linesByExponent.get(exponent) ?? [];
	}

	/** The length of the results file's text, and whether its last line is complete. */
	get end(): { readonly offset: number; readonly isTerminated: boolean } {
		this.refresh();
		return { offset: this.#length, isTerminated: this.#isTerminated };
	}

	/**
	 * Appends a line, unless an earlier attempt did. `offset` is the end of the file before the first attempt. The caller
	 * holds the file's lock.
	 */
	appendOnce(line: ByteString, offset: number): void {
		if (this.end.offset > offset) {
			const tail = readText(this.path).slice(offset);
			if (tail.includes(line)) return;
			// After a power failure the file may end with the first part of this line, so remove that part.
			if (line.startsWith(tail)) truncateText(this.path, offset);
		}

		const cleanLength = this.end.offset;
		try {
			appendText(this.path, line);
		} catch (error) {
			// Undo the partial write: a full disk leaves half a line, which other programs must not see.
			attempt(() => truncateText(this.path, cleanLength), undefined);
			throw error;
		}

		this.#add(line);
		this.#fingerprint = fingerprintOf(this.path);
	}

	/** Reads the file if it has changed. */
	refresh(): void {
		const fingerprint = fingerprintOf(this.path);
		if (fingerprint === this.#fingerprint) return;

		const text = readText(this.path);
		this.#linesByExponent.clear();
		this.#length = 0;
		this.#add(text);
		this.#fingerprint = fingerprint;
	}

	#add(text: ByteString): void {
		for (const line of text.split("\n")) {
			const exponent = Number(/"exponent"\s*:\s*"?(\d+)/.exec(line)?.[1]);
			const lines = this.#linesByExponent.get(exponent);
			if (lines === undefined) this.#linesByExponent.set(exponent, [line]);
			else lines.push(line);
		}
		this.#length += text.length;
		this.#isTerminated = text === "" || text.endsWith("\n");
	}
}
