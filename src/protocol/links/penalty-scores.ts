// Counts the penalty points for protocol violations. common/penalties.ts has the points of each violation, and links.ts
// the consequences.
import { dropOldest } from "../../common/drop-oldest.ts";
import { HOST_PENALTIES } from "../../common/penalties.ts";
import type { LineFault } from "../base/messages.ts";
import { BAN_POINTS, PENALTY_HALF_LIFE_MS, MAX_OFFENDERS } from "../limits.ts";

/** A protocol violation: its code and details. `hint` describes the peer's likely mistake. */
export type Fault = { readonly hint?: string | undefined } & (
	| LineFault
	| { readonly code: "line-too-long" | "invalid-utf8" | "too-deep" | "no-newline" }
	| { readonly code: "bad-proof" | "bad-signature" | "relayed-bad-signature" }
	| { readonly code: "wrong-forwarder"; readonly forwarder: number }
	| { readonly code: "false-claim" | "relayed-false-claim"; readonly exponent: number }
);

/** The penalty points of each offender (a host, a node or a link). They decay exponentially. */
export class PenaltyScores {
	readonly #scores = new Map<string, { points: number; at: number }>();

	/**
	 * Adds the points of a violation. Returns whether the offender has reached BAN_POINTS, after which its points start
	 * from 0.
	 */
	add(now: number, offender: string, code: Fault["code"]): boolean {
		const points = this.points(now, offender) + HOST_PENALTIES[code];
		this.#scores.delete(offender);
		if (points >= BAN_POINTS) return true;

		this.#scores.set(offender, { points, at: now });
		dropOldest(this.#scores, MAX_OFFENDERS);
		return false;
	}

	points(now: number, offender: string): number {
		const score = this.#scores.get(offender);
		return score === undefined ? 0 : score.points * 0.5 ** ((now - score.at) / PENALTY_HALF_LIFE_MS);
	}
}
