// The statements of a hunter's overview. `gimps-node status` and the page only lay them out, so
// they cannot disagree.
import type { HuntState, MemberState } from "./contract.ts";
import { memberNames } from "./member-names.ts";
import { describeStage, formatShare, otherReservations, type ShownState, type ShownTest } from "./reading.ts";

/** Chooses a colour on the page. The words always say the same. */
export type Tone = "good" | "idle" | "bad";

export interface OverviewRow {
	readonly cells: readonly string[];
	/** The progress that one of the cells states, from 0 to 1. */
	readonly share?: number;
	readonly tone?: Tone;
}

export interface OverviewTable {
	readonly title: string;
	readonly columns: readonly string[];
	readonly rows: readonly OverviewRow[];
}

const TIME_FORMAT = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "short" });
const DAY_FORMAT = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium" });
/** An estimate that lies further ahead is given without a time of day. */
const MAX_PRECISE_SECONDS = 2 * 86_400;

/** `now` is in Unix seconds. It is null if the node no longer answers, and `state` is outdated. */
export function overviewOf(state: ShownState, now: number | null) {
	const { hunt, members = [], search } = state;
	const { factored, tested, double_checked: twice, primes, disputed } = search.settled;
	const nameOf = memberNames(members);
	const ownName = members.find((member) => member.state === "own")?.name ?? state.name;
	const others = otherReservations(state, [state]).filter(({ key }) => !state.key.startsWith(key));
	const counts: Readonly<Record<string, number>> = {
		factored,
		tested: tested + twice,
		prime: primes,
		...(disputed > 0 && { disputed }),
	};
	return {
		headline: `${ownName} ${now === null ? "does not answer; this is its last report" : describeActivity(state)}`,
		tone: toneOf(state, now),
		range: `Exponents from ${formatCount(search.from)} ${search.to === null ? "upwards" : `to ${formatCount(search.to)}`}`,
		counts: Object.entries(counts).map(([label, count]) => ({ label, count: formatCount(count) })),
		notes: [
			...(search.on_others_word > 0
				? [`For ${formatCount(search.on_others_word)} of these, this node has only the word of others.`]
				: []),
			...(search.listed === null ? [] : [`Imported lists: ${search.listed}.`]),
		],
		// A search from 2 has found dozens by the time that its tests are long.
		primes: (hunt?.primes ?? [])
			.toSorted((a, b) => b - a)
			.slice(0, 1)
			.map((exponent) => ({
				exponent,
				text: `It has ${formatCount(Math.floor(exponent * Math.log10(2)) + 1)} digits and has passed its test, which this node has verified.`,
			})),
		warnings: hunt?.warnings ?? [],
		tests: { title: "My exponents", columns: ["Number", "Stage", "Finishes"], rows: testRows(state, now) },
		results: {
			title: "My latest results",
			columns: ["Number", "Result", "When"],
			rows: (hunt?.results ?? []).map(resultRow),
		},
		members: {
			title: "Members",
			columns: ["Name", "Tests", "Factors", "Checks", "Last contact"],
			rows: members.map((member) => memberRow(member, nameOf(member.key), state.started, now)),
		},
		reserved: {
			title: "Reserved by others",
			columns: ["Number", "Member", "Last reported"],
			rows: others.map(({ exponent, holder, done }) => ({ cells: [`M${exponent}`, holder, formatShare(done)] })),
		},
	};
}

const formatCount = (count: number): string => count.toLocaleString("en");

function toneOf({ hunt, search }: ShownState, now: number | null): Tone {
	if (now === null || (hunt?.warnings.length ?? 0) > 0) return "bad";
	return hunt?.paused == null && search.testing.length + search.proof_checks.length > 0 ? "good" : "idle";
}

function testRows(state: ShownState, now: number | null): OverviewRow[] {
	const { hunt, search } = state;
	const isPaused = hunt?.paused != null;
	const tone = isPaused || now === null ? "idle" : "good";
	const numberOf = (exponent: number, isCheck: boolean): string => `M${exponent}${isCheck ? " (check)" : ""}`;
	// A test that a pause has kept from starting is reported as tuning, with no progress.
	const running = search.testing.filter(({ step }) => !isPaused || step !== "tuning");
	const waiting = (hunt?.begun ?? []).filter(({ exponent }) => !running.some((test) => test.exponent === exponent));
	return [
		...running.map((test): OverviewRow => ({
			cells: [numberOf(test.exponent, test.purpose !== "search"), describeStage(test), describeEnd(state, test, now)],
			share: test.step === "waiting" ? 0 : test.stage_done,
			tone,
		})),
		...search.proof_checks.map((check): OverviewRow => ({
			cells: [`M${check.exponent}`, `checking a proof ${formatShare(check.done)}`, describeEnd(state, check, now)],
			share: check.done,
			tone,
		})),
		...waiting.map(({ exponent, is_check, done }): OverviewRow => ({
			cells: [numberOf(exponent, is_check), `waiting at ${formatShare(done)}`, "unknown"],
			share: done,
			tone: "idle",
		})),
	];
}

function describeActivity({ awake, hunt, search }: ShownState): string {
	if (!awake) return "is asleep";
	if (hunt?.paused != null) {
		return `is paused (${hunt.paused})${hunt.is_leaving ? ", and leaves after its begun tests" : ""}`;
	}
	if (hunt?.is_leaving === true) return "leaves after its begun tests";
	if (search.workers === 0) return "does not search, but passes on results";
	if (search.testing.length + search.proof_checks.length > 0) return "is hunting";
	return search.frontier === null ? "has nothing left to test in its range" : "has no test running";
}

function describeEnd(
	{ hunt }: ShownState,
	test: Partial<ShownTest> & Pick<ShownTest, "to_go">,
	now: number | null,
): string {
	if (now === null || test.step === "waiting") return "unknown";
	if (hunt?.paused != null) return "unknown while paused";
	if (test.step === "tuning" || test.to_go === 0) return "not measured yet";
	const hoursPerDay = hunt?.hours_per_day ?? 24;
	const end = new Date(1_000 * (now + (test.to_go * 24) / hoursPerDay));
	if (Number.isNaN(end.getTime())) return "unknown";
	const format = test.to_go > MAX_PRECISE_SECONDS || hoursPerDay < 24 ? DAY_FORMAT : TIME_FORMAT;
	const hours = hoursPerDay < 24 ? `, at ${hoursPerDay} h a day` : "";
	// Trial factoring says little about the speed of the squarings, which take nearly all the time.
	return `about ${format.format(end)}${hours}${test.stage === "TF" ? " (a first guess)" : ""}`;
}

function memberRow(member: MemberState, name: string, startedAt: number, now: number | null): OverviewRow {
	const { state, tests, factors, checks } = member;
	const cells = [...[tests, factors, checks].map(formatCount), describeContact(member, startedAt, now)];
	if (state === "wrong" || state === "forked") return { cells: [`${name} (rejected)`, ...cells], tone: "bad" };
	const isPresent = now !== null && (state === "own" || member.is_connected);
	return { cells: [name, ...cells], tone: isPresent ? "good" : "idle" };
}

function describeContact(
	{ state, is_connected, last_contact }: MemberState,
	startedAt: number,
	now: number | null,
): string {
	if (state === "own") return "this node";
	if (is_connected && now !== null) return "connected";
	if (last_contact === null) return "unknown";
	// Contacts are not stored, so after a restart the node knows only when the member last published.
	return `${formatTime(last_contact)}${last_contact < startedAt ? " or later" : ""}`;
}

function resultRow({ exponent, outcome, value, timestamp }: HuntState["results"][number]): OverviewRow {
	return { cells: [`M${exponent}`, outcome === "factor" ? `factor ${value}` : outcome, formatTime(timestamp)] };
}

/** Another node may state any number as a time. */
function formatTime(unixSeconds: number): string {
	const date = new Date(1_000 * unixSeconds);
	return Number.isNaN(date.getTime()) ? "unknown" : TIME_FORMAT.format(date);
}
