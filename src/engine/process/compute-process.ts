// The parent's handle on one compute process, a child process that runs compute-main.ts. It sends orders (requests for
// work, see messages.ts) to the child, and passes the child's reports (progress and results) and its exit to a
// listener. A child that hangs is killed. The death of the child never causes an exception in the parent.
import { type ChildProcess, fork } from "node:child_process";
import { existsSync } from "node:fs";
import type { Socket } from "node:net";
import { extname } from "node:path";
import { createInterface } from "node:readline";
import { IS_WATCHED_BY_PARENT, watchStarvation } from "./starvation.ts";
import { atExit } from "../../platform/at-exit.ts";
import { isSystemError } from "../../platform/file-error.ts";
import { needsOwnSession, NORMAL_PRIORITY, trySetPriority } from "../../platform/priority.ts";
import { fencesAround } from "../../platform/write-fence.ts";
import { flagsFor, REVECTORIZE_FLAG } from "../host/flags.ts";
import { childEnvironment } from "./environment.ts";
import { HANG_LIMITS, HangDetector } from "./hangs.ts";
import type { ComputeSettings, Order, Report } from "./messages.ts";

/**
 * A process that has not saved its work this long after being asked to is considered hung, and is killed. A save takes
 * only 0.2 s of processor time, but at the lowest priority, next to ten busy processes, one took seven minutes. On
 * Linux, raising the priority again normally needs root.
 */
const GRACE_SECONDS = 1_800;
/** A terminal, a service manager or Slurm sends these to all processes of the program, even one that is starting. */
const STOP_SIGNALS: readonly (NodeJS.Signals | null)[] = ["SIGTERM", "SIGINT", "SIGHUP"];

const children = new Set<ChildProcess>();
// Ctrl-Z stops the children too, but `kill -CONT` resumes only this process. They would then be killed as hung.
process.on("SIGCONT", () => children.forEach((child) => child.kill("SIGCONT")));

/** How a process ended. */
export interface ProcessEnd {
	/**
	 * "not-started": it failed before it ran our code. "crashed": it failed on its own. "killed": a user or Linux's
	 * out-of-memory killer sent SIGKILL. "hung": we killed it. "stopped": it was asked to stop.
	 */
	readonly cause: "not-started" | "crashed" | "killed" | "hung" | "stopped";
	/** The exit code, the signal or why the fork failed, for messages. */
	readonly reason: string;
}

interface ComputeProcessListener {
	onReport(report: Report): void;
	/** Called when the process is killed because it has stopped responding. */
	onHang(): void;
	/** Called once, and never during the constructor. */
	onEnd(end: ProcessEnd): void;
}

export class ComputeProcess {
	/** Undefined if fork() failed synchronously, for example for lack of memory. */
	readonly #child: ChildProcess | undefined;
	readonly #ended: Promise<void>;
	readonly #nice: number;
	readonly #hangs: HangDetector | undefined;
	#isIdle = false;

	constructor(settings: ComputeSettings, listener: ComputeProcessListener) {
		this.#nice = settings.nice;
		const { promise, resolve } = Promise.withResolvers<ProcessEnd>();
		this.#ended = promise.then((end) => listener.onEnd(end));

		try {
			this.#child = start(flagsFor(settings.crashCount), settings.nice);
		} catch (error) {
			if (!isSystemError(error)) throw error;
			resolve({ cause: "not-started", reason: error.message });
			return;
		}

		const child = this.#child;

		// When the parent exits, kill a child that has nothing to save. It would exit by itself, but slowly at a low
		// priority. A child that hangs would stay forever.
		const cancelKill = atExit(() => {
			const hasWorkToSave = !this.#isIdle && settings.dataDir !== null;
			if (!hasWorkToSave || this.#hangs?.isSuspect === true) this.kill();
		});
		void promise.then(cancelKill);

		let isHung = false;
		if (child.pid !== undefined) {
			const onChange = (isStarved: boolean): void => listener.onReport({ type: "starvation", isStarved });
			const starvation = IS_WATCHED_BY_PARENT ? watchStarvation(settings, onChange, child.pid) : undefined;

			this.#hangs = new HangDetector(child.pid, HANG_LIMITS, () => {
				isHung = true;
				this.kill();
				listener.onHang();
			});
			this.#hangs.start();

			children.add(child);
			void promise.finally(() => {
				clearInterval(starvation);
				this.#hangs?.stop();
				children.delete(child);
			});
		}

		let hasStarted = false;
		/** The child's output before it reports "started". If start-up fails, the first error here gives the reason. */
		const earlyLines: string[] = [];
		const log = (line: string): void => {
			if (hasStarted) listener.onReport({ type: "log", line });
			else earlyLines.push(line);
		};

		this.send({ type: "start", settings, fences: settings.dataDir === null ? [] : fencesAround(settings.dataDir) });
		child.on("message", (report: Report) => {
			hasStarted = true;
			this.#hangs?.onMessage();
			earlyLines.splice(0).forEach(log);
			listener.onReport(report);
		});

		// If the fork failed for lack of file descriptors, stderr is undefined, despite its type.
		if (child.stderr) createInterface({ input: child.stderr }).on("line", log);

		// Without this listener, a failed fork or a message to a dead process would throw an exception in the parent.
		child.on("error", (error) => {
			if (child.pid === undefined) resolve({ cause: "not-started", reason: error.message });
		});
		child.on("exit", (code, signal) => {
			const reason = signal ?? `exit code ${code}`;
			if (isHung) resolve({ cause: "hung", reason: "it had stopped responding" });
			else if (STOP_SIGNALS.includes(signal) || (hasStarted && code === 0)) resolve({ cause: "stopped", reason });
			else if (hasStarted) resolve({ cause: signal === "SIGKILL" ? "killed" : "crashed", reason });
			else resolve({ cause: "not-started", reason: earlyLines.find((line) => /error/i.test(line)) ?? reason });
		});
	}

	send(order: Order): void {
		// Send errors are ignored: they mean that the process has exited, which onEnd() reports.
		if (this.#child?.connected) this.#child.send(order, () => {});
	}

	/** Marks the child as idle or busy. An idle child does not keep the parent process alive. */
	setIdle(isIdle: boolean): void {
		if (isIdle === this.#isIdle) return;
		this.#isIdle = isIdle;
		if (isIdle) this.#hangs?.stop();
		else this.#hangs?.start();

		const child = this.#child;
		for (const handle of [child, child?.channel, child?.stderr as Socket | undefined]) {
			if (isIdle) handle?.unref();
			else handle?.ref();
		}
	}

	kill(): void {
		if (this.#child?.pid !== undefined) this.#child.kill("SIGKILL");
	}

	/**
	 * Speeds up a process that was asked to stop, until the returned function is called. After a second it gets normal
	 * priority, since on a busy machine it might not even read the request for minutes. After GRACE_SECONDS it is killed.
	 * Timer ticks are counted, so a suspension does not count.
	 */
	hurry(): () => void {
		let seconds = 0;
		const timer = setInterval(() => {
			// Set on every tick, because a process that is still starting up will lower its priority again.
			this.#setPriority(NORMAL_PRIORITY);
			if (++seconds === GRACE_SECONDS) this.kill();
		}, 1_000);
		return () => {
			clearInterval(timer);
			if (seconds > 0) this.#setPriority(this.#nice);
		};
	}

	#setPriority(nice: number): void {
		const { pid, exitCode, signalCode } = this.#child ?? {};
		if (pid !== undefined && exitCode === null && signalCode === null) trySetPriority(nice, pid);
	}

	/** Lets the process save its work, and waits until it has ended. */
	async close(): Promise<void> {
		if (this.#child?.connected) this.#child.disconnect();
		this.#hangs?.start();
		const cancel = this.hurry();
		await this.#ended;
		this.#hangs?.stop();
		cancel();
	}
}

/**
 * Makes glibc return freed blocks of 1 MiB or more to the system at once. By default, it would keep about 40 MB at
 * p = 100 million.
 */
const ENVIRONMENT = { MALLOC_MMAP_THRESHOLD_: String(2 ** 20) };

/**
 * Forks a compute process. On Windows the child is detached, so that it can save its work when the console is closed.
 * Otherwise it would be killed together with its parent.
 */
function start(flags: readonly string[], nice: number): ChildProcess {
	const main = new URL(`./compute-main${extname(import.meta.url)}`, import.meta.url);
	// This flag goes to the script instead of to Node; compileKernel() in host/flags.ts explains why.
	const isArgument = (flag: string): boolean => flag === REVECTORIZE_FLAG;
	// An upgrade may have deleted the running Node executable. In that case use `node` from the PATH, without flags,
	// since it may not support them.
	const runtime = existsSync(process.execPath)
		? { execArgv: flags.filter((flag) => !isArgument(flag)) }
		: { execPath: "node", execArgv: [] };
	return fork(main, flags.filter(isArgument), {
		...runtime,
		env: { ...childEnvironment(), ...ENVIRONMENT },
		stdio: ["ignore", "ignore", "pipe", "ipc"],
		detached: process.platform === "win32" || needsOwnSession(nice),
	});
}
