// Processes, simple peers and folders for one test. close() ends the processes and peers, however the test has ended.
// The folders stay until clean-up.ts removes them.
import { temporaryFolder } from "./clean-up.ts";
import { DaemonProcess, type ProcessOptions, QUICK } from "./daemon-process.ts";
import { PlainPeer } from "./plain-peer.ts";
import { freePorts } from "./ports.ts";

export type RunningNode = DaemonProcess & { readonly port: number };

export class TestBed {
	readonly #processes: DaemonProcess[] = [];
	readonly #peers: PlainPeer[] = [];

	folder(): string {
		return temporaryFolder();
	}

	run(args: readonly string[], options?: ProcessOptions): DaemonProcess {
		const started = new DaemonProcess(args, options);
		this.#processes.push(started);
		return started;
	}

	/**
	 * Starts a node with short intervals and HTTP, by default on a free port and without compute
	 * processes. Resolves when it listens.
	 */
	async node(args: readonly string[] = [], options?: ProcessOptions): Promise<RunningNode> {
		const portIndex = args.indexOf("--port");
		const port = portIndex === -1 ? await freePorts() : Number(args[portIndex + 1]);

		// With the lowest priority the search would stop while other tests run.
		const fixed = ["--http", "0", "--data-dir", this.folder(), "--nice", "0", ...QUICK];
		const chosen = [
			...(portIndex === -1 ? ["--port", String(port)] : []),
			...(args.includes("--workers") ? [] : ["--workers", "0"]),
		];
		const defaults = fixed.flatMap((name, index) =>
			index % 2 === 0 && !args.includes(name) ? [name, fixed[index + 1]!] : [],
		);
		return Object.assign(await this.run([...chosen, ...defaults, ...args], options).listening(), { port });
	}

	/** Returns a simple peer that is connected to the node and has received an answer. */
	async peer(node: Pick<RunningNode, "port">, id: number, firstMessageId?: number): Promise<PlainPeer> {
		const peer = await PlainPeer.dial(node.port, id, firstMessageId);
		this.#peers.push(peer);
		await peer.ping();
		return peer;
	}

	async close(): Promise<void> {
		for (const peer of this.#peers.splice(0)) peer.close();
		const processes = this.#processes.splice(0);
		// Nodes are asked to end if possible, because the children of a killed node run a moment
		// longer.
		for (const started of processes) {
			if (!started.hasEnded) started.child.kill("SIGTERM");
		}

		const killer = setTimeout(() => processes.forEach((started) => started.child.kill("SIGKILL")), 5_000);
		await Promise.all(processes.map((started) => started.ended.catch(() => undefined)));
		clearTimeout(killer);
	}
}
