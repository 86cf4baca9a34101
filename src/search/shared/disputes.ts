// Tracks disputes: exponents for which different keys (the signing keys of nodes) have published
// contradicting results. A node decides a dispute by a check: it tests the exponent itself, or
// checks a proof. So that usually only one node does this work, all nodes compute which of them is
// responsible. evidence.ts reports each new result to this class, and checks.ts queues the checks.
// Keys are identified by small numbers.
import { weight } from "../blocks.ts";
import type { Effect } from "../knowledge/evaluation.ts";
import type { Knowledge } from "../knowledge/knowledge.ts";
import { isLongTest } from "../limits.ts";
import { isResidueOfPrime } from "../record.ts";
import { type Checks, exponentsToEvict } from "./checks.ts";
import type { Dispute } from "./stored-agenda.ts";
import { OWN, type Trust } from "./trust.ts";

interface Dependencies {
	readonly checks: Checks;
	readonly knowledge: Pick<Knowledge, "records">;
	readonly trust: Trust;
	/** The other keys that are currently working. */
	readonly activeKeys: () => Iterable<number>;
	readonly keyHashOf: (key: number) => number;
	readonly secondsPerTest: (exponent: number) => number;
}

type DisputeKind = Dispute["kind"];

/** If the responsible node has not decided a dispute within this time, every node tries. */
const TIMEOUT_MS = 120_000;
/**
 * For a long test it also gets the time of this many tests, because it may be slower than this
 * node, or switched off at night.
 */
const TIMEOUT_LONG_TESTS = 4;

export class Disputes {
	readonly #dependencies: Dependencies;
	readonly #byExponent = new Map<number, Omit<Dispute, "exponent">>();

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/**
	 * The kind of dispute that a new result of the key causes; null if it contradicts nobody, or if
	 * one side is already known to be wrong.
	 */
	kindCausedBy(key: number, { agrees, contradicts, wrongKeys }: Effect): DisputeKind | null {
		const { trust } = this.#dependencies;
		const opponents = contradicts.filter((other) => !trust.isRejected(other));
		// Other keys are rejected when they are wrong, but this node's own key never is.
		if (opponents.length === 0 || trust.isRejected(key) || wrongKeys.includes(OWN)) return null;
		if (!trust.isTrusted(key) || !opponents.some((other) => trust.isTrusted(other))) return "untrusted";
		const trustedCount = [key, ...opponents, ...agrees].filter((other) => trust.isTrusted(other)).length;
		return trustedCount > 2 ? "many-trusted" : "two-trusted";
	}

	/**
	 * Records the dispute, if there is room. Returns true if that added it, or changed its kind from
	 * "untrusted" to another.
	 */
	add(now: number, exponent: number, kind: DisputeKind): boolean {
		const previousKind = this.#byExponent.get(exponent)?.kind;
		const isNew = previousKind === undefined || (previousKind === "untrusted" && kind !== "untrusted");
		if (isNew || kind === "many-trusted") this.#byExponent.set(exponent, { kind, since: now });
		for (const evicted of exponentsToEvict(this.#byExponent)) this.end(evicted);
		return isNew && this.#byExponent.has(exponent);
	}

	has(exponent: number): boolean {
		return this.#byExponent.has(exponent);
	}

	get all(): Dispute[] {
		return [...this.#byExponent].map(([exponent, dispute]) => ({ exponent, ...dispute }));
	}

	end(exponent: number): void {
		this.#byExponent.delete(exponent);
		this.#dependencies.checks.cancel(exponent, "dispute");
	}

	/**
	 * After some keys were rejected or forgotten, ends the disputes in which the remaining residues
	 * do not contradict each other.
	 */
	endObsolete(exponents: Iterable<number> = this.#byExponent.keys()): void {
		const { knowledge, trust } = this.#dependencies;
		for (const exponent of exponents) {
			if (!this.has(exponent)) continue;
			const residues = knowledge
				.records(exponent)
				.filter(({ key, kind }) => kind !== "factor" && !trust.isRejected(key));
			const hasConflict = [...Map.groupBy(residues, ({ kind }) => kind).values()].some((ofKind) =>
				ofKind.some(({ res64 }) => res64 !== ofKind[0]!.res64),
			);
			// Residues of different kinds of test can be compared only in whether they indicate a prime.
			const primeCount = residues.filter(({ kind, res64 }) => isResidueOfPrime(kind, res64)).length;
			if (!hasConflict && (primeCount === 0 || primeCount === residues.length)) this.end(exponent);
		}
	}

	/**
	 * Queues a check for each dispute that this node has to decide now, but one rate-limited at most.
	 */
	queueChecks(now: number): void {
		const { checks } = this.#dependencies;
		const near = [...this.#byExponent.keys()].filter((exponent) => !checks.isTooFarAhead(exponent));
		const isQueued = (exponent: number): boolean => checks.isQueued(exponent, "dispute");
		let isBlocked =
			now < checks.pausedUntil.dispute || near.some((each) => this.#isRateLimited(each) && isQueued(each));
		for (const exponent of near) {
			if ((isBlocked && this.#isRateLimited(exponent)) || isQueued(exponent) || !this.#isDue(now, exponent)) continue;
			checks.add(exponent, "dispute");
			isBlocked ||= this.#isRateLimited(exponent);
		}
	}

	/** The check of the dispute has started as a test. The check of a proof needs no pause. */
	onTestStarted(now: number, exponent: number): void {
		if (this.#isRateLimited(exponent)) this.#dependencies.checks.pauseAfter(now, "dispute", exponent);
	}

	/** The other two kinds are cheap to provoke, or cost every node a test. */
	#isRateLimited(exponent: number): boolean {
		return this.#byExponent.get(exponent)?.kind !== "two-trusted";
	}

	#isDue(now: number, exponent: number): boolean {
		const { kind, since } = this.#byExponent.get(exponent)!;
		const seconds = this.#dependencies.secondsPerTest(exponent);
		const timeoutMs = TIMEOUT_MS + (isLongTest(exponent, seconds) ? TIMEOUT_LONG_TESTS * 1_000 * seconds : 0);
		// Keys cost nothing, so a majority proves nothing. Every node therefore decides a dispute among
		// many trusted keys by its own check. A time in the future comes from a clock that was wrong.
		return kind === "many-trusted" || Math.abs(now - since) >= timeoutMs || this.#isResponsible(exponent);
	}

	/**
	 * The trusted, working key that has no result for the exponent and the highest pseudo-random
	 * weight is responsible (rendezvous hashing). So is this node if a trusted key has repeated its
	 * residue: that may be a copy, so only a second test lets it reject anybody.
	 */
	#isResponsible(exponent: number): boolean {
		const { activeKeys, keyHashOf, knowledge, trust } = this.#dependencies;
		const records = knowledge.records(exponent);
		const own = records.find(({ key }) => key === OWN);
		if (own !== undefined)
			return records.some(({ key, res64 }) => key !== OWN && res64 === own.res64 && trust.isTrusted(key));
		const involved = new Set(records.map(({ key }) => key));
		const others = [...activeKeys()].filter((key) => !involved.has(key) && trust.isTrusted(key));
		return others.every((key) => weight(keyHashOf(key), exponent) < weight(keyHashOf(OWN), exponent));
	}
}
