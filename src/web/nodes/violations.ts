// Puts the codes of protocol violations into words.

const VIOLATION_DESCRIPTIONS: Readonly<Record<string, string>> = {
	"not-json": "a line that is not JSON",
	"not-an-object": "a line that is not a JSON object",
	"too-deep": "JSON nested too deeply",
	"bad-field": "a field is missing or invalid:",
	"bad-proof": "an invalid proof of its id",
	"bad-signature": "a prime, lease or batch with an invalid signature",
	"relayed-bad-signature": "forwarded a prime with an invalid signature",
	"wrong-forwarder": "msg_forwarder is not the node at the other end:",
	"false-claim": "claimed that a composite number is prime:",
	"relayed-false-claim": "forwarded a false claim:",
	"line-too-long": "a line that is too long",
	"no-newline": "a message without a trailing newline",
	"invalid-utf8": "bytes that are not UTF-8",
};

/**
 * A node reports a protocol violation as a code and details, such as "bad-field ttl". Replaces the code by its
 * description, if there is one.
 */
export function describeViolation(error: string): string {
	return error.replace(/^\S+/, (code) => VIOLATION_DESCRIPTIONS[code] ?? code);
}
