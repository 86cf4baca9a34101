import type { Action, Message, State } from "gimps-node/respond";

export default function respond(state: State, message: any): Action[] {
	const sender = message.msg_forwarder;
	const actions: Action[] = [{ do: "hear", peer: sender }];
	if (state.hasSeen(message)) return actions;
	message.msg_forwarder = state.id;
	if (message.msg_type == "PING") {
		message.msg_type = "PONG";
		message.msg_originator = state.id;
		message.msg_id = state.msg_id;
		actions.push({ do: "send", to: [sender], message });
	} else if (message.msg_type == "PRIME") {
		if (message.data > state.biggest_prime) actions.push({ do: "believe", exponent: message.data, sender: message.msg_originator });
		actions.push({ do: "hear", peer: message.msg_originator });
		if (message.ttl-- > 0) {
			for (const peer of state.peers) if (peer != sender) actions.push({ do: "send", to: [peer], message });
		}
	}
	actions.push({ do: "remember" });
	return actions;
}
