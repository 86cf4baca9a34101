// The page's handle on the worker that runs the visitor's function (worker.ts). The page survives an infinite loop in that function: a busy worker sends
// heartbeats, and if they stop, the function is stuck and the worker is terminated.
import { Watchdog } from "./watchdog.ts";
import type { Command, Report } from "./worker.ts";
// oxlint-disable-next-line import/default -- Vite creates this module
import InlineWorker from "./worker.ts?worker&inline";

/** A busy worker sends a heartbeat about every 0.1 s. */
const HEARTBEAT_TIMEOUT_MS = 2_000;
/** On a busy machine the browser may take this long to load the worker. */
const START_TIMEOUT_MS = 15_000;

/** The worker has been terminated when onHang or onCrash is called. */
interface Callbacks {
	readonly onReport: (report: Report) => void;
	/** The function did not return. */
	readonly onHang: () => void;
	/** The worker had an uncaught error, usually a bug in this page. */
	readonly onCrash: (reason: string) => void;
}

export class FunctionWorker {
	readonly #callbacks: Callbacks;
	#worker: Worker | null = null;
	readonly #watchdog = new Watchdog(() => {
		this.terminate();
		this.#callbacks.onHang();
	});

	constructor(callbacks: Callbacks) {
		this.#callbacks = callbacks;
	}

	send(command: Command): void {
		this.#worker ??= this.#start();
		this.#worker.postMessage(command, []);
		this.#watchdog.restart(START_TIMEOUT_MS);
	}

	terminate(): void {
		this.#watchdog.stop();
		this.#worker?.terminate();
		this.#worker = null;
	}

	#start(): Worker {
		const worker = new InlineWorker();
		worker.addEventListener("message", ({ data: report }: MessageEvent<Report>) => {
			// "calling" names the message that the function is about to get, so it is a sign of life too. The other reports mean that the worker has finished.
			if (report.type === "heartbeat" || report.type === "calling") this.#watchdog.restart(HEARTBEAT_TIMEOUT_MS);
			else this.#watchdog.stop();
			this.#callbacks.onReport(report);
		});
		worker.addEventListener("error", ({ message }) => {
			this.terminate();
			this.#callbacks.onCrash(`internal error: ${message}`);
		});
		return worker;
	}
}
