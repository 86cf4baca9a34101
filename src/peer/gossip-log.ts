// Writes the log lines for peer.ts: the events that the protocol and the search report, one line for each new PRIME,
// and a summary at growing intervals. Peers can send new PRIMEs at any rate, so those lines are rate-limited.
import { backoffDelay } from "../common/backoff.ts";
import { dropOldest } from "../common/drop-oldest.ts";
import { isKnownMersenne } from "../common/known-primes.ts";
import { type Rate, TokenBucket } from "../common/token-bucket.ts";
import { MAX_LOGGED_PEERS } from "../protocol/base/limits.ts";
import type { Prime } from "../protocol/base/messages.ts";
import type { NodeOutput } from "../protocol/events.ts";
import type { ProtocolStatus } from "../protocol/status.ts";
import type { AnyOutput, Clock } from "./driver.ts";

/** Writes one line. daemon/logging/log-lines.ts has the level and the text of each event. */
export type Log = (event: string, fields: object) => void;

export interface GossipEvents {
	/**
	 * A PRIME that this node had not seen before. `forwarder` sent it with this `ttl`, and is null for the node's own.
	 * `sent_to` are the peers it was forwarded to.
	 */
	readonly gossip: {
		readonly exponent: number;
		readonly originator: number;
		readonly msg_id: number;
		readonly forwarder: number | null;
		readonly ttl: number;
		readonly sent_to: readonly number[];
		/** If the prime is new to the node but arrives after a larger one: the exponent of the largest. */
		readonly gap_below?: number;
	};
	/**
	 * The periodic summary line, with message counts since the start. `finder` is null for 2^2 - 1, which every node
	 * starts with.
	 */
	readonly summary: Counts & {
		readonly exponent: number;
		readonly finder: number | null;
		readonly peer_count: number;
		/** The ids of the first 16 peers. */
		readonly peers: readonly number[];
	};
}

type Counts = Record<"pings_sent" | "pings_received" | "pongs_sent" | "pongs_received" | "duplicates", number>;
type Send = Extract<NodeOutput, { readonly type: "send" }>;

interface Dependencies {
	readonly log: Log;
	readonly clock: Clock;
	readonly status: () => ProtocolStatus;
}

/**
 * The rate limit for logging new PRIMEs. The burst covers the PRIMEs exchanged when a large class connects, and a flood
 * adds 300 kB of log a day.
 */
const LINE_RATE: Rate = { burst: 100, perSecond: 1 / 60 };
/** How long after the rate limit first suppresses a log line the number of suppressed lines is logged. */
const WITHHELD_REPORT_MS = 60_000;
/**
 * How many logged PRIMEs are remembered, so that a PRIME is not logged again when a new peer resends it with its
 * signature.
 */
const MAX_REMEMBERED_PRIMES = 256;
/**
 * The first interval between summary lines. It then doubles, so they are frequent at startup but total only 1 MB a
 * month.
 */
const SUMMARY_INTERVAL_MS = { min: 15_000, max: 600_000 };

export class GossipLog {
	readonly #dependencies: Dependencies;
	readonly #counts: Counts = { pings_sent: 0, pings_received: 0, pongs_sent: 0, pongs_received: 0, duplicates: 0 };
	#limit: TokenBucket;
	#linesWithheld = 0;
	#largestLogged = 2;
	/** "ORIGINATOR MSG_ID" of the latest PRIMEs that were logged. */
	readonly #logged = new Set<string>();
	/**
	 * The log lines for PRIMEs that have yet to be sent, keyed by the PRIME's last "send" output. The driver may delay
	 * that output, and the line is written when it is performed.
	 */
	readonly #waiting = new WeakMap<AnyOutput, GossipEvents["gossip"]>();

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
		this.#limit = new TokenBucket(dependencies.clock.now(), LINE_RATE);
	}

	start(): void {
		this.#summarize(0);
	}

	/** Finds the new PRIMEs among the outputs for one input, before these are performed. */
	decided(all: readonly AnyOutput[], now: number): void {
		// The cast is safe, because the loop below skips the search's outputs.
		const outputs = all as readonly NodeOutput[];
		let own: number | undefined;
		for (const output of outputs) {
			if (output.type !== "message-received" && output.type !== "send") continue;
			const { message } = output;
			if (message.msg_type !== "PRIME") continue;
			if (output.type === "message-received") {
				if (!output.duplicate) this.#onNewPrime(now, message, output, outputs);
			} else if (isAnnouncement(message) && message.msg_id !== own) {
				own = message.msg_id;
				this.#onNewPrime(now, message, output, outputs);
			}
		}
	}

	performed(any: AnyOutput): void {
		const output = any as NodeOutput;
		const counts = this.#counts;

		if (output.type === "event" && output.event === "reset") {
			// The node will find the small primes again. No peer can cause a reset, so a flood stays bounded.
			this.#limit = new TokenBucket(this.#dependencies.clock.now(), LINE_RATE);
			this.#largestLogged = 2;
		}
		if (output.type === "event") return this.#dependencies.log(output.event, output.facts);

		if (output.type !== "send" && output.type !== "message-received") return;

		const { msg_type } = output.message;
		if (output.type === "send") {
			if (msg_type === "PING") counts.pings_sent += output.to.length;
			if (msg_type === "PONG") counts.pongs_sent += output.to.length;
		} else {
			if (msg_type === "PING") counts.pings_received++;
			if (msg_type === "PONG") counts.pongs_received++;
			if (output.duplicate) counts.duplicates++;
		}

		const line = msg_type === "PRIME" ? this.#waiting.get(output) : undefined;
		if (line !== undefined) this.#dependencies.log("gossip", line);
	}

	/**
	 * Prepares the log line for a new PRIME. `first` is the output that reports the PRIME's arrival or, for this node's
	 * own PRIME, first sends it.
	 */
	#onNewPrime(now: number, prime: Prime, first: NodeOutput, outputs: readonly NodeOutput[]): void {
		const { data: exponent, msg_originator: originator, msg_id, ttl } = prime;
		if (ttl === 0 && this.#logged.has(`${originator} ${msg_id}`)) return;
		if (!this.#mayLog(now, exponent)) return;

		this.#logged.add(`${originator} ${msg_id}`);
		dropOldest(this.#logged, MAX_REMEMBERED_PRIMES);

		const sends = outputs.filter((output) => isCopyOf(prime, output));
		const sent_to = sends.flatMap(({ to }) => to.map(({ peer }) => peer)).toSorted((a, b) => a - b);
		const forwarder = first.type === "send" ? null : prime.msg_forwarder;
		const gap_below = first.type === "message-received" ? first.decisions?.[0]?.gap_below : undefined;
		const gap = gap_below === undefined ? {} : { gap_below };
		this.#waiting.set(sends.at(-1) ?? first, { exponent, originator, msg_id, forwarder, ttl, sent_to, ...gap });
	}

	/** Applies the rate limit. A known prime above all logged so far is exempt, so that a flood cannot hide it. */
	#mayLog(now: number, exponent: number): boolean {
		if (exponent > this.#largestLogged && isKnownMersenne(exponent)) {
			this.#largestLogged = exponent;
			return true;
		}
		if (this.#limit.take(now)) return true;
		if (++this.#linesWithheld === 1) this.#dependencies.clock.after(WITHHELD_REPORT_MS, () => this.#reportWithheld());
		return false;
	}

	#reportWithheld(): void {
		this.#dependencies.log("log-withheld", { of: "gossip", lines: this.#linesWithheld });
		this.#linesWithheld = 0;
	}

	#summarize(earlier: number): void {
		const { log, clock, status } = this.#dependencies;
		const { largest, peers, assumedPeers } = status();
		const ids = peers.flatMap(({ id }) => (assumedPeers.includes(id) ? [] : id)).toSorted((a, b) => a - b);
		log("summary", {
			exponent: largest.exponent,
			finder: largest.exponent === 2 ? null : largest.finder,
			peer_count: ids.length,
			peers: ids.slice(0, MAX_LOGGED_PEERS),
			...this.#counts,
		} satisfies GossipEvents["summary"]);
		clock.after(backoffDelay(earlier, SUMMARY_INTERVAL_MS), () => this.#summarize(earlier + 1));
	}
}

/** Whether a PRIME that this node sends is its own and new. Repetitions of old ones have ttl 0. */
function isAnnouncement({ msg_originator, msg_forwarder, ttl }: Prime): boolean {
	return msg_originator === msg_forwarder && ttl > 0;
}

function isCopyOf(prime: Prime, output: NodeOutput): output is Send {
	if (output.type !== "send") return false;
	const { msg_type, msg_originator, msg_id } = output.message;
	return msg_type === "PRIME" && msg_originator === prime.msg_originator && msg_id === prime.msg_id;
}
