// The checks of levels 1 to 7 of the judge, the conformance test for nodes that users write in the course
// (docs/course). Each has a public id, a level, the rule that it tests, and the section of docs/protocol/base.md that
// explains the rule. The checks are grouped into trials (test scenarios), which are implemented in levels/. The group
// "always" applies to every trial, and is implemented in judge.ts.

/**
 * The chapters of the course that these checks cover, in order. Each is one level, except that level 5 has two parts;
 * --level 5 includes both.
 */
export const PARTS = ["1", "2", "3", "4", "5a", "5b", "6", "7"] as const;
export type Part = (typeof PARTS)[number];

export const PART_TITLES: Readonly<Record<Part, string>> = {
	"1": "answers PING",
	"2": "reads messages from the byte stream, and survives invalid input",
	"3": "connects to its peers, pings them and evicts silent ones",
	"4": "gossips: forwards each message once, unchanged, and never to its sender",
	"5a": "learns new peers, and reconnects to lost ones",
	"5b": "handles duplicate links, links to itself and restarts",
	"6": "finds primes, and verifies other nodes' claims",
	"7": "keeps running when a claim takes too long to test",
};

export interface Check {
	readonly level: number;
	readonly part: Part;
	/** The section of docs/protocol/base.md that explains the rule. */
	readonly section: number;
	/** The rule, as the report shows it. */
	readonly sentence: string;
}

/**
 * The checks, grouped by trial. A trial is a test scenario: the function of the same name in levels/, which runs
 * against one copy of the node. The checks under "always" apply to all trials.
 */
export const TRIALS = {
	answering: checksOf("1", {
		pong: [3, "A PING is answered with a PONG on the same link."],
		"pong-fields": [
			2,
			"A PONG has ttl 0 and data null; its forwarder and originator are both the node's own id (its port).",
		],
		"pong-each": [3, "Each new PING is answered, on every link."],
		"closed-link": [4, "The node keeps running when a link closes without a message."],
	}),
	always: checksOf("2", {
		lines: [2, "Every line that the node sends is one JSON object in UTF-8 with all six fields in range."],
		"own-id": [2, "msg_forwarder of every message that the node sends is its own id."],
		counter: [2, "Each message that the node creates has a larger msg_id than the one before."],
	}),
	framing: checksOf("2", {
		"two-in-one": [1, "Two lines that arrive in one packet count as two messages."],
		"half-line": [1, "A line may arrive in pieces, split anywhere, even within a character."],
		"carriage-return": [1, "A \\r before the \\n is accepted."],
		"long-line": [
			1,
			"A line may be up to 4,096 bytes long at first, and 65,536 after the sender's first valid message.",
		],
		nesting: [1, "JSON may be nested 16 levels deep."],
		"last-field": [1, "If two fields have the same name, the last one counts."],
		"unknown-fields": [2, "Unknown fields are ignored."],
		"unknown-type": [
			2,
			"A message with an unknown msg_type is ignored, even if it has only a msg_forwarder, and the link stays open.",
		],
		"not-json": [9, "A line that is not JSON does not crash the node."],
		"not-an-object": [9, "JSON that is not an object does not crash the node."],
		"too-deep": [9, "JSON that is nested thousands of levels deep does not crash the node."],
		"endless-line": [1, "A line longer than 65,536 bytes does not stop the node."],
		"invalid-utf8": [1, "Invalid UTF-8 is rejected, not replaced."],
		"missing-field": [2, "A line that lacks one of the six fields has no effect."],
		"wrong-field": [
			2,
			"A line with a field of the wrong type or out of range has no effect, and does not crash the node.",
		],
		"others-unharmed": [9, "One peer's violations do not affect other peers' links."],
	}),
	pinging: checksOf("3", {
		dials: [8, "The node connects to its configured peers."],
		greets: [4, "The node that opens a link sends the first message, a PING."],
		"pings-in-time": [3, "Each peer receives a PING every 5 s."],
		"pings-who-dialled": [3, "A node that connects and sends a message becomes a peer, and is pinged over that link."],
		"pong-nothing": [3, "A PONG is not answered."],
		binds: [4, "The first message binds the link to its forwarder: later messages with another forwarder are ignored."],
	}),
	evicting: checksOf("3", {
		"not-too-soon": [3, "A peer is not evicted before 10 s of silence."],
		evicts: [3, "A peer that is silent for more than 10 s is evicted and no longer pinged."],
		"closes-silent": [3, "A link that is silent for more than 10 s is closed."],
		"closes-mute": [4, "A link on which nothing valid arrives within 10 s is closed."],
		"unknown-counts": [2, "A message with an unknown msg_type shows that its forwarder is alive."],
		"duplicate-counts": [3, "A duplicate shows that its forwarder is alive."],
	}),
	gossiping: checksOf("4", {
		forwards: [3, "A PRIME with ttl > 0 is forwarded to every other peer."],
		"forward-ttl": [3, "A PRIME is forwarded with ttl - 1."],
		"forward-forwarder": [3, "A PRIME is forwarded with the node's own id as msg_forwarder."],
		"forward-id": [3, "A PRIME is forwarded with its msg_id unchanged."],
		"forward-originator": [3, "A PRIME is forwarded with its msg_originator unchanged."],
		"forward-fields": [2, "Unknown fields are not forwarded."],
		"forward-address": [3, "msg_originator_addr is forwarded unchanged."],
		"forward-large-id": [2, "A msg_id up to 2^53 - 1 is forwarded exactly."],
		"forward-smaller": [3, "A PRIME is forwarded even if it is not the largest."],
		"not-back": [3, "A PRIME is never forwarded to the peer that sent it."],
		"not-to-originator": [3, "A PRIME is never forwarded to its originator."],
		"ttl-one": [3, "A PRIME with ttl 1 is forwarded with ttl 0."],
		"ttl-zero": [3, "A PRIME with ttl 0 is not forwarded."],
		once: [3, "A duplicate, with the same msg_originator and msg_id as an earlier PRIME, is not forwarded."],
		"once-from-others": [3, "A duplicate that arrives from another peer is not forwarded either."],
		"same-id": [3, "Messages from different originators are not duplicates, even with the same msg_id."],
		"ping-once": [3, "A duplicate of a PING is not answered."],
		"own-back": [3, "The node's own message is ignored when it comes back."],
	}),
	handingOver: checksOf("4", {
		"hands-over": [6, "After the first message on a new link, the node sends the PRIME of its largest prime."],
		"hand-over-original": [6, "That PRIME is the original message, with the node as msg_forwarder and ttl 0."],
		credit: [3, "The originator, never the forwarder, is credited with the largest prime."],
		"hand-over-originator": [
			6,
			"Even the originator receives its own prime, since it may have restarted and forgotten it.",
		],
		"hand-over-known": [6, "The largest prime is not sent to a peer whose first message was that same PRIME."],
	}),
	learning: checksOf("5a", {
		learns: [
			3,
			"The originator of a PRIME becomes a peer: the node connects to it on this machine, using its id as the port.",
		],
		"learned-pinged": [4, "A peer learned from a PRIME is sent a PING immediately, and then regularly."],
		"learns-address": [8, "The node connects to an originator at its msg_originator_addr, if it has one."],
	}),
	returning: {
		...checksOf("5a", {
			redials: [8, "The node reconnects to a configured peer that closed its link."],
			heals: [8, "The node reconnects to a configured peer that was down for a long time."],
			"evicted-returns": [3, "A peer that comes back after eviction is accepted again."],
		}),
		...checksOf("5b", {
			"restart-pong": [5, "A restarted peer may count from 0 again: its first PING is answered."],
			"restart-gossip": [5, "A PRIME from a restarted peer is forwarded, even if its msg_id was used before."],
		}),
	},
	meetingItself: checksOf("5b", {
		"itself-configured": [4, "A node that has its own address among its peers keeps running."],
		"itself-dialled": [
			4,
			"If the node dials a peer that has the node's own id, it closes the link and forgets the address.",
		],
		"itself-accepted": [
			4,
			"If a peer with the node's own id connects, the node answers with a PONG and closes the link.",
		],
	}),
	linking: checksOf("5b", {
		"simultaneous-lower": [
			4,
			"If two nodes dial each other, the lower id closes the peer's link after a message on its own link.",
		],
		"simultaneous-higher": [
			4,
			"If two nodes dial each other, the higher id closes neither link, and sends on the peer's link.",
		],
		"dialled-twice": [4, "If a peer opens two links and the earlier one is silent, the node uses the later one."],
		"third-link": [4, "If two nodes have three links, one of them is closed."],
		"link-silent": [
			4,
			"A silent link is closed after 10 s, even if that peer's messages still arrive over other links.",
		],
	}),
	restarting: checksOf("5b", {
		"own-restart": [
			5,
			"After a restart, the node begins each link with a message of its own, and connects to its peers.",
		],
	}),
	catchingUp: checksOf("5a", {
		"catch-up": [6, "Every 30 s, the node sends its largest prime to a peer that has not announced it."],
	}),
	finding: checksOf("6", {
		"finds-first": [3, "The search begins above 2: the first prime found is 2^3 - 1."],
		"find-fields": [3, "A new prime is announced by a PRIME with ttl 2, with the node as forwarder and originator."],
		"find-to-all": [3, "A new prime is announced to all peers."],
		"finds-next": [3, "Every 10 s, the node searches for the next Mersenne prime above the largest one known."],
		"finds-above": [3, "The search continues above the largest prime that others have found."],
	}),
	verifying: checksOf("6", {
		"false-dropped": [7, "A PRIME whose number has a small factor is dropped, and not forwarded."],
		"true-claim": [7, "A claimed prime is accepted as the largest once the node's own test confirms it."],
		"false-claim": [7, "A false claim that only a full test can refute is never accepted as the largest."],
		"lowest-credited": [
			3,
			"If several nodes found the same prime, the lowest id is credited, whichever message arrived first.",
		],
		unmoved: [7, "A false claim does not change where the node searches."],
	}),
	stayingResponsive: checksOf("7", {
		"long-claim": [7, "A claim that takes too long to test is forwarded, and the node keeps answering."],
	}),
};

/** The union of the ids in all trials: "pong" | "pong-fields" | ... */
export type CheckId = { [Name in keyof typeof TRIALS]: keyof (typeof TRIALS)[Name] }[keyof typeof TRIALS];

export const CHECKS: Readonly<Record<CheckId, Check>> = Object.assign({}, ...Object.values(TRIALS));
export const CHECK_IDS = Object.keys(CHECKS) as readonly CheckId[];

/** Returns the checks of this part and of all earlier ones. */
export function checksUpTo(part: Part): CheckId[] {
	return CHECK_IDS.filter((id) => PARTS.indexOf(CHECKS[id].part) <= PARTS.indexOf(part));
}

/** Some rules of the protocol that are not tested, with the reason. */
export const UNTESTED_RULES: readonly (readonly [section: number, sentence: string, why: string])[] = [
	[
		3,
		"Each routine starts after a random delay of up to 2 s.",
		"the judge cannot see when a process started its timers",
	],
	[
		3,
		"Peers that are silent for over 10 s are removed from the peer list.",
		'the list is not visible; the check "evicts" tests the effect',
	],
	[
		4,
		"When a link closes, its node remains a peer.",
		"the list is not visible, and the node reconnects to a configured peer in any case",
	],
	[
		5,
		"After a restart, ids are larger than all earlier ones.",
		"specific to gimps-node; a counter from 0 works as well",
	],
	[6, "Each side introduces itself and its peers with PRIMEs for the exponent 2.", "specific to gimps-node"],
];

function checksOf<Id extends string>(
	part: Part,
	rows: Record<Id, [section: number, sentence: string]>,
): Readonly<Record<Id, Check>> {
	const level = Number.parseInt(part);
	const checks = Object.entries<[number, string]>(rows).map(([id, [section, sentence]]) => [
		id,
		{ level, part, section, sentence },
	]);
	return Object.fromEntries(checks);
}
