const seen = new Set();

export default function (state, message) {
	const key = message.msg_originator + ":" + message.msg_id;
	const actions = [{ do: "hear", peer: message.msg_forwarder }];
	if (seen.has(key)) return actions;
	seen.add(key);
	if (message.msg_type === "PING") actions.push({ do: "send", to: [message.msg_forwarder], message: { msg_type: "PONG", msg_id: state.msg_id, msg_originator: state.id, msg_forwarder: state.id, ttl: 0, data: null } });
	if (message.msg_type === "PRIME") {
		actions.push({ do: "hear", peer: message.msg_originator });
		if (message.data > state.biggest_prime) actions.push({ do: "believe", exponent: message.data, sender: message.msg_originator });
		if (message.ttl > 0) actions.push({ do: "send", to: state.peers.filter((p) => p !== message.msg_forwarder), message: { ...message, ttl: message.ttl - 1, msg_forwarder: state.id } });
	}
	return actions;
}
