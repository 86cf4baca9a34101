// Decides how `gimps-node work` reacts to responses from GIMPS's server, PrimeNet, and to lines of worktodo.txt that it
// cannot run. The error codes come from primenet.h in the source of Prime95, GIMPS's main program. We contact the
// server through AutoPrimeNet, and these rules add the error handling of Prime95's commonc.c that it lacks. This file
// has no I/O: primenet-session.ts carries out the decisions.
//
// An assignment is a piece of work that the server has reserved for this machine. A certificate is a short assignment
// that verifies another user's proof of a primality test.
import { backoffDelay } from "../common/backoff.ts";

/** One answer of the server, as bin/start-autoprimenet.py reports it. */
export interface Answer {
	/**
	 * The PrimeNet request that was answered: "uc" registers the computer, "po" sets its options, "ga" gets an
	 * assignment, "ra" registers one, "ap" reports progress, "ar" reports a result, and "au" gives an assignment back.
	 * "cert" is "ga" for a certificate. Undefined if bin/start-autoprimenet.py could not see the request.
	 */
	readonly request?: string | undefined;
	/** PrimeNet's error code; 0 for success. */
	readonly code: number;
	/** The id of the assignment, in upper case. */
	readonly id?: string | undefined;
	readonly exponent?: number | undefined;
}

export type Reaction =
	| { readonly type: "none" }
	| { readonly type: "fetched"; readonly id: string; readonly exponent: number }
	| { readonly type: "drop"; readonly id: string; readonly reason: string }
	| { readonly type: "warn"; readonly warning: string };

interface Code {
	readonly meaning: string;
	/** Whether repeating the request cannot succeed. */
	readonly isFinal?: true;
	/** Whether the server no longer expects a result for the assignment. */
	readonly endsAssignment?: true;
	/** What the user must do. Errors without a remedy are temporary, or AutoPrimeNet handles them. */
	readonly remedy?: string;
}

const UPDATE = "update AutoPrimeNet and gimps-node";

const CODES: Readonly<Record<number, Code>> = {
	3: { meaning: "server busy" },
	4: { meaning: "invalid version", remedy: UPDATE },
	5: { meaning: "invalid transaction", remedy: UPDATE },
	// Prime95 discards a result after error 7. We keep resending it, since a software update may fix the cause.
	7: { meaning: "invalid parameter", remedy: UPDATE },
	9: { meaning: "access denied", remedy: "check --user and your mersenne.org account" },
	11: { meaning: "database corrupt" },
	13: { meaning: "database full or broken" },
	21: { meaning: "invalid user", remedy: "set --user to your mersenne.org username or ANONYMOUS" },
	30: { meaning: "computer not registered" },
	31: { meaning: "obsolete client", remedy: UPDATE },
	32: { meaning: "stale information about the computer" },
	33: {
		meaning: "computer identity mismatch",
		remedy: "delete the ComputerGUID and HardwareGUID lines from prime.ini or autoprimenet.ini, then restart",
	},
	34: { meaning: "computer configuration mismatch" },
	40: { meaning: "no assignment", isFinal: true },
	43: { meaning: "invalid assignment key", isFinal: true, endsAssignment: true },
	44: { meaning: "invalid assignment type", isFinal: true },
	45: { meaning: "invalid result type", isFinal: true },
	46: { meaning: "invalid work type", isFinal: true, remedy: "choose another --workpref" },
	47: { meaning: "work no longer needed", isFinal: true, endsAssignment: true },
	48: { meaning: "invalid residue", isFinal: true },
};
const UNKNOWN_CODE: Code = { meaning: "an unknown error", remedy: "see autoprimenet.log" };

export function isFinal(code: number): boolean {
	return CODES[code]?.isFinal === true;
}

export function reactionTo({ request, code, id, exponent }: Answer): Reaction {
	if (code === 0) {
		const isFetched = (request === "ga" || request === "cert") && id !== undefined && exponent !== undefined;
		return isFetched ? { type: "fetched", id, exponent } : { type: "none" };
	}

	// Ignore a failed request for a certificate: they are optional work, and the server usually has none.
	if (request === "cert") return { type: "none" };

	const { meaning, endsAssignment, remedy } = CODES[code] ?? UNKNOWN_CODE;
	const answered = `the GIMPS server responded with "${meaning}" (error ${code})`;
	if (endsAssignment && request === undefined) {
		const advice = "find the assignment in autoprimenet.log, stop gimps-node, and delete its line";
		return { type: "warn", warning: `${answered}; ${advice}` };
	}

	// As in Prime95, a rejected result does not cancel its assignment. Only the response to a progress report ("ap") or
	// to returning the assignment ("au") does.
	if (endsAssignment && id !== undefined && (request === "ap" || request === "au")) {
		return { type: "drop", id, reason: meaning };
	}

	return remedy === undefined ? { type: "none" } : { type: "warn", warning: `${answered}: ${remedy}` };
}

/** Tells bin/start-autoprimenet.py how much work AutoPrimeNet may fetch. */
export interface FetchPolicy {
	/** The lines of worktodo.txt that don't count as queued work. */
	readonly setAside: readonly string[];
	/** The ids of assignments that this program never runs. The server gets no completion date for them. */
	readonly unsupported: readonly string[];
	/**
	 * The number of held assignments at which fetching stops. With null, only AutoPrimeNet's MaxExponents setting
	 * applies.
	 */
	readonly limit: number | null;
}

/** The number of unfinished assignments reserved on the server, and the number at which fetching stops. */
export interface Held {
	readonly count: number;
	readonly limit: number;
}

/**
 * The most assignments to hold while requested work cannot be run: one running and one queued per worker, plus two
 * spare. Without this limit, a machine that fails every test would reserve work forever.
 */
export function assignmentLimit(workers: number): number {
	return 2 * workers + 2;
}

/** After this many unusable assignments without a result in between, the user is warned and fetching backs off. */
const MAX_USELESS = 3;
/**
 * The shortest and longest pause in fetching work after the server has sent unusable assignments. The pause doubles
 * each time, up to the interval at which AutoPrimeNet requests work anyway.
 */
const PAUSE_MS = { min: 15_000, max: 3_600_000 } as const;
/**
 * How long the warning about unusable work stays visible after fetching resumes. This gives the next assignment time to
 * arrive.
 */
const WARNING_MS = 600_000;
/** An assignment that the server cancels within this time of sending it counts towards MAX_USELESS. */
const FRESH_MS = 600_000;
const FORGET_USELESS_MS = 24 * 3_600_000;
/**
 * Limits the attempts to return an assignment. Each one delays the next request for work, and the server lets the
 * assignment expire anyway.
 */
const MAX_GIVE_BACK_ATTEMPTS = 3;

export interface Fetched {
	readonly id: string;
	readonly exponent: number;
}

/**
 * Tracks which fetched assignments may be returned to the server, and backs off while requests bring only unusable
 * work. This state is not saved, because another program may start an assignment before gimps-node runs again. Times
 * are in milliseconds.
 */
export class Intake {
	/**
	 * The assignments that this process has fetched, by id. `attempts` is the number of tries left for returning the
	 * assignment to the server, and drops to 0 once work on it starts.
	 */
	readonly #fetched = new Map<string, { readonly exponent: number; readonly at: number; attempts: number }>();
	/**
	 * The lines of worktodo.txt that cannot be run, each identified by its assignment id or else by its text. Undefined
	 * until the first call of onUnusable().
	 */
	#unusable: ReadonlySet<string> | undefined;
	#idsAtStart: ReadonlySet<string> = new Set();
	#useless = 0;
	#lastUselessAt = Number.NEGATIVE_INFINITY;

	/** Records the assignment ids that were in worktodo.txt before anything was fetched. */
	onStart(ids: readonly string[]): void {
		this.#idsAtStart = new Set(ids);
	}

	onFetched(now: number, { id, exponent }: Fetched): void {
		for (const [other, { at, attempts }] of this.#fetched) {
			if (attempts === 0 && now - at > FRESH_MS) this.#fetched.delete(other);
		}
		this.#fetched.set(id, { exponent, at: now, attempts: MAX_GIVE_BACK_ATTEMPTS });
	}

	onProgress(exponent: number): void {
		for (const fetched of this.#fetched.values()) {
			if (fetched.exponent === exponent) fetched.attempts = 0;
		}
	}

	onResult(exponent: number): void {
		this.onProgress(exponent);
		this.#useless = 0;
	}

	/**
	 * Records that the server has cancelled an assignment. Only a recently fetched one counts towards MAX_USELESS: old
	 * ones may all expire together, as after a holiday, and that must not delay new work.
	 */
	onDropped(now: number, id: string): void {
		const fetched = this.#fetched.get(id);
		if (fetched !== undefined && now - fetched.at <= FRESH_MS) this.#countUseless(now);
		this.#fetched.delete(id);
	}

	/**
	 * Updates the set of worktodo.txt lines that cannot be run, and returns whether any is new. Lines that arrive
	 * together count once towards MAX_USELESS. Lines that were present at start-up or have no assignment id don't count,
	 * since they are not the server's fault.
	 */
	onUnusable(now: number, lines: readonly { readonly line: string; readonly id: string | undefined }[]): boolean {
		const added = lines.filter(({ line, id }) => this.#unusable?.has(id ?? line) === false);
		this.#unusable = new Set(lines.map(({ line, id }) => id ?? line));
		if (added.some(({ id }) => id !== undefined && !this.#idsAtStart.has(id))) this.#countUseless(now);
		return added.length > 0;
	}

	/**
	 * Lists the unusable assignments that should now be returned to the server, and counts an attempt for each. The
	 * caller skips those that have save files.
	 */
	takeGiveBacks(): Fetched[] {
		const chosen: Fetched[] = [];
		for (const [id, fetched] of this.#fetched) {
			if (fetched.attempts === 0 || this.#unusable?.has(id) !== true) continue;
			chosen.push({ id, exponent: fetched.exponent });
			fetched.attempts--;
		}
		return chosen;
	}

	/** How long the next request for work has to wait. */
	pauseMs(now: number): number {
		return Math.max(0, this.#pausedUntil() - now);
	}

	warning(now: number): string | undefined {
		if (now >= this.#pausedUntil() + WARNING_MS) return undefined;
		return `newly fetched work could not be run ${this.#useless} times in a row, so work is requested less often: check --workpref and see the log for details`;
	}

	#countUseless(now: number): void {
		if (now - this.#lastUselessAt > FORGET_USELESS_MS) this.#useless = 0;
		this.#useless++;
		this.#lastUselessAt = now;
	}

	#pausedUntil(): number {
		if (this.#useless < MAX_USELESS) return Number.NEGATIVE_INFINITY;
		return this.#lastUselessAt + backoffDelay(this.#useless - MAX_USELESS, PAUSE_MS);
	}
}

/**
 * Limits on the estimated run time of a certificate assignment, which expires within days. The limit for requesting one
 * is lower than for accepting one, because its length is unknown until it arrives.
 */
const CERTIFICATE_SECONDS = { requested: 24 * 3_600, accepted: 3 * 24 * 3_600 } as const;
/**
 * The cost of certifying a proof of power 8, as a fraction of the cost of the whole primality test. Most proofs have a
 * higher power, and are cheaper to certify.
 */
const CERTIFICATE_SHARE = 2 ** -8;
const EXPONENT_STEP = 10_000_000;

/** Estimates how many seconds a primality test takes on this machine, including the hours when work is paused. */
export type TestSeconds = (exponent: number) => number;

/** The largest exponent for which certificates are requested; 0 for none. */
export function certificateLimit(testSeconds: TestSeconds, maxExponent: number): number {
	let limit = maxExponent;
	while (limit > 0 && testSeconds(limit) * CERTIFICATE_SHARE > CERTIFICATE_SECONDS.requested) limit -= EXPONENT_STEP;
	return Math.max(0, limit);
}

/** Explains why the certificate would take too long; undefined if this machine can finish it in time. */
export function whyTooLong(
	{ exponent, squarings }: Readonly<Record<"exponent" | "squarings", number>>,
	testSeconds: TestSeconds,
): string | undefined {
	const seconds = (testSeconds(exponent) * squarings) / exponent;
	if (seconds <= CERTIFICATE_SECONDS.accepted) return undefined;
	return `it would take ${Math.round(seconds / 86_400)} days on this machine and expire before it finishes`;
}

/** Maps each --workpref value for first-time Lucas-Lehmer tests to the PRP value that we recommend instead. */
const PRP_INSTEAD: Readonly<Record<string, string>> = { 100: "150", 102: "152", 104: "153" };

export function warningAboutPreference(preference: string): string | undefined {
	if (!Object.hasOwn(PRP_INSTEAD, preference)) return undefined;
	return `--workpref ${preference} fetches first-time Lucas-Lehmer tests, which earn no credit and have no proof: use --workpref ${PRP_INSTEAD[preference]} for PRP tests of the same numbers`;
}

/** Whether the server refused a result only because it has it, for example after its first answer was lost. */
export function isDuplicate(refusal: string): boolean {
	return /^PrimeNet error 40:.*\balready (sent|reported)\b/i.test(refusal);
}

/**
 * The lowest exponent that an export uploads unless --from says otherwise. GIMPS settled all smaller ones decades ago,
 * and a demonstration produces thousands of results for them.
 */
export const MIN_USEFUL_EXPONENT = 1_000_000;
