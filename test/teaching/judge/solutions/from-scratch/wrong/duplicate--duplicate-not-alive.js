class Packet {
	constructor(msg_type, msg_id, msg_originator, msg_forwarder, ttl = 0, data = null) {
		Object.assign(this, { msg_type, msg_id, msg_originator, msg_forwarder, ttl, data });
	}
	static relay(m, via) {
		return new Packet(m.msg_type, m.msg_id, m.msg_originator, via, m.ttl - 1, m.data);
	}
}

function respond(state, m) {
	const actions = [{ do: "hear", peer: m.msg_forwarder }];
	if (state.hasSeen(m)) {
		console.warn("duplicate %d", m.msg_id);
		return [];
	}
	actions.push({ do: "remember" });
	if (m.msg_type === "PING") actions.push({ do: "send", to: [m.msg_forwarder], message: new Packet("PONG", state.msg_id, state.id, state.id) });
	if (m.msg_type !== "PRIME") return actions;
	actions.push({ do: "hear", peer: m.msg_originator });
	if (m.data > state.biggest_prime) actions.push({ do: "believe", exponent: m.data, sender: m.msg_originator });
	if (m.ttl) actions.push({ do: "send", to: state.peers.filter((p) => p !== m.msg_forwarder), message: Packet.relay(m, state.id) });
	return actions;
}

export { respond as default };
