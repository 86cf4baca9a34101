// Reads what another program prints, line by line. Unlike node:readline, it needs bounded memory, even if the program
// never ends its line.
import type { Readable } from "node:stream";

const MAX_LINE_LENGTH = 65_536;

/**
 * Calls `onLine` for each line of the stream. Lines end with LF, CRLF or CR. An overlong line is truncated and passed
 * on immediately.
 */
export function readOutputLines(stream: Readable, onLine: (line: string) => void): void {
	/** The incomplete line so far; null while the rest of an overlong line is being skipped. */
	let line: string | null = "";
	let isAfterCr = false;
	stream.setEncoding("utf8").on("data", (text: string) => {
		const pieces = (isAfterCr ? text.replace(/^\n/, "") : text).split(/\r\n|[\r\n]/);
		isAfterCr = text.endsWith("\r");

		for (const [index, piece] of pieces.entries()) {
			if (index > 0) {
				if (line !== null) onLine(line);
				line = "";
			}
			if (line === null || (line += piece).length <= MAX_LINE_LENGTH) continue;
			onLine(`${line.slice(0, MAX_LINE_LENGTH)}...`);
			line = null;
		}
	});
	stream.on("end", () => line && onLine(line));
}
