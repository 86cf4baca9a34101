// What a node decided about a prime or a peer. The protocol produces decisions, and the message log and the dashboard
// show them. The names are part of the HTTP API (docs/reference/http.md).

export const DECISIONS = [
	"accepted",
	"credited",
	"checking",
	"refuted",
	"unverified",
	"smaller",
	"known",
	"ignored",
	"learned",
	"evicted",
] as const;

export interface Decision {
	readonly decision: (typeof DECISIONS)[number];
	readonly exponent?: number;
	/** The peer that was learned or evicted, or the finder who was credited. */
	readonly peer?: number;
	/** For a smaller prime that is new to the node: the exponent of the node's largest prime. */
	readonly gap_below?: number;
}
