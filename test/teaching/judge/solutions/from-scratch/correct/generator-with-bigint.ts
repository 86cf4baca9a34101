import type { Action, Message, State } from "gimps-node/respond";

function isMersennePrime(p: number): boolean {
	const m = 2n ** BigInt(p) - 1n;
	let s = 4n;
	for (let i = 2; i < p; i++) s = (s * s - 2n) % m;
	return p === 2 || s === 0n;
}
console.assert(isMersennePrime(13) && !isMersennePrime(11));

function* steps(state: State, m: Message): Generator<Action> {
	yield { do: "hear", peer: m.msg_forwarder };
	if (state.hasSeen(m)) return;
	yield { do: "remember" };
	if (m.msg_type === "PING") yield { do: "send", to: [m.msg_forwarder], message: { msg_type: "PONG", msg_id: state.msg_id, msg_originator: state.id, msg_forwarder: state.id, ttl: 0, data: null } };
	if (m.msg_type !== "PRIME" || !isMersennePrime(m.data)) return;
	yield { do: "hear", peer: m.msg_originator };
	const order = m.data - state.biggest_prime || state.biggest_prime_sender - m.msg_originator;
	if (order > 0) yield { do: "believe", exponent: m.data, sender: m.msg_originator };
	if (m.ttl > 0) yield { do: "send", to: state.peers.filter((p) => p !== m.msg_forwarder && p !== m.msg_originator), message: { ...m, ttl: m.ttl - 1, msg_forwarder: state.id } };
}

export default (state: State, m: Message): Action[] => [...steps(state, m)];
