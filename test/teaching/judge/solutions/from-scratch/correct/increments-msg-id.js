export default function respond(state, { ttl, msg_forwarder: sender, ...rest }) {
	const actions = [{ do: "hear", peer: sender }];
	try {
		if (state.hasSeen({ ...rest, ttl, msg_forwarder: sender })) return actions;
		actions.push({ do: "remember" });
		if (rest.msg_type === "PING") actions.push({ do: "send", to: [sender], message: { msg_type: "PONG", msg_id: state.msg_id++, msg_originator: state.id, msg_forwarder: state.id, ttl: 0, data: null } });
		if (rest.msg_type === "PRIME") {
			if (rest.msg_originator !== sender) actions.push({ do: "hear", peer: rest.msg_originator });
			if (rest.data > state.biggest_prime) actions.push({ do: "believe", exponent: rest.data, sender: rest.msg_originator });
			if (ttl > 0) actions.push({ do: "send", to: state.peers.filter((p) => p !== sender), message: { ...rest, ttl: ttl - 1, msg_forwarder: state.id } });
		}
	} catch (error) {
		console.error(error);
	}
	return actions;
}
