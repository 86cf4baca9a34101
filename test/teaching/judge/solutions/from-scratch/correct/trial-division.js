function isPrime(n) {
	for (let d = 3; d * d <= n; d += 2) if (n % d === 0) return false;
	return n > 1;
}
if (!isPrime(8191)) throw new Error("isPrime is broken");

export default function respond(state, m) {
	const actions = [{ do: "hear", peer: m.msg_forwarder }];
	switch (true) {
		case state.hasSeen(m):
			return actions;
		case m.msg_type === "PING":
			actions.push({ do: "send", to: [m.msg_forwarder], message: { msg_type: "PONG", msg_id: state.msg_id, msg_originator: state.id, msg_forwarder: state.id, ttl: 0, data: null } });
			break;
		case m.msg_type === "PRIME" && (m.data > 31 || isPrime(Math.pow(2, m.data) - 1)):
			actions.push({ do: "hear", peer: m.msg_originator });
			if (m.data === state.biggest_prime) actions.push({ do: "believe", exponent: m.data, sender: Math.min(m.msg_originator, state.biggest_prime_sender) });
			if (m.data > state.biggest_prime) actions.push({ do: "believe", exponent: m.data, sender: m.msg_originator });
			if (m.ttl > 0) actions.push({ do: "send", to: state.peers.filter((p) => p !== m.msg_forwarder && p !== m.msg_originator), message: { ...m, ttl: m.ttl - 1, msg_forwarder: state.id } });
	}
	return [...actions, { do: "remember" }];
}
