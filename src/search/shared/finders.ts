// Decides who is credited with a prime. A node announces a lease of an exponent before it tests it, so every node that is present knows which keys
// held the exponent when its prime was first announced. A key that only heard of the prime is not among them. These witnesses record what they saw
// in their signed journals, and nodes that join later go by that.
import { dropOldest } from "../../common/drop-oldest.ts";
import { blockOf } from "../blocks.ts";
import { MIN_SHARED_EXPONENT, LEASE_PROPAGATION_MS, MIN_LEASE_SECONDS } from "../limits.ts";
import { type Batch, recordsOf } from "../batch.ts";
import { finderRecord, type FinderRecord, FINDERS_NAMED, findersIn, saysPrime, type WireRecord } from "../record.ts";
import type { Leases } from "./leases.ts";
import type { Journal, PartDependencies } from "./events.ts";
import { OWN, Trust } from "./trust.ts";

interface Dependencies extends Pick<PartDependencies, "hasListened" | "journals"> {
	readonly trust: Pick<Trust, "isTrusted" | "trustedKeys">;
	readonly leases: Pick<Leases, "holders" | "reserves">;
}

/** Claimed primes for which the leaseholders are remembered. The bound is needed because anybody can claim false primes. */
const PRIMES_REMEMBERED = 4_096;
/** Statements about finders kept of each key, those of the highest primes: only the largest prime can change its finder later. */
const STATEMENTS_EACH = 4;
/** What a key's own word adds to its score: less than any witness, and less if the key is not trusted. */
const OWN_WORD = { trusted: 1 / 2, untrusted: 1 / 4 };

/** The keys that held an exponent when its prime was first announced here. */
interface Observation {
	/** Empty if this node was not there. */
	readonly keys: readonly string[];
	/** Whether this node had surely received all leases. If not, the observation is used only until a trusted key's journal says what that key saw. */
	readonly isSure: boolean;
}

const NOTHING_SEEN: Observation = { keys: [], isSure: false };

export class Finders {
	readonly #dependencies: Dependencies;
	readonly #observations = new Map<number, Observation>();
	/** By the number of each key, what its journal says of the highest primes. */
	readonly #statements = new Map<number, readonly FinderRecord[]>();

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** Somebody claims that the exponent gives a prime. A key that leases the exponent only after this did not find it. */
	claimed(now: number, exponent: number): void {
		if (exponent < MIN_SHARED_EXPONENT || this.#observations.has(exponent)) return;
		const keys = this.#hasReceivedLeases(now, LEASE_PROPAGATION_MS) ? this.#holders(now, exponent) : [];
		this.#observe(exponent, { keys, isSure: this.#hasReceivedLeases(now, MIN_LEASE_SECONDS * 1_000) });
	}

	/**
	 * The score of a key that claims to have found this prime; the highest is credited. This node and each trusted key add to the score of the keys that
	 * they saw holding the exponent, most for the first one named. A trusted key's last place is worth more than an untrusted key's first, because a node
	 * that tests nothing can lease an exponent too. A key's word about itself decides only where there is no witness.
	 */
	scoreOf(exponent: number, key: string): number {
		const { journals, trust } = this.#dependencies;
		const number = journals.table.find(key)?.number;
		const isTrusted = number !== undefined && trust.isTrusted(number);
		const most = isTrusted ? 2 * FINDERS_NAMED : FINDERS_NAMED;
		const named = trust.trustedKeys.filter((witness) => witness !== number).map((witness) => this.#namedBy(witness, exponent));
		const witnesses = named.filter((keys) => keys.length > 0);
		if (number !== OWN && !journals.isKeySpent) {
			const { keys, isSure } = this.#observations.get(exponent) ?? NOTHING_SEEN;
			// After a restart only the journal remembers what was seen.
			witnesses.push(keys.length > 0 && (isSure || witnesses.length === 0) ? keys : this.#namedBy(OWN, exponent));
		}
		const claimsIt = number !== undefined && this.#namedBy(number, exponent)[0] === key;
		const ownWord = claimsIt ? OWN_WORD[isTrusted ? "trusted" : "untrusted"] : 0;
		return witnesses.reduce((sum, keys) => sum + (keys.includes(key) ? most - keys.indexOf(key) : 0), ownWord);
	}

	/** Reads what a batch of another key's journal says of primes and their finders. */
	read(now: number, journal: Journal, batch: Batch): void {
		for (const { exponent } of recordsOf(batch).filter(saysPrime)) this.claimed(now, exponent);
		for (const record of batch.records) {
			const statement = findersIn(record);
			if (statement !== null) this.addStatement(journal.number, statement);
		}
	}

	addStatement(number: number, statement: FinderRecord): void {
		const others = (this.#statements.get(number) ?? []).filter(({ exponent }) => exponent !== statement.exponent);
		const statements = [...others, statement].sort((one, other) => other.exponent - one.exponent);
		this.#statements.set(number, statements.slice(0, STATEMENTS_EACH));
	}

	/**
	 * A test of this node proved the prime. isFound: nobody had claimed it before, so this node is the finder. Returns the records about the finder to be
	 * written into this node's journal; none if it cannot be sure who held the exponent.
	 */
	proved(exponent: number, isFound: boolean): WireRecord[] {
		if (isFound && !this.#observations.has(exponent))
			this.#observe(exponent, { keys: [this.#dependencies.journals.table.own.key], isSure: true });
		const { keys, isSure } = this.#observations.get(exponent) ?? NOTHING_SEEN;
		if (!isSure || keys.length === 0) return [];
		this.addStatement(OWN, { exponent, keys });
		return [finderRecord({ exponent, keys })];
	}

	forget(number: number): void {
		this.#statements.delete(number);
	}

	#observe(exponent: number, observation: Observation): void {
		this.#observations.set(exponent, observation);
		dropOldest(this.#observations, PRIMES_REMEMBERED);
	}

	/** Whether this node has partners and has listened for this long without a pause. */
	#hasReceivedLeases(now: number, forMs: number): boolean {
		return this.#dependencies.journals.partners.active().length > 0 && this.#dependencies.hasListened(now, forMs);
	}

	/** The other keys that lease the exponent: first those that may keep it from this node, then the earliest. Trusted keys are preferred. */
	#holders(now: number, exponent: number): string[] {
		const { journals, leases, trust } = this.#dependencies;
		const { start } = blockOf(exponent);
		const reserves = (key: number): number => Number(leases.reserves(now, key, start));
		const holders = leases.holders(start).toSorted((one, other) => reserves(other) - reserves(one));
		const named = [...new Set([...holders.filter((key) => trust.isTrusted(key)), ...holders])].slice(0, FINDERS_NAMED);
		return holders.filter((key) => named.includes(key)).map((key) => journals.table.get(key).key);
	}

	/** The keys that this one's journal names as holders of the exponent. Other nodes disregard a spent key, so this node disregards its own, too. */
	#namedBy(number: number, exponent: number): readonly string[] {
		if (number === OWN && this.#dependencies.journals.isKeySpent) return [];
		return this.#statements.get(number)?.find((statement) => statement.exponent === exponent)?.keys ?? [];
	}
}
