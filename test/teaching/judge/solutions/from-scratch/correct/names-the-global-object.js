self.seen = global.seen = 0;

export default function respond(state, m) {
	const out = [{ do: "hear", peer: m.msg_forwarder }];
	if (state.hasSeen(m)) return out;
	out.push({ do: "remember" });
	const own = { msg_id: state.msg_id, msg_forwarder: state.id, msg_originator: state.id };
	if (m.msg_type === "PING") out.push({ do: "send", to: [m.msg_forwarder], message: { ...m, ...own, msg_type: "PONG" } });
	if (m.msg_type !== "PRIME") return out;
	out.push({ do: "hear", peer: m.msg_originator });
	if (m.data > state.biggest_prime) out.push({ do: "believe", exponent: m.data, sender: m.msg_originator });
	if (m.ttl > 0) out.push({ do: "send", to: state.peers, message: { ...m, msg_forwarder: state.id, ttl: m.ttl - 1 } });
	return out;
}
