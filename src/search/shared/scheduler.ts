// Decides which exponents this node tests next. It takes blocks (blocks of neighbouring exponents), some 20 seconds of work at a time, from a window of
// the lowest free ones, and announces them in a lease so that other nodes take others. If two nodes lease the same block, rendezvous hashing decides which
// of them gives it up.
import { weight } from "../blocks.ts";
import { MAX_BLOCKS_PER_LEASE, LEASE_PROPAGATION_MS, MIN_LEASE_SECONDS, WORK_PER_LEASE_MS } from "../limits.ts";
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

/** A node takes more blocks as soon as less work than this is left, so that its engine never waits. */
const RUN_LEFT_MS = 5_000;
/** The first time a node takes less work: it has received no leases yet, and others that start with it may take the same blocks. */
const FIRST_RUN_MS = 7_000;
/** For the same reason it first chooses among this many times as many blocks, if it needs several. */
const WINDOW_FIRST_RUNS = 4;
/** Near the end of a range a node takes only this part of its equal share of what is left, so that all nodes finish together. */
const RUN_SHARE_OF_REST = 1 / 4;
/** Time until a node that found no free block looks again. */
const LOOK_AGAIN_MS = 500;
/** The least number of blocks in the window, so that even two nodes can choose different ones. */
const WINDOW_LEAST = 8;
/**
 * The window grows with the blocks that other nodes hold, but for each node by no more than this one takes itself, or by this many if that is more, so that one
 * key cannot spread the work far.
 */
const BLOCKS_EACH_NODE = 8;
/** A test is not given up after more work than this. Nodes that start together do about as much before they receive each other's leases. */
const LITTLE_WORK_SECONDS = 10;
/** The most untrusted keys that are counted as working nodes. New keys cost nothing, but a thousand nodes that start together do not trust each other yet. */
const UNTRUSTED_AT_WORK = 1_024;

export class Scheduler {
	readonly #dependencies: Dependencies;
	readonly own: OwnBlocks;
	readonly leases: Leases;
	readonly gossip: LeaseGossip;
	readonly #free: FreeBlocks;
	/** If no free block was found, there is no use in looking again before this time. */
	#lookAt = Number.NEGATIVE_INFINITY;
	/** Whether this node has taken blocks since its start. */
	#hasTaken = false;
	/** The average work of a block. The first value is low, which makes the first window wide, so that nodes that start together choose different blocks. */
	#secondsPerBlock = 1;
	/** The other keys that held leases at the latest count, and how many of them are trusted. */
	#othersAtWork = 0;
	trustedAtWork = 0;
	/** The block whose running test this node has given up to another one since its last test ended. */
	#givenAway: number | undefined;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
		this.own = new OwnBlocks({ ...dependencies, announce: (lease) => this.gossip.announce(lease) });
		this.leases = new Leases(dependencies.secondsPerTest);
		this.gossip = new LeaseGossip({ ...dependencies, leases: this.leases, own: this.own, take: (now, lease) => this.#receive(now, lease) });
		this.#free = new FreeBlocks({ ...dependencies, leases: this.leases, own: this.own, isGivenAway: (block) => block === this.#givenAway });
	}

	/** After a restart: continues with the blocks of the last lease, unless it has ended. */
	remember(now: number, { number, cells, until }: StoredLease): void {
		this.own.leaseNumber = number;
		// They were about WORK_PER_LEASE_MS of work.
		this.#secondsPerBlock = this.#workSeconds(WORK_PER_LEASE_MS) / Math.max(1, cells.length);
		if (until <= now) return;
		const wanted = new Set(cells);
		const { knowledge } = this.#dependencies.evidence;
		for (const block of knowledge.openBlocks(cells.length, (start) => !wanted.has(start))) this.own.take(block);
		if (!this.own.isEmpty) this.own.renew(now);
	}

	wake(now: number): void {
		this.leases.expire(now);
		this.#countNodes(now);
		this.own.wake(now);
	}

	/** Counts the working nodes. After a start, every trusted key is assumed to be working until its lease can have arrived. */
	#countNodes(now: number): void {
		const { trust } = this.#dependencies.evidence;
		const hasAllLeases = this.#dependencies.hasListened(now, MIN_LEASE_SECONDS * 1_000);
		const trusted = [...this.leases.active].filter((key) => trust.isTrusted(key)).length;
		this.trustedAtWork = Math.max(trusted, hasAllLeases ? 0 : trust.trustedKeys.length);
		this.#othersAtWork = this.trustedAtWork + Math.min(this.leases.active.size - trusted, UNTRUSTED_AT_WORK);
	}

	/** Returns the next exponent to test. Takes more blocks if little work is left. */
	next(now: number): number | undefined {
		if (now >= this.#lookAt && this.#isLittleLeft()) this.#take(now);
		return this.#waiting()[0];
	}

	/** The exponents of this node's blocks that are not being tested yet, in the order of its blocks. */
	#waiting(): number[] {
		return this.own.blocks.flatMap((block) => this.own.openIn(block).filter((exponent) => !this.#isTested(exponent)));
	}

	#isTested(exponent: number): boolean {
		return this.#dependencies.tests.reasonOf(exponent) !== undefined;
	}

	#isLittleLeft(): boolean {
		const enough = this.#workSeconds(RUN_LEFT_MS);
		let seconds = 0;
		return this.#waiting().every((exponent) => (seconds += this.#dependencies.secondsPerTest(exponent)) < enough);
	}

	/** How many seconds of tests all compute processes do together in this time. */
	#workSeconds(ms: number): number {
		return (ms / 1_000) * this.#dependencies.options.workers;
	}

	#take(now: number): void {
		const { emit, journals, secondsPerTest } = this.#dependencies;
		const room = MAX_BLOCKS_PER_LEASE - this.own.toLease(now).length;
		const blocks = Math.min(room, Math.max(1, Math.ceil(this.#workSeconds(WORK_PER_LEASE_MS) / this.#secondsPerBlock)));
		const nodes = 1 + this.#othersAtWork;
		// A node that has just started has not received all leases. It assumes that each partner holds a block.
		const held = Math.max(journals.partners.active().length, Math.min(this.leases.blockCount, nodes * Math.max(blocks, BLOCKS_EACH_NODE)));
		// As many free blocks as all nodes hold. In a wider window blocks would be left behind; in a narrower one two nodes would often choose the same.
		const limit = Math.max(WINDOW_LEAST, blocks + held);
		const window = room > 0 ? this.#findFree(now, limit) : [];
		if (window.length === 0) {
			this.#lookAt = now + LOOK_AGAIN_MS;
			return this.own.release(now);
		}
		this.#secondsPerBlock = secondsPerBlock(window, secondsPerTest);
		const wanted = this.#workSeconds(this.#hasTaken ? WORK_PER_LEASE_MS : FIRST_RUN_MS);
		this.#hasTaken = true;
		// If the window is not full, it holds all the work that is left.
		const isRest = window.length < limit;
		const seconds = isRest ? Math.min(wanted, (window.length * this.#secondsPerBlock * RUN_SHARE_OF_REST) / nodes) : wanted;
		const chosen = chooseBlocks(window, { keyHash: journals.table.own.hashOfKey, seconds, blocks, secondsPerTest });
		for (const block of chosen) this.own.take(block);
		const exponents = chosen.reduce((sum, { open }) => sum + open.length, 0);
		emit(event("run-taken", { from: chosen[0]?.start ?? 0, to: chosen.at(-1)?.end ?? 0, exponents }));
		this.own.renew(now);
	}

	/** The lowest free blocks: as many as asked for, or more if this is the first time and several are needed. */
	#findFree(now: number, limit: number): readonly FreeBlock[] {
		if (this.#hasTaken) return this.#free.find(now, limit);
		const window = this.#free.find(now, WINDOW_FIRST_RUNS * limit);
		const needsSeveral = secondsPerBlock(window, this.#dependencies.secondsPerTest) < this.#workSeconds(FIRST_RUN_MS);
		return needsSeveral ? window : window.slice(0, limit);
	}

	/** This node's test of the exponent has ended. */
	tested(now: number, exponent: number): void {
		this.#givenAway = undefined;
		this.own.settled(now, exponent);
	}

	/** An untrusted key has a result for the exponent: this node postpones it, unless its test has started. */
	postpone(exponent: number): void {
		if (!this.#isTested(exponent)) this.own.leaveOut(exponent);
	}

	giveUp(now: number, blocks: readonly number[]): void {
		for (const block of blocks) this.#giveUp(block);
		this.own.renew(now);
	}

	#giveUp(block: number): void {
		const exponents = this.own.openIn(block);
		this.own.giveUp(block);
		for (const exponent of exponents) this.#dependencies.tests.cancel(exponent, "leased");
	}

	// The leases of others

	/** Takes in a lease whose signature is valid. Undefined if it changes nothing, or if the key has lost all trust while the signature was checked. */
	#receive(now: number, lease: SignedLease): Journal | undefined {
		const { evidence, journals, options } = this.#dependencies;
		const journal = journals.admit(now, lease.key);
		if (journal === undefined || journal.trust === "rejected") return undefined;
		const key = journal.number;
		const before = this.leases.blocksOf(key);
		if (!this.leases.received(now, key, lease)) return undefined;
		// A node that takes a block LEASE_PROPAGATION_MS after this one leased it has missed the lease, so it is sent again.
		if (this.#divide(now, key, before) && now - this.own.renewedAt >= LEASE_PROPAGATION_MS) this.own.renew(now);
		if (options.to !== null && lease.cells.length === 0 && evidence.trust.isTrusted(key)) this.#share(now);
		return journal;
	}

	/**
	 * A key has become trusted. Before, each of the two respected only some of the other's leases, so both may work on the same blocks: now they divide them
	 * by weight. Without this, four new nodes repeat 4 % of the tests of a range of a minute.
	 */
	trusted(now: number, key: number): void {
		if (this.#divide(now, key, [])) this.own.renew(now);
	}

	/**
	 * Gives up blocks that another key leases too: those with a higher weight for that key, and those that it has leased again although it knows this node's
	 * lease, because it must have done much work there. True if this node keeps any of them.
	 */
	#divide(now: number, key: number, leasedBefore: readonly number[]): boolean {
		const { table } = this.#dependencies.journals;
		const [own, other] = [table.own, table.get(key)];
		const isTheirs = (block: number): boolean => {
			const [mine, theirs] = [weight(own.hashOfKey, block), weight(other.hashOfKey, block)];
			return theirs > mine || (theirs === mine && other.key < own.key) || leasedBefore.includes(block);
		};
		const shared = this.leases.blocksOf(key).filter((block) => this.own.has(block) && this.leases.reserves(now, key, block));
		const left = shared.filter((block) => isTheirs(block) && this.#giveWay(now, block));
		return left.length < shared.length;
	}

	/**
	 * Gives up the block to another node; false if this one keeps it. At most one running test is given up until another test has ended. Otherwise somebody
	 * with many keys, among them one with a higher weight for each block, could stop all tests.
	 */
	#giveWay(now: number, block: number): boolean {
		const { secondsPerTest, shareDone } = this.#dependencies;
		const tested = this.own.openIn(block).filter((exponent) => this.#isTested(exponent));
		const hasWorked = tested.some((exponent) => shareDone(exponent) * secondsPerTest(exponent) >= LITTLE_WORK_SECONDS);
		if (this.#free.isOverdue(now, block) || hasWorked || (tested.length > 0 && this.#givenAway !== undefined)) return false;
		if (tested.length > 0) this.#givenAway = block;
		this.#giveUp(block);
		return true;
	}

	/**
	 * Another node has nothing left to test, and this one gives it half of the blocks that it has not started. Without this, four nodes take half of the time of
	 * one for a range of a minute, instead of a third: whoever took blocks last would finish alone.
	 */
	#share(now: number): void {
		const untouched = this.own.blocks.filter((block) => !this.own.openIn(block).some((exponent) => this.#isTested(exponent)));
		const given = untouched.slice(Math.ceil(untouched.length / 2));
		if (given.length === 0) return;
		// Otherwise this node might take them again before the other does.
		this.#lookAt = now + LOOK_AGAIN_MS;
		this.giveUp(now, given);
	}
}
