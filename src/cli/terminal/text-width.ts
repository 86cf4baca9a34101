// Measures, pads, wraps and truncates text by its width on a terminal. The packages for that are loaded on first use,
// because building their Unicode tables would take a fifth of the time of a command such as `status`.
import { createRequire } from "node:module";

const require = createRequire(import.meta.url);
const PRINTABLE_ASCII = /^[ -~]*$/;

/** The number of columns that a text takes. Colour codes take none, and wide characters take two. */
export function stringWidth(text: string): number {
	if (PRINTABLE_ASCII.test(text)) return text.length;
	return (require("string-width") as typeof import("string-width")).default(text);
}

/** Truncates or pads a text to this width on the terminal. */
export function pad(text: string, columns: number): string {
	return truncate(text, columns) + " ".repeat(Math.max(0, columns - stringWidth(text)));
}

/** Breaks a text between words. The first line begins with `start`, and the others are indented as far. */
export function wrap(text: string, columns: number, start = ""): string[] {
	const indent = stringWidth(start);
	const wrapAnsi = (require("wrap-ansi") as typeof import("wrap-ansi")).default;
	const lines = wrapAnsi(text, Math.max(1, columns - indent), { hard: true }).split("\n");
	return lines.map((line, index) => (index === 0 ? start : " ".repeat(indent)) + line);
}

/**
 * Cuts a line to this width. slice-ansi and string-width disagree about some emoji, so a line that is still too wide is
 * cut again, at an earlier `end`.
 */
export function truncate(line: string, columns: number, end = columns): string {
	if (stringWidth(line) <= columns) return line;
	const sliceAnsi = (require("slice-ansi") as typeof import("slice-ansi")).default;
	return truncate(sliceAnsi(line, 0, end), columns, end - 1);
}
