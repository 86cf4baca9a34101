import type { Action, Message, State } from "gimps-node/respond";

type Handler = (s: State, m: Message) => Action[];
const when = (condition: boolean, action: Action): Action[] => (condition ? [action] : []);

const handlers = {
	PING: (s, m) => [{ do: "send", to: [m.msg_forwarder], message: { msg_type: "PONG", msg_id: s.msg_id, msg_originator: s.id, msg_forwarder: s.id, ttl: 0, data: null } }],
	PONG: () => [],
	PRIME: (s, m) => [
		{ do: "hear", peer: m.msg_originator },
		...when(m.data > s.biggest_prime, { do: "believe", exponent: m.data, sender: m.msg_originator }),
		...s.peers.flatMap((p) => when(m.ttl > 0 && p !== m.msg_forwarder, { do: "send", to: [p], message: { ...m, ttl: m.ttl - 1, msg_forwarder: s.id } })),
	],
} satisfies Record<string, Handler>;

export default function respond(s: State, m: Message): Action[] {
	console.log(`${s.id} got`, m);
	return [{ do: "remember" }, ...(s.hasSeen(m) ? [] : handlers[m.msg_type](s, m)), { do: "hear", peer: m.msg_forwarder }];
}
