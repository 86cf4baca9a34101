// The latest messages, the nodes that sent them, the latest primes, and counters: what GET /state, /message_log and /finds report. GET /state lists the primes
// that this node accepted and confirmed; GET /finds tells how the announcement of each prime travelled. Its memory is bounded.
import {
	type Confirmation,
	countersAtStart,
	type Discovery,
	type LogEntry,
	type MessageEntry,
	type NodeCounters,
	type SeenFinds,
} from "../../http/contract.ts";
import { Finds, RUMOUR } from "../../http/finds.ts";
import { PeerHistory } from "./peer-history.ts";

/** The latest messages that GET /message_log gives ... */
const ENTRIES_MAX = 200;
/** ... and before them the latest PRIMEs, which frequent messages must not displace. */
const OLDER_PRIMES_MAX = 50;
/** The latest accepted primes, and the latest confirmed ones, that GET /state gives. */
const STATE_PRIMES_MAX = 64;
/** The id by which #spread knows this node. */
const SELF = 0;
/** Test broadcasts of this node that may still wait to be sent. */
const BROADCASTS_MAX = 8;

export type PlainCounter = { [Name in keyof NodeCounters]: NodeCounters[Name] extends number ? Name : never }[keyof NodeCounters];

export class MessageLog {
	/** Oldest first. */
	readonly #latest: LogEntry[] = [];
	/** The PRIME messages before them. */
	readonly #olderPrimes: LogEntry[] = [];
	/** The two parts of lastEntryId. */
	readonly #boot = Date.now().toString(36);
	#sequence = 0;
	readonly #listeners = new Set<(entry: LogEntry) => void>();
	/** Unix seconds; null: never. */
	resetAt: number | null = null;
	readonly peers = new PeerHistory();
	/** The primes that this node has accepted, each with its finder. */
	readonly acceptedPrimes: Discovery[] = [];
	/** Those primes of other nodes that a test of this node confirmed. */
	readonly confirmedPrimes: Confirmation[] = [];
	/**
	 * How each prime and each test broadcast spread, for GET /finds: the messages about it, and as `agreed` the time at which this node accepted the prime.
	 * Revisions begin with the time, so that they are higher than in earlier runs.
	 */
	readonly #spread = new Finds(Date.now());
	/** The msg_ids of this node's latest test broadcasts. */
	readonly #broadcasts: number[] = [];
	/** Counters that other components have stay 0 here; node-state.ts adds them. */
	readonly counts = countersAtStart();

	add(entry: LogEntry): void {
		this.peers.add(entry);
		if ("msg_type" in entry) {
			count(entry.received === true ? this.counts.messages_received : this.counts.messages_sent, entry.msg_type);
			if (entry.duplicate === true) this.counts.duplicates++;
		}
		if (isPrimeMessage(entry)) this.#addToSpread(entry);
		const displaced = addTo(this.#latest, entry, ENTRIES_MAX);
		if (displaced !== undefined && isPrimeMessage(displaced)) addTo(this.#olderPrimes, displaced, OLDER_PRIMES_MAX);
		this.#sequence++;
		for (const listener of this.#listeners) listener(entry);
	}

	/** A later record of the same exponent corrects its finder. */
	discovered(discovery: Discovery): void {
		const { exponent, finder, timestamp } = discovery;
		this.#spread.add(SELF, { exponent, finder, agreed: timestamp });
		const place = this.acceptedPrimes.findIndex((known) => known.exponent === exponent);
		if (place < 0) addTo(this.acceptedPrimes, discovery, STATE_PRIMES_MAX);
		else this.acceptedPrimes[place] = { ...discovery, timestamp: this.acceptedPrimes[place]!.timestamp };
	}

	confirmed(confirmation: Confirmation): void {
		const { exponent, finder, timestamp } = confirmation;
		this.#spread.add(SELF, { exponent, finder, agreed: timestamp, tested: true });
		addTo(this.confirmedPrimes, confirmation, STATE_PRIMES_MAX);
	}

	/** The PRIME with this msg_id is a test broadcast, which shows how messages spread. */
	startedRumour(msg_id: number): void {
		addTo(this.#broadcasts, msg_id, BROADCASTS_MAX);
	}

	/** For POST /reset: forgets messages, primes and evictions. Counters, and how primes spread, stay. */
	clear(timestamp: number): void {
		this.resetAt = timestamp;
		this.peers.forgetEvictions();
		this.#latest.length = 0;
		this.#olderPrimes.length = 0;
		this.acceptedPrimes.length = 0;
		this.confirmedPrimes.length = 0;
	}

	get entries(): readonly LogEntry[] {
		return [...this.#olderPrimes, ...this.#latest];
	}

	get lastEntryId(): string {
		return `${this.#boot}-${this.#sequence}`;
	}

	finds(after: number): SeenFinds {
		const changed = this.#spread.reportsOf(SELF, after);
		return {
			revision: this.#spread.revision,
			finds: changed.filter(({ exponent }) => exponent !== RUMOUR),
			rumours: changed.filter(({ exponent }) => exponent === RUMOUR),
		};
	}

	#addToSpread(entry: MessageEntry): void {
		const { data: exponent, msg_id, received, timestamp } = entry;
		// Other people's programs may announce 0 or 1. RUMOUR is 2, the exponent that marks a test broadcast.
		if (exponent === null || exponent < RUMOUR) return;
		const isStart = exponent === RUMOUR && received !== true && this.#broadcasts.includes(msg_id);
		this.#spread.add(SELF, { exponent, agreed: isStart ? timestamp : null, messages: [entry] });
	}

	onEntry(listener: (entry: LogEntry) => void): () => void {
		this.#listeners.add(listener);
		return () => this.#listeners.delete(listener);
	}
}

function isPrimeMessage(entry: LogEntry): entry is MessageEntry {
	return "msg_type" in entry && entry.msg_type === "PRIME";
}

/** Adds an item to a list of limited length. Returns the oldest item if it was removed for that. */
function addTo<Item>(list: Item[], item: Item, most: number): Item | undefined {
	list.push(item);
	return list.length > most ? list.shift() : undefined;
}

export function count(record: Record<string, number>, key: string): void {
	record[key] = (record[key] ?? 0) + 1;
}
