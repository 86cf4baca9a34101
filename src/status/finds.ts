// Collects reports of how each prime spread through the network, so that the dashboard can replay it. Has no I/O. A
// node's report (SeenFind) lists the PRIME messages that it sent and received, and when it accepted the prime. A daemon
// collects only its own reports, for GET /finds. A dashboard collects those of all its nodes, and merges the reports
// about one prime into a Find (merge-finds.ts). Rumours, which users start to watch a message
// spread, are recorded in the same way.
import type { MessageEntry, SeenFind } from "./observations.ts";
import {
	announcementKey,
	type Find,
	type FindRecord,
	mergeAnnouncement,
	mergePrime,
	UNKNOWN_TIME,
} from "./merge-finds.ts";
import { attempt } from "../common/attempt.ts";
import { fieldsOf, hasNumbers, listOf, numberOf, timeOf } from "../common/loose-json.ts";

/**
 * A rumour is a PRIME message with this exponent. It changes no node's largest prime, since every node knows
 * 2^2 - 1 from the start.
 */
export const RUMOUR_EXPONENT = 2;

/**
 * How many records to keep of each kind (accepted primes, unconfirmed claims, rumours). Separate limits keep a
 * flood of one kind from displacing another.
 */
const MAX_RECORDS_PER_KIND = 50;
/**
 * The most messages stored per prime and node; later messages are ignored. In a full mesh of n nodes, each node sees
 * about 2n.
 */
const MAX_MESSAGES = 256;

/** Identifies a find on all nodes: a prime by its exponent, a rumour by ORIGINATOR:MSG_ID. */
export function findKey({ exponent, finder, msg_id }: Pick<Find, "exponent" | "finder" | "msg_id">): string {
	return exponent === RUMOUR_EXPONENT ? `${finder}:${msg_id}` : String(exponent);
}

export function byTimeFound(a: Find, b: Find): number {
	return a.found - b.found || a.exponent - b.exponent;
}

export class Finds {
	/** The records by findKey(), oldest first. */
	readonly #records = new Map<string, FindRecord>();
	/** Increases with each change, so that a client can ask for only the changes since its last request. */
	revision: number;

	constructor(firstRevision = 0) {
		this.revision = firstRevision;
	}

	/**
	 * Adds a node's report to its earlier ones. Returns the key of the record, or null if the report contained nothing
	 * new.
	 */
	add(node: number, report: Partial<SeenFind> & { readonly exponent: number }): string | null {
		const { exponent, finder = null, agreed = null, tested = false, messages = [] } = report;
		const key = exponent === RUMOUR_EXPONENT ? messages.map(announcementKey)[0] : String(exponent);
		if (key === undefined) return null;

		const record: FindRecord = this.#records.get(key) ?? { exponent, reports: new Map(), revision: 0 };
		const before: SeenFind = record.reports.get(node) ?? {
			exponent,
			finder: null,
			agreed: null,
			tested: false,
			messages: [],
		};
		const isNew = (message: MessageEntry): boolean => !before.messages.some((known) => isSameEntry(known, message));
		const isFull = before.messages.length === MAX_MESSAGES;
		const after: SeenFind = {
			exponent,
			finder: finder ?? before.finder,
			// Keep the first acceptance time, because a node reports the prime again after a reset or a change of finder.
			agreed: before.agreed ?? agreed,
			tested: tested || before.tested,
			messages: isFull ? before.messages : [...before.messages, ...messages.filter(isNew)].slice(0, MAX_MESSAGES),
		};
		const isSame = after.finder === before.finder && after.agreed === before.agreed && after.tested === before.tested;
		if (isSame && after.messages.length === before.messages.length) return null;

		record.reports.set(node, after);
		record.revision = ++this.revision;
		this.#records.set(key, record);
		this.#dropOldestIfFull(kindOf(record));
		return key;
	}

	/** Like add(), for a prime that the node accepted in an earlier run. */
	addRestored(node: number, report: SeenFind): string {
		const key = String(report.exponent);
		this.add(node, { ...report, agreed: report.agreed ?? UNKNOWN_TIME });
		const record = this.#records.get(key);
		if (record !== undefined) record.isRestored = true;
		return key;
	}

	/** Discards the reports of a node that has started over. Returns the keys of all affected records. */
	forget(node: number): string[] {
		const affected = [...this.#records].filter(([, { reports }]) => reports.has(node));
		for (const [key, record] of affected) {
			record.beforeReset = this.get(key) ?? record.beforeReset;
			record.reports.delete(node);
		}
		return affected.map(([key]) => key);
	}

	/** Returns one node's reports, from the records that have changed after the given revision. */
	reportsOf(node: number, revision: number): SeenFind[] {
		return [...this.#records].flatMap(([key, record]) => {
			const report = record.reports.get(node);
			if (report === undefined || record.revision <= revision) return [];
			return record.exponent === RUMOUR_EXPONENT ? { ...report, rumour: key } : report;
		});
	}

	/**
	 * Splits a merged Find from the history file back into per-node reports: the messages that each node sent and
	 * received, and when it accepted the prime. This is the inverse of get().
	 */
	restore({ exponent, finder, msg_id, hops, agreed, tested, repeats }: Find): void {
		for (const { from, to, ttl, sent, received, news } of hops) {
			const message = { msg_type: "PRIME", msg_id, msg_originator: finder, data: exponent, msg_forwarder: from, ttl };
			if (sent !== null) this.add(from, { exponent, messages: [{ ...message, timestamp: sent, peer: to }] });
			if (received === null) continue;
			const arrival = { ...message, timestamp: received, received: true, peer: from } as const;
			this.add(to, { exponent, messages: [news ? arrival : { ...arrival, duplicate: true }] });
		}

		for (const [node, time] of Object.entries(agreed)) {
			this.add(Number(node), { exponent, finder, agreed: time, tested: tested.includes(Number(node)) });
		}

		const record = this.#records.get(String(exponent));
		if (record !== undefined) record.storedRepeats = numberOf(repeats) ?? 0;
	}

	/** Merges the reports of all nodes. Returns null while there is nothing to show. */
	get(key: string | number): Find | null {
		const record = this.#records.get(String(key));
		if (record === undefined) return null;
		const find = record.exponent === RUMOUR_EXPONENT ? mergeAnnouncement(record, String(key)) : mergePrime(record);
		return find && withEarlierAccount(find, record.beforeReset);
	}

	/** Returns all accepted primes and rumours, oldest first. */
	list(): Find[] {
		return [...this.#records.keys()].flatMap((key) => this.get(key) ?? []).toSorted(byTimeFound);
	}

	#dropOldestIfFull(kind: string): void {
		if (this.#records.size <= MAX_RECORDS_PER_KIND) return;
		const keys = [...this.#records].filter(([, record]) => kindOf(record) === kind).map(([key]) => key);
		if (keys.length > MAX_RECORDS_PER_KIND) this.#records.delete(keys[0]!);
	}
}

/**
 * A reset does not undo a broadcast. As long as a node remembers the same announcement, if only from a greeting, the
 * times and hops from before the reset remain true.
 */
function withEarlierAccount(find: Find, before: Find | undefined): Find {
	if (before?.finder !== find.finder || (find.msg_id !== 0 && find.msg_id !== before.msg_id)) return find;

	const agreed = Object.entries(find.agreed).map(([node, time]) => [node, before.agreed[node] ?? time]);
	return { ...before, agreed: Object.fromEntries(agreed), tested: find.tested };
}

/**
 * Classifies a record. A claim is a prime that was announced, but that no node has accepted yet. A rumour is a test
 * broadcast.
 */
function kindOf({ exponent, reports }: FindRecord): "rumour" | "prime" | "claim" {
	if (exponent === RUMOUR_EXPONENT) return "rumour";
	return [...reports.values()].some(({ agreed }) => agreed !== null) ? "prime" : "claim";
}

/** Whether two log entries describe the same send or receipt, so that one reported twice is stored once. */
function isSameEntry(a: MessageEntry, b: MessageEntry): boolean {
	const isSameHop = a.peer === b.peer && a.timestamp === b.timestamp && a.received === b.received && a.ttl === b.ttl;
	return isSameHop && a.msg_forwarder === b.msg_forwarder && announcementKey(a) === announcementKey(b);
}

/**
 * Parses a Find (how one prime spread) from a dashboard's response or history file. A stored line may
 * have only three fields. Returns null if one is missing.
 */
export function readFind(raw: unknown): Find | null {
	return hasNumbers(raw, "exponent", "finder", "found")
		? { msg_id: 0, hops: [], agreed: {}, tested: [], ...raw }
		: null;
}

/** Parses the history file, which has one Find per line. Invalid lines are skipped. */
export function readFinds(text: string): Find[] {
	return text.split("\n").flatMap((line) => attempt(() => readFind(JSON.parse(line)), null) ?? []);
}

/**
 * Parses one item of a node's answer to GET /finds, and adds `clockOffset` seconds to its times. Invalid messages are
 * omitted.
 */
export function readSeenFind(raw: unknown, clockOffset = 0): SeenFind | null {
	if (!hasNumbers(raw, "exponent")) return null;
	const { finder, agreed, tested, messages } = fieldsOf(raw);
	const validMessages = listOf(messages).filter((message): message is MessageEntry =>
		hasNumbers(message, "msg_originator", "msg_id", "msg_forwarder", "ttl", "timestamp", "peer"),
	);
	return {
		exponent: raw.exponent,
		finder: numberOf(finder),
		agreed: timeOf(agreed, clockOffset),
		tested: tested === true,
		messages: validMessages.map((message) => ({ ...message, timestamp: message.timestamp + clockOffset })),
	};
}
