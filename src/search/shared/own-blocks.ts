// The blocks (blocks of neighbouring exponents) that this node works on, and the signed lease by which it reserves them. The lease also names the blocks that
// it has just finished, until others can have the results.
import { blockOf } from "../blocks.ts";
import type { OpenBlock } from "../knowledge/knowledge.ts";
import { MAX_BLOCKS_PER_LEASE, MIN_LEASE_SECONDS, MAX_LEASE_SECONDS, BATCH_INTERVAL_MS } from "../limits.ts";
import { leaseText, type SignedLease } from "../payloads.ts";
import type { PartDependencies } from "./events.ts";

interface Dependencies extends Pick<PartDependencies, "emit" | "options" | "secondsPerTest" | "sign"> {
	/** Sends the new lease to partners. */
	readonly announce: (lease: SignedLease) => void;
}

/** A lease lasts for this part of its longest test if that is longer, so that nodes with tests of many hours do not send leases every minute. */
const LEASE_TESTS = 1 / 3;
/** Within this time after a block was finished, others have received the results. */
const FINISHED_MS = BATCH_INTERVAL_MS + 10_000;

export class OwnBlocks {
	readonly #dependencies: Dependencies;
	/** The exponents of each block that need a test, by the first exponent of the block. */
	readonly #open = new Map<number, Set<number>>();
	/** When each block was finished. It stays in the lease for FINISHED_MS. */
	readonly #finishedAt = new Map<number, number>();
	/** The latest lease; null while this node does not work. */
	lease: SignedLease | null = null;
	/** The number of the latest lease, even if that was before a restart. */
	leaseNumber = 0;
	renewedAt = Number.NEGATIVE_INFINITY;
	/** When the latest lease ends unless it is renewed. */
	until = Number.NEGATIVE_INFINITY;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** Renews the lease after half of its time. */
	wake(now: number): void {
		if (!this.isEmpty && now >= (this.renewedAt + this.until) / 2) this.renew(now);
	}

	get isEmpty(): boolean {
		return this.#open.size === 0;
	}

	/** First exponents of the blocks, ascending. */
	get blocks(): number[] {
		return [...this.#open.keys()].sort((a, b) => a - b);
	}

	has(block: number): boolean {
		return this.#open.has(block);
	}

	openIn(block: number): number[] {
		return [...(this.#open.get(block) ?? [])];
	}

	take({ start, open }: OpenBlock): void {
		this.#open.set(start, new Set(open));
	}

	/** The exponent has a result, from this node or another one. */
	settled(now: number, exponent: number): void {
		if (this.leaveOut(exponent)) this.#finishedAt.set(blockOf(exponent).start, now);
	}

	/** This node does not test the exponent. Returns whether that was the last one of its block, which is given up then. */
	leaveOut(exponent: number): boolean {
		const { start } = blockOf(exponent);
		const open = this.#open.get(start);
		return open?.delete(exponent) === true && open.size === 0 && this.#open.delete(start);
	}

	giveUp(block: number): void {
		this.#open.delete(block);
	}

	// The lease

	/** The blocks to lease, ascending: those with work, and as many of the latest finished ones as there is room for. */
	toLease(now: number): number[] {
		for (const [block, at] of this.#finishedAt) if (now - at >= FINISHED_MS || this.has(block)) this.#finishedAt.delete(block);
		const finished = [...this.#finishedAt.keys()].toReversed();
		return [...this.blocks, ...finished].slice(0, MAX_BLOCKS_PER_LEASE).sort((a, b) => a - b);
	}

	/** Announces a new lease. Its number is at least the time in milliseconds, and so higher than any from before a restart. */
	renew(now: number): void {
		const { announce, emit, options, secondsPerTest, sign } = this.#dependencies;
		this.leaseNumber = Math.max(this.leaseNumber + 1, Math.floor(now));
		const longest = Math.max(0, ...this.blocks.map(secondsPerTest));
		const seconds = Math.round(Math.min(MAX_LEASE_SECONDS, Math.max(MIN_LEASE_SECONDS, longest * LEASE_TESTS)));
		const lease = { key: options.key, number: this.leaseNumber, cells: this.toLease(now), seconds };
		this.lease = { ...lease, sig: sign(leaseText(lease)) };
		this.renewedAt = now;
		this.until = now + seconds * 1_000;
		const kept = { lease: { number: lease.number, cells: lease.cells, until: this.until, from: options.from } };
		emit({ type: "store", change: kept, isDurable: false });
		announce(this.lease);
	}

	/** If no work is left, releases the blocks that need not be leased any more, so that nobody waits for the end of the lease. */
	release(now: number): void {
		const leased = this.lease?.cells.length ?? 0;
		if (this.isEmpty && leased > this.toLease(now).length) this.renew(now);
	}

	/** Releases the finished blocks too: others know that they are settled. */
	releaseFinished(now: number): void {
		this.#finishedAt.clear();
		this.release(now);
	}

	/** Gives up all blocks. The lease ends by itself. */
	rest(): void {
		this.#open.clear();
		this.lease = null;
	}
}
