import type { Action, Message, State } from "gimps-node/respond";

export default function respond(state: State, m: Message): Action[] {
	const alive: Action = { do: "hear", peer: m.msg_forwarder };
	if (state.hasSeen(m)) return [alive];
	const base: Action[] = [alive, { do: "remember" }];
	if (m.msg_type === "PONG") return base;
	if (m.msg_type === "PING") return [...base, { do: "send", to: [m.msg_forwarder], message: { msg_type: "PONG", msg_id: state.msg_id, msg_originator: state.id, msg_forwarder: state.id, ttl: 0, data: null } }];
	const larger = m.data > state.biggest_prime;
	return [
		...base,
		{ do: "hear", peer: m.msg_originator },
		{ do: "believe", exponent: larger ? m.data : state.biggest_prime, sender: larger ? m.msg_originator : state.biggest_prime_sender },
		{ do: "send", to: m.ttl > 0 ? state.peers.filter((p) => p !== m.msg_forwarder) : [], message: { ...m, ttl: Math.max(0, m.ttl - 1), msg_forwarder: state.id } },
	];
}

const mock = { id: 1, peers: [2, 3], biggest_prime: 3, biggest_prime_sender: 1, msg_id: 1, memory: {}, hasSeen: () => false } as unknown as State;
console.table(respond(mock, { msg_type: "PRIME", msg_id: 1, msg_originator: 4, msg_forwarder: 2, ttl: 1, data: 7 }));
