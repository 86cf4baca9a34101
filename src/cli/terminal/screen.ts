// Draws full-screen output on a terminal. Uses the terminal's alternate screen, redraws only the lines that have
// changed, and restores the terminal when the process ends, even after an error.
import ansiEscapes from "ansi-escapes";
import sliceAnsi from "slice-ansi";
import stringWidth from "string-width";
import wrapAnsi from "wrap-ansi";
import { isBacklogged } from "../../platform/output.ts";

export interface Size {
	readonly columns: number;
	readonly rows: number;
}

interface ScreenEvents {
	/**
	 * Called when everything must be redrawn: after a resize, after Ctrl-L, or when the process continues after being
	 * suspended.
	 */
	readonly onRedraw: () => void;
	/** Called when the user presses Ctrl-C or q. */
	readonly onQuit: () => void;
}

const DEFAULT_SIZE: Size = { columns: 80, rows: 24 };

const CTRL_C = "\u0003";
const CTRL_L = "\f";

export function openScreen({ onRedraw, onQuit }: ScreenEvents) {
	const { stdout, stdin } = process;
	let drawn: readonly string[] = [];
	let isOpen = true;

	const redraw = (): void => {
		drawn = [];
		stdout.write(ansiEscapes.clearViewport);
		onRedraw();
	};
	const onInput = (bytes: Buffer): void => {
		const text = bytes.toString("latin1");
		if (text.includes(CTRL_C) || text === "q") onQuit();
		else if (text.includes(CTRL_L)) redraw();
	};
	const close = (): void => {
		if (!isOpen) return;
		isOpen = false;
		stdout.off("resize", redraw);
		process.off("SIGCONT", redraw).off("exit", close).off("uncaughtExceptionMonitor", close);
		if (stdin.isTTY) stdin.off("data", onInput).setRawMode(false).pause();
		stdout.write(ansiEscapes.cursorShow + ansiEscapes.exitAlternativeScreen);
	};

	stdout.write(ansiEscapes.enterAlternativeScreen + ansiEscapes.cursorHide + ansiEscapes.clearViewport);
	stdout.on("resize", redraw);
	// The screen is closed before Node prints an uncaught error, which would otherwise disappear together with the
	// alternate screen.
	process.on("SIGCONT", redraw).on("exit", close).on("uncaughtExceptionMonitor", close);
	// Ignore errors from a closed terminal, which can be neither read nor restored.
	stdin.on("error", () => {});
	// In raw mode the terminal does not echo typed characters over the output.
	if (stdin.isTTY) stdin.setRawMode(true).on("data", onInput).unref();
	return {
		get size(): Size {
			const { columns, rows } = stdout;
			return columns > 0 && rows > 0 ? { columns, rows } : DEFAULT_SIZE;
		},
		/** Draws lines that fit the screen. Skips the frame while the terminal is still busy with earlier output. */
		draw: (lines: readonly string[]): void => {
			if (!isOpen || isBacklogged(stdout)) return;
			const changed = Array.from({ length: Math.max(lines.length, drawn.length) }, (_, row) => row)
				.filter((row) => lines[row] !== drawn[row])
				.map((row) => `${ansiEscapes.cursorTo(0, row)}${ansiEscapes.eraseLine}${lines[row] ?? ""}`);
			drawn = lines;
			if (changed.length === 0) return;
			stdout.write(
				ansiEscapes.beginSynchronizedOutput +
					changed.join("") +
					ansiEscapes.cursorTo(0, 0) +
					ansiEscapes.endSynchronizedOutput,
			);
		},
		/** Restores the terminal. Can be called repeatedly. */
		close,
	};
}

/**
 * Truncates or pads a text to this width on the terminal, where colour codes take no columns and wide characters take
 * two.
 */
export function pad(text: string, columns: number): string {
	return truncate(text, columns) + " ".repeat(Math.max(0, columns - stringWidth(text)));
}

/** Breaks a text between words. The first line begins with `start`, and the others are indented as far. */
export function wrap(text: string, columns: number, start = ""): string[] {
	const indent = stringWidth(start);
	const lines = wrapAnsi(text, Math.max(1, columns - indent), { hard: true }).split("\n");
	return lines.map((line, index) => (index === 0 ? start : " ".repeat(indent)) + line);
}

/**
 * Cuts a line to this width. slice-ansi and string-width disagree about some emoji, so a line that is still too wide is
 * cut again, at an earlier `end`.
 */
export function truncate(line: string, columns: number, end = columns): string {
	return stringWidth(line) <= columns ? line : truncate(sliceAnsi(line, 0, end), columns, end - 1);
}
