// Decides which exponents this node tests next, without any coordinator. Exponents are grouped into fixed blocks, identified by their first exponent.
// 1. When little work is left, the node looks at a window of the lowest free blocks and takes about 20 s of work from it (free-blocks.ts).
// 2. It announces these blocks in a lease (own-blocks.ts, lease-gossip.ts), so that other nodes avoid them, as it avoids theirs (leases.ts).
// 3. If two nodes have leased the same block, one of them yields. Both compute a pseudo-random weight from each key and the block (rendezvous hashing),
//    and the key with the higher weight keeps the block.
// shared-search.ts calls next() whenever the engine can take another test. Keys are given by the numbers of their journals.
import { weight } from "../blocks.ts";
import { LEASE_PROPAGATION_MS, MAX_BLOCKS_PER_LEASE, MIN_LEASE_SECONDS, WORK_PER_LEASE_MS } from "../limits.ts";
import type { SignedLease } from "../payloads.ts";
import { event, type Journal, type PartDependencies, type StoredLease } from "./events.ts";
import type { Evidence } from "./evidence.ts";
import { chooseBlocks, type FreeBlock, FreeBlocks, secondsPerBlock } from "./free-blocks.ts";
import { LeaseGossip } from "./lease-gossip.ts";
import { Leases } from "./leases.ts";
import { OwnBlocks } from "./own-blocks.ts";
import type { RunningTests } from "./running-tests.ts";

interface Dependencies extends PartDependencies {
	readonly evidence: Evidence;
	readonly tests: Pick<RunningTests, "cancel" | "reasonOf">;
}

/** A node takes more blocks as soon as less work than this is waiting, so that its engine is never idle. */
const REFILL_BELOW_MS = 5_000;
/** The first lease is smaller: the node knows no other leases yet, and nodes that start at the same time may take the same blocks. */
const FIRST_LEASE_WORK_MS = 7_000;
/** For the same reason the first window is this many times as large, if the node needs several blocks. */
const FIRST_WINDOW_FACTOR = 4;
/** Near the end of a range a node takes only this fraction of its fair share of the remaining work, so that all nodes finish together. */
const ENDGAME_FRACTION = 1 / 4;
/** How long a node waits after it has found no free block. */
const RETRY_DELAY_MS = 500;
const MIN_WINDOW_BLOCKS = 8;
/** Each working node can widen the window by this many blocks, or by as many as this node takes if that is more. So one key cannot scatter the work. */
const WINDOW_BLOCKS_PER_NODE = 8;
/** A test with this much work done is never yielded. Nodes that start together do about as much before they receive each other's leases. */
const MAX_YIELDED_WORK_SECONDS = 10;
/** Untrusted keys count as working nodes, because nodes that start together do not trust each other yet. But keys cost nothing, hence the limit. */
const MAX_COUNTED_UNTRUSTED_KEYS = 1_024;

export class Scheduler {
	readonly #dependencies: Dependencies;
	readonly own: OwnBlocks;
	readonly leases: Leases;
	readonly gossip: LeaseGossip;
	readonly #free: FreeBlocks;
	/** No blocks are taken before this time. */
	#retryAt = Number.NEGATIVE_INFINITY;
	#isFirstLease = true;
	/** The average work in a block. The low initial value makes the first window wide, so that nodes that start together choose different blocks. */
	#secondsPerBlock = 1;
	/** The estimated number of working nodes, including this one. */
	#nodeCount = 1;
	/** How many of the other working nodes are trusted. */
	activeTrustedCount = 0;
	/** The block in which this node has cancelled a running test to yield it. Reset when any test ends with a result. */
	#yieldedBlock: number | undefined;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
		this.own = new OwnBlocks({ ...dependencies, announce: (lease) => this.gossip.announce(lease) });
		this.leases = new Leases(dependencies.secondsPerTest);
		const common = { ...dependencies, leases: this.leases, own: this.own };
		this.gossip = new LeaseGossip({ ...common, accept: (now, lease) => this.#acceptLease(now, lease) });
		this.#free = new FreeBlocks({ ...common, wasYielded: (block) => block === this.#yieldedBlock });
	}

	/** After a restart, continues with the blocks of the last lease, unless it has expired. */
	restore(now: number, { number, cells: blocks, until }: StoredLease): void {
		this.own.leaseNumber = number;
		this.#secondsPerBlock = this.#workSecondsIn(WORK_PER_LEASE_MS) / Math.max(1, blocks.length);
		if (until <= now) return;
		const leased = new Set(blocks);
		for (const block of this.#dependencies.evidence.knowledge.openBlocks(blocks.length, (start) => !leased.has(start))) this.own.add(block);
		if (!this.own.isEmpty) this.own.renew(now);
	}

	/** Called once a second. */
	onTick(now: number): void {
		const { evidence, hasBeenOnline } = this.#dependencies;
		this.leases.expire(now);
		const trustedCount = [...this.leases.active].filter((key) => evidence.trust.isTrusted(key)).length;
		// Until all leases have had time to arrive, every trusted key is assumed to be working.
		this.activeTrustedCount = hasBeenOnline(now, MIN_LEASE_SECONDS * 1_000) ? trustedCount : evidence.trust.trustedKeys.length;
		this.#nodeCount = 1 + this.activeTrustedCount + Math.min(this.leases.active.size - trustedCount, MAX_COUNTED_UNTRUSTED_KEYS);
		this.own.renewIfHalfExpired(now);
	}

	/** Returns the next exponent to test. Takes more blocks if little work is left. */
	next(now: number): number | undefined {
		if (now >= this.#retryAt && this.#needsMoreWork()) this.#takeBlocks(now);
		return this.#waitingExponents()[0];
	}

	#waitingExponents(): number[] {
		return this.own.blocks.flatMap((block) => this.own.openIn(block).filter((exponent) => !this.#isRunning(exponent)));
	}

	#runningIn(block: number): number[] {
		return this.own.openIn(block).filter((exponent) => this.#isRunning(exponent));
	}

	#isRunning(exponent: number): boolean {
		return this.#dependencies.tests.reasonOf(exponent) !== undefined;
	}

	#needsMoreWork(): boolean {
		let seconds = 0;
		for (const exponent of this.#waitingExponents()) {
			seconds += this.#dependencies.secondsPerTest(exponent);
			if (seconds >= this.#workSecondsIn(REFILL_BELOW_MS)) return false;
		}
		return true;
	}

	/** How many seconds of tests all workers of this node together get done in this time. */
	#workSecondsIn(ms: number): number {
		return (ms / 1_000) * this.#dependencies.options.workers;
	}

	#takeBlocks(now: number): void {
		const { emit, journals, secondsPerTest } = this.#dependencies;
		const freeSlots = MAX_BLOCKS_PER_LEASE - this.own.blocksToLease(now).length;
		const maxBlocks = Math.min(freeSlots, Math.max(1, Math.ceil(this.#workSecondsIn(WORK_PER_LEASE_MS) / this.#secondsPerBlock)));
		const windowSize = this.#windowSize(maxBlocks);
		const window = freeSlots > 0 ? this.#findWindow(now, windowSize) : [];
		if (window.length === 0) {
			this.#retryAt = now + RETRY_DELAY_MS;
			return this.own.shrinkLeaseIfIdle(now);
		}
		this.#secondsPerBlock = secondsPerBlock(window, secondsPerTest);
		let seconds = this.#workSecondsIn(this.#isFirstLease ? FIRST_LEASE_WORK_MS : WORK_PER_LEASE_MS);
		this.#isFirstLease = false;
		// A window that is not full is taken to be all the work that is left.
		if (window.length < windowSize)
			seconds = Math.min(seconds, (window.length * this.#secondsPerBlock * ENDGAME_FRACTION) / this.#nodeCount);
		const chosen = chooseBlocks(window, { keyHash: journals.table.own.keyHash, seconds, maxBlocks, secondsPerTest });
		for (const block of chosen) this.own.add(block);
		const exponents = chosen.reduce((sum, { open }) => sum + open.length, 0);
		emit(event("run-taken", { from: chosen[0]?.start ?? 0, to: chosen.at(-1)?.end ?? 0, exponents }));
		this.own.renew(now);
	}

	/** About as many blocks as all nodes hold together. In a wider window low blocks would be left behind; in a narrower one, nodes would often collide. */
	#windowSize(ownBlocks: number): number {
		const leasedByOthers = Math.min(this.leases.blockCount, this.#nodeCount * Math.max(ownBlocks, WINDOW_BLOCKS_PER_NODE));
		// A node that has just started does not know all leases, so it assumes at least one block for each peer in the search.
		const partnerCount = this.#dependencies.journals.partners.active().length;
		return Math.max(MIN_WINDOW_BLOCKS, ownBlocks + Math.max(partnerCount, leasedByOthers));
	}

	#findWindow(now: number, size: number): readonly FreeBlock[] {
		if (!this.#isFirstLease) return this.#free.find(now, size);
		const window = this.#free.find(now, FIRST_WINDOW_FACTOR * size);
		const needsSeveralBlocks = secondsPerBlock(window, this.#dependencies.secondsPerTest) < this.#workSecondsIn(FIRST_LEASE_WORK_MS);
		return needsSeveralBlocks ? window : window.slice(0, size);
	}

	onTested(now: number, exponent: number): void {
		this.#yieldedBlock = undefined;
		this.own.onResolved(now, exponent);
	}

	/** An untrusted key has published a result for the exponent. This node drops it from its work for now, unless the test has started. */
	postpone(exponent: number): void {
		if (!this.#isRunning(exponent)) this.own.removeExponent(exponent);
	}

	/** Drops the blocks, and announces a lease without them. */
	giveUp(now: number, blocks: readonly number[]): void {
		for (const block of blocks) this.#dropBlock(block);
		this.own.renew(now);
	}

	#dropBlock(block: number): void {
		for (const exponent of this.own.openIn(block)) this.#dependencies.tests.cancel(exponent, "leased");
		this.own.delete(block);
	}

	// Conflicts with the leases of other keys

	/** Applies a lease with a valid signature. Returns the journal of its key; undefined if the lease is outdated, its key is rejected, or the table is full. */
	#acceptLease(now: number, lease: SignedLease): Journal | undefined {
		const { evidence, journals, options } = this.#dependencies;
		const journal = journals.admit(now, lease.key);
		if (journal === undefined || journal.trust === "rejected") return undefined;
		const key = journal.number;
		const previousBlocks = this.leases.blocksOf(key);
		if (!this.leases.add(now, key, lease)) return undefined;
		const isConflictLeft = this.#resolveConflicts(now, key, previousBlocks);
		// If this node's lease has had time to spread, the other node must have missed it. So it is announced again.
		if (isConflictLeft && now - this.own.renewedAt >= LEASE_PROPAGATION_MS) this.own.renew(now);
		// An empty lease means that the other node has run out of work.
		if (options.to !== null && lease.cells.length === 0 && evidence.trust.isTrusted(key)) this.#giveUpHalf(now);
		return journal;
	}

	/**
	 * While two nodes do not trust each other, each respects only part of the other's lease, so their blocks may overlap. Without resolving that here, four
	 * new nodes repeat 4 % of the tests in a search that takes a minute.
	 */
	onKeyTrusted(now: number, key: number): void {
		if (this.#resolveConflicts(now, key, [])) this.own.renew(now);
	}

	/** Yields the blocks for which the key has the better claim. Returns true if this node keeps any block that the key has reserved too. */
	#resolveConflicts(now: number, key: number, previousBlocks: readonly number[]): boolean {
		const { table } = this.#dependencies.journals;
		const other = table.get(key);
		let keepsAny = false;
		for (const block of this.leases.blocksOf(key)) {
			if (!this.own.has(block) || !this.leases.reserves(now, key, block)) continue;
			const advantage = weight(other.keyHash, block) - weight(table.own.keyHash, block);
			// A key that leases a contested block a second time has refused to yield, presumably because it has done much work there.
			const hasBetterClaim = advantage > 0 || (advantage === 0 && other.key < table.own.key) || previousBlocks.includes(block);
			if (!hasBetterClaim || !this.#tryToYield(now, block)) keepsAny = true;
		}
		return keepsAny;
	}

	/** Returns false if this node keeps the block after all. */
	#tryToYield(now: number, block: number): boolean {
		const { secondsPerTest, shareDone } = this.#dependencies;
		const running = this.#runningIn(block);
		const hasDoneMuchWork = running.some((exponent) => shareDone(exponent) * secondsPerTest(exponent) >= MAX_YIELDED_WORK_SECONDS);
		if (hasDoneMuchWork || this.#free.hasTimedOut(now, block, "normal")) return false;
		if (running.length > 0) {
			// Running tests are yielded only once between two results. Otherwise an attacker with a better key for every block could stop all tests.
			if (this.#yieldedBlock !== undefined) return false;
			this.#yieldedBlock = block;
		}
		this.#dropBlock(block);
		return true;
	}

	/**
	 * Frees half of the blocks that this node has not started, for a node that has run out of work. Otherwise the node that took blocks last would finish
	 * alone: four nodes would need half the time of one node for a search of a minute, instead of a third.
	 */
	#giveUpHalf(now: number): void {
		const unstarted = this.own.blocks.filter((block) => this.#runningIn(block).length === 0);
		const upperHalf = unstarted.slice(Math.ceil(unstarted.length / 2));
		if (upperHalf.length === 0) return;
		// Give the other node time to take them first.
		this.#retryAt = now + RETRY_DELAY_MS;
		this.giveUp(now, upperHalf);
	}
}
