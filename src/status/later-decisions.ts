// The decisions that a node makes without a message at hand: the verdict on a prime that was "checking" when its message
// was logged, and evictions. Log entries never change once they are sent, so GET /state lists these instead.
import type { Decision } from "../common/decision.ts";
import { dropOldest } from "../common/drop-oldest.ts";
import type { LaterDecision } from "./observations.ts";

/** The limits are separate, so that a peer that keeps reconnecting cannot displace the verdicts. */
const MAX_VERDICTS = 48;
const MAX_EVICTIONS = 16;

export class LaterDecisions {
	/** The exponents that the message log shows as being checked. */
	readonly #pending = new Set<number>();
	#verdicts: LaterDecision[] = [];
	#evictions: LaterDecision[] = [];

	expect(exponent: number): void {
		this.#pending.add(exponent);
		dropOldest(this.#pending, MAX_VERDICTS);
	}

	/** Records the verdict on a prime, if the log is waiting for one. */
	settle(verdict: Decision, timestamp: number): void {
		if (verdict.exponent === undefined || !this.#pending.delete(verdict.exponent)) return;
		this.#verdicts = [...this.#verdicts, { ...verdict, timestamp }].slice(-MAX_VERDICTS);
	}

	/** Settles the claims that can no longer become the largest, because the node has accepted this prime. */
	settleUpTo(largest: number, timestamp: number): void {
		for (const exponent of this.#pending) {
			if (exponent <= largest) this.settle({ decision: exponent < largest ? "smaller" : "known", exponent }, timestamp);
		}
	}

	evicted(peer: number, timestamp: number): void {
		this.#evictions = [...this.#evictions, { decision: "evicted" as const, peer, timestamp }].slice(-MAX_EVICTIONS);
	}

	clear(): void {
		this.#pending.clear();
		this.#verdicts = [];
		this.#evictions = [];
	}

	/** The decisions, oldest first. */
	list(): LaterDecision[] {
		return [...this.#verdicts, ...this.#evictions].toSorted((a, b) => a.timestamp - b.timestamp);
	}
}
