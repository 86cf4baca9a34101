// The page's side of a visitor's node. It starts the node in a worker (node-worker.ts), holds the status that the worker reports, looks up the names of
// other nodes, and pauses the tests while the page is hidden or the battery is low.
import type { NetworkInfo } from "../../http/visitors.ts";
import { TIMED_EXPONENT } from "../audience/records.tsx";
import type { NodeStatus, ToNode } from "./node-worker.ts";

/** How many nodes this one connects to. With several, it stays in the network if a link fails. */
const LINK_COUNT = 3;
const MIN_BATTERY_LEVEL = 0.2;
/** The names of new visitors are requested at most this often. */
const NAME_REQUEST_INTERVAL_MS = 2_000;

export async function fetchNetworkInfo(): Promise<NetworkInfo> {
	return (await (await fetch("network")).json()) as NetworkInfo;
}

/** The Battery Status API, which only some browsers have. */
type Battery = EventTarget & { readonly level: number; readonly charging: boolean };
type BatteryNavigator = Navigator & { readonly getBattery?: () => Promise<Battery> };

export class BrowserNode {
	readonly name: string;
	status: NodeStatus = { id: null, peers: [], testing: null, testCount: 0, benchmarkSeconds: null, primes: [], broadcast: null };
	/** Why the tests are paused; "" while they run. */
	pauseReason = "";
	onChange: () => void = () => {};
	/** The server's latest answer. */
	#network: NetworkInfo;
	#namesRequestedAt = 0;
	readonly #worker = new Worker(new URL("./node-worker.ts", import.meta.url), { type: "module" });

	/** The kernel is the WebAssembly code for the tests. */
	constructor(name: string, network: NetworkInfo, kernel: ArrayBuffer) {
		this.name = name;
		this.#network = network;
		this.#worker.addEventListener("message", ({ data }: MessageEvent<NodeStatus>) => {
			this.status = data;
			if (data.hasMoved) this.#worker.terminate();
			this.onChange();
		});
		this.#worker.addEventListener("error", ({ message }) => reportError(new Error(message)));
		const shuffled = network.nodes.map(({ id }) => ({ id, rank: Math.random() })).toSorted((a, b) => a.rank - b.rank);
		const peers = shuffled.slice(0, LINK_COUNT).map(({ id }) => id);
		const url = new URL(".", location.href).href;
		this.#send({ type: "join", options: { url, name, network, peers, kernel, benchmarkExponent: TIMED_EXPONENT } });
		void this.#watchVisibilityAndBattery();
	}

	/** Sends a test broadcast through the network. */
	startRumour(): void {
		this.#send({ type: "rumour" });
	}

	/** The server's nodes to which this one is not connected. */
	get distantNodes(): readonly number[] {
		return this.#network.nodes.flatMap(({ id }) => (this.status.peers.includes(id) ? [] : id));
	}

	/** Exponent of the largest prime that this node has accepted. */
	get largest(): number {
		return Math.max(0, ...this.status.primes.map(({ exponent }) => exponent));
	}

	/** An unknown id is probably a new visitor, so it triggers a request for the latest names. */
	nameOf(id: number): string {
		if (id === this.status.id) return "you";
		const known = [...this.#network.nodes, ...this.#network.visitors].find((host) => host.id === id);
		if (known !== undefined) return known.name;
		if (Date.now() - this.#namesRequestedAt > NAME_REQUEST_INTERVAL_MS) this.#refreshNames().catch(reportError);
		return "somebody";
	}

	async #refreshNames(): Promise<void> {
		this.#namesRequestedAt = Date.now();
		this.#network = await fetchNetworkInfo();
		this.onChange();
	}

	#send(message: ToNode): void {
		this.#worker.postMessage(message, []);
	}

	async #watchVisibilityAndBattery(): Promise<void> {
		const battery = await (navigator as BatteryNavigator).getBattery?.().catch(() => undefined);
		const update = (): void => {
			const isLow = battery !== undefined && !battery.charging && battery.level < MIN_BATTERY_LEVEL;
			this.pauseReason = isLow ? "the battery is low" : "";
			if (document.hidden) this.pauseReason = "this page is hidden";
			this.#send({ type: "rest", isResting: this.pauseReason !== "" });
			this.onChange();
		};
		document.addEventListener("visibilitychange", update);
		battery?.addEventListener("levelchange", update);
		battery?.addEventListener("chargingchange", update);
		update();
	}
}
