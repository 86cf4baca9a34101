// Decides which results of other nodes this node tests again. Such a repeated test is called a
// check. There are four reasons for one, most urgent first:
// - prime: a key (a node's signing key, identified here by a small number) claims that the exponent
//   gives a prime, and the test is short.
// - dispute: keys have published different results for the exponent (disputes.ts).
// - untrusted: a new key becomes trusted once a few of its results are confirmed.
// - double-check: a small share of the results of trusted keys is repeated.
// The last two kinds are chosen at random, so that a liar cannot know which false results would go
// unnoticed. Anybody can create keys, so the work that untrusted keys can cause is rate-limited.
// evidence.ts reports results to this class, and shared-search.ts runs the checks.
import { LARGEST_EXPONENT } from "../../exponents.ts";
import {
	BATCH_INTERVAL_MS,
	CONFIRMATIONS_FOR_TRUST,
	EVICTION_FRACTION,
	MAX_CHECK_FRONTIER_RATIO,
	MAX_TRUST_CHECK_MS,
	PAUSE_FACTOR,
} from "../../limits.ts";
import { type ResultRecord, claimsPrime } from "../../record.ts";
import type { PartDependencies } from "../part-dependencies.ts";
import type { CheckReason, QueuedCheck } from "../stored-agenda.ts";
import type { Trust } from "./trust.ts";

interface Dependencies extends Pick<PartDependencies, "activeTrustedCount" | "options" | "random" | "secondsPerTest"> {
	/** The share of the results of trusted keys that all nodes together check. */
	readonly doubleCheck: number;
	readonly trust: Pick<Trust, "confirmed" | "confirmedExponents" | "isUntrusted">;
	/** The exponent at which the search is working, or the end of its range. */
	readonly frontier: () => number;
	readonly isRangeResolved: () => boolean;
	readonly isTestedHere: (exponent: number) => boolean;
}

export const CHECK_REASONS: readonly CheckReason[] = ["prime", "dispute", "untrusted", "double-check"];

/** The limit of each queue of checks. */
const MAX_QUEUED = 4_096;
/** More than the number of known Mersenne primes. */
const MAX_CLAIMED_PRIMES_PER_KEY = 64;
/**
 * A newcomer comes to trust the whole history of a network, and must not repeat a share of it. So
 * such results fill the queue only up to this length.
 */
const MAX_CHECKS_OF_EARLIER_RESULTS = 2;
/** How many random results of each untrusted key are held ready for checking. */
const SAMPLE_SIZE = 2 * CONFIRMATIONS_FOR_TRUST;
/**
 * Untrusted keys are checked in rounds, one key per round. In between, this node receives the
 * checks of other nodes, which may save it its own.
 */
const MIN_ROUND_INTERVAL_MS = 2 * BATCH_INTERVAL_MS;
/**
 * How many of the nodes that trust each other take part in a round, on average. A check by one of
 * them convinces all.
 */
const NODES_PER_ROUND = 2;
/**
 * Even in a large network each node takes part in some rounds, because many new keys may arrive at
 * once.
 */
const MIN_ROUND_PROBABILITY = 1 / 50;

export class Checks {
	readonly #dependencies: Dependencies;
	/** The exponents that wait to be checked, by reason, most urgent first. */
	readonly #queues = new Map(CHECK_REASONS.map((reason) => [reason, new Set<number>()]));
	/** The claimed primes of each key that are not queued yet. */
	readonly #claimedPrimes = new Map<number, Set<number>>();
	/** The rate limits: no further check for this reason is queued before this time. */
	readonly pausedUntil = { prime: Number.NEGATIVE_INFINITY, dispute: Number.NEGATIVE_INFINITY };
	/** For each untrusted key, a random sample of its exponents, and how many it was drawn from. */
	readonly #samples = new Map<number, { exponents: number[]; seen: number }>();
	/**
	 * When the next round of checks of an untrusted key is due; null until the first result is
	 * sampled.
	 */
	#nextRoundAt: number | null = null;
	#roundIntervalMs = MIN_ROUND_INTERVAL_MS;
	/** The key whose results are in the queue "untrusted". */
	keyUnderCheck: number | null = null;
	/** How many double checks were started since the last test of this node's own blocks. */
	doubleChecksInARow = 0;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** Removes and returns the most urgent check that need not wait; undefined if none is due. */
	next(now: number, mustWait: (check: QueuedCheck) => boolean = () => false): QueuedCheck | undefined {
		this.#queueClaimedPrime(now);
		const isRoundDue = this.#samples.size > 0 && now >= (this.#nextRoundAt ?? now);
		if (isRoundDue && this.#queues.get("untrusted")!.size === 0) this.#startRound(now);
		for (const [reason, queue] of this.#queues) {
			for (const exponent of queue) {
				// The estimate may have grown since the result was sampled. A check that waited here would
				// keep all further rounds from starting.
				if (reason === "untrusted" && this.isTooFarAhead(exponent)) queue.delete(exponent);
				if (mustWait({ exponent, reason }) || this.isTooFarAhead(exponent)) continue;
				queue.delete(exponent);
				if (reason !== "dispute" && this.#dependencies.isTestedHere(exponent)) continue;
				return { exponent, reason };
			}
		}
		return undefined;
	}

	/**
	 * The checks that a restart would lose. Those of untrusted keys and of claimed primes are queued
	 * again from their results. Those too far ahead come last.
	 */
	get queued(): QueuedCheck[] {
		const all = CHECK_REASONS.filter((reason) => reason !== "untrusted").flatMap((reason) =>
			[...this.#queues.get(reason)!].map((exponent) => ({ exponent, reason })),
		);
		const { near = [], far = [] } = Object.groupBy(all, ({ exponent }) =>
			this.isTooFarAhead(exponent) ? "far" : "near",
		);
		return [...near, ...far];
	}

	/**
	 * Considers a new result of another key for a check. isOld: the caller passes it to
	 * drawFromEarlierResults() if its key is trusted.
	 */
	onResult(now: number, key: number, record: ResultRecord, { isOld = false } = {}): void {
		const { exponent } = record;
		if (record.kind === "factor") return;
		if (claimsPrime(record)) this.onPrimeClaimed(key, exponent);
		if (this.#dependencies.trust.isUntrusted(key)) return this.sample(now, key, exponent);
		if (!isOld && this.#isDrawn()) this.add(exponent, "double-check");
	}

	onPrimeClaimed(key: number, exponent: number): void {
		if (this.#isLong(exponent)) return;
		const primes = this.#claimedPrimes.get(key) ?? new Set();
		if (primes.size < MAX_CLAIMED_PRIMES_PER_KEY) this.#claimedPrimes.set(key, primes.add(exponent));
	}

	/**
	 * Draws double checks from results that a trusted key published long ago, or before it became
	 * trusted. It may have earned the trust by copying, or have backdated them.
	 */
	drawFromEarlierResults(exponents: readonly number[]): void {
		const drawn = exponents.filter(() => this.#isDrawn());
		// Checks that are far ahead wait for long, and must not take the room of the others.
		for (const isFar of [false, true]) {
			const isAlike = (exponent: number): boolean => this.isTooFarAhead(exponent) === isFar;
			const candidates = drawn.filter(isAlike);
			const room = MAX_CHECKS_OF_EARLIER_RESULTS - [...this.#queues.get("double-check")!].filter(isAlike).length;
			for (let count = Math.min(candidates.length, room); count > 0; count--)
				this.add(candidates.splice(Math.floor(this.#dependencies.random() * candidates.length), 1)[0]!, "double-check");
		}
	}

	/** Every node draws independently, so the nodes share the probability. */
	#isDrawn(): boolean {
		const { activeTrustedCount, doubleCheck, random } = this.#dependencies;
		return random() < doubleCheck / Math.max(1, activeTrustedCount());
	}

	/** If the queue overflows, its highest exponents are dropped: the search reaches them last. */
	add(exponent: number, reason: CheckReason): void {
		const queue = this.#queues.get(reason)!;
		queue.add(exponent);
		if (queue.size <= MAX_QUEUED) return;
		for (const evicted of [...queue].sort((a, b) => b - a).slice(0, MAX_QUEUED * EVICTION_FRACTION))
			queue.delete(evicted);
	}

	isQueued(exponent: number, reason: CheckReason): boolean {
		return this.#queues.get(reason)!.has(exponent);
	}

	cancel(exponent: number, reason: CheckReason): void {
		this.#queues.get(reason)!.delete(exponent);
	}

	#isLong(exponent: number): boolean {
		return this.#dependencies.secondsPerTest(exponent) * 1_000 > MAX_TRUST_CHECK_MS;
	}

	/**
	 * A long check waits until the search comes near its exponent. `share`: the part of a test that
	 * it takes.
	 */
	isTooFarAhead(exponent: number, share = 1): boolean {
		const { frontier, secondsPerTest } = this.#dependencies;
		const isLong = share * secondsPerTest(exponent) * 1_000 > MAX_TRUST_CHECK_MS;
		return isLong && exponent > MAX_CHECK_FRONTIER_RATIO * frontier();
	}

	/** The rate limit: blocks further checks for the duration of this one and a pause. */
	pauseAfter(now: number, reason: "prime" | "dispute", exponent: number): void {
		this.pausedUntil[reason] = now + (1 + PAUSE_FACTOR) * this.#dependencies.secondsPerTest(exponent) * 1_000;
	}

	/** Ends the pause of disputes no later than after a check of this many seconds. */
	shortenDisputePause(now: number, seconds: number): void {
		this.pausedUntil.dispute = Math.min(this.pausedUntil.dispute, now + (1 + PAUSE_FACTOR) * seconds * 1_000);
	}

	/**
	 * A stored pause may come from a clock that was ahead. No check causes a longer one than this.
	 */
	limitRestoredPause(now: number): void {
		if (now >= this.pausedUntil.dispute) return;
		const { frontier, secondsPerTest } = this.#dependencies;
		const farthest = Math.min(MAX_CHECK_FRONTIER_RATIO * frontier(), LARGEST_EXPONENT);
		this.shortenDisputePause(now, Math.max(MAX_TRUST_CHECK_MS / 1_000, secondsPerTest(farthest)));
	}

	/**
	 * Queues at most one claimed prime. The keys are served round-robin, and the untrusted ones are
	 * rate-limited.
	 */
	#queueClaimedPrime(now: number): void {
		const { isTestedHere, trust } = this.#dependencies;
		for (const [key, primes] of this.#claimedPrimes) {
			if (trust.isUntrusted(key) && now < this.pausedUntil.prime) continue;
			const exponent = primes.values().next().value!;
			primes.delete(exponent);
			// Deleting and setting again moves the key to the end of the map.
			this.#claimedPrimes.delete(key);
			if (primes.size > 0) this.#claimedPrimes.set(key, primes);
			if (isTestedHere(exponent)) continue;
			if (trust.isUntrusted(key)) this.pauseAfter(now, "prime", exponent);
			return this.add(exponent, "prime");
		}
	}

	// Untrusted keys

	/**
	 * If the key is untrusted and the test is not too long, offers the exponent to the key's sample
	 * (reservoir sampling, Algorithm R).
	 */
	sample(now: number, key: number, exponent: number): void {
		const { random, secondsPerTest, trust } = this.#dependencies;
		if (!trust.isUntrusted(key) || this.#isLong(exponent)) return;
		const seconds = secondsPerTest(exponent);
		// The delay of the first round grows with this node's time for a test. So fast nodes check
		// first, and slow ones often need not check at all.
		this.#nextRoundAt ??= now + (CONFIRMATIONS_FOR_TRUST + 1) * seconds * 1_000;
		this.#roundIntervalMs = MIN_ROUND_INTERVAL_MS + CONFIRMATIONS_FOR_TRUST * seconds * 1_000;
		const sample = this.#samples.get(key) ?? { exponents: [], seen: 0 };
		this.#samples.set(key, sample);
		sample.seen++;
		const index = sample.exponents.length < SAMPLE_SIZE ? sample.exponents.length : Math.floor(random() * sample.seen);
		if (index < SAMPLE_SIZE) sample.exponents[index] = exponent;
	}

	/**
	 * Queues the checks that one untrusted key still needs. The more nodes there are, the more rounds
	 * each skips, so a new key costs only a few tests.
	 */
	#startRound(now: number): void {
		const { random, activeTrustedCount, secondsPerTest, trust } = this.#dependencies;
		this.#nextRoundAt = now + this.#roundIntervalMs;
		if (random() >= Math.max(NODES_PER_ROUND / (1 + activeTrustedCount()), MIN_ROUND_PROBABILITY)) return;
		const key = this.#keyClosestToTrust();
		if (key === undefined) {
			this.#nextRoundAt = now + BATCH_INTERVAL_MS;
			return;
		}
		this.keyUnderCheck = key;
		const sample = this.#samples.get(key)!;
		const chosen = this.#unconfirmed(key).slice(0, CONFIRMATIONS_FOR_TRUST - trust.confirmed(key));
		sample.exponents = sample.exponents.filter((exponent) => !chosen.includes(exponent));
		for (const exponent of chosen) this.add(exponent, "untrusted");
		const workMs = 1_000 * chosen.reduce((sum, exponent) => sum + secondsPerTest(exponent), 0);
		this.#nextRoundAt = Math.max(this.#nextRoundAt, now + MIN_ROUND_INTERVAL_MS + workMs);
		if (sample.exponents.length === 0) this.#samples.delete(key);
	}

	/**
	 * The sampled exponents whose checks bring the key closer to trust: any, if it waits for room.
	 */
	#unconfirmed(key: number): number[] {
		const confirmed = this.#dependencies.trust.confirmedExponents(key);
		const { exponents } = this.#samples.get(key)!;
		return confirmed.size >= CONFIRMATIONS_FOR_TRUST ? exponents : exponents.filter((each) => !confirmed.has(each));
	}

	/**
	 * The key with the most confirmed results, among those whose sample is large enough to make them
	 * trusted. Ties are broken at random.
	 */
	#keyClosestToTrust(): number | undefined {
		const { random, trust } = this.#dependencies;
		let best: { readonly key: number; readonly score: number } | undefined;
		for (const key of this.#samples.keys()) {
			const confirmed = trust.confirmed(key);
			const score = confirmed + random();
			if (best !== undefined && score <= best.score) continue;
			if (confirmed + this.#unconfirmed(key).length >= CONFIRMATIONS_FOR_TRUST) best = { key, score };
		}
		return best?.key;
	}

	/**
	 * A check that exposes a false result, or that only delays this node's search, may cost the
	 * untrusted key nothing. So the next round waits as if each of its checks were rate-limited.
	 */
	onUntrustedChecked(now: number, exponent: number, { isConfirmed }: { readonly isConfirmed: boolean }): void {
		const { frontier, isRangeResolved, options, secondsPerTest } = this.#dependencies;
		const isInRange = exponent >= options.from && exponent <= (options.to ?? exponent);
		const isNear = exponent <= MAX_CHECK_FRONTIER_RATIO * frontier();
		if (isConfirmed && isNear && (isInRange || isRangeResolved())) return;
		const pauseMs = PAUSE_FACTOR * CONFIRMATIONS_FOR_TRUST * secondsPerTest(exponent) * 1_000;
		this.#nextRoundAt = Math.max(this.#nextRoundAt ?? now, now + pauseMs);
	}

	/** Cancels the checks that were to find out whether the key can be trusted. */
	stopSampling(key: number): void {
		this.#samples.delete(key);
		if (key === this.keyUnderCheck) this.#queues.get("untrusted")!.clear();
	}

	/** Call this when the key is rejected or its journal is deleted. */
	forget(key: number): void {
		this.stopSampling(key);
		this.#claimedPrimes.delete(key);
	}
}
