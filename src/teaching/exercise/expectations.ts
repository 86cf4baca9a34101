// Compares the actions that one call of the student's code returned with what the exercise's rules (rules.ts) require.
// check-rules.ts uses it for each test case (cases.ts). Each mismatch becomes a Violation, which says what should have
// happened and reminds the student of the protocol, but never guesses at the cause.
import type { Message, Prime } from "../../protocol/respond.ts";
import { type Case, isDuplicate } from "./cases.ts";
import { explainError } from "./errors.ts";
import type { CallRecord } from "./program.ts";
import type { RuleId } from "./rules.ts";
import { nameOf, namesOf } from "./words.ts";

export interface Violation {
	readonly rule: RuleId;
	/** The expected behaviour, in words that complete "It should ...". */
	readonly should: string;
	/** A reminder of what the protocol requires. It is shown as the first and least revealing hint. */
	readonly reminder: string;
}

type Violations = Generator<Violation>;
type Effects = ReturnType<typeof effectsOf>;

const STALE_AFTER_SECONDS = 10;
const IDENTITY = "Two messages are duplicates if and only if both msg_originator and msg_id match.";
const COPY_REMINDER =
	"The msg_forwarder of a copy is your node. Its msg_originator, msg_id and data must not change, or other nodes cannot recognise it.";

const broken = (rule: RuleId, should: string, reminder: string): Violation => ({ rule, should, reminder });

export function violationsOf(testCase: Case, actions: CallRecord["actions"]): Violation[] {
	const { input } = testCase;
	const effects = effectsOf(actions);
	if (input === "send_pings_to_everyone") return [...checkPings(testCase, effects)];
	if (input === "evict_stale_peers") return [...checkEvictions(testCase, effects)];
	if (input.msg_originator === testCase.id) {
		return [
			...checkIgnored(
				"not-back",
				input,
				effects,
				"A message whose msg_originator is the node itself counts as a duplicate.",
			),
		];
	}

	if (isDuplicate(input, testCase)) {
		return [
			...checkIgnored(
				"duplicate",
				input,
				effects,
				`A node remembers every new message, and stops processing one that it has already seen. ${IDENTITY}`,
			),
			...checkPrimeKept(testCase, effects),
		];
	}
	if (testCase.earlier.length === 0) return [...checkNew(input, testCase, effects)];
	if (effects.sent.length > 0) return [];

	const should = input.msg_type === "PING" ? `send a PONG to ${nameOf(input.msg_forwarder)}` : "forward it";
	return [broken("duplicate", `${should}, since it is not a duplicate`, IDENTITY)];
}

/**
 * Turns the mistakes recorded during a Python call (a wrong msg_id or timestamp, or a removed peer) into rule
 * violations. `now` is in seconds.
 */
export function violationsOfValues({ message, wrongValues }: CallRecord, now: number): Violation[] {
	return wrongValues.flatMap((wrong) => {
		// A key of the student's own may be a misspelling, but breaks no rule by itself.
		if (wrong.kind === "key") return [];
		if (wrong.kind === "msg_id") {
			return broken("copy", `give the copy msg_id ${message!.msg_id}, not ${wrong.value}`, COPY_REMINDER);
		}
		if (wrong.kind === "removed") {
			const reminder =
				"A message changes only the entries of its forwarder and originator. All other peers are unaffected.";
			return broken("alive", `keep ${nameOf(wrong.peer)} as a peer`, reminder);
		}
		return broken(
			wrong.peer === message!.msg_forwarder ? "alive" : "learn",
			`store the current time in seconds, ${now}, for ${nameOf(wrong.peer)}, not ${wrong.value}`,
			`A peer is evicted once time.time() is more than ${STALE_AFTER_SECONDS} seconds past its stored timestamp.`,
		);
	});
}

/** Charges each action that a node would refuse to its rule, unless one of the `found` violations accounts for it. */
export function violationsOfRefused(testCase: Case, call: CallRecord, found: readonly Violation[]): Violation[] {
	const { input, earlier } = testCase;
	const isAccountedFor = found.some(({ rule }) => rule !== "not-back");

	return call.refused.flatMap(({ kind, reason }) => {
		const reminder = explainError(reason) || "The node refuses an action with an invalid value.";
		if (typeof input === "string") {
			return broken(input === "evict_stale_peers" ? "evict" : "ping", "send only valid messages", reminder);
		}
		if (kind === "hear") return violationsOfMark(input, effectsOf(call.actions));
		if (kind === "believe") return broken("accept", "accept only the valid prime of a PRIME", reminder);

		const rule = ruleAgainstSending(input, testCase);
		if (rule !== null) return broken(rule, "send nothing", reminder);
		if (input.msg_type === "PING") return broken("pong", "send a valid message", reminder);

		// violationsOf() has compared every field of the first PRIME's copies. If no copy is due, other cases show the mistake.
		const isCopyDue = testCase.peers.some((peer) => peer !== input.msg_forwarder);
		return isAccountedFor || earlier.length > 0 || !isCopyDue
			? []
			: broken("forward", "send only valid copies", reminder);
	});
}

/** Reports that the code has marked a node as alive which is neither the sender nor the finder. */
function violationsOfMark({ msg_type, msg_forwarder, msg_originator }: Message, { alive }: Effects): Violation[] {
	// With a single wrong mark, the code may have meant to mark the finder, which is another rule.
	const hasMarkedFinder = msg_originator !== msg_forwarder && alive.includes(msg_originator);
	const others = new Set(alive.filter((peer) => peer !== msg_forwarder));
	if (msg_type === "PRIME" && !hasMarkedFinder && others.size <= 1) return [];

	const should = `mark only ${namesOf([...new Set([msg_forwarder, msg_originator])])} as alive`;
	return [broken("alive", should, "A message says nothing about other nodes. A dead one would never be evicted.")];
}

/** The rule that forbids any send in response to this message; null if a send is expected. */
function ruleAgainstSending(message: Message, testCase: Case): RuleId | null {
	if (message.msg_originator === testCase.id) return "not-back";
	if (isDuplicate(message, testCase)) return "duplicate";
	if (message.msg_type === "PONG") return "pong";
	return message.msg_type === "PRIME" && message.ttl === 0 ? "ttl" : null;
}

export function effectsOf(actions: CallRecord["actions"]) {
	return {
		alive: actions.flatMap((action) => (action.do === "hear" ? action.peer : [])),
		accepted: actions.findLast((action) => action.do === "believe"),
		/** The messages sent, with one entry per recipient. */
		sent: actions.flatMap((action) => (action.do === "send" ? action.to.map((to) => ({ ...action.message, to })) : [])),
		evicted: actions.flatMap((action) => (action.do === "evict" ? action.peer : [])),
	};
}

function* checkNew(message: Message, testCase: Case, effects: Effects): Violations {
	const { msg_forwarder: sender } = message;
	if (!effects.alive.includes(sender)) {
		yield broken(
			"alive",
			`mark ${nameOf(sender)} as alive`,
			"Every message, of any type, shows that its sender is alive. The sender is msg_forwarder.",
		);
	}

	if (message.msg_type === "PRIME") {
		yield* checkFind(message, testCase, effects);
		yield* checkForwarding(message, testCase, effects);
	} else if (message.msg_type === "PING") {
		yield* checkOwnMessages("PONG", [sender], testCase, effects);
	} else if (effects.sent.length > 0) {
		yield broken(
			"pong",
			"send nothing",
			"Only a PING is answered. Otherwise two nodes would answer each other forever.",
		);
	}
}

/** Checks that each of `recipients`, and no other node, gets exactly one PING or PONG that this node originated. */
function* checkOwnMessages(
	type: "PING" | "PONG",
	recipients: readonly number[],
	{ id }: Case,
	{ sent }: Effects,
): Violations {
	const rule = type === "PING" ? "ping" : "pong";
	const should = `send a ${type} to ${namesOf(recipients)}`;
	const reminder = {
		PING: "A node that sends no PINGs looks dead to its peers, so send exactly one to each.",
		PONG: "A message whose msg_type is PING gets exactly one PONG, which goes to its msg_forwarder.",
	}[type];
	if (!recipients.every((peer) => sent.some(({ to, msg_type }) => to === peer && msg_type === type))) {
		yield broken(rule, should, reminder);
	}

	if (sent.length > recipients.length) yield broken(rule, `${should}, and nothing else`, reminder);
	for (const message of sent) {
		if (message.ttl !== 0) yield broken(rule, `give the ${type} ttl 0`, `A ${type} is never forwarded.`);
		for (const field of ["msg_forwarder", "msg_originator"] as const) {
			if (message[field] === id) continue;
			yield broken(
				rule,
				`give the ${type} ${field} ${nameOf(id)}, not ${nameOf(message[field])}`,
				`A ${type} is a new message, so your node is both its forwarder and its originator.`,
			);
		}
	}
}

function* checkFind(
	{ data, msg_originator: finder, msg_forwarder: sender }: Prime,
	{ largest }: Case,
	{ accepted, alive }: Effects,
): Violations {
	const { exponent = largest.exponent, sender: credited = largest.finder } = accepted ?? {};
	const should = `accept ${data} as found by ${nameOf(finder)}`;
	if (data <= largest.exponent) {
		// The protocol breaks a tie by the lower id, and the original exercise keeps the first finder. Both are correct.
		const winsTie = data === largest.exponent && credited === finder && finder < largest.finder;
		if (exponent !== largest.exponent || (credited !== largest.finder && !winsTie)) {
			yield broken(
				"accept",
				`keep ${largest.exponent}, and the credit for ${nameOf(largest.finder)}`,
				"The prime and its finder change only if data is larger than biggest_prime.",
			);
		}
	} else if (exponent !== data) {
		yield broken(
			"accept",
			should,
			"The exponent is in data. If it is larger than biggest_prime, accept it, regardless of the ttl.",
		);
	} else if (credited !== finder) {
		const reminder =
			credited === sender
				? "The finder is msg_originator. The forwarder only passed the prime on."
				: "The node credits whoever is in biggest_prime_sender. That has to become the message's originator.";
		yield broken("accept", should, reminder);
	}

	if (!alive.includes(finder)) {
		yield broken(
			"learn",
			`mark the finder, ${nameOf(finder)}, as alive`,
			"The msg_originator of every new PRIME is marked as alive, which makes it a peer.",
		);
	}
}

function* checkForwarding(message: Prime, { id, peers }: Case, { sent, alive }: Effects): Violations {
	const { ttl, msg_forwarder: sender, msg_originator: finder } = message;
	const copies = sent.filter(({ msg_type, to }) => msg_type !== "PONG" || to !== sender);
	if (copies.length < sent.length) yield broken("pong", "send no PONG", "Only a PING is answered.");

	if (ttl === 0) {
		if (copies.length > 0) yield broken("ttl", "send nothing", "A PRIME is forwarded only if its ttl is above 0.");
		return;
	}

	const others = peers.filter((peer) => peer !== sender && peer !== finder);
	const forward = `forward it to ${namesOf(others)}`;
	const only = others.length > 0 ? `${forward} only` : "send no copy";
	const recipients = copies.map(({ to }) => to);

	// A node that the call has wrongly made a peer gets a copy too. That follows from the first mistake.
	const isPeer = (node: number): boolean => others.includes(node) || alive.includes(node);
	if (!others.every((peer) => recipients.includes(peer))) {
		yield ttl === 1
			? broken(
					"ttl",
					`${forward} with ttl 0`,
					"A PRIME with ttl 1 is still forwarded, although the copy then has ttl 0.",
				)
			: broken(
					"forward",
					forward,
					"Every new PRIME with a ttl above 0, large or small, goes to each of the other peers.",
				);
	}

	for (const [index, copy] of copies.entries()) {
		if (copy.to === sender || copy.to === finder) {
			yield broken("not-back", only, "Two nodes already have the prime: msg_forwarder and msg_originator.");
		} else if (!isPeer(copy.to) || recipients.indexOf(copy.to) < index) {
			yield broken(
				"forward",
				others.length > 0 ? `${only}, and once` : only,
				"Only peers get a copy, and one is enough for each.",
			);
		}
		if (copy.ttl !== ttl - 1) {
			yield broken(
				"ttl",
				others.length > 0 ? `${forward} with ttl ${ttl - 1}` : `give the copy ttl ${ttl - 1}, not ${copy.ttl}`,
				"Each copy gets the incoming ttl minus 1, which limits how far it travels.",
			);
		}
		const expected = { ...message, msg_forwarder: id };
		for (const field of ["msg_type", "msg_originator", "data", "msg_id", "msg_forwarder"] as const) {
			if (copy[field] === expected[field]) continue;
			yield broken("copy", `give the copy ${field} ${expected[field]}, not ${copy[field]}`, COPY_REMINDER);
		}
	}
}

/** Checks that the message's only effect is to mark its sender as alive. */
function* checkIgnored(
	rule: RuleId,
	{ msg_forwarder: sender, msg_originator: finder }: Message,
	{ alive, sent }: Effects,
	reminder: string,
): Violations {
	const cause = rule === "duplicate" ? "the message is a duplicate" : "its own message counts as a duplicate";
	const should = `mark ${nameOf(sender)} as alive, and do nothing else, since ${cause}`;
	if (sent.length > 0 || (finder !== sender && alive.includes(finder))) yield broken(rule, should, reminder);
	if (!alive.includes(sender)) {
		yield broken(
			rule,
			should,
			"Even a duplicate shows that its sender is alive, so that step comes before the check for duplicates.",
		);
	}
}

/** Checks that a duplicate changes neither the largest prime nor its finder. */
function* checkPrimeKept({ earlier, largest }: Case, { accepted }: Effects): Violations {
	let { exponent, finder } = largest;
	for (const message of earlier) {
		if (message.msg_type === "PRIME" && message.data > exponent) {
			[exponent, finder] = [message.data, message.msg_originator];
		}
	}
	if (accepted === undefined || (accepted.exponent === exponent && accepted.sender === finder)) return;
	yield broken(
		"duplicate",
		`keep ${exponent}, and the credit for ${nameOf(finder)}`,
		"A duplicate changes neither the largest prime nor its finder.",
	);
}

function* checkPings(testCase: Case, effects: Effects): Violations {
	yield* checkOwnMessages("PING", testCase.peers, testCase, effects);
	if (effects.evicted.length > 0) yield broken("ping", "evict nobody", "That is the job of evict_stale_peers.");
}

function* checkEvictions({ peers, silences }: Case, { evicted }: Effects): Violations {
	const stale = peers.filter((_, index) => silences[index]! > STALE_AFTER_SECONDS);
	const reminder = `Subtract a peer's last-seen time from the current time, both in seconds. A peer may be silent for up to ${STALE_AFTER_SECONDS} seconds.`;
	if (stale.some((peer) => !evicted.includes(peer))) yield broken("evict", `evict ${namesOf(stale)}`, reminder);
	if (evicted.some((peer) => !stale.includes(peer))) yield broken("keep", `evict only ${namesOf(stale)}`, reminder);
}
