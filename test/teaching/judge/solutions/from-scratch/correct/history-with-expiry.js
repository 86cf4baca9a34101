const hear = (peer) => Object.freeze({ do: "hear", peer });
const send = (message, ...to) => Object.freeze({ do: "send", to, message: Object.freeze(message) });

export default function respond(state, m) {
	const now = Date.now();
	state.memory.history = (state.memory.history || []).filter((old) => now - old.at < 60_000);
	if (state.memory.history.some((old) => old.msg_id === m.msg_id && old.msg_originator === m.msg_originator)) return [hear(m.msg_forwarder)];
	state.memory.history.push({ ...m, at: now });
	if (m.msg_type === "PONG") return [hear(m.msg_forwarder)];
	if (m.msg_type === "PING") return [hear(m.msg_forwarder), send({ msg_type: "PONG", msg_id: state.msg_id, msg_originator: state.id, msg_forwarder: state.id, ttl: 0, data: null }, m.msg_forwarder)];
	const actions = [m.msg_forwarder, m.msg_originator].map(hear);
	if (m.data > state.biggest_prime) actions.push({ do: "believe", exponent: m.data, sender: m.msg_originator });
	if (m.ttl > 0) actions.push(send({ ...m, ttl: m.ttl - 1, msg_forwarder: state.id }, ...state.peers.filter((p) => p !== m.msg_forwarder)));
	return actions;
}
