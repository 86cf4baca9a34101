// A fake daemon for tests of the HTTP server. Tests can change its state and its log.
import type { NodeControl } from "../../src/http/contract.ts";
import { countersAtStart, type NodeCounters } from "../../src/status/counters.ts";
import type { Acquaintance, LogEntry, SeenFinds } from "../../src/status/observations.ts";
import {
	type LinkState,
	NO_SEARCH,
	NODE_STATE,
	type NodeState,
	type SearchState,
} from "../../src/status/node-state.ts";
import type { NodeView } from "../../src/status/node-view.ts";
import * as s from "../../src/common/lenient.ts";
import { MessageLog } from "../../src/status/message-log.ts";

const MAX_LOG_ENTRIES = 200;

/** A search that has not begun. */
export const IDLE: SearchState = { ...NO_SEARCH, workers: 1, above: 2, mode: "shared", frontier: 3 };

export class FakeNode implements NodeView, NodeControl {
	current: NodeState;
	/** The commands that the node has received. */
	readonly commands: string[] = [];
	counts: NodeCounters = {
		...countersAtStart(),
		messages_received: { PING: 3, PRIME: 2 },
		messages_sent: { PONG: 3 },
		duplicates: 1,
		log_lines_dropped: { unread: 3 },
		faults: { "not JSON": 2 },
		connections_refused: { "too many links": 1 },
		evictions: 4,
		links_opened: 5,
		links_closed: 1,
		bytes_received: 1_000,
		bytes_sent: 2_000,
		primes_found: 1,
		pages_written: 3,
		pages_taken: 5,
		checks_done: 2,
		tests_done: 17,
		squarings: 12_345,
		pairs_relayed: 3,
		bytes_relayed: 4_000,
		compute_seconds: 2.5,
	};
	readonly #initial: NodeState;
	readonly #log: LogEntry[] = [];
	readonly #messageLog = new MessageLog();
	readonly #listeners = new Set<(entry: LogEntry) => void>();

	constructor(id: number, fields: Partial<NodeState> = {}) {
		this.#initial = {
			...s.parse(NODE_STATE, null),
			name: `node ${id}`,
			id,
			port: id,
			key: `key-of-${id}`.padEnd(43, "_"),
			version: "0.1.0",
			biggest_prime: 2,
			biggest_prime_sender: id,
			biggest_prime_digits: 1,
			started: Date.now() / 1_000,
			search: IDLE,
			...fields,
		};
		this.current = this.#initial;
	}

	get listeners(): number {
		return this.#listeners.size;
	}

	set(fields: Partial<NodeState> & Readonly<Record<string, unknown>>): void {
		this.current = { ...this.current, ...fields };
		if (Array.isArray(fields.discoveries)) {
			for (const discovery of fields.discoveries) {
				if (discovery !== null) this.#messageLog.discovered(discovery);
			}
		}
		for (const confirmation of fields.confirmations ?? []) this.#messageLog.confirmed(confirmation);
	}

	log(entry: LogEntry): void {
		this.#log.push(entry);
		if (typeof entry === "object" && entry !== null) this.#messageLog.add(entry);
		if (this.#log.length > MAX_LOG_ENTRIES) this.#log.shift();
		for (const listener of this.#listeners) listener(entry);
	}

	state(): NodeState {
		return this.current;
	}

	finds(after: number): SeenFinds {
		return this.#messageLog.finds(after);
	}

	messageLog(): readonly LogEntry[] {
		return this.#log;
	}

	counters(): NodeCounters {
		return this.counts;
	}

	lastEntryId(): string {
		return this.#messageLog.lastEntryId;
	}

	onEntry(listener: (entry: LogEntry) => void): () => void {
		this.#listeners.add(listener);
		return () => this.#listeners.delete(listener);
	}

	sleep(): void {
		this.commands.push("sleep");
		this.set({ awake: false });
	}

	wakeUp(): void {
		this.commands.push("wake_up");
		this.set({ awake: true });
	}

	/** Called to notify the other nodes of a fake network. */
	onRumour: (msg_id: number, hops: number) => void = () => {};

	rumour(hops: number | null): number | null {
		this.commands.push(`rumour ${hops}`);
		if (!this.current.awake) return null;

		this.set({ msg_id: this.current.msg_id + 1 });
		const { msg_id } = this.current;
		this.#messageLog.startedRumour(msg_id);
		this.onRumour(msg_id, hops ?? 3);
		return msg_id;
	}

	reset(): void {
		this.commands.push("reset");
		this.current = { ...this.#initial, msg_id: this.current.msg_id };
	}
}

export function pingEntry(id: number, from: number, to: number, received = true): LogEntry {
	return {
		msg_type: "PING",
		msg_id: id,
		msg_forwarder: from,
		msg_originator: from,
		ttl: 0,
		data: null,
		timestamp: Date.now() / 1_000,
		peer: received ? from : to,
		...(received ? { received: true as const } : {}),
	};
}

/** A peer from which a message has just arrived. */
export function acquaintance(peer: number | null, fields: Partial<Acquaintance> = {}): Acquaintance {
	return {
		peer,
		heard: Date.now() / 1_000,
		evicted: null,
		messages_received: 7,
		messages_sent: 9,
		faults: [],
		...fields,
	};
}

export function linkTo(peer: number): LinkState {
	return {
		peer,
		direction: "dialled",
		way: "tcp",
		key: null,
		round_trip: 12,
		address: `127.0.0.1:${peer}`,
		name: "",
		since: 0,
	};
}
