import type { Action, Message, State } from "gimps-node/respond";

export default function respond(state: State, message: Message): Action[] {
	const { msg_type, msg_id, msg_forwarder: sender, msg_originator: finder, ttl, data } = message;
	const seen = (state.memory.seen ??= new Map()) as Map<number, Set<number>>;
	const out: Action[] = [{ do: "hear", peer: sender }];
	if (finder === state.id || seen.get(finder)?.has(msg_id)) return out;
	seen.set(finder, (seen.get(finder) ?? new Set<number>()).add(msg_id));
	if (msg_type === "PING") out.push({ do: "send", to: [sender], message: { msg_type: "PONG", msg_id: state.msg_id, msg_originator: state.id, msg_forwarder: state.id, ttl: 0, data: null } });
	if (msg_type === "PRIME") {
		const to = new Set(state.peers);
		to.delete(sender);
		to.delete(finder);
		if (ttl > 0 && to.size > 0) out.push({ do: "send", to: Array.from(to), message: { msg_type, msg_id, msg_originator: finder, msg_forwarder: state.id, ttl: ttl - 1, data } });
		if (data > state.biggest_prime) out.push({ do: "believe", exponent: data, sender: finder });
		out.push({ do: "hear", peer: finder });
	}
	return out;
}
