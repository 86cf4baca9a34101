// Decides how output is shown: as JSON for programs, or as text for users, with or without colours. Also defines the
// colours.
import { spawnSync } from "node:child_process";
import { styleText } from "node:util";
import type { LOG_FORMATS } from "../../options/options.ts";
import { processStat } from "../../platform/process-stat.ts";

interface Output {
	readonly isTerminal: boolean;
	readonly environment?: NodeJS.ProcessEnv;
	readonly platform?: NodeJS.Platform;
}

/**
 * Chooses between JSON, plain and coloured output. `format` is the value of --log-format. By default terminals get
 * text, and everything else JSON. Colours follow https://no-color.org.
 */
export function chooseStyle(
	format: (typeof LOG_FORMATS)[number] | null,
	output: Output,
): "json" | "plain" | "coloured" {
	const { isTerminal, environment = process.env } = output;
	if (format === "json" || format === "pino" || (format === null && !isTerminal)) return "json";
	return canDraw(output) && !environment["NO_COLOR"] ? "coloured" : "plain";
}

/** Whether the output is a terminal that understands escape sequences, such as those that move the cursor. */
export function canDraw({ isTerminal, environment = process.env, platform = process.platform }: Output): boolean {
	const terminal = environment["TERM"] ?? (platform === "win32" ? "windows" : "dumb");
	return isTerminal && terminal !== "dumb";
}

/** Whether this process may take over the terminal on stdout. A background job must not. */
export function canUseFullScreen(): boolean {
	return canDraw({ isTerminal: process.stdout.isTTY }) && isInForeground();
}

function isInForeground(): boolean {
	if (process.platform === "win32") return true;
	const self = processStat("self");
	if (self !== undefined) return self.group === self.foregroundGroup;
	// ps marks the processes of the terminal's foreground group with a plus sign.
	const { status, stdout } = spawnSync("ps", ["-o", "stat=", "-p", String(process.pid)], { encoding: "utf8" });
	return status === 0 && stdout.includes("+");
}

/** Functions that colour a text, or return it unchanged if colours are off. */
export type Paint = ReturnType<typeof createPaint>;

/**
 * Creates the colouring functions. Uses only those of the terminal's 16 standard colours that are readable on both
 * light and dark backgrounds.
 */
export function createPaint(hasColours: boolean) {
	const styled = (format: Parameters<typeof styleText>[0]) => (text: string) =>
		hasColours ? styleText(format, text, { validateStream: false }) : text;
	return {
		/** The colours of log lines, by their kind (see Tone in log-lines.ts). */
		tone: {
			find: styled("bold"),
			news: styled("green"),
			peer: styled("cyan"),
			gone: styled("magenta"),
			warn: styled("red"),
			error: styled(["red", "bold"]),
			quiet: styled("dim"),
		},
		bold: styled("bold"),
		dim: styled("dim"),
		green: styled("green"),
	};
}
