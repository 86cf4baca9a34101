// Everything that this node knows about the exponents: the records of all journals (the signed logs of results), and the state of each exponent. The state
// depends only on the records and on which keys are trusted, not on the order in which the records arrived. Keys are represented by small numbers. Factors must
// have been verified by division before they are added.
import { hasSmallFactor, isPrime, LARGEST_EXPONENT } from "../exponents.ts";
import { type Block, blockOf } from "../blocks.ts";
import { FACTOR, packed, PACKED_NUMBERS, type ResultRecord } from "../record.ts";
import { agreeing, DUPLICATE, type Effect, effectOf, evaluate, type Evaluator, FIRST, IRRELEVANT, stateOf } from "./evaluation.ts";
import {
	type Chunk,
	CHUNK_WIDTH,
	chunkStart,
	FACTORED,
	ExponentStates,
	NOT_PRIME,
	OPEN,
	PRIME,
	type State,
	STATE_NAMES,
	TESTED,
	UNCHECKED,
} from "./exponent-states.ts";
import { type KnownRecord, NOBODY, type PackedRecords, RecordTable, type Entry, unpacked } from "./table.ts";

export interface OpenBlock extends Block {
	/** The exponents of the block that need a test, ascending; at least one. */
	readonly open: readonly number[];
}

/** The most exponents that one call of openBlocks tries for small factors, some 2 us each. This is enough for any ordinary call, and does not delay messages. */
const OPEN_BLOCKS_CHECKS = 2_000;

interface KnowledgeOptions {
	/** The lowest exponent of the search. */
	readonly from?: number;
	/** The highest exponent of the search; null if it has no end. */
	readonly to?: number | null;
	/** Properties of the node that evaluates contradicting records. By default it has no key, and can test every exponent soon. */
	readonly evaluator?: Pick<Evaluator, "own" | "canTestSoon">;
}

export class Knowledge {
	readonly states = new ExponentStates();
	readonly #from: number;
	readonly #to: number;
	/** All exponents of the search below this one need no test. */
	#reached: number;
	readonly table = new RecordTable();
	readonly #trusted = new Set<number>();
	/** Keys that published a false result. Their factors do not count: after a restart, a false one comes from the database unverified. */
	readonly #rejected = new Set<number>();
	readonly #evaluator: Evaluator;
	/** Exponents that this node has tested without publishing a record, and whether each gives a prime. */
	readonly #ownResults = new Map<number, boolean>();

	constructor({ from = 2, to = null, evaluator }: KnowledgeOptions) {
		this.#from = this.#reached = from;
		this.#to = Math.min(to ?? LARGEST_EXPONENT, LARGEST_EXPONENT);
		const isTrusted = ({ key, kind }: Pick<Entry, "key" | "kind">): boolean =>
			this.#trusted.has(key) || (kind === FACTOR && !this.#rejected.has(key));
		this.#evaluator = { own: NOBODY, canTestSoon: () => true, ...evaluator, isTrusted };
	}

	get size(): { readonly records: number; readonly bytes: number } {
		return { records: this.table.size, bytes: this.table.bytes + this.states.bytes };
	}

	/** Adds a record of a key. Returns what it changes. */
	add(key: number, record: ResultRecord): Effect {
		const { exponent } = record;
		const entry = { key, ...packed(record) };
		const before = this.table.of(exponent);
		const wasFactored = this.states.state(exponent) === FACTORED;
		const count = this.table.insert(exponent, entry);
		if (count === 0) return DUPLICATE;
		if (this.#evaluator.isTrusted(entry)) this.#added(exponent, entry, count);
		const state = this.state(exponent);
		const isIrrelevant = wasFactored || this.#ownResults.has(exponent) || state === "none" || state === "refuted";
		if (count === 1) return isIrrelevant ? IRRELEVANT : FIRST;
		const knownBefore = evaluate(exponent, before, this.#evaluator).wrongKeys;
		const { wrongKeys } = evaluate(exponent, this.table.of(exponent), this.#evaluator);
		const newlyWrong = wrongKeys.filter((wrong) => !knownBefore.includes(wrong));
		const effect = effectOf(entry, before, newlyWrong);
		return isIrrelevant ? { ...effect, type: "irrelevant" } : effect;
	}

	/** Deletes all records of these keys, which must not be trusted. */
	forget(keys: readonly number[]): void {
		const factored = keys.flatMap((key) => [...this.table.exponentsOf(key)].filter((exponent) => this.states.state(exponent) === FACTORED));
		this.table.forget(keys);
		for (const key of keys) this.#rejected.delete(key);
		for (const exponent of factored) this.#update(exponent);
	}

	/** Adds many records. numbers: the key numbers used here, or NOBODY, for those of the batch. agreed: called for two keys with the same residue. */
	addPacked({ rows }: PackedRecords, numbers: Uint32Array, agreed?: (one: number, other: number, exponent: number) => void): void {
		for (let at = 0; at < rows.length; at += PACKED_NUMBERS) {
			const key = numbers[rows[at]!]!;
			if (key === NOBODY) continue;
			const exponent = rows[at + 1]!;
			const entry = { key, kind: rows[at + 2]!, high: rows[at + 3]!, low: rows[at + 4]!, shift: rows[at + 5]! };
			const count = this.table.insert(exponent, entry);
			if (count > 1 && agreed !== undefined) for (const other of agreeing(entry, this.table.of(exponent))) agreed(key, other, exponent);
			if (count > 0 && this.#evaluator.isTrusted(entry)) this.#added(exponent, entry, count);
		}
	}

	/** Sets whether the key is trusted, and updates its exponents. Returns the keys that are now known to be wrong about one of them, ascending. */
	setTrusted(key: number, isTrusted: boolean): number[] {
		if (isTrusted === this.#trusted.has(key)) return [];
		if (isTrusted) this.#trusted.add(key);
		else this.#trusted.delete(key);
		const wrongKeys = new Set<number>();
		for (const exponent of this.table.exponentsOf(key)) for (const wrongKey of this.#update(exponent)) wrongKeys.add(wrongKey);
		return [...wrongKeys].sort((a, b) => a - b);
	}

	/** The key published a false result, so its factors do not count any more. */
	reject(key: number): void {
		this.#rejected.add(key);
		for (const exponent of this.table.exponentsOf(key)) if (this.states.state(exponent) === FACTORED) this.#update(exponent);
	}

	/** Sets the result of this node's own test of an exponent for which it publishes no record. It overrides all records. */
	setOwnResult(exponent: number, prime: boolean): void {
		this.#ownResults.set(exponent, prime);
		this.#update(exponent);
	}

	/** The state of an exponent. Makes the quick check if necessary. */
	state(exponent: number): State {
		const state = this.states.state(exponent) ?? (isPrime(exponent) ? UNCHECKED : NOT_PRIME);
		return state === UNCHECKED && hasSmallFactor(exponent) ? "refuted" : STATE_NAMES[state]!;
	}

	/** Whether the exponent needs no test because of its records. Makes no quick check. */
	isDecided(exponent: number): boolean {
		const state = this.states.state(exponent);
		return state !== undefined && state >= FACTORED && state < UNCHECKED;
	}

	records(exponent: number): KnownRecord[] {
		return unpacked(this.table.of(exponent));
	}

	/** Whether no exponent of the search needs a test. */
	get isSettled(): boolean {
		return this.frontier === null;
	}

	/** The lowest intervals of blocks that may need tests, below the highest exponent with a result. */
	gaps(limit: number): Block[] {
		const frontier = this.frontier;
		return frontier === null ? [] : this.states.gaps(frontier, this.#to, limit);
	}

	/** The highest exponent of the search that has a deciding record; null if there is none. */
	get highest(): number | null {
		return this.states.highestSettled(this.#to);
	}

	/** A trusted record of the exponent was added. count: how many records it has now. */
	#added(exponent: number, entry: Entry, count: number): void {
		if (count === 1) this.#setState(exponent, stateOf(entry));
		else this.#update(exponent);
	}

	/** Evaluates all records of the exponent again. Returns the keys that they show to be wrong. */
	#update(exponent: number): readonly number[] {
		const { state, wrongKeys } = evaluate(exponent, this.table.of(exponent), this.#evaluator);
		this.#setState(exponent, state);
		return wrongKeys;
	}

	#setState(exponent: number, byRecords: number): void {
		const isPrimeHere = this.#ownResults.get(exponent);
		const ownState = isPrimeHere === true ? PRIME : TESTED;
		const state = this.states.decide(exponent, isPrimeHere === undefined ? byRecords : ownState);
		if (state >= UNCHECKED && exponent >= this.#from) this.#reached = Math.min(this.#reached, exponent);
	}

	// The exponents that need a test

	/** The lowest exponent of the search that needs a test; null if there is none. After a start with a million results, the first call takes 0.2 s. */
	get frontier(): number | null {
		while (this.#reached <= this.#to) {
			const start = chunkStart(this.#reached);
			this.states.check(start);
			if (this.states.state(this.#reached)! >= OPEN) return this.#reached;
			this.#reached = this.states.make(start).unsettled === 0 ? start + CHUNK_WIDTH : this.#reached + 1;
		}
		return null;
	}

	/** The lowest blocks that need tests. One call makes only some OPEN_BLOCKS_CHECKS quick checks, so there may be fewer than `limit`. */
	openBlocks(limit: number, skip: (blockStart: number) => boolean, isLeftOut: (exponent: number) => boolean = () => false): OpenBlock[] {
		const blocks: OpenBlock[] = [];
		const { frontier } = this;
		if (frontier === null) return blocks;
		let checks = 0;
		for (let start = chunkStart(frontier); start <= this.#to; start += CHUNK_WIDTH) {
			if (blocks.length === limit || checks >= OPEN_BLOCKS_CHECKS) break;
			checks += this.states.check(start);
			const chunk = this.states.make(start);
			// Most chunks are settled if results lie far above the frontier. Reading all their states would block the node for a long time.
			if (chunk.unsettled === 0) continue;
			for (const block of this.#openIn(chunk, skip, isLeftOut)) if (blocks.push(block) === limit) break;
		}
		return blocks;
	}

	*#openIn(chunk: Chunk, skip: (blockStart: number) => boolean, isLeftOut: (exponent: number) => boolean): Generator<OpenBlock> {
		const { states } = chunk;
		const last = Math.min(states.length, chunk.index(this.#to + 1));
		for (let index = Math.max(0, chunk.index(this.#from)); index < last; index++) {
			if (states[index]! < OPEN) continue;
			const block = blockOf(chunk.exponent(index));
			const end = Math.min(last, chunk.index(block.end));
			if (!skip(block.start)) {
				const open: number[] = [];
				for (let at = index; at < end; at++) if (states[at]! >= OPEN && !isLeftOut(chunk.exponent(at))) open.push(chunk.exponent(at));
				if (open.length > 0) yield { ...block, open };
			}
			index = end - 1;
		}
	}
}
