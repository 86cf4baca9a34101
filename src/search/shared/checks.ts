// Decides which results of other keys this node tests again: to confirm a prime, to settle a dispute, to find out whether an untrusted key can be
// trusted, and as a random double check of trusted keys. The choice is random, so that nobody can know which false results would go unnoticed.
import { MAX_CHECK_FRONTIER_RATIO, MAX_TRUST_CHECK_MS, BATCH_INTERVAL_MS, EVICTION_FRACTION, CONFIRMATIONS_FOR_TRUST } from "../limits.ts";
import { type ResultRecord, saysPrime } from "../record.ts";
import type { PartDependencies, SharedSearchOptions } from "./events.ts";
import type { Trust } from "./trust.ts";

interface Dependencies
	extends Pick<PartDependencies, "random" | "secondsPerTest" | "trustedAtWork">, Pick<SharedSearchOptions, "doubleCheck"> {
	readonly trust: Pick<Trust, "confirmed" | "isUntrusted">;
	/** The lowest exponent that needs a test, or the end of the search. */
	readonly frontier: () => number;
	/** Whether this node has a result of its own for the exponent. */
	readonly isTestedHere: (exponent: number) => boolean;
}

/** The reasons for a check, the most urgent first. */
const CHECK_REASONS = ["prime", "dispute", "untrusted", "double-check"] as const;
export type CheckReason = (typeof CHECK_REASONS)[number];

/** The most checks that wait for each reason, and the most disputes that are remembered. */
const CHECKS = 4_096;
/** After a test that only an untrusted key calls for, no other is made for this many times as long, since new keys cost nothing. */
const PAUSE_AFTER_UNTRUSTED = 7;
/** The most primes that one key may claim: more than are known. */
const PRIMES_PER_KEY = 64;
/** After this time any node may test a disputed exponent. Until then a single node is responsible for it. */
const DISPUTE_PATIENCE_MS = 120_000;
/** From this many random results of each untrusted key the ones to test are taken. */
const SAMPLE = 2 * CONFIRMATIONS_FOR_TRUST;
/** The time between two turns at which this node may check an untrusted key, so that it can first receive the results of other nodes. */
const TURN_MS = 2 * BATCH_INTERVAL_MS;
/** The average number of nodes that use the same turn. If one of them finds that a key can be trusted, the others that trust this node learn of it. */
const AT_ONE_TURN = 2;
/** Each node uses at least this share of its turns, because many new keys may arrive at once. */
const TURNS_USED_AT_LEAST = 1 / 50;

/** Keys have published different results for an exponent, and the records do not show which one is right. */
export interface Dispute {
	/** Whether fewer than two trusted keys are involved. */
	readonly isOfUntrusted: boolean;
	/** Whether at least three trusted keys are involved. A majority proves nothing to this node, so it makes its own test without waiting for others. */
	readonly isOfMany: boolean;
}

export class Checks {
	readonly #dependencies: Dependencies;
	readonly #waiting = new Map(CHECK_REASONS.map((reason) => [reason, new Set<number>()]));
	/** A uniform random sample of the exponents of each untrusted key, and how many it was drawn from (reservoir sampling, algorithm R). */
	readonly #samples = new Map<number, { readonly exponents: number[]; seen: number }>();
	readonly #disputes = new Map<number, Dispute & { readonly since: number }>();
	/** The exponents that each key claims to give primes. One of each key is tested in turn. */
	readonly #primes = new Map<number, Set<number>>();
	/** When this node may next make a test that only an untrusted key calls for. */
	readonly #pauseUntil = { prime: Number.NEGATIVE_INFINITY, dispute: Number.NEGATIVE_INFINITY };
	/** The next turn of this node to choose an untrusted key; null until the first untrusted key has published a result. */
	#turnAt: number | null = null;
	/** The untrusted key whose results are to be checked now. */
	#checkedKey: number | null = null;
	/** How many checks of untrusted keys were made in advance of double checks. Both repeat a test, and together they make up the share. */
	#ahead = 0;
	/** The time between two turns of this node. */
	#turnMs = TURN_MS;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** Takes the next check from the queues; undefined if there is none. This node checks one untrusted key at a time. */
	next(now: number): { readonly exponent: number; readonly reason: CheckReason } | undefined {
		const prime = this.#nextPrime(now);
		if (prime !== undefined) this.add(prime, "prime");
		if (this.#waiting.get("untrusted")!.size === 0 && this.#samples.size > 0 && now >= (this.#turnAt ?? now)) this.#takeTurn(now);
		for (const [reason, waiting] of this.#waiting)
			for (const exponent of waiting) {
				if (this.#isTooEarly(exponent)) continue;
				waiting.delete(exponent);
				if (reason !== "dispute" && this.#dependencies.isTestedHere(exponent)) continue;
				if (reason === "untrusted") this.#ahead++;
				return { exponent, reason };
			}
		return undefined;
	}

	/** Another key has published a new result. */
	received(now: number, key: number, record: ResultRecord): void {
		const { exponent } = record;
		const { doubleCheck, trustedAtWork, random, trust } = this.#dependencies;
		if (saysPrime(record) && !this.#isLong(exponent)) {
			const primes = this.#primes.get(key) ?? new Set();
			if (primes.size < PRIMES_PER_KEY) this.#primes.set(key, primes.add(exponent));
		}
		if (record.kind === "factor") return;
		if (trust.isUntrusted(key)) return this.sample(now, key, exponent);
		// Each node chooses by itself, so that nobody knows which results are checked. All nodes together check the share.
		const isDrawn = record.isByProof !== true && random() < doubleCheck / Math.max(1, trustedAtWork());
		if (isDrawn && this.#ahead > 0) this.#ahead--;
		else if (isDrawn) this.add(exponent, "double-check");
	}

	/** Queues a check. If there are too many, the highest exponents are dropped. */
	add(exponent: number, reason: CheckReason): void {
		const waiting = this.#waiting.get(reason)!;
		waiting.add(exponent);
		if (waiting.size > CHECKS) for (const high of highest(waiting)) waiting.delete(high);
	}

	/** Whether a test is too long to be made only to find out about a key. */
	#isLong(exponent: number): boolean {
		return this.#dependencies.secondsPerTest(exponent) * 1_000 > MAX_TRUST_CHECK_MS;
	}

	/** A long check waits until the search comes near its exponent. */
	#isTooEarly(exponent: number): boolean {
		return this.#isLong(exponent) && exponent > MAX_CHECK_FRONTIER_RATIO * this.#dependencies.frontier();
	}

	/** Begins the pause that goes with a test that only an untrusted key calls for. False if the last pause has not ended: then the test has to wait. */
	#beginPause(now: number, reason: "prime" | "dispute", exponent: number): boolean {
		if (now < this.#pauseUntil[reason]) return false;
		this.#pauseUntil[reason] = now + (1 + PAUSE_AFTER_UNTRUSTED) * this.#dependencies.secondsPerTest(exponent) * 1_000;
		return true;
	}

	// Claimed primes

	/** The next claimed prime to test. The keys take turns. */
	#nextPrime(now: number): number | undefined {
		for (const [key, primes] of this.#primes) {
			const [exponent] = primes;
			const isOfUntrusted = this.#dependencies.trust.isUntrusted(key);
			if (exponent === undefined || (isOfUntrusted && !this.#beginPause(now, "prime", exponent))) continue;
			primes.delete(exponent);
			this.#primes.delete(key);
			if (primes.size > 0) this.#primes.set(key, primes);
			return exponent;
		}
		return undefined;
	}

	// Disputes

	/** The results for the exponent contradict each other. Returns whether this was unknown. */
	disputed(now: number, exponent: number, dispute: Dispute): boolean {
		const known = this.#disputes.get(exponent);
		const isNew = known === undefined || (known.isOfUntrusted && !dispute.isOfUntrusted);
		if (isNew || dispute.isOfMany) this.#disputes.set(exponent, { ...dispute, since: now });
		if (this.#disputes.size > CHECKS) for (const high of highest(this.#disputes.keys())) this.settled(high);
		return isNew && this.#disputes.has(exponent);
	}

	/** Queues the disputes that this node has to settle: those for which it is responsible, and those that have been open for too long. */
	queueDisputes(now: number, isForThisNode: (exponent: number) => boolean): void {
		for (const [exponent, { since, isOfUntrusted, isOfMany }] of this.#disputes) {
			const isDue = isOfMany || now - since >= DISPUTE_PATIENCE_MS || isForThisNode(exponent);
			if (!isDue || this.#isTooEarly(exponent)) continue;
			// Every node tests a dispute of many keys, so it must not take more of a node's time than one of untrusted keys.
			const needsPause = isOfUntrusted || isOfMany;
			if (!needsPause || this.#beginPause(now, "dispute", exponent)) this.add(exponent, "dispute");
		}
	}

	/** The results for the exponent do not contradict each other any more. */
	settled(exponent: number): void {
		this.#disputes.delete(exponent);
		this.#waiting.get("dispute")!.delete(exponent);
	}

	get disputes(): number[] {
		return [...this.#disputes.keys()];
	}

	// Untrusted keys

	/** If the key is untrusted, considers this result for the tests that find out whether it can be trusted. */
	sample(now: number, key: number, exponent: number): void {
		if (!this.#dependencies.trust.isUntrusted(key) || this.#isLong(exponent)) return;
		const seconds = this.#dependencies.secondsPerTest(exponent);
		// Fast nodes have their first turn sooner. After their checks a slow node often has nothing left to do.
		this.#turnAt ??= now + (CONFIRMATIONS_FOR_TRUST + 1) * seconds * 1_000;
		this.#turnMs = TURN_MS + CONFIRMATIONS_FOR_TRUST * seconds * 1_000;
		let sample = this.#samples.get(key);
		if (sample === undefined) this.#samples.set(key, (sample = { exponents: [], seen: 0 }));
		sample.seen++;
		if (sample.exponents.length < SAMPLE) sample.exponents.push(exponent);
		else {
			const place = Math.floor(this.#dependencies.random() * sample.seen);
			if (place < SAMPLE) sample.exponents[place] = exponent;
		}
	}

	/** The more nodes trust each other, the fewer of its turns each of them uses. So a new key causes only a few tests in the whole network. */
	#takeTurn(now: number): void {
		const { random, trustedAtWork, trust } = this.#dependencies;
		this.#turnAt = now + this.#turnMs;
		if (random() >= Math.max(AT_ONE_TURN / (1 + trustedAtWork()), TURNS_USED_AT_LEAST)) return;
		const key = this.#nearest();
		if (key === undefined) {
			this.#turnAt = now + BATCH_INTERVAL_MS;
			return;
		}
		const { exponents } = this.#samples.get(key)!;
		const confirmed = trust.confirmed(key);
		this.#checkedKey = key;
		for (const exponent of exponents.splice(0, CONFIRMATIONS_FOR_TRUST - confirmed)) this.add(exponent, "untrusted");
		if (exponents.length === 0) this.#samples.delete(key);
	}

	/** The untrusted key that needs the fewest checks to become trusted, at random among equals; undefined if none has enough results. */
	#nearest(): number | undefined {
		const { random, trust } = this.#dependencies;
		let nearest: number | undefined;
		let most = 0;
		for (const [key, { exponents }] of this.#samples) {
			const confirmed = trust.confirmed(key);
			const near = 1 + confirmed + random();
			if (confirmed + exponents.length >= CONFIRMATIONS_FOR_TRUST && near > most) [nearest, most] = [key, near];
		}
		return nearest;
	}

	/** The key is trusted now, so it need not be checked as an untrusted one. */
	trusted(key: number): void {
		this.#samples.delete(key);
		if (key === this.#checkedKey) this.#waiting.get("untrusted")!.clear();
	}

	/** The key was rejected or its journal was deleted. */
	forget(key: number): void {
		this.trusted(key);
		this.#primes.delete(key);
	}
}

/** The exponents to drop if there is no room: the highest ones, which the search reaches last. */
function highest(exponents: Iterable<number>): number[] {
	return [...exponents].sort((one, other) => other - one).slice(0, CHECKS * EVICTION_FRACTION);
}
