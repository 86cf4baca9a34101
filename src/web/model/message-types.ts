// How the dashboard presents each message type. The compiler requires an entry for every type of the protocol.
import type { MessageType } from "../../protocol/messages/kinds.ts";

/** A category of message types. Each has a checkbox above the logs, and its own share of a log's capacity. */
export type MessageGroup = "prime" | "ping" | "extension";

interface Presentation {
	readonly group: MessageGroup;
	/** What the message does, in words that complete a sentence such as "A PING ...". */
	readonly purpose: string;
}

const MESSAGE_TYPES: Readonly<Record<MessageType, Presentation>> = {
	PING: { group: "ping", purpose: "asks a peer to reply with a PONG" },
	PONG: { group: "ping", purpose: "replies to a PING, with a msg_id of its own" },
	PRIME: {
		group: "prime",
		purpose: "announces that 2^data \u2212 1 is prime; ttl is how often it may still be forwarded",
	},
	KEY: { group: "extension", purpose: "carries the sender's public key" },
	PROOF: { group: "extension", purpose: "proves that the sender owns its key" },
	LEASE: { group: "extension", purpose: "says which node is working on which exponents, and until when" },
	HAVE: { group: "extension", purpose: "says how much of each node's journal (signed log) the sender has" },
	WANT: { group: "extension", purpose: "requests batches of results from a journal" },
	RESULT: { group: "extension", purpose: "carries batches of results from a journal" },
	PIECE: { group: "extension", purpose: "requests or carries part of a proof file" },
};
const UNKNOWN_TYPE: Presentation = { group: "extension", purpose: "is not a type that this dashboard knows" };

/** Looks up a message type, with a fallback because a user's own node may log any type. */
export function presentationOf(type: string): Presentation {
	return Object.hasOwn(MESSAGE_TYPES, type) ? MESSAGE_TYPES[type as MessageType] : UNKNOWN_TYPE;
}
