// Real terminals and pipes for a program's output, which a test can hold or take away. Needs Linux.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, constants, openSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { attempt } from "../../src/common/attempt.ts";

export interface Output {
	/** For the program's stdout and stderr. The caller closes it. */
	readonly descriptor: number;
	/** From now on nothing is read, as after Ctrl-S, or while a pager waits for a key. */
	readonly hold: () => void;
	/** The other end goes away, as at a logout. */
	readonly hangUp: () => void;
}

const CTRL_S = "\u0013";

/** The terminal does not control the program, which gets no SIGHUP, like a job that was started with `&`. */
export async function openTerminal(): Promise<Output> {
	const terminal = spawn("script", ["--quiet", "--command", "tty; exec cat", "/dev/null"]);
	const [path] = await once(createInterface({ input: terminal.stdout }), "line");
	return {
		descriptor: openSync(String(path).trim(), constants.O_RDWR | constants.O_NOCTTY),
		hold: () => {
			terminal.stdin.write(CTRL_S);
		},
		hangUp: () => {
			terminal.kill("SIGKILL");
		},
	};
}

export function openPipe(folder: string): Output {
	const path = join(folder, "pipe");
	execFileSync("mkfifo", [path]);

	const otherEnd = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
	const descriptor = openSync(path, "w");
	rmSync(path);
	return {
		descriptor,
		hold: () => {
			while (attempt(() => writeSync(otherEnd, "\n"), 0) > 0);
		},
		hangUp: () => closeSync(otherEnd),
	};
}
