// The interface of a node of the base protocol: its options, inputs and outputs, and the events that it reports.
import type { Message, Prime } from "./messages.ts";
import type { Routine, Timing } from "./routines.ts";

export interface Options {
	/** The node's id: by default the port on which it listens. */
	readonly id: number;
	/** The first msg_id, larger than any that this node used in an earlier run. */
	readonly firstMessageId: number;
	/** The ttl of this node's own PRIMEs. */
	readonly primeTtl: number;
	readonly timing: Timing;
	readonly searches: boolean;
	/** Configured peers. They are assumed to be alive until they are stale. */
	readonly assumedAlive: readonly number[];
}

export interface Dependencies {
	/** Returns a number from 0 up to, but not including, 1. */
	readonly random: () => number;
	/** The quick check: whether 2^exponent - 1 is obviously composite, in well under a millisecond. */
	readonly refutes: (exponent: number) => boolean;
	readonly rules: Rules;
}

/**
 * Identity rules. In the base protocol a node is identified by its id alone, without authentication. The key layer (../keys.ts) overrides this with
 * signature checks.
 */
export interface Rules {
	/** Of two PRIMEs with the same exponent: whether the originator of the first one is credited. In the base protocol the lower id is. */
	readonly precedes: (one: Prime, other: Prime) => boolean;
	/** The name under which messages of an originator are remembered: in the base protocol its id. */
	readonly originatorOf: (message: Message) => Originator;
	/** Whether the message may really come from its originator: in the base protocol always true. */
	readonly mayBeFromOriginator: (message: Prime) => boolean;
	/** Adds optional fields to this node's own PRIMEs: in the base protocol none. */
	readonly complete: (message: Prime) => Prime;
}

/** The rules of the base protocol: of several finders, the one with the lowest id is credited. */
export const BASE_RULES: Rules = {
	precedes: (one, other) => one.msg_originator < other.msg_originator,
	originatorOf: ({ msg_originator }) => msg_originator,
	mayBeFromOriginator: () => true,
	complete: (message) => message,
};

export type Originator = number | string;

/** An accepted prime, its finder, and the message that announced it. */
export interface AcceptedPrime {
	readonly exponent: number;
	readonly finder: number;
	readonly message: Prime | null;
	/** Whether this node tested it itself, instead of finding it in the list of known primes. */
	readonly isTested: boolean;
}

/** prime, composite: tested. known: too large for a test, but in the list of known Mersenne primes. unverified: neither. */
export type Verdict = "prime" | "known" | "composite" | "unverified";

export type Input =
	/** The first input. Only claims and verdicts from an earlier run may precede it. */
	| { readonly type: "start" }
	/** The time of timerAt() has come. If it has not, this does nothing. */
	| { readonly type: "timer" }
	/** The peer sent a message that the base protocol does not know, which shows that it is alive. */
	| { readonly type: "alive"; readonly peer: number }
	| { readonly type: "message"; readonly message: Message }
	/** The peer opened a new link, and its first message follows. It may have restarted, and may count its messages from 0 again. */
	| { readonly type: "connected"; readonly peer: number }
	/** The first message on a new link has been processed. From now on the node can send to the peer. */
	| { readonly type: "linked"; readonly peer: number }
	/** The last link to the peer has ended. */
	| { readonly type: "unlinked"; readonly peer: number }
	/** The search found the next Mersenne prime. */
	| { readonly type: "found"; readonly exponent: number }
	/** The search has ended. The next run of the generate routine starts it again. */
	| { readonly type: "search-ended" }
	/** A claim that did not arrive as a new PRIME. It counts at once if the exponent is verified, and is checked otherwise. */
	| { readonly type: "claim"; readonly claim: Prime }
	/** The result of a check. */
	| { readonly type: "verdict"; readonly claim: Prime; readonly verdict: Verdict }
	| { readonly type: "sleep" }
	| { readonly type: "wake-up" }
	| { readonly type: "reset" };

/** Outputs must be performed in the given order. */
export type Output =
	/** An answer is sent over the link on which the message arrived. */
	| { readonly type: "send"; readonly to: readonly number[]; readonly message: Message }
	/** Store this prime. Write-ahead: it must be durable before any later message that depends on it is sent. */
	| ({ readonly type: "record" } & AcceptedPrime)
	/** Search for the next Mersenne prime above this exponent. Replaces a running search; "stop-search" cancels it. */
	| { readonly type: "search"; readonly above: number }
	| { readonly type: "stop-search" }
	/** Verify the claim. A "verdict" input returns the result. */
	| { readonly type: "check"; readonly claim: Prime }
	/** The originator of the message has become a peer, to which the node may connect. */
	| { readonly type: "learned"; readonly message: Prime }
	/** The quick check refuted the claim in the message. */
	| { readonly type: "refuted"; readonly message: Prime }
	/** This node could not receive anything for this time, which must not count as silence of its peers. */
	| { readonly type: "suspended"; readonly forMs: number }
	/** A routine runs. With "evict", silent links must be closed, too. */
	| { readonly type: "runs"; readonly routine: Routine }
	/** A message was received: for the message log. */
	| { readonly type: "message-received"; readonly message: Message; readonly duplicate: boolean }
	| EventOutput<Events>;

/** The result of an input without outputs. Shared by all of them, so that such an input needs no new array. Never add to it. */
export const NO_OUTPUTS: never[] = [];

/** Events for the log and the page, with their data. */
export interface Events {
	readonly "peer-joined": { readonly peer: number; readonly peers: number };
	readonly "peer-evicted": { readonly peer: number; readonly silent_seconds: number };
	readonly "largest-prime": PrimeFacts;
	/** Two nodes found the same prime, and the credit went to the other one. */
	readonly "finder-settled": PrimeFacts;
	/** This node found a prime that nobody had announced to it. */
	readonly "prime-found": { readonly exponent: number; readonly msg_id: number; readonly ttl: number };
	/** This node verified a prime that others had announced. The finder is null if no PRIME named one. */
	readonly "prime-confirmed": { readonly exponent: number; readonly finder: number | null };
	readonly "claim-refuted": ClaimFacts;
	readonly "claim-unverified": ClaimFacts;
	readonly asleep: object;
	readonly awake: object;
	readonly reset: object;
}

export type ClaimFacts = Readonly<Record<"exponent" | "originator", number>>;
export type PrimeFacts = ClaimFacts & Readonly<Record<"forwarder" | "ttl" | "msg_id", number>>;
export type EventOutput<Table> = {
	readonly [Name in keyof Table]: { readonly type: "event"; readonly event: Name; readonly facts: Table[Name] };
}[keyof Table];

export function event<Name extends keyof Events>(name: Name, facts: Events[Name]): EventOutput<Events> {
	return { type: "event", event: name, facts } as EventOutput<Events>;
}
