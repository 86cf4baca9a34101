// The hints that a student can ask for when a rule fails, from least to most revealing: the idea, the names to use,
// and the code.
import type { Evidence } from "./check-rules.ts";
import type { Code, Language } from "./languages.ts";
import type { RuleId } from "./rules.ts";

const EVICTION_NAMES = {
	js: 'state.now, state.last_heard and the action "evict"',
	py: 'time.time() and STATE["peers"]',
};

/** The second hint for each rule, which completes "You need ...". */
const NAMES: Readonly<Record<RuleId, Readonly<Record<Language, string>>>> = {
	alive: { js: 'the action "hear" and message.msg_forwarder', py: "update_last_heard_from and msg_forwarder" },
	pong: {
		js: 'message.msg_type, the action "send", message.msg_forwarder, state.id and state.msg_id',
		py: "msg_type, send_message_to and msg_forwarder",
	},
	accept: {
		js: 'message.data, state.biggest_prime, the action "believe" and message.msg_originator',
		py: 'data, msg_originator, STATE["biggest_prime"] and STATE["biggest_prime_sender"]',
	},
	learn: { js: 'the action "hear" and message.msg_originator', py: "update_last_heard_from and msg_originator" },
	forward: {
		js: 'state.peers, the action "send" and a copy of the message',
		py: 'a loop over STATE["peers"], and send_message_to with its parameter forwarded',
	},
	ttl: { js: "message.ttl twice: in a condition, and in the copy", py: "ttl twice: in a condition, and in the copy" },
	copy: {
		js: "the fields of the incoming message, and state.id",
		py: "msg_originator, data, and the parameter forwarded of send_message_to",
	},
	duplicate: {
		js: 'state.hasSeen, the action "remember" and an early return',
		py: "RECEIVED_MESSAGES, msg_originator, msg_id and an early return",
	},
	"not-back": {
		js: "message.msg_forwarder, message.msg_originator and state.id",
		py: "msg_forwarder, msg_originator and MY_PORT",
	},
	ping: { js: 'state.peers, the action "send", state.id and state.msg_id', py: 'STATE["peers"] and send_message_to' },
	evict: EVICTION_NAMES,
	keep: EVICTION_NAMES,
};

const EVICTION = {
	js: 'return { do: "evict", peer } for each peer with state.now - state.last_heard[peer] > 10',
	py: 'delete each peer with time.time() - STATE["peers"][peer] > 10 from STATE["peers"]',
};

/** The final hint for each rule, which completes "A correct solution could ...". */
const SUGGESTIONS: Readonly<Record<RuleId, Readonly<Record<Language, string>>>> = {
	alive: {
		js: 'begin with the action { do: "hear", peer: message.msg_forwarder }, and include it in every list that you return',
		py: "call update_last_heard_from(msg_forwarder) in the first line",
	},
	pong: {
		js: 'return { do: "send", to: [message.msg_forwarder], message: { ...message, msg_type: "PONG", msg_id: state.msg_id, msg_forwarder: state.id, msg_originator: state.id } } if message.msg_type === "PING"',
		py: 'call send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": 0, "data": None}, False) if msg_type == PING',
	},
	accept: {
		js: 'return { do: "believe", exponent: message.data, sender: message.msg_originator } only if message.data > state.biggest_prime',
		py: 'set STATE["biggest_prime"] = data and STATE["biggest_prime_sender"] = msg_originator, both only if data > STATE["biggest_prime"]',
	},
	learn: {
		js: 'return { do: "hear", peer: message.msg_originator } for a PRIME, outside any other condition',
		py: "call update_last_heard_from(msg_originator) for a PRIME, outside any other condition",
	},
	forward: {
		js: 'return { do: "send", to: state.peers, message: { ...message, msg_forwarder: state.id } } for every PRIME, large or small. The next rule deals with the ttl',
		py: 'call send_message_to(peer, {"msg_type": PRIME, "msg_originator": msg_originator, "ttl": ttl, "data": data}, True) for each peer in STATE["peers"], for every PRIME. The next rule deals with the ttl',
	},
	ttl: {
		js: "test message.ttl > 0 first, and then make one copy with ttl: message.ttl - 1",
		py: 'test ttl > 0 first, and then make one copy with "ttl": ttl - 1, before the loop',
	},
	copy: {
		js: "write { ...message, msg_forwarder: state.id, ttl: message.ttl - 1 }",
		py: "copy the incoming msg_originator and data, and pass True as the last argument of send_message_to",
	},
	duplicate: {
		js: 'mark the sender as alive, then return the actions so far if state.hasSeen(message), and otherwise add { do: "remember" }',
		py: "mark the sender as alive, then return if (msg_originator, msg_id) is in RECEIVED_MESSAGES, and otherwise add exactly that pair",
	},
	"not-back": {
		js: "filter message.msg_forwarder and message.msg_originator out of state.peers, and treat message.msg_originator === state.id as a duplicate",
		py: "skip a peer that is in (msg_forwarder, msg_originator), and treat msg_originator == MY_PORT as a duplicate",
	},
	ping: {
		js: 'create a message "ping" with all six fields, and return [{ do: "send", to: state.peers, message: ping }]',
		py: 'call send_message_to(peer, {"msg_type": PING, "ttl": 0, "data": None}, False) for each peer in STATE["peers"]',
	},
	evict: EVICTION,
	keep: EVICTION,
};

export function hintsFor({ rule, violations, call }: Evidence, { language }: Code): string[] {
	// An exception may come from the code for any rule.
	if (call.error !== null) return [];

	const { reminder } = violations.find((violation) => violation.rule === rule)!;
	return [
		reminder,
		`You need ${NAMES[rule][language]}. Follow this call through your code, and print the values if in doubt.`,
		`For comparison, a correct solution could ${SUGGESTIONS[rule][language]}.`,
	];
}
