export default function respond(state, message) {
	var actions = new Array();
	actions[actions.length] = { do: "hear", peer: message["msg_forwarder"] };
	if (!state.hasSeen(message)) {
		actions[actions.length] = { do: "remember" };
		var out = {};
		for (var field in message) out[field] = message[field];
		out.msg_forwarder = state.id;
		if (message.msg_type == "PING") {
			out.msg_type = "PONG";
			out.msg_originator = state.id;
			out.msg_id = state.msg_id;
			actions.push({ do: "send", to: [message.msg_forwarder], message: out });
		} else if (message.msg_type == "PRIME") {
			actions.push({ do: "hear", peer: message.msg_originator });
			if (message.data > state.biggest_prime) actions.push({ do: "believe", exponent: message.data, sender: message.msg_originator });
			out.ttl -= 1;
			for (var i = 0; i < state.peers.length && message.ttl > 0; i++) {
				if (state.peers[i] != message.msg_forwarder) actions.push({ do: "send", to: [state.peers[i]], message: out });
			}
		}
	}
	return actions;
}
