// Sample code for the tasks that follow the basic exercise (functions.ts): the ping and eviction routines that students
// write in hard mode, and the starter code of the challenge (challenge.ts).
import type { Language } from "./languages.ts";
import type { Routine } from "./rules.ts";

interface RoutineCode {
	/** The empty routine that the page appends to the student's file. */
	readonly start: string;
	readonly solution: string;
}

/** Builds a routine's starter and solution from a shared `head`. `empty` is the starter's body, which does nothing. */
function routine(head: string, empty: string, solution: string): RoutineCode {
	return { start: head + empty, solution: head + solution };
}

export const ROUTINES: Readonly<Record<Language, Readonly<Record<Routine, RoutineCode>>>> = {
	js: {
		send_pings_to_everyone: routine(
			`// Runs every 5 seconds. Send each peer a PING with ttl 0, from your own id.
// It needs all six fields: msg_type, msg_id (take state.msg_id),
// msg_forwarder, msg_originator, ttl and data (null).
export function send_pings_to_everyone(state) {
`,
			"\treturn [];\n}\n",
			`	const you = { msg_forwarder: state.id, msg_originator: state.id };
	const ping = { msg_type: "PING", msg_id: state.msg_id, ...you, ttl: 0, data: null };
	return [{ do: "send", to: state.peers, message: ping }];
}
`,
		),
		evict_stale_peers: routine(
			`// Runs every second. Return { do: "evict", peer } for each peer that has
// been silent for more than 10 seconds. state.now and
// state.last_heard[peer] are times in seconds.
export function evict_stale_peers(state) {
`,
			"\treturn [];\n}\n",
			`	const stale = state.peers.filter((peer) => state.now - state.last_heard[peer] > 10);
	return stale.map((peer) => ({ do: "evict", peer }));
}
`,
		),
	},
	py: {
		send_pings_to_everyone: routine(
			`# Runs every 5 seconds. Send each peer a PING with ttl 0.
def send_pings_to_everyone():
`,
			"    pass\n",
			`    for peer in list(STATE["peers"]):
        send_message_to(peer, {"msg_type": PING, "ttl": 0, "data": None}, False)
`,
		),
		evict_stale_peers: routine(
			`# Runs every second. Delete each peer from STATE["peers"] that has been
# silent for more than 10 seconds. STATE["peers"][peer] is the time.time()
# at which you last heard from it.
def evict_stale_peers():
`,
			"    pass\n",
			`    for peer, last_heard in list(STATE["peers"].items()):
        if time.time() - last_heard > 10:
            del STATE["peers"][peer]
`,
		),
	},
};

/** The challenge's starter code. Both languages implement flooding, with identical behaviour. */
export const CHALLENGE_START: Readonly<Record<Language, string>> = {
	js: `// Flooding: a node that learns a new prime tells all its peers.
// The peers are fixed here: no pings are needed, and ttl is ignored.
export default function respond(state, message) {
	if (message.msg_type !== "PRIME") return [];
	if (message.data > state.biggest_prime) {
		const find = { exponent: message.data, sender: message.msg_originator };
		return [{ do: "believe", ...find }, ...tell(state, state.peers, find)];
	}
	return [];
}

// Runs every 5 seconds at each node, and may send messages.
export function tick(state) {
	return [];
}

// The actions that send a prime to these peers: by default your largest.
function tell(state, to, find = largest(state)) {
	const ids = { msg_forwarder: state.id, msg_originator: find.sender };
	const prime = { msg_type: "PRIME", msg_id: 0, ttl: 0, data: find.exponent };
	return [{ do: "send", to, message: { ...prime, ...ids } }];
}

function largest(state) {
	return { exponent: state.biggest_prime, sender: state.biggest_prime_sender };
}

// Up to count different peers, chosen at random.
function randomPeers(state, count) {
	const left = [...state.peers];
	const take = () => left.splice(Math.floor(Math.random() * left.length), 1)[0];
	return Array.from({ length: Math.min(count, left.length) }, take);
}
`,
	py: `import random, time

# Flooding: a node that learns a new prime tells all its peers.
# The peers are fixed here: no pings are needed, and ttl is ignored.
def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    if msg_type != PRIME:
        return
    if data > STATE["biggest_prime"]:
        STATE["biggest_prime"] = data
        STATE["biggest_prime_sender"] = msg_originator
        tell(STATE["peers"])

# Runs every 5 seconds at each node, and may send messages.
def tick():
    pass

# Sends your largest prime to these peers.
def tell(peers):
    prime = {"msg_type": PRIME, "ttl": 0, "data": STATE["biggest_prime"]}
    prime["msg_originator"] = STATE["biggest_prime_sender"]
    for peer in peers:
        send_message_to(peer, prime, True)

# Up to count different peers, chosen at random.
def random_peers(count):
    left = list(STATE["peers"])
    count = min(count, len(left))
    return [left.pop(int(random.random() * len(left))) for _ in range(count)]
`,
};
