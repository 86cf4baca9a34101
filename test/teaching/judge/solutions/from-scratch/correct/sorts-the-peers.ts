import type { Action, Message, State } from "gimps-node/respond";

export default function respond(state: State, message: Message): Action[] {
	let actions: Action[] = [];
	if (state.hasSeen(message) === false) {
		if (message.msg_type === "PRIME") {
			if (message.ttl >= 1) {
				const peers = state.peers as number[];
				peers.sort((a, b) => b - a);
				const at = peers.indexOf(message.msg_forwarder);
				if (at !== -1) peers.splice(at, 1);
				const copy = JSON.parse(JSON.stringify(message));
				copy.ttl = message.ttl - 1;
				copy.msg_forwarder = state.id;
				actions = actions.concat({ do: "send", to: peers, message: copy });
			}
			if (Number(message.data) > state.biggest_prime) actions.push({ do: "believe", exponent: Number(message.data), sender: message.msg_originator });
			actions.push({ do: "hear", peer: message.msg_originator });
		} else if (message.msg_type === "PING") {
			actions.push({ do: "send", to: [message.msg_forwarder], message: { ...message, msg_type: "PONG", msg_id: state.msg_id, msg_originator: state.id, msg_forwarder: state.id } });
		}
		actions.push({ do: "remember" });
	}
	actions.unshift({ do: "hear", peer: message.msg_forwarder });
	return actions;
}
