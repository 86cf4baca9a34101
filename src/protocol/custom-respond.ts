// Runs a respond function that a user wrote (see respond.ts) in place of the base protocol's own handling of PING, PONG and PRIME, and carries out the
// actions that it returns. Links, rate limits and the quick check of claims still apply, so the function never sees an obviously false new claim.
import type { Respond } from "./respond.ts";
import type { Dependencies, Input, Output, Rules } from "./base/events.ts";
import type { Message } from "./base/messages.ts";
import type { BaseNode } from "./base/node.ts";

interface CustomRespondDependencies extends Pick<Dependencies, "refutes">, Pick<Rules, "mayBeFromOriginator"> {
	readonly id: number;
	readonly base: BaseNode;
	/** Passes an input to the base protocol, and performs its outputs. */
	readonly toBase: (input: Input) => void;
	/** Performs an output as if the base protocol had requested it. */
	readonly perform: (output: Output) => void;
}

export function runCustomRespond(respond: Respond, message: Message, dependencies: CustomRespondDependencies): void {
	const { id, base, refutes, toBase, perform } = dependencies;
	const { peers, primes } = base;
	const duplicate = base.hasSeen(message);
	perform({ type: "message-received", message, duplicate });
	const isNewClaim = message.msg_type === "PRIME" && !duplicate && !primes.isVerified(message.data);
	if (isNewClaim && refutes(message.data)) return perform({ type: "refuted", message });
	const { exponent: biggest_prime, finder: biggest_prime_sender } = primes.largest;
	const state = { id, peers: [...peers.keys()], biggest_prime, biggest_prime_sender, msg_id: base.messageId };
	for (const action of respond({ ...state, hasSeen: (other) => base.hasSeen(other) }, message)) {
		if (action.do === "remember") base.remember(message);
		else if (action.do === "hear") markSeen(action.peer, message, dependencies);
		else if (action.do === "send") {
			// A message that the function created gets the next msg_id. One of this node's own PRIMEs that came back and is forwarded keeps its msg_id.
			const isCopy = action.message.msg_originator === message.msg_originator && action.message.msg_id === message.msg_id;
			const isNew = action.message.msg_originator === id && !isCopy;
			perform({ type: "send", to: action.to, message: isNew ? { ...action.message, msg_id: base.messageId++ } : action.message });
		} else toBase({ type: "claim", claim: { ...message, msg_type: "PRIME", data: action.exponent, msg_originator: action.sender } });
	}
	base.noteLargest(message);
}

/** The action "hear": marks the forwarder as alive, or adds the originator of a PRIME as a peer if the base protocol would. */
function markSeen(peer: number, message: Message, { id, base, mayBeFromOriginator, toBase, perform }: CustomRespondDependencies): void {
	if (peer === id) return;
	const isOriginator = message.msg_type === "PRIME" && peer === message.msg_originator;
	const isLearned = isOriginator && mayBeFromOriginator(message) && base.peers.hasRoomFor(peer, /* isDirect */ false);
	if (isLearned || peer === message.msg_forwarder) toBase({ type: "alive", peer });
	if (isLearned) perform({ type: "learned", message });
}
