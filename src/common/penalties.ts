// Protocol violations and their penalties. A bad message costs the peer that sent it penalty points
// (protocol/links/penalties.ts). A key that signs a false statement is no longer trusted
// (search/shared/checks/evidence.ts). Other misbehaviour, such as exceeding a rate limit or reserving work and never
// doing it, has no penalty: the message is dropped, or the reservation expires.

/**
 * The penalty points for each violation, with the reason. At 100 points (BAN_POINTS) the link is closed, and usually
 * the host is banned.
 */
export const HOST_PENALTIES = {
	"line-too-long": 50, // No correct program sends a line this long.
	"invalid-utf8": 50, // JSON is always valid UTF-8.
	"too-deep": 50, // No message is nested this deeply, so this is probably meant to exhaust the parser.
	"not-json": 20, // The program is broken or speaks another protocol; a few lines are tolerated.
	"not-an-object": 20, // The same as not-json.
	"bad-proof": 20, // The signature by which the peer should prove its key (its PROOF message) is invalid.
	"bad-signature": 20, // A peer with a key of its own checks all signatures before it forwards them.
	"wrong-forwarder": 20, // All messages on a link must come from the same node.
	"bad-field": 10, // The peer may run another version.
	"false-claim": 10, // The peer announced the prime as its own, so it should have tested it.
	"no-newline": 0, // This is a common mistake of beginners, and the link ends anyway.
	"relayed-bad-signature": 0, // A peer without a key may forward fields that it cannot check.
	"relayed-false-claim": 0, // The peer only forwarded the claim, and need not test it.
} as const;

/**
 * The violations of a key: false statements that it signed. The key is rejected. The peer that forwarded the statement
 * is not penalised.
 */
export type KeyFault =
	| "false-factor" // A single division disproves it.
	| "false-residue" // The result of a test contradicts a factor, or a result that this node has confirmed itself.
	| "false-proof" // The proof file that the key published for a test does not confirm its result.
	| "two-histories"; // The key signed two different batches of results with the same number.
