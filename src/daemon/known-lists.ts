// Lists imported by `gimps-node known`, for a running node: the search gets their factors and skips exponents that others tested; the engine learns how
// far others looked for factors. Checks for new lists every ten seconds.
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import type { NodeConfig } from "../config/options.ts";
import type { Input } from "../node/events.ts";
import { KnownStore, type ReportedWork } from "../gimps/known/known-store.ts";
import { dividesMersenne } from "../search/exponents.ts";
import type { ResidueOutcome } from "../search/shared/events.ts";

const LOOK_EVERY_MS = 10_000;
/** About one signed batch of the node's log, and ten milliseconds of work. */
const FACTORS_AT_ONCE = 2_500;
/** Twenty milliseconds of work. */
const COMPOSITES_AT_ONCE = 50_000;
/** The pause after FACTORS_AT_ONCE, in which messages are answered and the batch is written. */
const PAUSE_MS = 5;

interface KnownListsOptions {
	readonly config: Pick<NodeConfig, "data-dir" | "from" | "to">;
	readonly key: string;
	/** Records that are not in the signed log yet; null if the node has none. */
	readonly unwritten: () => number | null;
	readonly isSettled: (exponent: number) => boolean;
	readonly feed: (input: Input) => void;
	readonly onFailure: (error: Error) => void;
}

export class KnownLists {
	readonly #options: KnownListsOptions;
	#store: KnownStore | null = null;
	/** Ascending. */
	#composites: Uint32Array = new Uint32Array();
	/** Counts in the search range; null if no list was imported. */
	counts: ReturnType<KnownStore["counts"]> | null = null;
	#latest = 0;
	#isStopped = false;

	constructor(options: KnownListsOptions) {
		this.#options = options;
	}

	async start(): Promise<void> {
		while (!this.#isStopped) {
			await this.read();
			await this.#publish().catch(this.#options.onFailure);
			await sleep(LOOK_EVERY_MS, undefined, { ref: false });
		}
	}

	/** Reads which exponents need no test. Has to be called before the search begins. Never rejects, whatever the file contains. */
	async read(): Promise<void> {
		try {
			const { "data-dir": dataDir, from, to } = this.#options.config;
			const end = to ?? Number.MAX_SAFE_INTEGER;
			if (this.#store === null && !KnownStore.isIn(dataDir)) return;
			this.#store ??= new KnownStore(dataDir);
			const { latest } = this.#store;
			if (latest === this.#latest) return;
			const composites: number[] = [];
			for (let above: number | undefined = from - 1; above !== undefined && !this.#isStopped;) {
				const some = this.#store.composites(above, end, COMPOSITES_AT_ONCE);
				for (const exponent of some) composites.push(exponent);
				above = some.at(-1);
				await nextTurn();
			}
			// stop() has closed the store meanwhile.
			if (this.#isStopped) return;
			[this.#composites, this.#latest] = [Uint32Array.from(composites), latest];
			this.counts = this.#store.counts(from, end);
		} catch (error) {
			this.#options.onFailure(error as Error);
		}
	}

	stop(): void {
		this.#isStopped = true;
		this.#store?.close();
	}

	isListedComposite(exponent: number): boolean {
		let [low, high] = [0, this.#composites.length];
		while (low < high) {
			const middle = (low + high) >>> 1;
			if (this.#composites[middle]! < exponent) low = middle + 1;
			else high = middle;
		}
		return this.#composites[low] === exponent;
	}

	/** How far others looked for factors; undefined if no list has the exponent. */
	triedElsewhere(exponent: number): ReportedWork | undefined {
		const heard = this.#store?.reported(exponent);
		return heard !== undefined && heard.bits + heard.b1 > 0 ? heard : undefined;
	}

	/** Whether a residue of this node equals that of a list; null if no list has one of that kind. */
	agreesWith(exponent: number, { kind, res64 }: ResidueOutcome): boolean | null {
		const { ll, prp } = this.#store?.reported(exponent) ?? {};
		const known = kind === "LL" ? ll : prp;
		return known == null ? null : known === res64;
	}

	/** Nodes that share a data folder take turns: the others already know the factors that the first one published. */
	async #publish(): Promise<void> {
		const { key, unwritten } = this.#options;
		const [store, latest] = [this.#store, this.#latest];
		if (store === null || unwritten() === null || store.publishedBy(key) === latest) return;
		using turn = store.lockPublishing();
		if (turn === null) return;
		await this.#publishFactors(store, store.publishedBy(key));
		if (!this.#isStopped) store.notePublished(key, latest);
	}

	/** Checks every factor by division, since this node signs it. */
	async #publishFactors(store: KnownStore, after: number): Promise<void> {
		const { isSettled, feed, unwritten } = this.#options;
		for (let above = 0; !this.#isStopped;) {
			const factors = store.factors(after, above, FACTORS_AT_ONCE);
			const last = factors.at(-1);
			if (last === undefined) return;
			above = last.exponent;
			const news = factors.filter(({ exponent, factor }) => !isSettled(exponent) && dividesMersenne(exponent, factor));
			if (news.length > 0) feed({ type: "factors-listed", factors: news });
			do await sleep(PAUSE_MS);
			while (!this.#isStopped && (unwritten() ?? 0) > 0);
		}
	}
}
