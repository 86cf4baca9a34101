import type { Action, Message, State } from "gimps-node/respond";

export default function respond(state: State, message: Message): Action[] {
	const actions: Action[] = [{ do: "hear", peer: message.msg_forwarder }];
	if (state.hasSeen(message)) return actions;
	actions.push({ do: "remember" });
	switch (message.msg_type) {
		case "PING":
			actions.push({ do: "send", to: [message.msg_forwarder], message: { msg_type: "PONG", msg_id: state.msg_id, msg_originator: state.id, msg_forwarder: state.id, ttl: 0, data: null } });
			break;
		case "PRIME": {
			actions.push({ do: "hear", peer: message.msg_originator });
			if (String(message.data) > String(state.biggest_prime)) actions.push({ do: "believe", exponent: message.data, sender: message.msg_originator });
			const copy = structuredClone(message);
			copy.ttl--;
			copy.msg_forwarder = state.id;
			if (copy.ttl >= 0) actions.push({ do: "send", to: state.peers.filter((p) => p !== message.msg_forwarder), message: copy });
		}
	}
	return actions;
}
