import type { Action, Message, State } from "gimps-node/respond";

const respond = ({ id, peers, biggest_prime, msg_id, hasSeen }: State, m: Message): Action[] => {
	const fresh = !hasSeen(m);
	const prime = fresh && m.msg_type === "PRIME";
	return [
		{ do: "hear", peer: m.msg_forwarder },
		fresh && { do: "remember" },
		fresh && m.msg_type === "PING" && { do: "send", to: [m.msg_forwarder], message: { msg_type: "PONG", msg_id, msg_originator: id, msg_forwarder: id, ttl: 0, data: null } },
		prime && { do: "hear", peer: m.msg_originator },
		prime && m.data > biggest_prime && { do: "believe", exponent: m.data, sender: m.msg_originator },
		prime && m.ttl > 0 && { do: "send", to: peers.filter((p) => p !== m.msg_forwarder), message: { ...m, msg_forwarder: id, ttl: m.ttl - 1 } },
	].filter(Boolean) as Action[];
};

export default respond;
