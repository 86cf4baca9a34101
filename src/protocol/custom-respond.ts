// Answers PING, PONG and PRIME by a function of the user's, in place of the base protocol's own routine. Everything else stays with this program:
// links, rate limits, and the quick check that rejects a false claim before the function sees it.
import type { Message as OwnMessage, Respond } from "./respond.ts";
import type { Dependencies, Input, Output, Rules } from "./base/events.ts";
import type { Message, Prime } from "./base/messages.ts";
import type { BaseNode } from "./base/node.ts";

interface CustomRespondDependencies extends Pick<Dependencies, "refutes">, Pick<Rules, "mayBeFromOriginator"> {
	readonly id: number;
	readonly base: BaseNode;
	readonly toBase: (input: Input) => void;
	/** Performs an output as if the base protocol had requested it. */
	readonly perform: (output: Output) => void;
}

export function respondBy(respond: Respond, message: Message, dependencies: CustomRespondDependencies): void {
	const { id, base, refutes, mayBeFromOriginator, toBase, perform } = dependencies;
	const { peers, primes } = base;
	const isPrime = message.msg_type === "PRIME";
	const duplicate = base.hasSeen(message);
	perform({ type: "message-received", message, duplicate });
	if (isPrime && !duplicate && !primes.isVerified(message.data) && refutes(message.data)) return perform({ type: "refuted", message });
	const { exponent: biggest_prime, finder: biggest_prime_sender } = primes.largest;
	const hasSeen = (other: OwnMessage): boolean => base.hasSeen(other);
	const state = { id, peers: [...peers.keys()], biggest_prime, biggest_prime_sender, msg_id: base.messageId, hasSeen };
	for (const action of respond(state, message)) {
		if (action.do === "hear") {
			// A function that does not look for duplicates also answers this node's own PRIME when that comes back.
			if (action.peer === id) continue;
			const isListed =
				isPrime && action.peer === message.msg_originator && mayBeFromOriginator(message) && peers.hasRoomFor(action.peer, false);
			if (isListed || action.peer === message.msg_forwarder) toBase({ type: "alive", peer: action.peer });
			if (isListed) perform({ type: "learned", message });
		} else if (action.do === "remember") base.remember(message);
		else if (action.do === "send") {
			// This node's own PRIME keeps its msg_id if it came back and is forwarded.
			const isNew = action.message.msg_originator === id && message.msg_originator !== id;
			perform({ type: "send", to: action.to, message: isNew ? { ...action.message, msg_id: base.messageId++ } : action.message });
		} else {
			// The exponent and the sender are the function's, right or wrong.
			const claim: Prime = { ...message, msg_type: "PRIME", data: action.exponent, msg_originator: action.sender };
			toBase({ type: "claim", claim });
		}
	}
	base.noteLargest(message);
}
