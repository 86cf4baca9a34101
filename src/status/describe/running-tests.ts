// Describes the running tests of a node, for `gimps-node status` and the dashboard.
import { MAX_BRIEF_EXPONENT } from "../../engine/limits.ts";
import { asShare, type ShownState, type ShownTest } from "../reading.ts";

/** Tests shorter than this are not shown, because they end before a user can read about them. */
const LONG_TEST_SECONDS = 15;
/** With less time to go, the total duration cannot be estimated: near its end, every test would seem long. */
const MIN_SECONDS_TO_GO = 5;
/** A test of an exponent this large is long on any machine, even while its duration is unknown. */
export const LONG_TEST_EXPONENT = 1_000_000;

/**
 * Returns the running tests whose estimated total duration, to_go / (1 - done), is long enough for them to be shown.
 */
export function longTests({ search: { testing } }: ShownState): ShownTest[] {
	return testing
		.filter(mayBeLong)
		.filter(({ done, to_go }) => to_go >= Math.max(LONG_TEST_SECONDS * (1 - done), MIN_SECONDS_TO_GO));
}

/** False for the reservation of a short test, which usually ends before it has reported any progress. */
export function isWorthListing({ exponent, done }: Pick<ShownTest, "exponent" | "done">): boolean {
	return done > 0 || exponent >= LONG_TEST_EXPONENT;
}

/** False for a test that needs so little CPU time that a long estimate only reflects a wait for the CPU. */
export function mayBeLong({ exponent }: Pick<ShownTest, "exponent">): boolean {
	return exponent > MAX_BRIEF_EXPONENT;
}

/** Returns the running tests that last long enough to be read about, including those without an estimate. */
export function testsWorthShowing(state: ShownState): ShownTest[] {
	const long = longTests(state);
	return state.search.testing.filter((test) => test.exponent >= LONG_TEST_EXPONENT || long.includes(test));
}

/**
 * Returns what the node's workers are testing: the tests worth showing, and the furthest short test for each other
 * worker. A worker has several short tests queued.
 */
export function currentTests(state: ShownState): ShownTest[] {
	const long = testsWorthShowing(state);
	const short = state.search.testing.filter((test) => !long.includes(test)).toSorted((a, b) => b.done - a.done);
	return [...long, ...short.slice(0, Math.max(0, Math.max(1, state.search.workers) - long.length))];
}

/**
 * Formats a fraction as a percentage. Rounds down, so that 100 % means done. With two decimals, even a test of months
 * moves several times an hour.
 */
export function formatShare(share: number): string {
	return `${(Math.floor(10_000 * asShare(share) + 1e-6) / 100).toFixed(2)} %`;
}

/** Returns the current stage and its progress, as in "PRP 12.34 %". */
export function describeStage({ stage, step, stage_done, program = "", ms_per_iteration: ms }: ShownTest): string {
	if (step === "waiting") return step;

	const speed = ms > 0 && step == null ? ` at ${Number(ms.toPrecision(3))} ms per squaring` : "";
	return `${step ?? stage} ${formatShare(stage_done)}${program === "" ? "" : ` on ${program}${speed}`}`;
}

/** Whether the test's remaining time is reliable enough to show. */
export function hasEstimate(test: Pick<ShownTest, "to_go" | "step" | "is_estimate_early">): boolean {
	return test.to_go > 0 && test.step !== "tuning" && test.is_estimate_early !== true;
}
