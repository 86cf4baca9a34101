// The worker in which a node in a browser runs its primality tests. The main thread starts it, and passes its messages
// to and from the node's worker. The node's worker cannot start it directly: in Firefox, `new Worker()` inside a worker
// sometimes never returns.

export class EngineWorker {
	readonly #worker = new Worker(new URL("../../engine/browser/worker.ts", import.meta.url), { type: "module" });
	readonly #channel = new MessageChannel();
	/** The port for talking to the engine. Transfer it to the node's worker, for connectEngine() in runtime.ts. */
	readonly port = this.#channel.port2;

	constructor(onCrash: (reason: string) => void) {
		const node = this.#channel.port1;
		node.addEventListener("message", ({ data }) => this.#worker.postMessage(data, []));
		node.start();
		this.#worker.addEventListener("message", ({ data }) => node.postMessage(data, []));
		this.#worker.addEventListener("error", ({ message }) => onCrash(message || "the test script could not be loaded"));
	}

	terminate(): void {
		this.#worker.terminate();
		this.#channel.port1.close();
	}
}
