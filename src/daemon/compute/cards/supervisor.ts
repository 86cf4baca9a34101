// Runs an external program under a supervisor process (supervisor-main.ts), and waits for programs left over from an
// earlier run of the node.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, readlinkSync, realpathSync } from "node:fs";
import { extname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { attempt } from "../../../common/attempt.ts";
import { processStat } from "../../../platform/process-stat.ts";
import { type FolderLock, lockFolder } from "../../../storage/data-folder.ts";
import { StorageError } from "../../../storage/types.ts";
import { OutputLines } from "./program-output.ts";

const LOCK_RETRY_MS = 100;

interface SupervisorOptions {
	readonly folder: string;
	readonly nice: number;
	/** Asks the program to save and stop. It is killed `graceMs` later. */
	readonly signal: AbortSignal;
	readonly graceMs: number;
	/** The name of a file that asks the program to stop, in addition to a signal. */
	readonly stopFile?: string | undefined;
	/** Gets each line of standard output and standard error, without colour codes. */
	readonly onLine: (line: string) => void;
}

/**
 * Runs a command under a supervisor process, and resolves when it has ended. Exit codes are ignored, because a program
 * may exit with 0 even after a failure.
 */
export async function runSupervised(command: readonly string[], options: SupervisorOptions): Promise<void> {
	const { folder, nice, signal, graceMs, stopFile = "", onLine } = options;
	if (signal.aborted) return;
	const main = fileURLToPath(new URL(`./supervisor-main${extname(import.meta.url)}`, import.meta.url));

	// Fall back to `node` on the PATH if an upgrade has deleted the executable that started this process.
	const node = existsSync(process.execPath) ? process.execPath : "node";
	const child = spawn(node, ["--no-warnings", main, `${nice}`, `${graceMs}`, stopFile, ...command], {
		cwd: folder,
		detached: true,
		windowsHide: true,
	});
	for (const stream of [child.stdout, child.stderr]) {
		const lines = new OutputLines(onLine);
		stream.setEncoding("utf8").on("data", (text: string) => lines.add(text));
		stream.on("end", () => lines.end());
	}

	// Kill the whole process group, so that the external program does not survive if someone kills only the supervisor.
	child.on("exit", () => killGroup(child.pid!));

	const stop = (): void => {
		child.stdin.destroy();
	};

	signal.addEventListener("abort", stop);
	await once(child, "close").finally(() => signal.removeEventListener("abort", stop));
}

/**
 * Locks a working directory, once the program that is still saving there has ended. On Linux it also ends a program
 * whose supervisor was killed together with the node.
 */
export async function lockWhenFree(folder: string, onLost?: () => void): Promise<FolderLock> {
	for (;;) {
		const holder = Number.parseInt(attempt(() => readFileSync(join(folder, "lock.pid"), "utf8"), ""));
		try {
			const lock = await lockFolder(folder, { onLost });
			if (holder > 1 && holder !== process.pid && isGroupIn(folder, holder)) killGroup(holder);
			return lock;
		} catch (error) {
			if (!(error instanceof StorageError) || error.code !== "in-use") throw error;
		}
		await sleep(LOCK_RETRY_MS);
	}
}

/** Whether a process in this process group has `folder` as its working directory. The id alone may have been reused. */
function isGroupIn(folder: string, group: number): boolean {
	const members = attempt(() => readdirSync("/proc"), []).filter((pid) => processStat(Number(pid))?.group === group);
	return members.some((pid) => attempt(() => readlinkSync(`/proc/${pid}/cwd`) === realpathSync(folder), false));
}

function killGroup(group: number): void {
	attempt(() => process.kill(-group, "SIGKILL"), true);
}
