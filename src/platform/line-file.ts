// Writes log lines to a file, without buffering. If that fails, as on a full disk, the line is dropped and the program
// continues. When a line can be written again, the caller learns how many were dropped, and can log that.
import { writeSync } from "node:fs";
import { isSystemError } from "./file-error.ts";

export interface LossEvents {
	readonly onLost?: () => void;
	/** Called when a line could be written again. lines: how many were dropped before it. */
	readonly onRecovered: (lines: number) => void;
}

/** Returns the function that writes a line, which must already end with its line break. file: a file descriptor. */
export function lineWriter(file: number, { onLost, onRecovered }: LossEvents): (line: string | Buffer) => void {
	/** Whether the last line was written only in part, and so lacks its line break. */
	let isTorn = false;
	let lost = 0;
	return (line) => {
		const bytes = Buffer.from(isTorn ? `\n${line.toString()}` : line);
		let written = 0;
		try {
			while (written < bytes.length) written += writeSync(file, bytes, written);
		} catch (error) {
			if (!isSystemError(error)) throw error;
			isTorn ||= written > 0;
			lost++;
			return onLost?.();
		}

		isTorn = false;
		const lines = lost;
		lost = 0;
		if (lines > 0) onRecovered(lines);
	};
}
