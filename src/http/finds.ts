// Reconstructs how the announcement of a prime spread through the network, so that the page can replay it. Has no I/O.
// Each node sees only the PRIME messages that it sent and received itself: that is a SeenFind. A daemon collects its own in a `Finds`, for GET /finds.
// A dashboard collects those of all nodes in another, and merges them into one Find. For example, "1 sent it to 2 at 10.0 s" from node 1 and "2 received
// it from 1 at 10.1 s" from node 2 become the hop {from: 1, to: 2, sent: 10.0, received: 10.1}.
// Test broadcasts ("rumours"), which users start to watch a message spread, are recorded in the same way.
import type { MessageEntry, SeenFind } from "./contract.ts";
import { fieldsOf, hasNumbers, listOf, numberOf, timeOf } from "./schema.ts";

/** How one prime or test broadcast spread. Sent to the page and stored in finds.jsonl, so the field names are fixed. Times are Unix seconds. */
export interface Find {
	/** RUMOUR for a test broadcast. */
	readonly exponent: number;
	/** The finder, or the node that started the test broadcast. */
	readonly finder: number;
	readonly msg_id: number;
	/** When it was found. If the finder has not reported that, the earliest time that another node reported. */
	readonly found: number;
	/** In the order in which they arrived. */
	readonly hops: readonly Hop[];
	/** When each node accepted the prime, by the node's id. Includes the finder. */
	readonly agreed: Readonly<Record<string, number>>;
	/** The nodes that tested the prime. The others accepted it because it is in the list of known primes. */
	readonly tested: readonly number[];
}

/** One copy of the announcement, on its way from one node to another. */
export interface Hop {
	readonly from: number;
	readonly to: number;
	readonly ttl: number;
	/** Each of the two times is null if the node concerned has not reported it. */
	readonly sent: number | null;
	readonly received: number | null;
	/** True for the first copy that the receiver got, false for a duplicate. */
	readonly news: boolean;
}

/** A test broadcast is a PRIME message with this exponent. It has no other effect, since every node knows 2^2 - 1 from the start. */
export const RUMOUR = 2;

/** Applies separately to accepted primes, unconfirmed claims and test broadcasts, so that a flood of one kind cannot displace another kind. */
const MAX_RECORDS_PER_KIND = 50;
/** For each prime and node; later messages are ignored. In a full mesh of n nodes, each node sees about 2n. */
const MAX_MESSAGES = 256;
/** A node that forwards a broadcast does so within this time. */
const MAX_FORWARD_DELAY_SECONDS = 2;

/** Identifies a find on all nodes: a prime by its exponent, a test broadcast by ORIGINATOR:MSG_ID. */
export function findKey({ exponent, finder, msg_id }: Pick<Find, "exponent" | "finder" | "msg_id">): string {
	return exponent === RUMOUR ? `${finder}:${msg_id}` : String(exponent);
}

/** All reports about one prime or test broadcast. */
interface FindRecord {
	readonly exponent: number;
	/** By the id of the reporting node. */
	readonly reports: Map<number, SeenFind>;
	/** The value of Finds.revision at the record's last change. */
	revision: number;
}

export class Finds {
	/** By findKey(), oldest first. */
	readonly #records = new Map<string, FindRecord>();
	/** Increases with each change. */
	revision: number;

	constructor(firstRevision = 0) {
		this.revision = firstRevision;
	}

	/** Adds a node's report to its earlier ones. Returns the key of the record, or null if the report contained nothing new. */
	add(node: number, report: Partial<SeenFind> & { readonly exponent: number }): string | null {
		const { exponent, finder = null, agreed = null, tested = false, messages = [] } = report;
		const key = exponent === RUMOUR ? messages.map(announcementKey)[0] : String(exponent);
		if (key === undefined) return null;
		const record: FindRecord = this.#records.get(key) ?? { exponent, reports: new Map(), revision: 0 };
		const before: SeenFind = record.reports.get(node) ?? { exponent, finder: null, agreed: null, tested: false, messages: [] };
		const knownMessages = new Set(before.messages.map(entryKey));
		const after: SeenFind = {
			exponent,
			finder: finder ?? before.finder,
			// The first time counts, because a node that was reset accepts the prime again.
			agreed: before.agreed ?? agreed,
			tested: tested || before.tested,
			messages: [...before.messages, ...messages.filter((message) => !knownMessages.has(entryKey(message)))].slice(0, MAX_MESSAGES),
		};
		const isSame = after.finder === before.finder && after.agreed === before.agreed && after.tested === before.tested;
		if (isSame && after.messages.length === before.messages.length) return null;
		record.reports.set(node, after);
		record.revision = ++this.revision;
		this.#records.set(key, record);
		this.#dropOldestIfFull(kindOf(record));
		return key;
	}

	/** Returns one node's reports, from the records that have changed after the given revision. */
	reportsOf(node: number, revision: number): SeenFind[] {
		return [...this.#records].flatMap(([key, record]) => {
			const report = record.reports.get(node);
			if (report === undefined || record.revision <= revision) return [];
			return record.exponent === RUMOUR ? { ...report, rumour: key } : report;
		});
	}

	/** The inverse of get(): splits a stored Find into the nodes' reports, and adds them. */
	restore({ exponent, finder, msg_id, hops, agreed, tested }: Find): void {
		for (const { from, to, ttl, sent, received, news } of hops) {
			const message = { msg_type: "PRIME", msg_id, msg_originator: finder, data: exponent, msg_forwarder: from, ttl };
			if (sent !== null) this.add(from, { exponent, messages: [{ ...message, timestamp: sent, peer: to }] });
			if (received === null) continue;
			const arrival = { ...message, timestamp: received, received: true, peer: from } as const;
			this.add(to, { exponent, messages: [news ? arrival : { ...arrival, duplicate: true }] });
		}
		for (const [node, time] of Object.entries(agreed))
			this.add(Number(node), { exponent, finder, agreed: time, tested: tested.includes(Number(node)) });
	}

	/** Merges the reports of all nodes. Returns null while there is nothing to show. */
	get(key: string | number): Find | null {
		const record = this.#records.get(String(key));
		if (record === undefined) return null;
		return record.exponent === RUMOUR ? mergeRumour(String(key), record) : mergePrime(record);
	}

	/** Returns all accepted primes and test broadcasts, oldest first. */
	list(): Find[] {
		return [...this.#records.keys()].flatMap((key) => this.get(key) ?? []).toSorted((a, b) => a.found - b.found);
	}

	#dropOldestIfFull(kind: string): void {
		if (this.#records.size <= MAX_RECORDS_PER_KIND) return;
		const keys = [...this.#records].filter(([, record]) => kindOf(record) === kind).map(([key]) => key);
		if (keys.length > MAX_RECORDS_PER_KIND) this.#records.delete(keys[0]!);
	}
}

function kindOf({ exponent, reports }: FindRecord): "rumour" | "prime" | "claim" {
	if (exponent === RUMOUR) return "rumour";
	return [...reports.values()].some(({ agreed }) => agreed !== null) ? "prime" : "claim";
}

/** The same for all copies of one announcement. */
function announcementKey({ msg_originator, msg_id }: MessageEntry): string {
	return `${msg_originator}:${msg_id}`;
}

/** Recognizes a log entry that a node reports a second time. */
function entryKey({ msg_originator, msg_id, msg_forwarder, peer, ttl, received, timestamp }: MessageEntry): string {
	return `${msg_originator}:${msg_id} ${msg_forwarder} ${peer} ${ttl} ${received} ${timestamp}`;
}

/** Returns null while no node has accepted the prime and named its finder. */
function mergePrime(record: FindRecord): Find | null {
	const accepted = [...record.reports].flatMap(([node, report]) => (report.agreed === null ? [] : { node, ...report, at: report.agreed }));
	// Two nodes may have found the prime at the same time. We credit the one that most nodes name; in a tie the lower id, as the protocol does.
	const votes = [...Map.groupBy(accepted, ({ finder }) => finder)].flatMap(([id, { length }]) =>
		id === null ? [] : { id, count: length },
	);
	const finder = votes.toSorted((a, b) => b.count - a.count || a.id - b.id)[0]?.id;
	if (finder === undefined) return null;
	// A finder that was restarted may have announced the prime again. We show its first announcement.
	const messages = [...record.reports.values()].flatMap((report) => report.messages);
	const first = messages.filter((message) => message.msg_originator === finder).toSorted((a, b) => a.timestamp - b.timestamp)[0];
	const hops = first === undefined ? [] : hopsOf(record, announcementKey(first));
	return {
		exponent: record.exponent,
		finder,
		msg_id: first?.msg_id ?? 0,
		found: accepted.find(({ node }) => node === finder)?.at ?? Math.min(...hops.map(sentAt), ...accepted.map(({ at }) => at)),
		hops,
		agreed: Object.fromEntries(accepted.map(({ node, at }) => [node, at])),
		tested: accepted.flatMap(({ node, tested }) => (tested || node === finder ? node : [])).toSorted((a, b) => a - b),
	};
}

/** Returns null if the message was not a test broadcast but only a greeting (see hopsOf) from a node that knows no larger prime yet. */
function mergeRumour(key: string, record: FindRecord): Find | null {
	const [finder = 0, msg_id = 0] = key.split(":").map(Number);
	const hops = hopsOf(record, key);
	const startedAt = record.reports.get(finder)?.agreed ?? null;
	if (hops.length === 0 || (startedAt === null && hops.every(({ ttl }) => ttl === 0))) return null;
	return { exponent: RUMOUR, finder, msg_id, found: startedAt ?? Math.min(...hops.map(sentAt)), hops, agreed: {}, tested: [] };
}

/**
 * Returns the hops of one announcement, in the order in which they arrived.
 * On each new link a node also sends its largest prime as a greeting, with ttl 0, perhaps hours after the broadcast. Greetings are left out: a copy with
 * ttl 0 belongs to the broadcast only if its sender had just started the broadcast, or had just received a copy with ttl 1.
 */
function hopsOf(record: FindRecord, announcement: string): Hop[] {
	const hops = pairSendsWithReceipts(record, announcement);
	const startedAt = Math.min(...hops.map(sentAt));
	const firstHopTo = new Map(hops.filter((hop) => hop.news).map((hop) => [hop.to, hop]));
	const isPartOfBroadcast = (hop: Hop): boolean => {
		if (hop.ttl > 0) return true;
		const previous = firstHopTo.get(hop.from);
		if (previous === undefined) return sentAt(hop) - startedAt < MAX_FORWARD_DELAY_SECONDS;
		return previous.ttl === 1 && sentAt(hop) - arrivedAt(previous) < MAX_FORWARD_DELAY_SECONDS;
	};
	return hops.filter(isPartOfBroadcast).toSorted((a, b) => arrivedAt(a) - arrivedAt(b));
}

/** Joins the sender's and the receiver's log entry of each copy. A broadcast crosses a link only once in each direction, so repetitions are ignored. */
function pairSendsWithReceipts({ reports }: FindRecord, announcement: string): Hop[] {
	const hops = new Map<string, Hop>();
	for (const [node, { messages }] of reports)
		for (const message of messages) {
			if (announcementKey(message) !== announcement) continue;
			const { ttl, timestamp } = message;
			const isReceipt = message.received === true;
			const ends = isReceipt ? { from: message.msg_forwarder, to: node } : { from: node, to: message.peer };
			const key = `${ends.from}>${ends.to} ${ttl}`;
			const hop = hops.get(key) ?? { ...ends, ttl, sent: null, received: null, news: false };
			if (isReceipt && hop.received === null) hops.set(key, { ...hop, received: timestamp, news: message.duplicate !== true });
			if (!isReceipt && hop.sent === null) hops.set(key, { ...hop, sent: timestamp });
		}
	return [...hops.values()];
}

// If only one end of a link has reported a hop, its time is used for both ends.
const sentAt = (hop: Hop): number => hop.sent ?? hop.received ?? 0;
const arrivedAt = (hop: Hop): number => hop.received ?? hop.sent ?? 0;

/** Parses a Find from a dashboard or from its file. Earlier releases wrote fewer fields. Returns null if it is invalid. */
export function readFind(raw: unknown): Find | null {
	return hasNumbers(raw, "exponent", "finder", "found") ? { msg_id: 0, hops: [], agreed: {}, tested: [], ...raw } : null;
}

/** Parses one item of a node's answer to GET /finds, and adds `clockOffset` seconds to its times. Invalid messages are left out. */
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
