// Validates what a user's respond function returns, for the daemon and for the exercise in the page alike. Guarantees that only complete, well-formed
// actions are performed, or none at all. The text of each error names the mistake to the author of the function.
// The actions (respond.ts): "hear" marks a node as alive, "remember" marks the message as seen, "send" sends a message, and "believe" accepts a prime.
import { attempt } from "../common/attempt.ts";
import { isCount } from "../search/record.ts";
import { READERS as BASE_READERS } from "./base/messages.ts";
import type { Action, Message, Respond, State } from "./respond.ts";
import { parseMessage } from "./messages/parse.ts";

/** How JavaScript engines report an assignment to a frozen object. */
const READ_ONLY = /read.?only|not extensible/i;

/** Calls the function with a frozen copy of the message, and returns validated copies of its actions. Throws if the function does, or an action is invalid. */
export function callRespond(respond: Respond, state: State, message: Message): readonly Action[] {
	const actions: unknown = respond(state, Object.freeze({ ...message }));
	if (actions instanceof Promise) throw new Error("it returns a promise: it must not be async");
	if (!Array.isArray(actions)) throw new Error(`it returns ${formatValue(actions)}, not a list of actions`);
	// Unlike map(), Array.from() does not skip the holes in a list such as [a, , b].
	return Array.from(actions, (action: unknown) => parseAction(action, message));
}

/** Adds advice to the message of an error that the function threw, if the error came from modifying the frozen message. */
export function explainError(reason: string): string {
	return READ_ONLY.test(reason) ? `${reason}: a message cannot be changed; send a changed copy, such as { ...message, ttl: 1 }` : reason;
}

/** Formats any value for an error message. */
export function formatValue(value: unknown): string {
	return attempt(() => JSON.stringify(value), undefined) ?? String(value);
}

function parseAction(action: unknown, message: Message): Action {
	if (typeof action !== "object" || action === null || !("do" in action)) throw new Error(`${formatValue(action)} is not an action`);
	const fields: Readonly<Record<string, unknown>> = { ...action };
	const isPrime = message.msg_type === "PRIME";
	switch (fields["do"]) {
		case "hear": {
			const peer = fields["peer"];
			if (peer !== message.msg_forwarder && !(isPrime && peer === message.msg_originator))
				throw new Error(`${formatValue(action)}: only the forwarder of a message, or the originator of a PRIME, was heard from`);
			return { do: "hear", peer };
		}
		case "remember":
			return { do: "remember" };
		case "send": {
			const to = fields["to"];
			if (!Array.isArray(to) || !to.every((peer) => Number.isSafeInteger(peer)))
				throw new Error(`${formatValue(action)}: "to" must be a list of node ids`);
			return { do: "send", to: [...new Set<number>(to)], message: parseMessageToSend(fields["message"]) };
		}
		case "believe": {
			const { exponent, sender } = fields;
			if (!isPrime) throw new Error(`${formatValue(action)}: only a PRIME announces a prime`);
			if (!isCount(exponent) || exponent < 2 || !isCount(sender))
				throw new Error(`${formatValue(action)}: exponent and sender must be whole numbers, from 2 and from 0 up`);
			return { do: "believe", exponent, sender };
		}
		default:
			throw new Error(`${formatValue(action)}: there is no such action`);
	}
}

function parseMessageToSend(message: unknown): Message {
	const parsed = parseMessage(formatValue(message));
	if (parsed.kind === "fault") throw new Error(`${formatValue(message)} is not a valid message: ${Object.values(parsed.fault).join(" ")}`);
	if (parsed.kind === "message" && BASE_READERS.has(parsed.message.msg_type)) return parsed.message as Message;
	throw new Error(`${formatValue(message)} is not a PING, PONG or PRIME`);
}
