// What a node records about its tests, primes, peers and messages. The node's state
// (daemon/state/node-state.ts) and the HTTP routes pass these on as they are, so the field names are part of
// the public API. Timestamps are Unix seconds. common/schema.ts explains the example objects.
import { type Immutable, nullable, NUMBER, NUMBER_OR_NAN, TIME } from "../../common/schema.ts";

/** A running test. */
export const TESTING_STATE = {
	exponent: 0,
	/** This field and the next three describe the current stage only. */
	iteration: 0,
	iterations: 0,
	ms_per_iteration: 0,
	/** Remaining seconds. */
	eta: 0,
	/**
	 * "check": repeats a test of another node. "claim": verifies a prime that a peer has announced.
	 */
	purpose: "search" as "search" | "check" | "claim",
	/**
	 * TF and P-1 look for factors before the primality test (LL or PRP); "confirmation" is the second
	 * run that a prime needs.
	 */
	stage: "LL" as "TF" | "P-1" | "P-1 stage 2" | "LL" | "PRP" | "confirmation",
	/**
	 * step: what the node does before or after the squarings of that stage, if anything. stage_done:
	 * the progress of that step, or else of the stage, from 0 to 1. Older nodes report neither.
	 */
	...({ step: nullable(""), stage_done: NUMBER_OR_NAN } as {
		readonly step?: "tuning" | "gcd" | "proof" | "waiting" | null;
		readonly stage_done?: number;
	}),
	/** The outside program that is running the test, such as "PRPLL". The step "waiting" precedes it. */
	...({ program: "" } as { readonly program?: string }),
	/**
	 * The progress of all stages together, from 0 to 1, and their remaining seconds. Older nodes
	 * report neither.
	 */
	done: NUMBER_OR_NAN,
	to_go: NUMBER_OR_NAN,
};

/** A prime that the node has accepted. */
export const DISCOVERY = { exponent: 0, finder: 0, timestamp: TIME };
/** A prime of another node that a test of this node has confirmed. */
export const CONFIRMATION = { exponent: 0, finder: NUMBER, timestamp: TIME };

/** A present or former peer. */
export const ACQUAINTANCE = {
	/** Null in the one entry for all connections whose node was not identified. */
	peer: NUMBER,
	/** When its last message arrived; null before the first. */
	heard: nullable(TIME),
	/**
	 * When it was evicted because it had been silent for too long; null if it was not evicted, or
	 * has returned.
	 */
	evicted: nullable(TIME),
	messages_received: 0,
	messages_sent: 0,
	/** Its protocol violations: the latest 16 kinds, newest last. */
	faults: [{ error: "", count: 1, last: TIME }],
};

export type TestingState = Immutable<typeof TESTING_STATE>;
export type Discovery = Immutable<typeof DISCOVERY>;
export type Confirmation = Immutable<typeof CONFIRMATION>;
export type Acquaintance = Immutable<typeof ACQUAINTANCE>;

/** An entry of the message log: a message that was sent or received, or a protocol violation. */
export type LogEntry = MessageEntry | ErrorEntry;

export interface MessageEntry {
	readonly msg_type: string;
	readonly msg_id: number;
	readonly msg_forwarder: number;
	readonly msg_originator: number;
	readonly ttl: number;
	readonly data: number | null;
	readonly msg_originator_addr?: string;
	/** What the message is about, in words. Absent for messages of the base protocol. */
	readonly about?: string;
	readonly timestamp: number;
	/** Present on received messages only. */
	readonly received?: true;
	/** The node at the other end of the link. */
	readonly peer: number;
	/** Present only if this node had received the message before, or had created it. */
	readonly duplicate?: true;
}

interface ErrorEntry {
	readonly error: string;
	readonly timestamp: number;
	readonly received: true;
	readonly peer?: number;
}

/** What one node saw of a prime or a test broadcast. merge-finds.ts merges these reports. */
export interface SeenFind {
	readonly exponent: number;
	/** The finder according to this node; null until this node has accepted the prime. */
	readonly finder: number | null;
	/**
	 * When this node accepted the prime, found it itself, or started the test broadcast; null if it
	 * has not.
	 */
	readonly agreed: number | null;
	/**
	 * Whether this node confirmed another node's prime by a test. If a test would take too long, it
	 * relies on the list of known primes.
	 */
	readonly tested: boolean;
	/** The PRIME messages about it that this node sent and received, oldest first. */
	readonly messages: readonly MessageEntry[];
	/** Only for test broadcasts: "ORIGINATOR:MSG_ID". */
	readonly rumour?: string;
}

/** The answer of GET /finds. */
export interface SeenFinds {
	/**
	 * Increases with each change. It starts at the current time in milliseconds, so that it also
	 * increases across restarts.
	 */
	readonly revision: number;
	readonly finds: readonly SeenFind[];
	/**
	 * Test broadcasts, which are PRIME messages about 2^2 - 1. Also the PRIMEs about it with which
	 * nodes introduce themselves on new links.
	 */
	readonly rumours?: readonly SeenFind[];
	/** The time on the node's clock, from which a dashboard can tell whether that clock is wrong. */
	readonly now?: number;
}
