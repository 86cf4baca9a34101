// Running processes and their parents, from /proc on Linux. Check HAS_PROC first: other systems
// have no /proc.
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { attempt } from "../../src/common/attempt.ts";
import { TIMEOUT_MS, until } from "./until.ts";

export const HAS_PROC = existsSync("/proc/self/stat");

/** Returns the ids of all direct and indirect child processes. */
export function descendants(pid: number): number[] {
	const children = new Map<number, number[]>();
	for (const child of allProcesses()) {
		const parent = stat(child)?.parent;
		if (parent !== undefined) children.set(parent, [...(children.get(parent) ?? []), child]);
	}
	const found: number[] = [];
	collect(pid, children, found);
	return found;
}

/** Returns the ids of the processes that were started with this environment variable. */
export function processesWithVariable(name: string): number[] {
	return allProcesses().filter((pid) =>
		attempt(() => readFileSync(`/proc/${pid}/environ`).includes(`${name}=`), false),
	);
}

/** Kills the processes, and blocks until none of their threads can write to a file any more. */
export function killAndWait(pids: readonly number[]): void {
	signalAll(pids, "SIGKILL");
	const deadline = performance.now() + TIMEOUT_MS;
	for (const pid of pids) {
		while (threadsOf(pid).some(isAlive)) {
			if (performance.now() > deadline) throw new Error(`process ${pid} has survived SIGKILL`);
			Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
		}
	}
}

/** Sends the signal to each process in order, and skips those that have ended since they were listed. */
export function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
	for (const pid of pids) attempt(() => process.kill(pid, signal), false);
}

/** Whether a process is running. A zombie process, which waits only for its parent, is not. */
export function isAlive(pid: number): boolean {
	const found = stat(pid);
	return found !== undefined && found.state !== "Z" && found.state !== "X";
}

/**
 * Suspends a process with its descendants, as a suspension of its host would. Resolves, with the
 * function that wakes them, when all their threads have stopped: SIGSTOP lets a system call finish.
 */
export async function suspend(pid: number): Promise<() => void> {
	const stopped = new Set<number>();
	// Parents go first, and the list is read again, since each may start a child until it has stopped.
	for (let next: number | undefined = pid; next !== undefined; next = descendants(pid).find((id) => !stopped.has(id))) {
		const each = next;
		signalAll([each], "SIGSTOP");
		await until(`process ${each} has stopped`, () => !hasRunningThread(each));
		stopped.add(each);
	}
	return () => signalAll([...stopped].toReversed(), "SIGCONT");
}

function hasRunningThread(pid: number): boolean {
	return threadsOf(pid).some((thread) => isAlive(thread) && stat(thread)?.state !== "T");
}

function threadsOf(pid: number): number[] {
	return attempt(() => readdirSync(`/proc/${pid}/task`), []).map(Number);
}

function allProcesses(): number[] {
	return readdirSync("/proc").map(Number).filter(Number.isInteger);
}

/** Returns the memory of a process in bytes. */
export function residentBytes(pid: number): number {
	const kibibytes = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
	return Number(kibibytes) * 1_024;
}

/** Returns the most memory that a process has had. */
export function peakMemoryMb(pid: number): number {
	const kibibytes = /^VmHWM:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
	return Math.round((Number(kibibytes) * 1_024) / 1e6);
}

function collect(parent: number, children: ReadonlyMap<number, readonly number[]>, found: number[]): void {
	for (const child of children.get(parent) ?? []) {
		found.push(child);
		collect(child, children, found);
	}
}

/**
 * Reads the state and the parent of a process. They follow its name, which is in parentheses and
 * may contain any character.
 */
function stat(pid: number): { state: string; parent: number } | undefined {
	try {
		const text = readFileSync(`/proc/${pid}/stat`, "utf8");
		const [state, parent] = text.slice(text.lastIndexOf(")") + 2).split(" ");
		return { state: state!, parent: Number(parent) };
	} catch {
		return undefined;
	}
}
