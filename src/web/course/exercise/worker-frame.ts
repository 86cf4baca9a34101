// Runs a worker with students' code inside a sandboxed iframe. When a worker's JavaScript exhausts its memory, Chromium
// ends the whole process. It gives a page's sandboxed frames a process of their own, so the page survives.
// oxlint-disable-next-line import/default -- Vite creates this module
import script from "./frame.js?raw";
import { Watchdog } from "./watchdog.ts";

/**
 * How long the iframe may take to answer before it counts as crashed. Browsers fire no event for such a crash, but a
 * healthy iframe answers immediately.
 */
const ANSWER_TIMEOUT_MS = 5_000;
const PING_INTERVAL_MS = 1_000;

export interface FrameListeners<Message> {
	readonly onMessage?: (message: Message) => void;
	/** Gets an uncaught error. `isOwn` is false if it comes from code that the worker has loaded. */
	readonly onError: (message: string, isOwn: boolean) => void;
	/** Called if the frame's process has crashed, perhaps because of another frame. */
	readonly onLost?: () => void;
}

export class WorkerFrame {
	readonly #element = document.createElement("iframe");
	readonly #channel = new MessageChannel();
	readonly #loaded = new Promise((resolve) => this.#element.addEventListener("load", resolve));
	#listeners: FrameListeners<never> | undefined;
	#onAnswer = (): void => {};

	constructor() {
		const { port1, port2 } = this.#channel;
		port1.addEventListener("message", ({ data: { message, error, isOwn } }) => {
			if (message !== undefined) this.#listeners?.onMessage?.(message as never);
			else if (error !== undefined) this.#listeners?.onError(error, isOwn);
			else this.#onAnswer();
		});
		port1.start();

		// The target origin is "*", because a sandboxed frame has an opaque origin.
		void this.#loaded.then(() => this.#element.contentWindow?.postMessage(null, "*", [port2]));
		this.#element.setAttribute("sandbox", "allow-scripts");
		const srcdoc = `<script src="data:text/javascript,${encodeURIComponent(script)}"></script>`;
		document.body.append(Object.assign(this.#element, { hidden: true, srcdoc }));
	}

	/** Starts a worker in a new frame, which is watched until it is removed. */
	static run<Message>(source: string, listeners: FrameListeners<Message>): WorkerFrame {
		const frame = new WorkerFrame();
		frame.startWorker(source, listeners);
		void frame.#watch();
		return frame;
	}

	startWorker<Message>(source: string, listeners: FrameListeners<Message>): void {
		this.#listeners = listeners;
		this.#channel.port1.postMessage({ source }, []);
	}

	postMessage(message: object, transfer: Transferable[]): void {
		this.#channel.port1.postMessage({ message }, transfer);
	}

	/** Terminates the frame's worker. Resolves with false if the frame no longer answers. */
	endWorker(): Promise<boolean> {
		this.#channel.port1.postMessage({ source: null }, []);
		return this.#isAlive();
	}

	remove(): void {
		this.#listeners = undefined;
		this.#element.remove();
		this.#channel.port1.close();
	}

	async #watch(): Promise<void> {
		await this.#loaded;
		while (await this.#isAlive()) await new Promise((resolve) => setTimeout(resolve, PING_INTERVAL_MS));
		this.#listeners?.onLost?.();
	}

	#isAlive(): Promise<boolean> {
		return new Promise((resolve) => {
			const watchdog = new Watchdog(() => resolve(false));
			watchdog.restart(ANSWER_TIMEOUT_MS);
			this.#onAnswer = () => resolve(true);
			this.#channel.port1.postMessage({}, []);
		});
	}
}
