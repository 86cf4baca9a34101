// Makes a running node use the lists of GIMPS results that `gimps-node known` has imported into known.sqlite, including
// lists that are imported later:
// - If the search is shared, their factors are verified and then published in the node's journal,
//   its signed log of results.
// - The shared search can ask whether an exponent is listed as composite, and the engine how far
//   others have already looked for factors.
// The lists can be long, so they are read in steps, between which the node handles messages.
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import type { NodeConfig } from "../../options/options.ts";
import type { CoreDriver } from "../../search/core/create-driver.ts";
import type { Input } from "../../search/core/events.ts";
import { KnownStore, type ReportedWork } from "../../gimps/known/known-store.ts";
import { dividesMersenne } from "../../search/exponents.ts";
import type { ResidueOutcome } from "../../search/shared/events.ts";

const POLL_INTERVAL_MS = 10_000;
/** How many factors to publish per step. That fills about one signed batch of the journal, and takes about 10 ms. */
const FACTORS_PER_STEP = 2_500;
/** How many composite exponents to read before yielding to the event loop. That takes about 20 ms. */
const COMPOSITES_PER_STEP = 50_000;
/** How often to check whether the factors just published have been stored in the journal. */
const JOURNAL_POLL_INTERVAL_MS = 5;
/**
 * The longest random delay before a batch job publishes the imported factors. The jobs on a compute cluster start
 * together with the same lists, so without a delay each would publish the same factors.
 */
const MAX_JOB_DELAY_MS = 3_600_000;

interface KnownListsOptions {
	readonly isJob?: boolean;
	readonly config: Pick<NodeConfig, "data-dir" | "from" | "to">;
	/** The node's public key. */
	readonly key: string;
	/**
	 * The number of results waiting to be written to the node's journal (its signed log of results); null if the node has
	 * no journal, because it searches alone.
	 */
	readonly unpublishedRecords: () => number | null;
	readonly checkpoint: CoreDriver["checkpoint"];
	/** Whether the journal can accept more factors now. */
	readonly hasRoom: () => boolean;
	readonly isSettled: (exponent: number) => boolean;
	readonly feed: (input: Input) => void;
	readonly onFailure: (error: Error) => void;
}

export class KnownLists {
	readonly #options: KnownListsOptions;
	#store: KnownStore | null = null;
	/** The exponents of the search range that are listed as composite, in ascending order. */
	#composites: Uint32Array = new Uint32Array();
	/** What the lists contain for the search range, for GET /state; null if no list was imported. */
	counts: ReturnType<KnownStore["counts"]> | null = null;
	/** The newest list that read() has seen. Lists are numbered in the order of their import. */
	#lastListId = 0;
	#lastError = "";
	readonly #stopping = new AbortController();

	constructor(options: KnownListsOptions) {
		this.#options = options;
	}

	/** Polls for newly imported lists of GIMPS results and publishes their factors, until stop() is called. */
	async watch(): Promise<void> {
		const publishAt = performance.now() + (this.#options.isJob === true ? Math.random() * MAX_JOB_DELAY_MS : 0);
		while (!this.#isStopped) {
			await this.read();
			if (performance.now() >= publishAt) await this.#publish().catch((error: Error) => this.#onFailure(error));
			// Abort the sleep on stop(), because a pending timer would keep a stopped node in memory.
			await sleep(POLL_INTERVAL_MS, undefined, { ref: false, signal: this.#stopping.signal }).catch(() => {});
		}
	}

	/**
	 * Loads the composite exponents if there is a new list. Call it before the shared search begins. Never rejects,
	 * whatever the file contains.
	 */
	async read(): Promise<void> {
		try {
			const { "data-dir": dataDir, from, to } = this.#options.config;
			const end = to ?? Number.MAX_SAFE_INTEGER;
			if (this.#store?.isDeleted === true) this.#forgetLists();
			if (this.#isStopped || (this.#store === null && !KnownStore.existsIn(dataDir))) return;

			this.#store ??= await KnownStore.open(dataDir);
			if (this.#stopping.signal.aborted) return this.#store.close();

			const { latestImport } = this.#store;
			if (latestImport === this.#lastListId) return;

			const composites: number[] = [];
			let above: number | undefined = from - 1;
			while (above !== undefined) {
				const step = this.#store.composites(above, end, COMPOSITES_PER_STEP);
				for (const exponent of step) composites.push(exponent);
				above = step.at(-1);
				await nextTurn();
				if (this.#isStopped) return;
			}

			this.#composites = Uint32Array.from(composites);
			this.#lastListId = latestImport;
			this.counts = this.#store.counts(from, end);
		} catch (error) {
			this.#onFailure(error as Error);
		}
	}

	#forgetLists(): void {
		this.#store?.close();
		this.#store = null;
		this.#composites = new Uint32Array();
		this.#lastListId = 0;
		this.counts = null;
	}

	stop(): void {
		this.#stopping.abort();
		this.#store?.close();
	}

	get #isStopped(): boolean {
		return this.#stopping.signal.aborted;
	}

	isListedComposite(exponent: number): boolean {
		// Binary search
		let low = 0;
		let high = this.#composites.length;
		while (low < high) {
			const middle = (low + high) >>> 1;
			if (this.#composites[middle]! < exponent) low = middle + 1;
			else high = middle;
		}
		return this.#composites[low] === exponent;
	}

	/**
	 * How far others looked for factors, by trial division (up to `bits`) and by the P-1 method (bound `b1`); undefined
	 * if no list reports any such work.
	 */
	triedElsewhere(exponent: number): ReportedWork | undefined {
		const work = this.#reported(exponent);
		return work !== undefined && work.bits + work.b1 > 0 ? work : undefined;
	}

	/**
	 * Whether the final residue of one of our tests equals the listed one; null if no list has a residue for this kind of
	 * test.
	 */
	agreesWith(exponent: number, { kind, res64 }: ResidueOutcome): boolean | null {
		const { ll, prp } = this.#reported(exponent) ?? {};
		const known = kind === "LL" ? ll : prp;
		return known == null ? null : known === res64;
	}

	/**
	 * Looks up the work that the imported lists report for an exponent. Errors are only logged, since the lists are just
	 * hints.
	 */
	#reported(exponent: number): ReportedWork | undefined {
		try {
			return this.#store?.reported(exponent);
		} catch (error) {
			this.#onFailure(error as Error);
			return undefined;
		}
	}

	/** Reports an error, unless it repeats the previous one. */
	#onFailure({ message }: Error): void {
		const remedy = "delete known.sqlite and import the lists again";
		if (message !== this.#lastError) this.#options.onFailure(new Error(`${message}; if this persists, ${remedy}`));
		this.#lastError = message;
	}

	/**
	 * Publishes the imported factors that this node has not published yet: first for exponents from --from upwards, then
	 * for lower ones.
	 */
	async #publish(): Promise<void> {
		const { config, hasRoom, key } = this.#options;
		const store = this.#store;
		const newestList = this.#lastListId;
		if (store === null || !hasRoom() || store.lastImportPublishedBy(key) === newestList) return;

		// The lock makes nodes that share known.sqlite publish one at a time, so later nodes can skip the factors already
		// received from the first.
		using lock = store.lockPublishing();
		if (lock === null) return;

		if ((await this.#publishBetween(config.from - 1, Infinity)) && (await this.#publishBetween(0, config.from - 1))) {
			store.markPublished(key, newestList);
		}
	}

	/** Publishes the listed factors for a range of exponents. Returns false if it had to stop early. */
	async #publishBetween(start: number, end: number): Promise<boolean> {
		const { checkpoint, key, hasRoom, isSettled, feed, unpublishedRecords } = this.#options;
		for (let above = start; !this.#isStopped && hasRoom();) {
			const step = this.#store!.factors(this.#store!.lastImportPublishedBy(key), above, FACTORS_PER_STEP);
			const factors = step.filter(({ exponent }) => exponent <= end);
			const last = factors.at(-1);
			if (last === undefined) return true;
			above = last.exponent;

			// Verify each imported factor by division, because this node will publish it under its own signature.
			const newFactors = factors.filter(
				({ exponent, factor }) => !isSettled(exponent) && dividesMersenne(exponent, factor),
			);
			if (newFactors.length > 0) feed({ type: "factors-listed", factors: newFactors });
			do await sleep(JOURNAL_POLL_INTERVAL_MS);
			while (!this.#isStopped && (unpublishedRecords() ?? 0) > 0);

			const isStored = checkpoint();
			while (!this.#isStopped && !isStored()) await sleep(JOURNAL_POLL_INTERVAL_MS);
		}

		return false;
	}
}
