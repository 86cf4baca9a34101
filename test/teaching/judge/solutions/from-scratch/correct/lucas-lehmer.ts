import type { Action, Message, State } from "gimps-node/respond";

const seen = new Set<string>();

function isMersennePrime(p: number): boolean {
	const number = (1n << BigInt(p)) - 1n;
	let s = 4n;
	for (let i = 2; i < p; i++) s = (s * s - 2n) % number;
	return p === 2 || s === 0n;
}

function* actionsFor(state: State, message: Message): Generator<Action> {
	const { msg_forwarder: sender, msg_originator: finder } = message;
	yield { do: "hear", peer: sender };
	if (seen.has(`${finder}/${message.msg_id}`)) return;
	seen.add(`${finder}/${message.msg_id}`);

	if (message.msg_type === "PING") {
		const own = { msg_id: state.msg_id, msg_forwarder: state.id, msg_originator: state.id };
		yield { do: "send", to: [sender], message: { ...own, msg_type: "PONG", ttl: 0, data: null } };
	}
	if (message.msg_type !== "PRIME" || !isMersennePrime(message.data)) return;

	for (const peer of message.ttl > 0 ? state.peers.toReversed() : []) {
		yield { do: "send", to: [peer], message: { ...message, ttl: message.ttl - 1, msg_forwarder: state.id } };
	}
	const winsTie = message.data === state.biggest_prime && finder < state.biggest_prime_sender;
	if (message.data > state.biggest_prime || winsTie) yield { do: "believe", exponent: message.data, sender: finder };
	yield { do: "hear", peer: finder };
}

export default function respond(state: State, message: Message): Action[] {
	return [...actionsFor(state, message)];
}

const example = { msg_type: "PRIME", msg_id: 7, msg_forwarder: 5002, msg_originator: 5005, ttl: 2, data: 13 } as const;
console.log(respond({ id: 5001, peers: [5003], biggest_prime: 2 } as unknown as State, example));
