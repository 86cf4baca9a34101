// The test cases for the rules of the exercise (rules.ts). Each calls the student's file with a few
// messages, and says what one call should have done. Since a case differs from the one before it in
// a single respect, its failure reveals the cause. check-rules.ts runs them.
import type { Message } from "../../protocol/respond.ts";
import type { Language } from "./languages.ts";
import type { ModelNode } from "./model-node.ts";
import type { Routine, RuleId } from "./rules.ts";
import { FIRST_ID } from "./trace.ts";
import { nameOf, namesOf } from "./words.ts";

export type Case = (bench: Bench) => void;

/**
 * What a case works with. `situation` is a sentence that tells the student what led to the call.
 */
export interface Bench {
	readonly node: ModelNode;
	readonly receive: (message: Message, situation?: string) => Outcome;
	readonly run: (routine: Routine, situation: string) => Outcome;
	/** Further calls are made at another node. */
	readonly switchTo: (id: number, peers: readonly number[]) => void;
	/** Ends the case if the condition is false. `should` completes "The latest call should ...". */
	readonly expect: (condition: boolean, should: string, cause: string | Readonly<Record<Language, string>>) => void;
}

/** What one call did. */
export interface Outcome {
	readonly alive: readonly number[];
	readonly isRemembered: boolean;
	readonly sent: readonly Message[];
	/** A peer that gets two messages is listed twice. */
	readonly recipients: readonly number[];
	readonly evicted: readonly number[];
}

/** The node under test, its three peers, and a node that it does not know. */
export const YOU = FIRST_ID;
const A = FIRST_ID + 1;
const B = FIRST_ID + 2;
const C = FIRST_ID + 3;
const STRANGER = FIRST_ID + 4;
export const PEERS = [A, B, C];
const [you, a, b, c, stranger] = [YOU, A, B, C, STRANGER].map(nameOf);

const probe = (msg_type: "PING" | "PONG", from: number, msg_id = 7): Message => ({
	msg_type,
	msg_id,
	msg_forwarder: from,
	msg_originator: from,
	ttl: 0,
	data: null,
});
/** By default A forwards the find of a stranger. */
const prime = (fields: Partial<Omit<Message, "msg_type" | "data"> & { data: number }> = {}): Message => ({
	msg_type: "PRIME",
	msg_id: 7,
	msg_forwarder: A,
	msg_originator: STRANGER,
	ttl: 2,
	data: 31,
	...fields,
});

const reaches = ({ recipients }: Outcome, ...peers: number[]): boolean =>
	peers.every((peer) => recipients.includes(peer));

const marksSender =
	(message: Message, cause: string): Case =>
	({ receive, expect }) => {
		const { alive } = receive(message);
		const should = `mark ${nameOf(message.msg_forwarder)} as alive`;
		expect(
			alive.includes(message.msg_forwarder) || alive.length === 0,
			should,
			"The sender is msg_forwarder, not msg_originator.",
		);
		expect(alive.length > 0, should, cause);
	};

/** Checks a message that the node creates itself. */
function expectOwnProbe({ expect }: Bench, { ttl, msg_type, msg_forwarder, msg_originator }: Message): void {
	expect(ttl === 0, `give the ${msg_type} ttl 0`, `A ${msg_type} is never forwarded.`);
	const cause = {
		js: `It has msg_forwarder ${nameOf(msg_forwarder)} and msg_originator ${nameOf(msg_originator)}. Both must be state.id.`,
		py: "It is not a forwarded message: the last argument of send_message_to must be False.",
	};
	expect(msg_forwarder === YOU && msg_originator === YOU, `send the ${msg_type} in the name of ${you}`, cause);
}

const REMEMBERS_FIRST = "If you remember a message before you check for it, every message looks like a duplicate.";
const BY_BOTH = {
	js: "A message is identified by msg_originator and msg_id together, as state.hasSeen(message) does it.",
	py: "A message is identified by the pair (msg_originator, msg_id).",
};
const byBoth = (cause: string) => ({ js: `${cause} ${BY_BOTH.js}`, py: `${cause} ${BY_BOTH.py}` });
const FORWARD = `forward it to ${b} and ${c}`;

export const CASES: Readonly<Record<RuleId, readonly Case[]>> = {
	alive: [
		marksSender(probe("PING", A), ""),
		marksSender(probe("PONG", A), "Do this for every type of message, before anything returns."),
		marksSender(prime(), "Do this for every type of message, before anything returns."),
		marksSender(probe("PING", STRANGER), "Do this also for a sender that is not a peer yet."),
	],

	pong: [
		(bench) => {
			const { sent, recipients, isRemembered } = bench.receive(probe("PING", A));
			const should = `send a PONG to ${a}`;
			bench.expect(sent.length > 0, should, isRemembered ? `It sent nothing. ${REMEMBERS_FIRST}` : "");
			bench.expect(
				sent.every(({ msg_type }) => msg_type === "PONG"),
				should,
				"The msg_type of the answer must be PONG.",
			);
			bench.expect(
				recipients.join() === String(A),
				`${should}, and to nobody else`,
				"The node that asked is msg_forwarder.",
			);
			expectOwnProbe(bench, sent[0]!);
		},
		({ receive, expect }) => {
			const { sent } = receive(probe("PONG", A));
			expect(
				sent.length === 0,
				"send nothing",
				"Only a PING is answered. Otherwise two nodes would answer each other forever.",
			);
		},
	],

	accept: [
		({ node, receive, expect }) => {
			const { isRemembered } = receive(prime(), "Its largest prime is 2");
			const should = `accept 31 as found by ${stranger}`;
			expect(node.largest.exponent !== 2, should, isRemembered ? REMEMBERS_FIRST : "");
			expect(node.largest.exponent === 31, should, "The largest prime is stored as its exponent, which is in data.");
			expect(
				node.largest.finder !== A,
				should,
				`It credits the forwarder. ${a} only passed the prime on: the finder is msg_originator.`,
			);
			expect(node.largest.finder === STRANGER, should, "The finder is msg_originator. Store it with the prime.");
		},
		({ node, receive, expect }) => {
			receive(prime({ ttl: 0 }), "Its largest prime is 2");
			expect(
				node.largest.exponent === 31,
				`accept 31 as found by ${stranger}`,
				"The ttl only decides whether a PRIME is forwarded.",
			);
		},
		...[61, 31].map((exponent): Case => ({ node, receive, expect }) => {
			node.largest = { exponent, finder: B };
			receive(prime(), `Its largest prime is ${exponent}, found by ${b}`);
			const cause = {
				js: "Accept a prime only if message.data > state.biggest_prime.",
				py: 'Accept a prime only if data > STATE["biggest_prime"].',
			};
			expect(
				node.largest.exponent === exponent && node.largest.finder === B,
				`keep ${exponent}, and the credit for ${b}`,
				cause,
			);
		}),
	],

	learn: (
		[
			[2, 2, "The finder is msg_originator. A node that you mark as alive joins your peers."],
			[61, 2, "Do this for every PRIME, not only for a larger one."],
			[2, 0, "Do this for every PRIME, also for one with ttl 0."],
		] as const
	).map(([exponent, ttl, cause]): Case => ({ node, receive, expect }) => {
		node.largest = { exponent, finder: B };
		const { alive } = receive(prime({ ttl }), `Its largest prime is ${exponent}`);
		expect(alive.includes(STRANGER), `mark the finder, ${stranger}, as alive`, cause);
	}),

	forward: [
		({ receive, expect }) => {
			const outcome = receive(prime(), `Its peers are ${namesOf(PEERS)}`);
			expect(reaches(outcome, B, C), FORWARD, outcome.sent.length > 0 ? "Each of the other peers needs a copy." : "");
			expect(
				outcome.sent.every(({ msg_type }) => msg_type === "PRIME"),
				FORWARD,
				"The msg_type of a copy is PRIME.",
			);
			expect(
				new Set(outcome.recipients).size === outcome.recipients.length,
				`${FORWARD}, once`,
				"One copy for each peer is enough.",
			);
		},
		({ node, receive, expect }) => {
			node.largest = { exponent: 61, finder: B };
			const outcome = receive(prime(), "Its largest prime is 61");
			expect(
				reaches(outcome, B, C),
				FORWARD,
				"Forward every new PRIME, not only a larger one: others may not have it yet.",
			);
		},
	],

	ttl: [
		...[2, 1].map((ttl): Case => ({ receive, expect }) => {
			const outcome = receive(prime({ ttl }));
			const should = `${FORWARD} with ttl ${ttl - 1}`;
			expect(
				reaches(outcome, B, C),
				should,
				"Forward whenever the ttl that came in is above 0, even if the copy then has ttl 0.",
			);
			expect(
				!outcome.sent.some((copy) => copy.ttl === ttl),
				should,
				"It does not lower the ttl, so nothing limits how far a copy travels.",
			);
			expect(
				outcome.sent.every((copy) => copy.ttl === ttl - 1),
				should,
				"Lower the ttl by exactly 1, once for all copies.",
			);
		}),
		({ receive, expect }) => {
			expect(receive(prime({ ttl: 0 })).sent.length === 0, "send nothing", "Forward only if the ttl is above 0.");
		},
	],

	copy: [
		({ node, receive, expect }) => {
			node.largest = { exponent: 61, finder: B };
			for (const { msg_id, msg_forwarder, msg_originator, data } of receive(prime(), "Its largest prime is 61").sent) {
				const takesCredit = `The copy names ${nameOf(msg_originator)} as the finder.`;
				expect(msg_originator === STRANGER, `keep ${stranger} as msg_originator`, {
					js: takesCredit,
					py: `${takesCredit} Put msg_originator into the copy, and make the last argument of send_message_to True.`,
				});
				expect(data === 31, "keep data 31", `The copy has data ${data}. Forward the prime that came in.`);
				expect(
					msg_id === 7,
					"keep msg_id 7",
					`The copy has msg_id ${msg_id}, so other nodes cannot recognise it as a duplicate.`,
				);
				expect(
					msg_forwarder === YOU,
					`name ${you} as msg_forwarder`,
					`The copy names ${nameOf(msg_forwarder)}. Set it to state.id.`,
				);
			}
		},
	],

	duplicate: [
		({ receive, expect }) => {
			const { isRemembered } = receive(prime());
			const { sent, alive } = receive(prime(), "It is the same message for the second time");
			const should = `mark ${a} as alive, and send nothing`;
			const forgets = "It does not notice duplicates. Remember each message, and stop if you have seen it before.";
			const ignoresMemory =
				"It remembers the message, but does not notice the duplicate. Check for exactly what you stored, and return.";
			expect(sent.length === 0, should, isRemembered ? ignoresMemory : forgets);
			expect(
				alive.includes(A),
				should,
				"It marks the sender as alive only after the check for duplicates. Mark it before that check.",
			);
		},
		({ receive, expect }) => {
			receive(prime());
			const { sent } = receive(
				prime({ msg_forwarder: B, ttl: 1 }),
				`It gets this message for the second time: ${a} sent it first`,
			);
			expect(
				sent.length === 0,
				`mark ${b} as alive, and send nothing`,
				byBoth("Copies differ in msg_forwarder and ttl."),
			);
		},
		({ receive, expect }) => {
			receive(probe("PING", A));
			const { sent } = receive(probe("PING", A), "It is the same message for the second time");
			expect(
				sent.length === 0,
				`mark ${a} as alive, and send nothing`,
				"Check for duplicates with every type of message.",
			);
		},
		({ receive, expect }) => {
			receive(probe("PING", A));
			const outcome = receive(probe("PING", B), `The PING before it was from ${a}, also with msg_id 7`);
			expect(
				reaches(outcome, B),
				`send a PONG to ${b}`,
				byBoth("It recognises duplicates by msg_id alone, but every node counts for itself."),
			);
		},
		({ receive, expect }) => {
			receive(probe("PING", A));
			const outcome = receive(probe("PING", A, 8), `The PING before it was from ${a} too, with msg_id 7`);
			expect(
				reaches(outcome, A),
				`send a PONG to ${a}`,
				byBoth("It takes a new message of the same node for a duplicate."),
			);
		},
		({ receive, expect }) => {
			receive(prime({ msg_id: 8, data: 61 }));
			const outcome = receive(prime(), `A later PRIME of ${stranger}, with msg_id 8, arrived before it`);
			expect(
				reaches(outcome, B, C),
				FORWARD,
				"Messages can overtake each other, so remember all that you have seen, not only the latest.",
			);
		},
		({ receive, expect, switchTo }) => {
			receive(prime());
			switchTo(B, [A, C]);
			const outcome = receive(prime(), `It is new to ${b}; only ${you} has seen it`);
			expect(reaches(outcome, C), `forward it to ${c}`, {
				js: "All nodes on this page share a Set, or any variable, outside the function. Use state.hasSeen, or keep yours in state.memory.",
				py: "All nodes on this page share what you store in an imported module. Use RECEIVED_MESSAGES.",
			});
		},
	],

	"not-back": [
		({ receive, expect }) => {
			const { recipients } = receive(prime({ msg_originator: B }), `Its peers are ${namesOf(PEERS)}`);
			const should = `forward it to ${c} only`;
			expect(
				!recipients.includes(A),
				should,
				`${a} sent it and ${b} found it. Skip the peers msg_forwarder and msg_originator.`,
			);
			expect(!recipients.includes(B), should, `${b} found it. Skip the peer msg_originator too.`);
		},
		({ receive, expect }) => {
			const { recipients } = receive(prime(), `Its peers are ${namesOf(PEERS)}`);
			expect(
				!recipients.includes(STRANGER),
				`${FORWARD} only`,
				`${stranger} found it. Skip the peer msg_originator too.`,
			);
		},
		({ node, receive, expect }) => {
			node.largest = { exponent: 31, finder: YOU };
			const { sent } = receive(
				prime({ msg_originator: YOU, ttl: 1 }),
				`${you} found this prime, and has told all its peers`,
			);
			expect(sent.length === 0, "send nothing", {
				js: "Treat a message as a duplicate if its msg_originator is state.id.",
				py: "Treat a message as a duplicate if its msg_originator is MY_PORT.",
			});
		},
	],

	ping: [
		(bench) => {
			const { sent, recipients } = bench.run("send_pings_to_everyone", `Its peers are ${namesOf(PEERS)}`);
			const should = `send one PING each to ${namesOf(PEERS)}`;
			bench.expect(sent.length > 0, should, {
				js: 'Create a message "ping" with all six fields, and return [{ do: "send", to: state.peers, message: ping }].',
				py: 'For each peer in STATE["peers"], call send_message_to(peer, {"msg_type": PING, "ttl": 0, "data": None}, False).',
			});
			bench.expect(
				recipients.toSorted((x, y) => x - y).join() === PEERS.join(),
				should,
				"Each peer needs exactly one.",
			);
			for (const message of sent) {
				bench.expect(message.msg_type === "PING", should, "The msg_type must be PING.");
				expectOwnProbe(bench, message);
			}
		},
	],

	evict: [
		(bench) => {
			const { evicted } = evictAfterSilence(bench, [3, 60, 45]);
			bench.expect(evicted.includes(B) || evicted.includes(C), `evict ${b} and ${c}`, {
				js: 'Return { do: "evict", peer } for each peer with state.now - state.last_heard[peer] > 10. The times are in seconds.',
				py: 'Delete each peer with time.time() - STATE["peers"][peer] > 10 from STATE["peers"]. The times are in seconds.',
			});
			bench.expect(
				evicted.includes(B) && evicted.includes(C),
				`evict ${b} and ${c}`,
				"Several peers can be stale at once.",
			);
		},
		(bench) =>
			bench.expect(
				evictAfterSilence(bench, [3, 10.5, 1]).evicted.includes(B),
				`evict ${b}`,
				"The limit is 10 seconds.",
			),
	],

	keep: [
		(bench) => {
			const { evicted } = evictAfterSilence(bench, [3, 60, 9.5]);
			bench.expect(
				!evicted.includes(A) && !evicted.includes(C),
				`evict only ${b}`,
				"A peer may be silent for up to 10 seconds.",
			);
		},
	],
};

function evictAfterSilence({ node, run }: Bench, seconds: readonly number[]): Outcome {
	for (const [index, peer] of PEERS.entries()) node.lastHeard[peer]! -= seconds[index]!;
	return run(
		"evict_stale_peers",
		`${a} has been silent for ${seconds[0]!} s, ${b} for ${seconds[1]!} s and ${c} for ${seconds[2]!} s`,
	);
}
