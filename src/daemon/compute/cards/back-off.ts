// Decides what waits after a program has failed, and for how long (exponential back-off).
// - A failing card pauses. Trying it again is cheap, so that happens soon after a driver has loaded.
// - A failing test waits, and the card does others.
// - If the others fail as well, or there are none, the card pauses.
import { dropOldest } from "../../../common/drop-oldest.ts";
import { DAY_MS } from "../../../search/limits.ts";

const FIRST_WAIT_MS = 2_000;
/** A failing card is tried at least this often, until `share` of the time of its failure is longer. */
const CARD_RETRY = { everyMs: 30_000, share: 1 / 100, maxMs: 3_600_000 };
/** A card on which a test has run for this long has recovered. */
const RECOVERED_MS = 600_000;
const TEST_FAILURES_BEFORE_PAUSE = 3;
const MAX_FAILED_TESTS = 64;

export interface Wait {
	/** In a row. */
	readonly failures: number;
	readonly reason: string;
	readonly ms: number;
}

/** The failures of one program. */
export class BackOff {
	#outage: { readonly since: number; failures: number } | undefined;
	/** The exponents of the failures since the last verified result. */
	#failedInRow: number[] = [];
	readonly #failedTests = new Map<number, Wait & { readonly until: number }>();

	/** Returns the pause of the card. */
	onCardFailure(now: number, reason: string): Wait {
		const outage = (this.#outage ??= { since: now, failures: 0 });
		const limitMs = Math.max(CARD_RETRY.everyMs, Math.round(CARD_RETRY.share * (now - outage.since)));
		const ms = Math.min(doubled(++outage.failures), limitMs, CARD_RETRY.maxMs);
		return { failures: outage.failures, reason, ms };
	}

	/** Returns the wait of the test, and the pause of the card if it is due. */
	onTestFailure(now: number, exponent: number, reason: string, hasOtherTest: boolean): { test: Wait; card?: Wait } {
		const failures = (this.#failedTests.get(exponent)?.failures ?? 0) + 1;
		const test = { failures, reason, ms: doubled(failures) };
		dropOldest(this.#failedTests.set(exponent, { ...test, until: now + test.ms }), MAX_FAILED_TESTS);
		const inRow = this.#failedInRow.push(exponent);
		const isOnlyThisTest = hasOtherTest && this.#failedInRow.every((each) => each === exponent);
		if (inRow < TEST_FAILURES_BEFORE_PAUSE || isOnlyThisTest) return { test };
		return { test, card: { failures: inRow, reason, ms: doubled(inRow - 1) } };
	}

	onRunEnded(durationMs: number): void {
		if (durationMs >= RECOVERED_MS) this.#outage = undefined;
	}

	onResult(exponent: number): void {
		this.#outage = undefined;
		this.#failedInRow = [];
		this.#failedTests.delete(exponent);
	}

	/** The user may have removed the cause, so no test waits any longer. */
	onResume(): void {
		this.#outage = undefined;
		for (const [exponent, test] of this.#failedTests) this.#failedTests.set(exponent, { ...test, until: 0 });
	}

	/** The latest failure of a test that has had no result since. */
	failureOf(exponent: number): Wait | undefined {
		return this.#failedTests.get(exponent);
	}

	mustWait(now: number, exponent: number): boolean {
		return now < (this.#failedTests.get(exponent)?.until ?? now);
	}
}

function doubled(failures: number): number {
	return Math.min(DAY_MS, FIRST_WAIT_MS * 2 ** (failures - 1));
}
