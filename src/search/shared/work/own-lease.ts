// Decides what this node's lease lists, and renews it. Other nodes avoid leased blocks, and do not exit while a node
// holds a lease. It therefore lists, in this order and as far as there is room:
// 1. The blocks that this node is testing or is going to test.
// 2. At the end of a range, the block of the result that it is checking or about to check. Its peers then stay, and
//    receive its verdict. This is why an idle node may hold a lease.
// 3. The blocks that it has just finished, until other nodes have had time to receive their results.
//
// It lists nothing while the node is not computing, or once the range is finished and checked.
import { blockOf } from "../../blocks.ts";
import { MAX_BLOCKS_PER_LEASE, MAX_LEASE_SECONDS, MIN_SHARED_EXPONENT } from "../../limits.ts";
import { leaseText, type SignedLease } from "../../payloads.ts";
import type { DoubleChecks } from "../checks/double-checks.ts";
import type { TrustRounds } from "../checks/trust-rounds.ts";
import type { PartDependencies } from "../part-dependencies.ts";
import type { Proofs } from "../proofs/proofs.ts";
import type { Tasks } from "../tasks.ts";
import type { Termination } from "../termination.ts";
import type { Workers } from "../workers.ts";
import type { LeaseGossip } from "./lease-gossip.ts";
import { type OwnBlocks, RESULT_PROPAGATION_MS } from "./own-blocks.ts";

interface Dependencies extends Pick<
	PartDependencies,
	"activity" | "emit" | "journals" | "knowledge" | "options" | "secondsPerTest" | "sign" | "timing" | "unixMs"
> {
	readonly doubleChecks: DoubleChecks;
	readonly gossip: LeaseGossip;
	readonly own: OwnBlocks;
	readonly proofs: Proofs;
	readonly rounds: TrustRounds;
	readonly tasks: Tasks;
	readonly termination: Termination;
	readonly workers: Workers;
}

/**
 * If tests are long, a lease lasts for this fraction of the longest one, up to MAX_LEASE_SECONDS, so that it need not
 * be renewed every minute.
 */
const LEASE_FRACTION_OF_TEST = 1 / 3;
/** The shortest time between two leases of which the second only omits finished blocks. */
const MIN_SHRINK_INTERVAL_MS = 500;

export class OwnLease {
	readonly #dependencies: Dependencies;
	/** The latest lease; null before the first one. A lease without blocks releases the previous one. */
	lease: SignedLease | null = null;
	/** When the latest lease expires. */
	until = Number.NEGATIVE_INFINITY;
	/** The blocks in `lease`. */
	#listed: readonly number[] = [];
	/** The block in `lease` that is there because of a check. */
	#listedForCheck: number | undefined;
	/** The block of the latest check at the end of the range, and when its verdict will have spread. */
	#check: { readonly block: number; readonly until: number } | undefined;
	/** The number of the latest lease, even if that was before a restart. */
	#number = 0;
	#renewedAt = Number.NEGATIVE_INFINITY;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	get holdsLease(): boolean {
		return this.#listed.length > 0;
	}

	/** Continues the lease of an earlier run with these blocks. */
	restore(number: number, blocks: readonly number[]): void {
		this.#number = number;
		this.#listed = blocks;
	}

	/** Ages the lease by the time spent suspended, which `now` does not include. */
	onSuspended(forMs: number): void {
		this.#renewedAt -= forMs;
		this.until -= forMs;
	}

	/** Called after each input. */
	update(now: number): void {
		const { own, tasks, termination } = this.#dependencies;
		const checked = this.#exponentUnderCheck(now);
		const isOver = checked === undefined && !tasks.hasBlocks && termination.isFinished;
		if (!own.isComputing || isOver) this.#release();
		else this.#followCheck(now, checked);

		own.forgetFinished(now, this.#listed);
		const blocks = this.#blocksToList(now);
		if (this.#isDue(now, blocks)) this.#renew(now, blocks);
	}

	// What the lease lists

	#blocksToList(now: number): number[] {
		const { own, tasks } = this.#dependencies;
		const check = this.#check?.block;
		const latestFinishedFirst = own.finishedSince(now - RESULT_PROPAGATION_MS).toReversed();
		const ofCheck = check === undefined || latestFinishedFirst.includes(check) ? [] : [check];

		const all = [...tasks.blocks, ...ofCheck, ...latestFinishedFirst];
		return all.slice(0, MAX_BLOCKS_PER_LEASE).sort((a, b) => a - b);
	}

	/** The exponent that this node is checking, or is going to check, now that the range has no other work for it. */
	#exponentUnderCheck(now: number): number | undefined {
		const { activity, doubleChecks, knowledge, options, own, proofs, rounds } = this.#dependencies;
		const { tasks, termination, workers } = this.#dependencies;
		if (options.to === null || activity.isStopped || !own.isComputing) return undefined;

		if (termination.isRangeSettled) return workers.oldest ?? doubleChecks.owedFinal;
		if (tasks.hasBlocks) return undefined;
		if (!own.isOutOfWork) return workers.oldest;

		const isOpen = (exponent: number): boolean => knowledge.isInRange(exponent) && !knowledge.isSettled(exponent);
		return workers.oldest ?? proofs.awaited ?? rounds.upcoming(now, isOpen);
	}

	#followCheck(now: number, exponent: number | undefined): void {
		const { tasks } = this.#dependencies;
		if (exponent !== undefined) this.#check = { block: blockOf(exponent).start, until: now + RESULT_PROPAGATION_MS };
		if (this.#check === undefined) return;

		if (now >= this.#check.until || tasks.hasBlock(this.#check.block)) this.#check = undefined;
	}

	/** Gives up all blocks. Partners first learn of this node's last batch, since they may exit once the lease is gone. */
	#release(): void {
		const { journals, own } = this.#dependencies;
		if (this.holdsLease) journals.announcer.sendChecksumIfNew(journals.partners.active());

		own.releaseAll();
		this.#check = undefined;
		this.#listedForCheck = undefined;
	}

	// Renewing it

	#isDue(now: number, blocks: readonly number[]): boolean {
		const { activity, options, own, tasks } = this.#dependencies;
		const hasTakenBlock = blocks.some((block) => tasks.hasBlock(block) && !this.#listed.includes(block));
		const hasGivenUpBlock = this.#listed.some(
			(block) => !tasks.hasBlock(block) && !own.hasFinished(block) && block !== this.#listedForCheck,
		);
		if (hasTakenBlock || hasGivenUpBlock) return true;

		const isRunningOut = !this.holdsLease || now >= (this.#renewedAt + this.until) / 2;
		if (isRunningOut && blocks.length > 0) return true;

		// A node that finds no work shrinks its lease, so that nobody has to wait for the old one to expire.
		const findsNoWork = activity.isSearching && !tasks.hasBlocks && tasks.running.size < options.workers;
		return findsNoWork && blocks.length < this.#listed.length && now >= this.#renewedAt + MIN_SHRINK_INTERVAL_MS;
	}

	/**
	 * Signs, stores and announces a new lease. Its number is at least the time in milliseconds, so it exceeds the numbers
	 * used before a restart.
	 */
	#renew(now: number, blocks: readonly number[]): void {
		const { emit, gossip, options, own, secondsPerTest, sign, tasks, timing, unixMs } = this.#dependencies;
		this.#number = Math.max(this.#number + 1, Math.floor(unixMs(now)));

		const longestTestSeconds = Math.max(0, ...tasks.blocks.map(secondsPerTest));
		const seconds = Math.round(
			Math.min(MAX_LEASE_SECONDS, Math.max(timing.minLeaseSeconds, longestTestSeconds * LEASE_FRACTION_OF_TEST)),
		);
		const lease = { key: options.key, number: this.#number, cells: blocks, seconds };

		// An interruption releases the blocks, but they stay stored: a restart returns to those that are still open.
		const kept = own.isComputing || this.lease === null ? null : { cells: this.#listed, until: unixMs(this.until) };
		this.lease = { ...lease, sig: sign(leaseText(lease)) };
		this.#listed = blocks;
		this.#listedForCheck = this.#check?.block;
		this.#renewedAt = now;
		this.until = now + seconds * 1_000;

		const from = (options.to ?? Infinity) < MIN_SHARED_EXPONENT ? MIN_SHARED_EXPONENT : options.from;
		const stored = { number: lease.number, cells: blocks, until: unixMs(this.until), from, ...kept };
		emit({ type: "store", change: { lease: stored }, isDurable: false });
		gossip.announce(this.lease);
	}
}
