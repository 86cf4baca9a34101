// The main thread's side of the node that runs in a visitor's browser (the page for it is phone.tsx). It starts the
// node in a worker (node-worker.ts), holds the status that the worker reports, looks up the names of other nodes, finds
// out why the node has no neighbours, and pauses the primality tests while the tab is hidden or the battery is low.
import type { NetworkInfo } from "../../http/visitors.ts";
import { TIMED_EXPONENT } from "../audience/records.tsx";
import { EngineWorker } from "./engine-worker.ts";
import { INITIAL_STATUS, type NodeStatus } from "./node-status.ts";
import type { ToNode } from "./node-worker.ts";

/** How many nodes this one connects to. With several, it stays in the network if a link fails. */
const LINK_COUNT = 3;
const MIN_BATTERY_LEVEL = 0.2;
/**
 * The minimum interval between requests to the server, which fetch new visitors' names and check that it is running.
 */
const REQUEST_INTERVAL_MS = 2_000;
/** The timeout for requests to the server. Without it, a phone that has left the Wi-Fi would wait for minutes. */
const REQUEST_TIMEOUT_MS = 10_000;
/** A node that has no neighbours for this long, although the server answers, is probably being refused. */
const REFUSED_AFTER_MS = 20_000;
/**
 * How long to wait before telling the visitor that the node has not started. That can happen if a frozen tab is
 * blocking the node's database.
 */
const SLOW_START_MS = 15_000;

export async function fetchNetworkInfo(): Promise<NetworkInfo> {
	return (await (await fetch("network", { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) })).json()) as NetworkInfo;
}

/** The Battery Status API, which only Chromium has, and only over HTTPS. */
type Battery = EventTarget & { readonly level: number; readonly charging: boolean };
type BatteryNavigator = Navigator & { readonly getBattery?: () => Promise<Battery> };

export class BrowserNode {
	readonly name: string;
	status: NodeStatus = INITIAL_STATUS;
	/** Why the primality tests are paused; "" while they run. */
	pauseReason = "";
	/** Whether this browser tells the page when the battery is low. */
	knowsBattery = false;
	/** Why the node has no neighbours. The value is meaningless while it is connected. */
	isolation: "connecting" | "not started" | "server gone" | "refused" = "connecting";
	/** The error that has ended the node's worker, if any. */
	crash: string | null = null;
	onChange: () => void = () => {};
	/** The server's latest description of the network. */
	#network: NetworkInfo;
	#namesRequestedAt = 0;
	readonly #worker = new Worker(new URL("./node-worker.ts", import.meta.url), { type: "module" });
	readonly #engine = new EngineWorker((reason) => this.#onCrash(reason));

	/** Starts the node in a worker. `kernel` is the WebAssembly code for the primality tests. */
	constructor(name: string, network: NetworkInfo, kernel: ArrayBuffer) {
		this.name = name;
		this.#network = network;
		this.#worker.addEventListener("message", ({ data }: MessageEvent<NodeStatus>) => {
			// The server may have been restarted since the last link closed.
			if (this.status.peers.length === 0 && data.peers.length > 0) void this.#refreshNetwork();
			this.status = data;
			if (data.peers.length > 0) this.isolation = "connecting";
			if (data.hasMoved) this.#stop();
			this.onChange();
		});
		this.#worker.addEventListener("error", ({ message }) => this.#onCrash(message || "its script could not be loaded"));

		// Stop the workers when the visitor leaves the page. WebKit would freeze them for its back/forward cache, and a
		// worker that is frozen in a transaction blocks the database for the next page.
		addEventListener("pagehide", () => this.#stop());
		addEventListener("pageshow", ({ persisted }) => persisted && location.reload());

		const shuffled = network.nodes.map(({ id }) => ({ id, rank: Math.random() })).toSorted((a, b) => a.rank - b.rank);
		const peers = shuffled.slice(0, LINK_COUNT).map(({ id }) => id);
		const url = new URL(".", location.href).href;
		const enginePort = this.#engine.port;
		const options = { url, name, network, peers, kernel, enginePort, benchmarkExponent: TIMED_EXPONENT };
		this.#send({ type: "join", options }, [enginePort]);

		setTimeout(() => {
			if (this.status.id === null) this.isolation = "not started";
			this.onChange();
		}, SLOW_START_MS);
		void this.#watchVisibilityAndBattery();
		void this.#watchServer(peers);
	}

	/** Sends a rumour through the network. */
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

	/**
	 * Returns a node's display name. An unknown id is probably a new visitor, so it triggers a request for the latest
	 * names.
	 */
	nameOf(id: number): string {
		if (id === this.status.id) return "you";
		const known = [...this.#network.nodes, ...this.#network.visitors].find((host) => host.id === id);
		if (known !== undefined) return known.name;
		if (Date.now() - this.#namesRequestedAt > REQUEST_INTERVAL_MS) {
			void this.#refreshNetwork().then(() => this.onChange());
		}
		return "somebody";
	}

	/** Fetches the network's details again, and returns whether the server answered. Reloads if its search has changed. */
	async #refreshNetwork(): Promise<boolean> {
		this.#namesRequestedAt = Date.now();
		const network = await fetchNetworkInfo().catch(() => null);
		if (network === null) return false;

		const settings = ["from", "to", "ttl", "double_check", "is_class"] as const;
		if (settings.some((name) => network[name] !== this.#network[name])) location.reload();
		this.#network = network;
		return true;
	}

	/**
	 * Polls the server while the node has no neighbours, to find the reason and set `isolation`. A browser does not say
	 * why a WebSocket has failed.
	 */
	async #watchServer(dialled: readonly number[]): Promise<void> {
		let unexplainedMs = 0;
		while (this.crash === null && this.status.hasMoved !== true) {
			await new Promise((resolve) => setTimeout(resolve, REQUEST_INTERVAL_MS));
			if (this.status.id === null || this.status.peers.length > 0) {
				unexplainedMs = 0;
				continue;
			}

			const hasAnswered = await this.#refreshNetwork();
			const { nodes } = this.#network;

			// Reload if the server now runs different nodes, since this node could never reconnect.
			if (nodes.length > 0 && !nodes.some(({ id }) => dialled.includes(id))) return location.reload();

			unexplainedMs = hasAnswered ? unexplainedMs + REQUEST_INTERVAL_MS : 0;
			if (hasAnswered) this.isolation = unexplainedMs < REFUSED_AFTER_MS ? "connecting" : "refused";
			else this.isolation = "server gone";
			this.onChange();
		}
	}

	#send(message: ToNode, transfer: Transferable[] = []): void {
		this.#worker.postMessage(message, transfer);
	}

	#onCrash(reason: string): void {
		this.crash ??= reason;
		this.#stop();
		this.onChange();
	}

	#stop(): void {
		this.#worker.terminate();
		this.#engine.terminate();
	}

	async #watchVisibilityAndBattery(): Promise<void> {
		const battery = await (navigator as BatteryNavigator).getBattery?.().catch(() => undefined);
		this.knowsBattery = battery !== undefined;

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
