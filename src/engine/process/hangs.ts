// Detects a child process that hangs: it should be working, but sends no messages. Silence alone proves nothing, because
// at the lowest priority a healthy process may wait minutes for a CPU. On Linux, /proc tells the cases apart:
// - If none of its threads runs or wants to, the process is stopped or deadlocked. That is reported within seconds.
// - If it keeps running or waits for a disk, it may be in a long step, so it gets minutes. Time spent waiting for a CPU
//   does not count. Other systems have only this limit, in elapsed time.
// Timer ticks are counted, so a suspension of the whole program does not count either.
import { readdirSync } from "node:fs";
import { attempt } from "../../common/attempt.ts";
import { sum } from "../../common/sum.ts";
import { isBuilding } from "../../platform/built-files.ts";
import { processStat } from "../../platform/process-stat.ts";

const TICK_SECONDS = 1;
/** How often a process must send a message while it waits for something, such as disk space. */
export const HEARTBEAT_MS = 5_000;

export interface HangLimits {
	/** How long the process may be silent without running. */
	readonly idleSeconds: number;
	/** How long it may run without a message. */
	readonly busySeconds: number;
}

export const HANG_LIMITS: HangLimits = { idleSeconds: 20, busySeconds: 1_800 };

export class HangDetector {
	readonly #pid: number;
	readonly #limits: HangLimits;
	readonly #onHang: () => void;
	#timer: NodeJS.Timeout | undefined;
	/** Undefined until the first tick after a message. */
	#silence: { idleSeconds: number; busySeconds: number; threads: Threads } | undefined;
	isHung = false;

	/** `onHang` is called once for each hang. */
	constructor(pid: number, limits: HangLimits, onHang: () => void) {
		this.#pid = pid;
		this.#limits = limits;
		this.#onHang = onHang;
	}

	start(): void {
		this.#timer ??= setInterval(() => this.#tick(), 1_000 * TICK_SECONDS).unref();
	}

	stop(): void {
		clearInterval(this.#timer);
		this.#timer = undefined;
		this.onMessage();
	}

	/** Whether the process looks hung already, for a parent that is exiting and cannot wait for the limits. */
	get isSuspect(): boolean {
		const { idleSeconds = 0, busySeconds = 0 } = this.#silence ?? {};
		const isStopped = processStat(this.#pid)?.isStopped === true;
		return isStopped || idleSeconds > TICK_SECONDS || busySeconds >= this.#limits.idleSeconds;
	}

	onMessage(): void {
		this.#silence = undefined;
		this.isHung = false;
	}

	#tick(): void {
		if (this.isHung) return;

		const threads = readThreads(this.#pid);
		const silence = (this.#silence ??= { idleSeconds: 0, busySeconds: 0, threads });
		const isBlocked = threads.states.length === 0 || threads.states.includes("D");
		const isActive = isBlocked || threads.states.includes("R") || threads.cpuSeconds !== silence.threads.cpuSeconds;
		const cpuSeconds = Math.min(TICK_SECONDS, Math.max(0, threads.cpuSeconds - silence.threads.cpuSeconds));
		// In a fresh clone, the process blocks until its kernels are built.
		silence.idleSeconds = isActive || isBuilding() ? 0 : silence.idleSeconds + TICK_SECONDS;
		silence.busySeconds += isBlocked ? TICK_SECONDS : cpuSeconds;
		silence.threads = threads;

		this.isHung = silence.idleSeconds >= this.#limits.idleSeconds || silence.busySeconds >= this.#limits.busySeconds;
		if (this.isHung) this.#onHang();
	}
}

interface Threads {
	/** R stands for running or ready to run, and D for waiting for a disk. Empty on systems without /proc. */
	readonly states: readonly string[];
	readonly cpuSeconds: number;
}

function readThreads(pid: number): Threads {
	const ids = attempt(() => readdirSync(`/proc/${pid}/task`), []);
	const threads = ids.flatMap((id) => processStat(`${pid}/task/${Number(id)}`) ?? []);

	return { states: threads.map(({ state }) => state), cpuSeconds: sum(threads.map(({ cpuSeconds }) => cpuSeconds)) };
}
