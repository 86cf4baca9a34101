// Finds the lowest blocks (blocks of neighbouring exponents) that nobody else works on, and chooses those that this node takes next. Untrusted keys can
// reserve only a part of the blocks, and nobody can reserve a block forever. If nothing else is left, this node also takes blocks that others have held for
// long without a result.
import { weight } from "../blocks.ts";
import type { OpenBlock } from "../knowledge/knowledge.ts";
import { MIN_LEASE_SECONDS } from "../limits.ts";
import type { PartDependencies } from "./events.ts";
import type { Evidence } from "./evidence.ts";
import type { Leases } from "./leases.ts";
import type { OwnBlocks } from "./own-blocks.ts";
import { LAST_POSTPONED_MS } from "./postponed.ts";

interface Dependencies extends Pick<PartDependencies, "isListedComposite" | "options" | "secondsPerTest"> {
	readonly evidence: Evidence;
	readonly leases: Leases;
	readonly own: OwnBlocks;
	/** Whether this node has just given up its test there to a key that holds the block. */
	readonly isGivenAway: (block: number) => boolean;
}

/** Untrusted keys can together keep this part of the wanted blocks from this node. Otherwise thousands of new keys could lease every block. */
const WINDOW_FOR_UNTRUSTED = 1 / 2;
/** A block that others hold without a result is free after this time plus the time of this many tests, whichever key holds it now ... */
const HELD_MS = 10 * MIN_LEASE_SECONDS * 1_000;
const HELD_TESTS = 100;
/** ... and, if nothing else is left, after this shorter time, which is enough for a node with a twentieth of this one's speed. */
const LAST_HELD_MS = 2 * MIN_LEASE_SECONDS * 1_000;
const LAST_HELD_TESTS = 25;

export interface FreeBlock extends OpenBlock {
	/** How long it has been free, in leases; null if untrusted keys hold it. */
	readonly leasesFree: number | null;
}

export class FreeBlocks {
	readonly #dependencies: Dependencies;
	/** Since when each free block has been free, as of the latest search. */
	#freeSince = new Map<number, number>();
	/** Since when others have held each open block, as of the latest search. */
	readonly #heldSince = new Map<number, number>();

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** The lowest blocks that this node may take. */
	find(now: number, limit: number): FreeBlock[] {
		const { evidence, isListedComposite, options, own } = this.#dependencies;
		const { knowledge, postponed, trust } = evidence;
		const visited = new Set<number>();
		/** Blocks that this node may take although untrusted keys hold them. */
		const contested = new Set<number>();
		let heldByUntrusted = 0;
		const isHeld = (block: number): boolean => {
			visited.add(block);
			const keys = this.#holders(now, block, HELD_MS, HELD_TESTS);
			if (own.has(block) || keys.some((key) => trust.isTrusted(key))) return true;
			if (keys.length === 0) return false;
			if (heldByUntrusted >= limit * WINDOW_FOR_UNTRUSTED) {
				contested.add(block);
				return false;
			}
			heldByUntrusted++;
			return true;
		};
		// Exponents for which untrusted keys have a result, or that imported lists call composite, are left out.
		let blocks = knowledge.openBlocks(limit, isHeld, (exponent) => isListedComposite?.(exponent) === true || postponed.has(now, exponent));
		if (blocks.length === 0 && options.to !== null) {
			// Near the end of a range no free blocks are left.
			const isHeldAtEnd = (block: number): boolean => own.has(block) || this.#isHeldAtEnd(now, block);
			blocks = knowledge.openBlocks(limit, isHeldAtEnd, (exponent) => postponed.hasAtEnd(now, exponent));
		}
		for (const block of this.#heldSince.keys()) if (!visited.has(block)) this.#heldSince.delete(block);
		const free = blocks.filter(({ start }) => !contested.has(start));
		this.#freeSince = new Map(free.map(({ start }) => [start, this.#freeSince.get(start) ?? now]));
		return blocks.map((block) => {
			const since = this.#freeSince.get(block.start);
			return { ...block, leasesFree: since === undefined ? null : (now - since) / (MIN_LEASE_SECONDS * 1_000) };
		});
	}

	/** The other keys that reserve the block; none if it has been held for longer than this time and the time of this many tests. */
	#holders(now: number, block: number, ms: number, tests: number): readonly number[] {
		const keys = this.#dependencies.leases.reservedBy(now, block);
		// The time continues while the block is open, even if its holder releases it for a moment.
		if (keys.length > 0 && !this.#heldSince.has(block)) this.#heldSince.set(block, now);
		return this.#isHeldFor(now, block, ms, tests) ? [] : keys;
	}

	/** Whether others keep the block from this node although nothing else is left to test. */
	#isHeldAtEnd(now: number, block: number): boolean {
		const { evidence, isGivenAway } = this.#dependencies;
		// An untrusted key may keep it for a moment, because it may soon be trusted.
		if (this.#holders(now, block, LAST_POSTPONED_MS, 0).length > 0) return true;
		const keys = this.#holders(now, block, LAST_HELD_MS, LAST_HELD_TESTS);
		return isGivenAway(block) ? keys.length > 0 : keys.some((key) => evidence.trust.isTrusted(key));
	}

	/** Whether others have held the block for too long, so that this node no longer gives it up to them. */
	isOverdue(now: number, block: number): boolean {
		return this.#isHeldFor(now, block, HELD_MS, HELD_TESTS);
	}

	#isHeldFor(now: number, block: number, ms: number, tests: number): boolean {
		const since = this.#heldSince.get(block) ?? now;
		return now - since > ms + tests * this.#dependencies.secondsPerTest(block) * 1_000;
	}
}

interface Choice {
	readonly keyHash: number;
	/** Seconds of work wanted. */
	readonly seconds: number;
	/** Blocks at most. */
	readonly blocks: number;
	readonly secondsPerTest: (exponent: number) => number;
}

/** Added to the score of a block that an untrusted key holds, so that it comes after all free blocks. */
const HELD_BY_UNTRUSTED = -2;

/** What the lowest place in the window adds to a score. The weight adds up to 1; if the place added as much, all nodes would choose the few lowest blocks. */
const WEIGHT_OF_PLACE = 1 / 4;
/** What each lease time for which the block was free adds: after a third of one it outweighs the lowest place and the highest weight together. */
const WEIGHT_OF_A_LEASE = 4;

/**
 * Chooses the blocks to take, ascending; at least one if the window has any. By rendezvous hashing each key prefers other blocks, so that nodes that choose
 * at the same time rarely choose the same. Lower blocks are preferred a little, and blocks that have been free for long before all others.
 */
export function chooseBlocks(window: readonly FreeBlock[], { keyHash, seconds, blocks: cells, secondsPerTest }: Choice): OpenBlock[] {
	const scored = window.map((block, place) => {
		const age = block.leasesFree === null ? HELD_BY_UNTRUSTED : WEIGHT_OF_A_LEASE * block.leasesFree;
		return { block, score: weight(keyHash, block.start) + WEIGHT_OF_PLACE * (1 - place / window.length) + age };
	});
	const chosen: OpenBlock[] = [];
	let sum = 0;
	for (const { block } of scored.sort((one, other) => other.score - one.score)) {
		if (chosen.length > 0 && (sum >= seconds || chosen.length >= cells)) break;
		chosen.push(block);
		sum += secondsOf(block, secondsPerTest);
	}
	return chosen.sort((a, b) => a.start - b.start);
}

/** The average work of a block of the window; above 0. */
export function secondsPerBlock(window: readonly OpenBlock[], secondsPerTest: (exponent: number) => number): number {
	return Math.max(1e-3, window.reduce((sum, block) => sum + secondsOf(block, secondsPerTest), 0) / window.length);
}

function secondsOf({ open }: OpenBlock, secondsPerTest: (exponent: number) => number): number {
	return open.reduce((sum, exponent) => sum + secondsPerTest(exponent), 0);
}
