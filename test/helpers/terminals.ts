// Real terminals of 100 columns, provided by a tmux server of their own.
import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { promisify, stripVTControlCharacters } from "node:util";
import { until } from "./until.ts";

export const COLUMNS = 100;
export const noTmux = spawnSync("tmux", ["-V"]).error === undefined ? undefined : "there is no tmux here";

export interface Terminal {
	/** Everything that the terminal has shown, with colour codes. A line that wrapped is returned in one piece. */
	coloured(): Promise<string>;
	text(): Promise<string>;
	/** Waits until the text matches, and returns it. */
	shows(pattern: RegExp): Promise<string>;
	/** Waits until the command has exited, and returns the text. */
	ended(): Promise<string>;
	/** Presses Ctrl-C, and waits like ended(). */
	interrupt(): Promise<string>;
}

/**
 * Returns a function that runs a shell command in a new terminal. `host` is the command that enters a host of a
 * NetworkLab, with which all terminals end.
 */
export function terminalsOn(host: readonly [string, ...string[]], folder: string, env: NodeJS.ProcessEnv) {
	const [file, ...enter] = host;
	const options = ["-u", "-f", "/dev/null", "-S", join(folder, "tmux.sock")];
	const tmux = async (...args: string[]): Promise<string> =>
		(await promisify(execFile)(file, [...enter, "tmux", ...options, ...args], { env })).stdout;
	return async (command: string): Promise<Terminal> => {
		const script = `trap : INT; ${command}; code=$?; trap '' INT; stty -echo; echo "[exit $code]"; exec sleep infinity`;
		const size = ["-x", String(COLUMNS), "-y", "40"];
		const name = (await tmux("new-session", "-dP", ...size, "-c", folder, "sh", "-c", script)).trim();
		const coloured = () => tmux("capture-pane", "-peJ", "-S", "-", "-t", name);
		const text = async () =>
			stripVTControlCharacters(await coloured())
				.replaceAll(/ +$/gm, "")
				.trimEnd();

		const shows = (pattern: RegExp) =>
			until(`"${command}" shows ${pattern}`, async () => {
				const shown = await text();
				if (!pattern.test(shown)) throw new Error(`it shows\n${shown}`);
				return shown;
			});

		const ended = () => shows(/\[exit \d+\]$/);
		return { coloured, text, shows, ended, interrupt: () => tmux("send-keys", "-t", name, "C-c").then(ended) };
	};
}
