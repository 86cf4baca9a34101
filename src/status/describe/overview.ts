// Builds the text and tables of the overview screen: first the club, meaning all nodes that share the search
// (club-overview.ts), then this node. `gimps-node status` and the dashboard only lay them out, so they cannot disagree.
import { describeMissingPeers } from "./addresses.ts";
import { clubSummary, memberTable, reservationTable } from "./club-overview.ts";
import { LATEST_RESULTS } from "../node-state.ts";
import { formatEstimate, formatTime, type OverviewRow, type Tone, withOmitted } from "./overview-parts.ts";
import { currentTests, describeStage, formatShare, hasEstimate } from "./running-tests.ts";
import { describeActivity } from "./summary.ts";
import { primeBanners } from "./prime-banners.ts";
import { describePrimeChance } from "./prime-chance.ts";
import type { ShownState, ShownTest } from "../reading.ts";

const MAX_TEST_ROWS = 16;
/**
 * A claimed new prime switches `status` to the search overview only if its exponent is above this value. Students
 * announce smaller false primes as an exercise.
 */
const MIN_RECORD_EXPONENT = 100_000_000;

/**
 * Whether to display the node with the search overview, rather than with the view of links and messages that is meant
 * for students.
 */
export function isClubMember({ club, hunt, search }: ShownState): boolean {
	if (club == null) return false;
	if (hunt?.claims.some(({ is_new: isNew, exponent }) => isNew && exponent > MIN_RECORD_EXPONENT) === true) return true;
	return club.is_private || hunt?.has_long_tests === true || search.from > 2 || search.to !== null;
}

/**
 * Builds a node's overview. `now` is the time in Unix seconds, or null if the node has stopped answering and `state` is
 * therefore outdated.
 */
export function overviewOf(state: ShownState, now: number | null) {
	const { hunt } = state;
	const tests = testRows(state, now);
	return {
		primes: primeBanners(state),
		club: clubSummary(state, now),
		warnings: hunt?.warnings ?? [],
		missingPeers: describeMissingPeers(state).map((line) => `Not connected to ${line}.`),
		members: memberTable(state, now),
		reserved: reservationTable(state, now),
		headline: `${state.label} ${now === null ? "is not responding; this is its last report" : describeActivity(state, now).sentence}`,
		tone: toneOf(state, now),
		tests: {
			title: "My exponents",
			columns: ["Number", "Stage", "Finishes"],
			rows: tests.slice(0, MAX_TEST_ROWS),
			notes: [
				...withOmitted(tests.length - MAX_TEST_ROWS, "status --json lists them"),
				...describePrimeChance(
					hunt?.begun.filter(({ is_check, exponent }) => !is_check && !hunt.primes.includes(exponent)) ?? [],
				),
			],
		},
		results: {
			title: "My latest results",
			columns: ["Number", "Result", "When"],
			rows: (hunt?.results ?? []).map(resultRow),
			notes: (hunt?.results.length ?? 0) < LATEST_RESULTS ? [] : ["gimps-node results lists the earlier ones."],
		},
	};
}

function toneOf({ hunt, search }: ShownState, now: number | null): Tone {
	if (now === null || (hunt?.warnings.length ?? 0) > 0) return "bad";
	return hunt?.paused == null && search.testing.length + search.proof_checks.length > 0 ? "good" : "idle";
}

type TestRow = OverviewRow & { readonly exponent: number };

export function testRows(state: ShownState, now: number | null): TestRow[] {
	const { hunt, search } = state;
	const isPaused = hunt?.paused != null;
	const tone = isPaused || now === null ? "idle" : "good";
	const numberOf = (exponent: number, isCheck: boolean): string => `M${exponent}${isCheck ? " (check)" : ""}`;

	// While paused, don't list a "tuning" test as running: that is how a test is reported when the pause kept it from
	// starting.
	const running = currentTests(state).filter(({ step }) => !isPaused || step !== "tuning");
	const waiting = (hunt?.begun ?? []).filter(({ exponent }) => !running.some((test) => test.exponent === exponent));
	return [
		...running.map((test): TestRow => ({
			exponent: test.exponent,
			cells: [numberOf(test.exponent, test.purpose !== "search"), describeStage(test), describeEnd(state, test, now)],
			share: test.step === "waiting" ? 0 : test.stage_done,
			tone,
		})),
		...search.proof_checks.map((check): TestRow => ({
			exponent: check.exponent,
			cells: [`M${check.exponent}`, `checking a proof ${formatShare(check.done)}`, describeEnd(state, check, now)],
			share: check.done,
			tone,
		})),
		...waiting.map(({ exponent, is_check, done }): TestRow => ({
			exponent,
			cells: [numberOf(exponent, is_check), `waiting at ${formatShare(done)}`, "unknown"],
			share: done,
			tone: "idle",
		})),
	];
}

function describeEnd(
	{ hunt }: ShownState,
	test: Partial<ShownTest> & Pick<ShownTest, "to_go">,
	now: number | null,
): string {
	if (now === null || test.step === "waiting") return "unknown";
	if (hunt?.paused != null) return "unknown while paused";
	if (!hasEstimate(test)) return "not measured yet";

	const hoursPerDay = hunt?.hours_per_day ?? 24;
	const end = formatEstimate(now + (test.to_go * 24) / hoursPerDay, now, { isDayOnly: hoursPerDay < 24 });
	if (end === null) return "unknown";

	const hours = hoursPerDay < 24 ? `, at ${hoursPerDay} h a day` : "";
	// Mark an estimate made during trial factoring (TF) as rough. Trial factoring says little about the speed of the
	// squarings, which take nearly all the time.
	return `${end}${hours}${test.stage === "TF" ? " (rough estimate)" : ""}`;
}

export function resultRow({
	exponent,
	outcome,
	value,
	timestamp,
}: NonNullable<ShownState["hunt"]>["results"][number]): OverviewRow {
	return { cells: [`M${exponent}`, outcome === "factor" ? `factor ${value}` : outcome, formatTime(timestamp)] };
}
