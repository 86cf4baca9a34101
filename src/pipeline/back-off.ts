// Exponential back-off after a device fails.
// - A failing device pauses. Retries are cheap and frequent, so work resumes soon after a missing driver has loaded.
// - One that passes its trials and then fails again pauses ever longer, because each return interrupts other work.
// - A failing test waits, and the device runs other tests.
// - If the other tests fail as well, or there are none, the device pauses.
import { backoffDelay } from "../common/backoff.ts";
import { dropOldest } from "../common/drop-oldest.ts";
import { DAY_MS } from "../search/limits.ts";

const WAIT_MS = { min: 2_000, max: DAY_MS };
/** The maximum retry delay for a failing device: `share` of the outage so far, clamped between `everyMs` and `maxMs`. */
const RETRY = { everyMs: 30_000, share: 1 / 100, maxMs: 3_600_000 };
/** How long a test must run on a device before the device counts as recovered. */
const RECOVERED_MS = 600_000;
const TEST_FAILURES_BEFORE_PAUSE = 3;
const MAX_FAILED_TESTS = 64;

export interface Wait {
	/** The number of consecutive failures. */
	readonly failures: number;
	readonly reason: string;
	readonly ms: number;
}

/** Tracks one device's failures, and computes the retry delays for the device and for each test. */
export class BackOff {
	#outage: { readonly since: number; failures: number; relapses: number } | undefined;
	/** The exponent of each test that has failed since the program's last verified result. */
	#failedInRow: number[] = [];
	readonly #failedTests = new Map<number, Wait & { readonly until: number }>();

	/** Returns how long the device must pause. `wasReady` is false if it has failed a trial. */
	onDeviceFailure(now: number, reason: string, wasReady = false): Wait {
		const outage = (this.#outage ??= { since: now, failures: 0, relapses: 0 });
		const relapseMs = wasReady ? doubled(++outage.relapses) : 0;
		const limitMs = Math.max(RETRY.everyMs, Math.round(RETRY.share * (now - outage.since)), relapseMs);
		const ms = Math.min(doubled(++outage.failures), limitMs, RETRY.maxMs);
		return { failures: outage.failures, reason, ms };
	}

	/** Records a failed test. Returns the test's retry delay and, if the device must pause too, its delay. */
	onTestFailure(now: number, exponent: number, reason: string, hasOtherTest: boolean): { test: Wait; device?: Wait } {
		const failures = (this.#failedTests.get(exponent)?.failures ?? 0) + 1;
		const test = { failures, reason, ms: doubled(failures) };
		dropOldest(this.#failedTests.set(exponent, { ...test, until: now + test.ms }), MAX_FAILED_TESTS);

		const inRow = this.#failedInRow.push(exponent);
		const isOnlyThisTest = hasOtherTest && this.#failedInRow.every((each) => each === exponent);
		if (inRow < TEST_FAILURES_BEFORE_PAUSE || isOnlyThisTest) return { test };

		return { test, device: { failures: inRow, reason, ms: doubled(inRow - 1) } };
	}

	onRunEnded(durationMs: number): void {
		if (durationMs >= RECOVERED_MS) this.#outage = undefined;
	}

	onResult(exponent: number): void {
		this.#outage = undefined;
		this.#failedInRow = [];
		this.#failedTests.delete(exponent);
	}

	/** Cancels all retry delays on `gimps-node resume`, because the user may have fixed the cause. */
	onResume(): void {
		this.#outage = undefined;
		for (const [exponent, test] of this.#failedTests) this.#failedTests.set(exponent, { ...test, until: 0 });
	}

	/** Returns the latest failure of this exponent's test; undefined if it has not failed, or has succeeded since. */
	failureOf(exponent: number): Wait | undefined {
		return this.#failedTests.get(exponent);
	}

	mustWait(now: number, exponent: number): boolean {
		return now < (this.#failedTests.get(exponent)?.until ?? now);
	}
}

/** How long a test waits before it looks at the disk again. */
export function diskRetryMs(failures: number): number {
	return Math.min(doubled(failures), RETRY.everyMs);
}

export function countFailures({ failures }: Wait): string {
	return failures === 1 ? "a failure" : `${failures} failures`;
}

function doubled(failures: number): number {
	return backoffDelay(failures - 1, WAIT_MS);
}
