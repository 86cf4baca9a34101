// The function that decides what a node does with a message. Fill in what is missing, and run it in a real node:
//   gimps-node run --port 5005 --peers 5001 --respond respond.ts
// The function is pure: it has no clock, no network and no memory of its own. The node performs the actions that it returns, in their order. The types
// describe the state and all actions.
import type { Action, Message, State } from "gimps-node/respond";

export default function respond(state: State, message: Message): Action[] {
	const actions: Action[] = [];

	// Record that the forwarder is alive, even if the message is a duplicate.
	// { do: "hear", peer: ... }

	// If the message is a duplicate (the same originator and msg_id), do nothing more. Otherwise remember it.
	// state.hasSeen(message), { do: "remember" }

	// Answer a PING: send the forwarder a PONG with ttl 0, with your node as forwarder and originator. A PONG needs no answer.
	// { do: "send", to: [...], message: { msg_type: "PONG", msg_id: state.msg_id, ... } }

	// PRIME: if the exponent is larger than the largest one known, it becomes the largest. Which node found it?
	// { do: "believe", exponent: ..., sender: ... }

	// PRIME: the originator becomes a peer: record that it is alive, too. This is how a node learns of peers beyond its neighbours.

	// PRIME: if the ttl is above 0, forward the message with ttl - 1. Change only one other field. Send it neither to the peer from which it came nor
	// to its originator.

	return actions;
}
