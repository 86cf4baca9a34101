// A second opinion on a solution, which shares no code with the page's checker or its adapter for
// Python: it runs the file on random messages, and compares the effects with those of a correct one.
import { isDeepStrictEqual } from "node:util";
import { runInThisContext } from "node:vm";
import type { Action, Message, Respond, State } from "../../../../src/protocol/respond.ts";
import { SeededRandom } from "../../../../src/simulation/random.ts";
import type { Code } from "../../../../src/teaching/exercise/languages.ts";
import type { RuleId } from "../../../../src/teaching/exercise/rules.ts";
import { interpreter } from "./try-code.ts";

/** null for a call that throws. */
type Effects = { alive: number[]; largest: number[]; sent: (Message & { to: number })[] } | null;

const ID = 4_000;
const PEERS = [3_998, 4_001, 4_002, 4_003];
const LARGEST = [17, 4_003];

const random = new SeededRandom(5);
const pick = <Item>(items: readonly Item[]): Item => items[random.integer(0, items.length - 1)]!;
/** The originator and the msg_id determine the rest, so that equal pairs are true duplicates. */
const MESSAGES = Array.from({ length: 300 }, (): Message => {
	const [msg_id, msg_forwarder] = [random.integer(0, 23), pick([...PEERS, 4_005])];
	const header = { msg_id, msg_forwarder, msg_originator: msg_forwarder, ttl: 0 };
	if (msg_id % 4 === 0) return { ...header, msg_type: msg_id % 8 === 0 ? "PING" : "PONG", data: null };

	const msg_originator = pick([...PEERS, ID, 4_007]);
	const data = msg_originator === ID ? 17 : [3, 17, 19, 9_689, 5][msg_id % 5]!;
	return { ...header, msg_type: "PRIME", msg_originator, ttl: random.integer(0, 4), data };
});
const keyOf = ({ msg_originator, msg_id }: Message): string => `${msg_originator} ${msg_id}`;

const PYTHON_DRIVER = `
import json
def run(code, messages):
    def send(to, message, forwarded):
        originator = message["msg_originator"] if forwarded else ${ID}
        sent.append({"data": None, **message, "ttl": message["ttl"], "msg_originator": originator, "to": to})
    state, results = {}, []
    names = dict(PING="PING", PONG="PONG", PRIME="PRIME", MY_PORT=${ID}, STATE=state, RECEIVED_MESSAGES=set())
    names.update(send_message_to=send, update_last_heard_from=lambda peer: state["peers"].update({peer: 1}))
    exec(code, names)
    for message in json.loads(messages):
        sent = []
        state.update(peers=dict.fromkeys([${PEERS.join()}], 0), biggest_prime=${LARGEST[0]}, biggest_prime_sender=${LARGEST[1]})
        try:
            names["respond"](**message)
            alive = sorted(peer for peer, at in state["peers"].items() if at)
            results.append(dict(alive=alive, sent=sent, largest=[state["biggest_prime"], state["biggest_prime_sender"]]))
        except Exception:
            results.append(None)
    return json.dumps(results)
run`;

export async function runPlainly({ code, language }: Code): Promise<Effects[]> {
	if (language === "py") {
		return JSON.parse((await interpreter()).runPython(PYTHON_DRIVER)(code, JSON.stringify(MESSAGES)));
	}

	const respond = runInThisContext(`(() => {${code.replace("export default", "return")}})()`) as Respond;
	const seen = new Set<string>();
	const hasSeen = (message: Message): boolean => message.msg_originator === ID || seen.has(keyOf(message));
	const state = { id: ID, peers: PEERS, biggest_prime: LARGEST[0], hasSeen } as unknown as State;
	return MESSAGES.map((message) => {
		try {
			const actions = respond(state, message);
			if (actions.some((action) => action.do === "remember")) seen.add(keyOf(message));
			return effectsOf(actions);
		} catch {
			return null;
		}
	});
}

function effectsOf(actions: readonly Action[]): Effects {
	const accepted = actions.findLast((action) => action.do === "believe");
	return {
		alive: [...new Set(actions.flatMap((action) => (action.do === "hear" ? action.peer : [])))].sort((a, b) => a - b),
		largest: accepted === undefined ? LARGEST : [accepted.exponent, accepted.sender],
		sent: actions.flatMap((action) => (action.do === "send" ? action.to.map((to) => ({ ...action.message, to })) : [])),
	};
}

/** Whether the code sends anything in response to a message that another node has originated. */
export function respondsToOthers(actual: readonly Effects[]): boolean {
	return MESSAGES.some((message, index) => message.msg_originator !== ID && (actual[index]?.sent.length ?? 0) > 0);
}

export function brokenRules(actual: readonly Effects[], correct: readonly Effects[]): RuleId[] {
	const rules = MESSAGES.flatMap((message, index): RuleId[] => {
		if (isDeepStrictEqual(actual[index], correct[index])) return [];
		if (message.msg_originator === ID) return ["not-back"];
		if (MESSAGES.slice(0, index).some((other) => keyOf(other) === keyOf(message))) return ["duplicate"];

		const { alive = [], largest = LARGEST, sent = [] } = actual[index] ?? {};
		const expected = correct[index]!;
		const isPrime = message.msg_type === "PRIME";
		const isMissing = expected.sent.some(({ to }) => !sent.some((copy) => copy.to === to));
		const [model] = expected.sent;
		const isBroken = {
			alive: !alive.includes(message.msg_forwarder) || alive.some((peer) => !expected.alive.includes(peer)),
			pong: isPrime ? sent.some(({ msg_type }) => msg_type === "PONG") : !isDeepStrictEqual(sent, expected.sent),
			accept: !isDeepStrictEqual(largest, expected.largest),
			learn: isPrime && !alive.includes(message.msg_originator),
			forward: isPrime && isMissing,
			ttl: isPrime && ((message.ttl === 1 && isMissing) || sent.some(({ ttl }) => ttl !== model?.ttl)),
			copy:
				isPrime &&
				model !== undefined &&
				sent.some((copy) => !isDeepStrictEqual({ ...copy, to: model.to, ttl: model.ttl }, model)),
			"not-back": isPrime && sent.some(({ to }) => to === message.msg_forwarder || to === message.msg_originator),
		};

		// A PONG and a PRIME with ttl 0 require no message, but an exception is not a valid way to send none.
		if (actual[index] === null && message.ttl === 0) isBroken[isPrime ? "ttl" : "pong"] = true;
		return Object.entries(isBroken).flatMap(([rule, is]) => (is ? (rule as RuleId) : []));
	});
	return [...new Set(rules)];
}
