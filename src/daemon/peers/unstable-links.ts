// Detects peers whose connection keeps breaking. Such a peer is connected most of the time, so its present state hides
// the problem. This only affects what is reported, not what is dialled. This file does no I/O.
import { CLOSED_BY_PEER } from "../../common/connection.ts";
import { dropOldest } from "../../common/drop-oldest.ts";
import { MAX_PEERS } from "../../protocol/base/limits.ts";
import { meaningOfClose } from "../../protocol/links/close-reasons.ts";

/** A peer's count of broken connections is reset once the peer has stayed connected, or disconnected, for this long. */
const STABLE_MS = 45_000;
const ERROR_CODE = /^E[A-Z]+$/;
const MIN_FAILURES = 2;
/**
 * How many links in a row the peer must close to count as unstable. This exceeds MIN_FAILURES, because peers also close
 * links when they restart or have enough others.
 */
const MIN_CLOSINGS = 3;
const CLOSINGS: ReadonlySet<string> = new Set([CLOSED_BY_PEER, "ECONNRESET", "EPIPE"]);

interface Series {
	/** When the peer last connected or disconnected. */
	changedAt: number;
	count: number;
	reason: string;
}

export class UnstableLinks {
	readonly #series = new Map<number, Series>();

	onOpened(now: number, peer: number): void {
		const series = this.#current(now, peer) ?? { count: 0, reason: "" };
		dropOldest(this.#series.set(peer, { ...series, changedAt: now }), MAX_PEERS);
	}

	/** Records that the last link to a peer has closed. */
	onClosed(now: number, peer: number, reason: string): void {
		const series = this.#current(now, peer);
		const isBroken = meaningOfClose(reason).kind === "stale" || ERROR_CODE.test(reason) || CLOSINGS.has(reason);
		if (series === undefined || !isBroken) this.#series.delete(peer);
		else this.#series.set(peer, { changedAt: now, count: series.count + 1, reason });
	}

	/** What is wrong with the connection to this peer; undefined if it is stable. */
	problemOf(now: number, peer: number): string | undefined {
		const { count = 0, reason = "" } = this.#current(now, peer) ?? {};
		if (count < (CLOSINGS.has(reason) ? MIN_CLOSINGS : MIN_FAILURES)) return undefined;
		const cause = meaningOfClose(reason).kind === "stale" ? "nothing more arrived" : reason;
		return `the last ${count} connections each broke within ${STABLE_MS / 1_000} s (${cause})`;
	}

	#current(now: number, peer: number): Series | undefined {
		const series = this.#series.get(peer);
		return series !== undefined && now - series.changedAt < STABLE_MS ? series : undefined;
	}
}
