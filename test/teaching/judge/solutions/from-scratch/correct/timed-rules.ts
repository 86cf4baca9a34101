import type { Action, Message, State } from "gimps-node/respond";

interface Rule {
	applies(s: State, m: Message): boolean;
	action(s: State, m: Message): Action;
}
const isPrime = (m: Message) => m.msg_type === "PRIME";
const rules: Rule[] = [
	{ applies: () => true, action: () => ({ do: "remember" }) },
	{ applies: (s, m) => m.msg_type === "PING", action: (s, m) => ({ do: "send", to: [m.msg_forwarder], message: { msg_type: "PONG", msg_id: s.msg_id, msg_originator: s.id, msg_forwarder: s.id, ttl: 0, data: null } }) },
	{ applies: (s, m) => isPrime(m) && m.data > s.biggest_prime, action: (s, m) => ({ do: "believe", exponent: m.data, sender: m.msg_originator }) },
	{ applies: (s, m) => isPrime(m), action: (s, m) => ({ do: "hear", peer: m.msg_originator }) },
	{ applies: (s, m) => isPrime(m) && m.ttl > 0, action: (s, m) => ({ do: "send", to: [...new Set([...s.peers, m.msg_originator])].filter((p) => p !== m.msg_forwarder), message: { ...m, ttl: m.ttl - 1, msg_forwarder: s.id } }) },
];

export default function respond(s: State, m: Message): Action[] {
	const start = performance.now();
	const actions = s.hasSeen(m) ? [] : rules.filter((rule) => rule.applies(s, m)).map((rule) => rule.action(s, m));
	console.debug(new Date().toISOString(), performance.now() - start, JSON.stringify(s));
	return [{ do: "hear", peer: m.msg_forwarder }, ...actions];
}
