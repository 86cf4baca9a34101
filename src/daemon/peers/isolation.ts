// Warns once when a node that should have peers has had no connection for a while. It should have peers if it was
// given some, or has had one since it started. Remembered addresses don't count: those nodes may be gone for good.
// A node that has connections warns once about each of its --peers that stays away.
import type { NodeState } from "../../status/node-state.ts";
import type { Emit, NodeEvents } from "../logging/events.ts";

/** A program that stays for less than this and proves no key, such as nc, was only a visitor. */
const VISIT_MS = 5_000;
/** A configured peer is away if four checks in a row find it unreachable, which is longer than a restart takes. */
const AWAY = { checkEveryMs: 20_000, checks: 4 };
const HINT = "gimps-node status --addresses shows why it cannot connect";

interface Dependencies {
	/** How long the node may be alone. Nodes that start or restart one after another must not exceed it. */
	readonly patienceMs: number;
	readonly state: () => Pick<NodeState, "awake" | "addresses">;
	readonly emit: Emit;
	readonly now: () => number;
}

export class Isolation {
	readonly #dependencies: Dependencies;
	/** When each connected peer opened its first link. */
	readonly #connectedAt = new Map<number, number>();
	/** How many checks in a row have found each configured address unreachable. */
	#missed = new Map<string, number>();
	#awayTimer: NodeJS.Timeout | undefined;
	#hasHadPeer = false;
	#isRunning = false;
	#timer: NodeJS.Timeout | undefined;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	start(): void {
		this.#isRunning = true;
		this.#awayTimer = setInterval(() => this.#checkConfigured(), AWAY.checkEveryMs).unref();
		this.#restartTimer();
	}

	stop(): void {
		this.#isRunning = false;
		clearInterval(this.#awayTimer);
		this.#restartTimer();
	}

	/** Takes each event of the peer. */
	readonly observe: Emit = (name, fields) => {
		const { now } = this.#dependencies;
		if (name === "key-proved") this.#hasHadPeer = true;
		if (name === "awake") this.#restartTimer();

		if (name === "link-opened") {
			const { peer } = fields as NodeEvents["link-opened"];
			if (!this.#connectedAt.has(peer)) this.#connectedAt.set(peer, now());
			this.#restartTimer();
		}

		if (name === "link-closed") {
			const { peer, still_linked: isStillLinked } = fields as NodeEvents["link-closed"];
			if (isStillLinked === true) return;

			this.#hasHadPeer ||= now() - (this.#connectedAt.get(peer) ?? now()) >= VISIT_MS;
			this.#connectedAt.delete(peer);
			this.#restartTimer();
		}
	};

	#checkConfigured(): void {
		const { state, emit } = this.#dependencies;
		if (this.#connectedAt.size === 0) return;

		const { awake, addresses = [] } = state();
		const failed = addresses.filter((each) => awake && each.source === "configured" && each.state === "failed");
		this.#missed = new Map(failed.map(({ address }) => [address, (this.#missed.get(address) ?? 0) + 1]));

		for (const { address, cause, hint, has_left: hasLeft } of failed) {
			const isExpected = cause === "self" || cause === "full" || hasLeft === true;
			if (!isExpected && this.#missed.get(address) === AWAY.checks) emit("peer-away", { address, hint: hint ?? HINT });
		}
	}

	#restartTimer(): void {
		clearTimeout(this.#timer);
		if (!this.#isRunning || this.#connectedAt.size > 0) return;
		this.#timer = setTimeout(() => this.#warn(), this.#dependencies.patienceMs).unref();
	}

	#warn(): void {
		const { patienceMs, state, emit } = this.#dependencies;
		const { awake, addresses = [] } = state();
		const wasGivenPeers = addresses.some(({ source, cause }) => source === "configured" && cause !== "self");
		if (!awake || !(wasGivenPeers || this.#hasHadPeer)) return;

		emit("no-peers", { seconds_alone: patienceMs / 1_000, hint: HINT });
	}
}
