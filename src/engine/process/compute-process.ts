// The parent's handle on one compute process, a child process that runs compute-main.ts. It sends orders to the child, and passes the child's reports
// and its exit to a listener. The death of the child never causes an exception in the parent.
import { type ChildProcess, fork } from "node:child_process";
import { extname } from "node:path";
import { createInterface } from "node:readline";
import { flagsFor, REVECTORIZE_FLAG } from "../host/flags.ts";
import type { ComputeSettings, Order, Report } from "./messages.ts";

/**
 * A process that has not saved its work this long after being asked to is considered hung, and is killed. A save takes only 0.2 s of processor time,
 * but at the lowest priority, next to ten busy processes, one took seven minutes. On Linux, raising the priority again normally needs root.
 */
const GRACE_SECONDS = 1_800;
/** Signals that users and Linux's out-of-memory killer send. A crash causes other signals. */
const EXTERNAL_SIGNALS: readonly (NodeJS.Signals | null)[] = ["SIGKILL", "SIGTERM", "SIGINT", "SIGHUP"];

interface ComputeProcessListener {
	onReport(report: Report): void;
	/** `reason` is the exit code, the signal or why the fork failed, for messages. `isCrash` means that the process started and then failed on its own. */
	onEnd(reason: string, isCrash: boolean): void;
}

export class ComputeProcess {
	readonly #child: ChildProcess;
	readonly #ended: Promise<void>;

	constructor(settings: ComputeSettings, listener: ComputeProcessListener) {
		this.#child = start(flagsFor(settings.crashCount));
		this.send({ type: "start", settings });
		this.#child.on("message", (report: Report) => listener.onReport(report));
		// If the fork failed for lack of file descriptors, stderr is undefined, despite its type.
		const { stderr } = this.#child;
		if (stderr) createInterface({ input: stderr }).on("line", (line) => listener.onReport({ type: "log", line }));
		const { promise, resolve } = Promise.withResolvers<void>();
		this.#ended = promise;
		const end = (reason: string, isCrash: boolean): void => {
			resolve();
			listener.onEnd(reason, isCrash);
		};
		// Without this listener, a failed fork or a message to a dead process would throw an exception in the parent.
		this.#child.on("error", (error) => {
			if (this.#child.pid === undefined) end(error.message, false);
		});
		this.#child.on("exit", (code, signal) => {
			end(signal ?? `exit code ${code}`, code !== 0 && !EXTERNAL_SIGNALS.includes(signal));
		});
	}

	send(order: Order): void {
		// Send errors are ignored: they mean that the process has exited, which onEnd() reports.
		if (this.#child.connected) this.#child.send(order, () => {});
	}

	kill(): void {
		this.#child.kill("SIGKILL");
	}

	/** Kills the process after GRACE_SECONDS, unless the returned function is called first. It counts timer ticks, so a suspension does not count. */
	killIfHung(): () => void {
		let secondsLeft = GRACE_SECONDS;
		const timer = setInterval(() => {
			if (--secondsLeft === 0) this.kill();
		}, 1_000);
		return () => clearInterval(timer);
	}

	/** Lets the process save its work, and waits until it has ended. */
	async close(): Promise<void> {
		if (this.#child.connected) this.#child.disconnect();
		const cancel = this.killIfHung();
		await this.#ended;
		cancel();
	}
}

/** Makes glibc return freed blocks of 1 MiB or more to the system at once. By default, it would keep about 40 MB at p = 100 million. */
const ENVIRONMENT = { MALLOC_MMAP_THRESHOLD_: String(2 ** 20) };

/** On Windows the child is detached, so that it can save its work when the console is closed. Otherwise it would be killed at once with its parent. */
function start(flags: readonly string[]): ChildProcess {
	const main = new URL(`./compute-main${extname(import.meta.url)}`, import.meta.url);
	// This flag goes to the script instead of to Node; compileKernel() in host/flags.ts explains why.
	const isArgument = (flag: string): boolean => flag === REVECTORIZE_FLAG;
	return fork(main, flags.filter(isArgument), {
		execArgv: flags.filter((flag) => !isArgument(flag)),
		env: { ...process.env, ...ENVIRONMENT },
		stdio: ["ignore", "ignore", "pipe", "ipc"],
		detached: process.platform === "win32",
	});
}
