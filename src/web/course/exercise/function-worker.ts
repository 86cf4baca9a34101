// The exercise page's handle on the worker that runs the student's function (worker.ts). The page survives an infinite
// loop in that function: a busy worker sends heartbeats, and if they stop, the function is stuck and the worker is
// terminated.
import { LOAD_TIMEOUT_MS } from "../../../respond/python/python-respond.ts";
import { Watchdog } from "./watchdog.ts";
import type { Command, Report } from "./worker.ts";
import { WorkerFrame } from "./worker-frame.ts";
import { readSource } from "./worker.ts?worker&inline";

/** The time limit for loading the worker and starting Python, which allows for a slow phone. */
const START_TIMEOUT_MS = 90_000;

/** The listeners of a FunctionWorker. The worker is already terminated when onSilence or onCrash is called. */
interface Callbacks {
	readonly onReport: (report: Report) => void;
	/** Called if the heartbeats stop, or the worker does not start. */
	readonly onSilence: () => void;
	/** Called if the worker has an uncaught error, usually a bug in this page. */
	readonly onCrash: (reason: string) => void;
}

export class FunctionWorker {
	readonly #maxSilenceMs: number;
	readonly #callbacks: Callbacks;
	#worker: WorkerFrame | null = null;
	/** The command to send again if the frame is lost before the worker has begun it. */
	#repeatable: Command | null = null;
	readonly #watchdog = new Watchdog(() => this.#giveUp());

	/**
	 * `maxSilenceMs` is how long a busy worker may go without a heartbeat before it is terminated. It normally sends one
	 * about every 0.1 s.
	 */
	constructor(maxSilenceMs: number, callbacks: Callbacks) {
		this.#maxSilenceMs = maxSilenceMs;
		this.#callbacks = callbacks;
	}

	send(command: Command): void {
		this.#worker ??= this.#start();
		this.#worker.postMessage(command, []);
		this.#repeatable = "source" in command ? command : null;
		this.#watchdog.restart(START_TIMEOUT_MS);
	}

	terminate(): void {
		this.#watchdog.stop();
		this.#worker?.remove();
		this.#worker = null;
	}

	#giveUp(): void {
		this.terminate();
		this.#callbacks.onSilence();
	}

	#start(): WorkerFrame {
		return WorkerFrame.run<Report>(readSource(), {
			onMessage: (report) => {
				this.#repeatable = null;
				const isBusy = ["heartbeat", "calling", "returned", "checked"].includes(report.type);
				const isLoading = report.type === "calling" && report.call === null;
				if (isBusy) this.#watchdog.restart(isLoading ? LOAD_TIMEOUT_MS : this.#maxSilenceMs);
				else this.#watchdog.stop();
				this.#callbacks.onReport(report);
			},
			onError: (message) => {
				this.terminate();
				// There is no message if the worker could not be loaded.
				this.#callbacks.onCrash(message || "The browser did not start the simulation");
			},
			onLost: () => {
				if (this.#repeatable === null) return this.#giveUp();

				// A terminated worker runs on for a moment, and may crash the process of its successor.
				this.terminate();
				this.send(this.#repeatable);
				this.#repeatable = null;
			},
		});
	}
}
