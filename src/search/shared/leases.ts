// The leases of other nodes. A lease reserves blocks (blocks of neighbouring exponents) for a key for a limited time.
// Leases cost nothing, so a key can reserve only as many blocks as this node itself takes at a time, and two more for each result that it has delivered
// recently.
import { MAX_BLOCKS_PER_LEASE, MIN_LEASE_SECONDS, BATCH_INTERVAL_MS, WORK_PER_LEASE_MS, EVICTION_FRACTION } from "../limits.ts";
import type { SignedLease } from "../payloads.ts";

/** The most keys whose latest lease is remembered. */
const LEASES = 4_096;
/** A key that has just begun may reserve at least this many blocks, until its first result can have arrived. */
const FIRST_BLOCKS = 8;
/** Where one test takes longer than WORK_PER_LEASE_MS, a key may reserve this many blocks: one for each worker of a large machine. */
const FIRST_LONG_BLOCKS = 16;
/** A key that has held blocks for long may reserve only this many, and more only for the results that it has delivered recently. */
const IDLE_BLOCKS = 2;
/** Recently means: within the time of a lease and of this many tests. In that time a node with a twentieth of this one's speed delivers something. */
const DELIVERED_TESTS = 25;
/** Results of one key that are remembered: these allow it to hold all blocks of a lease. */
const RESULTS_EACH = MAX_BLOCKS_PER_LEASE / 2;

interface Held {
	readonly key: number;
	/** Its latest lease, which is sent to new partners; null before the first. */
	lease: SignedLease | null;
	/** Empty once the lease has ended. */
	blocks: readonly number[];
	until: number;
	/** When it first held blocks, or did so again after a long time. */
	since: number;
	/** When its latest lease with blocks was received. */
	receivedAt: number;
	/** When its latest results were received that were new here. */
	readonly results: number[];
}

export class Leases {
	readonly #secondsPerTest: (exponent: number) => number;
	readonly #byKey = new Map<number, Held>();
	/** The keys that hold each block, usually one. */
	readonly #holders = new Map<number, readonly number[]>();
	/** Keys that hold blocks now. */
	readonly active = new Set<number>();

	constructor(secondsPerTest: (exponent: number) => number) {
		this.#secondsPerTest = secondsPerTest;
	}

	/** Takes in a lease; false if the key's known lease is as new or newer. */
	received(now: number, key: number, lease: SignedLease): boolean {
		const { number, cells, seconds } = lease;
		let held = this.#byKey.get(key);
		if (held === undefined) {
			if (this.#byKey.size >= LEASES) this.#makeRoom();
			held = { key, lease: null, blocks: [], until: now, since: now, receivedAt: Number.NEGATIVE_INFINITY, results: [] };
			this.#byKey.set(key, held);
		}
		if (number <= (held.lease?.number ?? -1)) return false;
		for (const block of held.blocks) if (!cells.includes(block)) this.#release(block, key);
		for (const block of cells) if (!held.blocks.includes(block)) this.#holders.set(block, [...this.holders(block), key]);
		[held.lease, held.blocks, held.until] = [lease, cells, now + seconds * 1_000];
		if (cells[0] === undefined) {
			this.active.delete(key);
			return true;
		}
		if (held.receivedAt < this.#latelySince(now, cells[0])) held.since = now;
		held.receivedAt = now;
		this.active.add(key);
		return true;
	}

	/** The key published this many results that were new here. */
	delivered(now: number, key: number, results: number): void {
		const held = this.#byKey.get(key);
		held?.results.splice(0, held.results.length + results - RESULTS_EACH);
		for (let left = Math.min(results, RESULTS_EACH); left > 0; left--) held?.results.push(now);
	}

	/** Ends the leases whose time is over. Their numbers are remembered until room is needed. */
	expire(now: number): void {
		for (const held of this.#byKey.values()) if (now >= held.until) this.#end(held);
	}

	forget(key: number): void {
		this.#end(this.#byKey.get(key));
		this.#byKey.delete(key);
	}

	/** The key's latest lease, even if it has ended. */
	latestOf(key: number): SignedLease | null {
		return this.#byKey.get(key)?.lease ?? null;
	}

	blocksOf(key: number): readonly number[] {
		return this.#byKey.get(key)?.blocks ?? [];
	}

	/** The keys that lease the block, the earliest first. */
	holders(block: number): readonly number[] {
		return this.#holders.get(block) ?? [];
	}

	/** The keys whose leases reserve the block against this node. */
	reservedBy(now: number, block: number): readonly number[] {
		return this.holders(block).filter((key) => this.reserves(now, key, block));
	}

	/** Whether the key's lease reserves the block against this node. It does so only for its lowest blocks, as many as the key may reserve. */
	reserves(now: number, key: number, block: number): boolean {
		const held = this.#byKey.get(key);
		const place = held?.blocks.indexOf(block) ?? -1;
		return held !== undefined && place >= 0 && place < this.#reservable(now, held, block);
	}

	get blockCount(): number {
		return this.#holders.size;
	}

	held(): Held[] {
		return [...this.#byKey.values()].filter(({ blocks: cells }) => cells.length > 0);
	}

	/** How many blocks the key may reserve against this node. block: for the length of a test there. */
	#reservable(now: number, { since, results }: Held, block: number): number {
		const lately = this.#latelySince(now, block);
		const delivered = 2 * results.filter((at) => at >= lately).length;
		if (since < lately) return IDLE_BLOCKS + delivered;
		const testMs = 1_000 * this.#secondsPerTest(block);
		if (testMs >= WORK_PER_LEASE_MS) return FIRST_LONG_BLOCKS + delivered;
		// A node that needs more blocks than this one is faster, and delivers its first results soon.
		const run = Math.ceil(WORK_PER_LEASE_MS / testMs);
		return (now - since < 2 * BATCH_INTERVAL_MS + testMs ? Math.max(run, FIRST_BLOCKS) : run) + delivered;
	}

	/** Since this time a working node should have delivered something. */
	#latelySince(now: number, block: number): number {
		return now - 1_000 * (MIN_LEASE_SECONDS + DELIVERED_TESTS * this.#secondsPerTest(block));
	}

	#end(held: Held | undefined): void {
		if (held === undefined) return;
		for (const block of held.blocks) this.#release(block, held.key);
		held.blocks = [];
		this.active.delete(held.key);
	}

	#release(block: number, key: number): void {
		const others = this.holders(block).filter((holder) => holder !== key);
		if (others.length > 0) this.#holders.set(block, others);
		else this.#holders.delete(block);
	}

	/** Forgets the leases that end first. */
	#makeRoom(): void {
		const all = [...this.#byKey.values()].sort((one, other) => one.until - other.until);
		for (const { key } of all.slice(0, EVICTION_FRACTION * LEASES)) this.forget(key);
	}
}
