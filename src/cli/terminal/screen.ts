// Draws full-screen output on a terminal. Uses the terminal's alternate screen, redraws only the lines that have
// changed, and restores the terminal when the process ends, even after an error.
import ansiEscapes from "ansi-escapes";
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
	/** Called with any other key. */
	readonly onKey?: (key: string) => void;
}

const DEFAULT_SIZE: Size = { columns: 80, rows: 24 };

const CTRL_C = "\u0003";
const CTRL_L = "\f";
/** Starts the sequence that a key such as Home sends, whose letters were not typed. */
const ESCAPE = "\u001B";

export function openScreen({ onRedraw, onQuit, onKey }: ScreenEvents) {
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
		if (text.includes(CTRL_C) || text === "q") {
			onQuit();
		} else if (text.includes(CTRL_L)) {
			redraw();
		} else if (!text.includes(ESCAPE)) {
			for (const key of text) onKey?.(key);
		}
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
