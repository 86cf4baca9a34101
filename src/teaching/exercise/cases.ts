// The test cases against which check-rules.ts checks a student's `respond` function, simplest first. A case is a node's
// state plus one input. Every rule of the exercise is checked in every case (expectations.ts). Most cases differ from a
// simpler one in a single respect, so if only the simpler one passes, that difference pinpoints the mistake.
import type { Message, Prime } from "../../protocol/respond.ts";
import { withoutComments } from "../../respond/source-text.ts";
import type { Code } from "./languages.ts";
import { LARGE_EXPONENTS } from "./program.ts";
import type { Routine, RuleId } from "./rules.ts";
import { FIRST_ID } from "./trace.ts";
import { nameOf, namesOf } from "./words.ts";

export interface Case {
	/**
	 * The rule that this case is designed to test. An exception in the student's code counts against this rule, unless
	 * another failing rule explains it.
	 */
	readonly rule: RuleId;
	/** The message for `respond`, or the routine to run. */
	readonly input: Message | Routine;
	/** The messages that the node receives before `input`. */
	readonly earlier: readonly Message[];
	readonly id: number;
	readonly peers: readonly number[];
	/** How many seconds each peer has been silent. */
	readonly silences: readonly number[];
	readonly largest: { readonly exponent: number; readonly finder: number };
	/**
	 * A similar but simpler test case. If only the simpler case passes, the student sees "The rule passes", followed by
	 * `text`.
	 */
	readonly contrast?: { readonly simpler: Case; readonly text: string };
}

/** The node under test, its three peers, and a node that it does not know. */
const YOU = FIRST_ID;
const A = FIRST_ID + 1;
const B = FIRST_ID + 2;
const C = FIRST_ID + 3;
const STRANGER = FIRST_ID + 4;

/** The exponents of most cases. They are small, because a solution may test each prime, even by trial division. */
const SMALL = 3;
const USUAL = 13;
const LARGE = 17;
/** The msg_id of most messages. */
const USUAL_ID = 7;

function ping(from: number, msg_id: number): Message {
	return { msg_type: "PING", msg_id, msg_forwarder: from, msg_originator: from, ttl: 0, data: null };
}

/** Builds a PRIME. By default, peer A forwards a prime that STRANGER has found. */
function primeWith(msg_id: number, fields: Partial<Prime>): Message {
	return { msg_type: "PRIME", msg_id, msg_forwarder: A, msg_originator: STRANGER, ttl: 2, data: USUAL, ...fields };
}

function simplest(rule: RuleId, input: Case["input"], changes: Partial<Case> = {}): Case {
	const node = { id: YOU, peers: [A, B, C], silences: [3, 3, 3], largest: { exponent: 2, finder: YOU } };
	return { rule, input, earlier: [], ...node, ...changes };
}

function unlike(simpler: Case, text: string, changes: Partial<Case>): Case {
	return { ...simpler, ...changes, contrast: { simpler, text } };
}

const knowing = (exponent: number): Partial<Case> => ({ largest: { exponent, finder: B } });

/**
 * Returns two test cases for the message `input`: one where it arrives alone, and one where it follows the `earlier`
 * messages. `what` describes the earlier messages in the student's feedback.
 */
function newAfterAll(earlier: readonly Message[], input: Message, what: string): Case[] {
	const alone = simplest(input.msg_type === "PING" ? "pong" : "forward", input);
	return [
		alone,
		unlike(alone, `if this message arrives on its own, but not after ${what}`, { rule: "duplicate", earlier }),
	];
}

/**
 * Returns cases in which a new message follows a similar one, so that a wrong deduplication key treats it as a
 * duplicate.
 */
function newAfter(earlier: Message, input: Message, likeness: string): Case[] {
	return newAfterAll([earlier], input, `one ${likeness}`);
}

/** The cases for rules 1 to 7, in which a node gets its first message. `id` is that message's msg_id. */
function firstMessages(id: number): Case[] {
	const prime = (fields: Partial<Prime> = {}): Message => primeWith(id, fields);
	const aPing = simplest("pong", ping(A, id));
	const aPrime = simplest("accept", prime());

	return [
		aPing,
		unlike(aPing, "for a PING, but not for a PONG", { input: { ...ping(A, id), msg_type: "PONG", data: null } }),
		aPrime,
		unlike(aPing, "for a peer, but not for a sender that is not a peer yet", {
			rule: "alive",
			input: ping(STRANGER, id),
		}),
		unlike(aPrime, "for a larger prime, but not for a smaller one", knowing(LARGE)),
		unlike(aPrime, "for a larger prime, but not for an equal one", knowing(USUAL)),
		unlike(aPrime, `with data ${USUAL}, but not with data ${SMALL}`, { input: prime({ data: SMALL }) }),
		// This fails if the code compares the msg_id, or compares the exponents as strings.
		simplest("accept", prime({ data: LARGE, msg_id: id - 2 }), knowing(7)),
		...[1, 0, 5].map((ttl) =>
			unlike(aPrime, `with ttl 2, but not with ttl ${ttl}`, { rule: "ttl", input: prime({ ttl }) }),
		),
		simplest("ttl", prime({ ttl: 0 }), knowing(LARGE)),
		unlike(aPrime, "if the finder is unknown, but not if it is a peer", {
			rule: "learn",
			input: prime({ msg_originator: B }),
		}),
		unlike(aPrime, "if the sender is not the finder, but not if it is", {
			rule: "forward",
			input: prime({ msg_originator: A }),
		}),
		simplest("forward", prime({ msg_forwarder: STRANGER, msg_originator: YOU }), {
			id: B,
			peers: [A, C, STRANGER, STRANGER + 1, STRANGER + 2],
		}),
		simplest("pong", ping(A, id), { id: B, peers: [YOU, A] }),
		// The nodes at the ends of the assignment's line have only one peer.
		simplest("forward", prime({ msg_originator: A }), { peers: [A] }),
		...[...LARGE_EXPONENTS].map(([data, before]) =>
			unlike(aPrime, `with data ${USUAL}, but not with data ${data}`, { input: prime({ data }), ...knowing(before) }),
		),
	];
}

/** The cases in which a message follows others: duplicates, and new messages that resemble one. */
function laterMessages(id: number): Case[] {
	const prime = (fields: Partial<Prime> = {}): Message => primeWith(id, fields);
	const duplicate = simplest("duplicate", prime(), { earlier: [prime()] });
	const first = ping(A, id);
	const zero = id - USUAL_ID;
	// Some mistakes show only in a node that has run for a while.
	const history = Array.from({ length: 24 }, (_, index) =>
		index % 4 === 0
			? prime({ msg_id: zero + 100 + index, msg_originator: B, data: SMALL, ttl: 0 })
			: ping(A + (index % 3), zero + 100 + index),
	);

	return [
		duplicate,
		unlike(duplicate, "if both copies have the same msg_forwarder, but not if they have different ones", {
			input: prime({ msg_forwarder: B }),
		}),
		unlike(duplicate, "if both copies have the same ttl, but not if the first had ttl 0", {
			earlier: [prime({ ttl: 0 })],
		}),
		unlike(duplicate, "for a larger prime, but not for a smaller one", knowing(LARGE)),
		unlike(duplicate, "for a PRIME, but not for a PING", { input: first, earlier: [first] }),
		unlike(duplicate, "if the copy follows immediately, but not with another message in between", {
			earlier: [prime(), prime({ msg_id: id + 2, data: LARGE })],
		}),
		unlike(duplicate, "if the finder has a higher id than your node, but not if it has a lower one", {
			input: prime({ msg_originator: YOU - 1 }),
			earlier: [prime({ msg_originator: YOU - 1 })],
		}),
		...newAfter(first, ping(A, id + 1), "with the same msg_originator"),
		...newAfter(first, ping(B, id), "with the same msg_id"),
		...newAfter(ping(A, zero), ping(B, zero), `that also has msg_id ${zero}`),
		...newAfter(first, ping(B, id - 1), "with the same sum of msg_originator and msg_id"),
		...newAfter(first, ping(B, id + 1), "with the same difference of msg_originator and msg_id"),
		...newAfter(
			ping(10 * A + 1, id),
			ping(A, Number(`1${id}`)),
			"whose msg_originator and msg_id concatenate to the same digits",
		),
		...newAfter(ping(A, B), ping(B, A), "with msg_originator and msg_id swapped"),
		...newAfter(prime({ msg_id: id + 1, data: LARGE }), prime(), "from the same node with a higher msg_id"),
		...newAfter(prime(), prime({ msg_id: id + 1 }), "with the same data"),
		...newAfterAll(history, prime(), `${history.length} others`),
		simplest("not-back", prime({ msg_originator: YOU, ttl: 1 }), { largest: { exponent: USUAL, finder: YOU } }),
	];
}

const STALE = simplest("evict", "evict_stale_peers", { silences: [3, 60, 3] });
const HARD_MODE: readonly Case[] = [
	simplest("ping", "send_pings_to_everyone"),
	simplest("ping", "send_pings_to_everyone", { id: B, peers: [YOU, A], silences: [0, 9] }),
	STALE,
	unlike(STALE, "for one stale peer, but not for several", { silences: [45, 60, 50] }),
	unlike(STALE, "after 60 s of silence, but not after 10.5 s", { silences: [3, 10.5, 3] }),
	unlike(STALE, "after 3 s of silence, but not after 9.5 s", { rule: "keep", silences: [3, 60, 9.5] }),
];

/**
 * Returns the cases for a file. A file that mentions one of the cases' nodes probably calls its own function to try it
 * out, and then remembers those messages when it loads. Its cases get msg_ids above the numbers in the file, so that
 * they are new, as the messages of a real node would be.
 */
export function casesFor(source: Code): Case[] {
	const numbers = (withoutComments(source).match(/\b\d{1,9}\b/g) ?? []).map(Number);
	const mentionsNode = numbers.some((number) => number >= YOU && number <= STRANGER);
	const highest = numbers.reduce((a, b) => Math.max(a, b), 0);
	const id = USUAL_ID + (mentionsNode ? 1_000 * Math.ceil((highest + 1) / 1_000) : 0);
	return [...firstMessages(id), ...laterMessages(id), ...HARD_MODE];
}

/**
 * Returns the control for a case with a message: the same message is plainly new, and the node's largest prime has this
 * exponent.
 */
export function controlOf({ rule, input, id }: Case, exponent: number): Case {
	const message = input as Message;
	const isOwn = message.msg_originator === id;
	return simplest(rule, isOwn ? { ...message, msg_originator: STRANGER } : message, knowing(exponent));
}

/** Replaces the PINGs of a case with PRIMEs that have the same originators and ids. The last prime is the largest. */
export function asPrimes({ rule, input, earlier }: Case): Case {
	const convert = ({ msg_originator, msg_id }: Message, data: number): Message =>
		primeWith(msg_id, { msg_originator, msg_forwarder: C, data });
	return simplest(rule, convert(input as Message, USUAL), {
		earlier: earlier.map((message) => convert(message, SMALL)),
	});
}

export function isDuplicate(message: Message, { earlier }: Pick<Case, "earlier">): boolean {
	return earlier.some((other) => other.msg_originator === message.msg_originator && other.msg_id === message.msg_id);
}

/**
 * Describes for the student the relevant state of the node in this test case, such as its peers; "" if none matters.
 */
export function situationOf(testCase: Case): string {
	const { input, earlier, id, peers, silences, largest } = testCase;
	if (input === "send_pings_to_everyone") return `Its peers are ${namesOf(peers)}`;
	if (input === "evict_stale_peers") {
		return `Silent: ${peers.map((peer, index) => `${nameOf(peer)} for ${silences[index]!} s`).join(", ")}`;
	}

	const previous = earlier.at(-1);
	if (isDuplicate(input, testCase)) return "It has received this message before";
	if (previous !== undefined) {
		return `It is new: the message before it had msg_originator ${previous.msg_originator} and msg_id ${previous.msg_id}`;
	}
	if (input.msg_originator === id) return `${nameOf(id)} found this prime and announced it to all its peers`;

	return input.msg_type === "PRIME" ? `Its largest prime is ${largest.exponent}; its peers are ${namesOf(peers)}` : "";
}
