// The statements of a hunter's overview. `gimps-node status` and the page only lay them out, so
// they cannot disagree.
import type { HuntState, MemberState } from "./contract.ts";
import {
	describeStage,
	formatShare,
	nameOfKey,
	otherReservations,
	type ShownState,
	type ShownTest,
} from "./reading.ts";

export interface OverviewTable {
	readonly title: string;
	readonly columns: readonly string[];
	readonly rows: readonly (readonly string[])[];
}

const TIME_FORMAT = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "short" });
const DAY_FORMAT = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium" });
/** An estimate that lies further ahead is given without a time of day. */
const MAX_PRECISE_SECONDS = 2 * 86_400;

/** `now` is in Unix seconds. It is null if the node no longer answers, and `state` is outdated. */
export function overviewOf(state: ShownState, now: number | null) {
	const { hunt, members = [], search } = state;
	const { factored, tested, double_checked: twice, primes, disputed } = search.settled;
	const reserved = otherReservations(state, [state]);
	const reservedBy = (key: string) => reserved.filter((each) => each.key === key);
	const running = search.testing.map((test) => [
		`M${test.exponent}${test.purpose === "search" ? "" : " (check)"}`,
		// A test that has not started yet is reported as tuning.
		hunt?.paused != null && test.step === "tuning" ? "waiting" : describeStage(test),
		describeEnd(state, test, now),
	]);
	const proofs = search.proof_checks.map((check) => [
		`M${check.exponent}`,
		`checking a proof ${formatShare(check.done)}`,
		describeEnd(state, check, now),
	]);
	const waiting = reservedBy(state.key.slice(0, 8)).map(({ exponent }) => [`M${exponent}`, "waiting", "unknown"]);
	const memberRow = (member: MemberState): string[] => [
		nameOfKey(state, member.key) + (member.state === "wrong" || member.state === "forked" ? " (rejected)" : ""),
		...[member.tests, member.factors, member.checks].map(String),
		describeContact(member, now),
	];
	const others = reserved.filter(({ key }) => !state.key.startsWith(key));
	return {
		headline: `${state.name} ${now === null ? "does not answer; this is its last report" : describeActivity(state)}`,
		range: `Exponents from ${search.from} ${search.to === null ? "upwards" : `to ${search.to}`}: ${factored} factored, ${tested + twice} tested, ${primes} prime, ${disputed} disputed`,
		primes: (hunt?.primes ?? []).map(
			(exponent) => `Prime found: 2^${exponent} - 1 has passed its test, and this node has verified that`,
		),
		warnings: hunt?.warnings ?? [],
		tests: {
			title: "My exponents",
			columns: ["Number", "Stage", "Finishes"],
			rows: [...running, ...proofs, ...waiting],
		},
		results: {
			title: "My latest results",
			columns: ["Number", "Result", "When"],
			rows: (hunt?.results ?? []).map(resultRow),
		},
		members: {
			title: "Members",
			columns: ["Name", "Tests", "Factors", "Checks", "Last contact"],
			rows: members.map(memberRow),
		},
		reserved: {
			title: "Reserved by others",
			columns: ["Number", "Member", "Last reported"],
			rows: others.map(({ exponent, holder, done }) => [`M${exponent}`, holder, formatShare(done)]),
		},
	};
}

function describeActivity({ awake, hunt, search }: ShownState): string {
	if (!awake) return "is asleep";
	if (hunt?.paused != null)
		return `is paused (${hunt.paused})${hunt.is_leaving ? ", and leaves after its begun tests" : ""}`;
	if (hunt?.is_leaving === true) return "leaves after its begun tests";
	if (search.workers === 0) return "does not search, but passes on results";
	if (search.testing.length + search.proof_checks.length > 0) return "is hunting";
	return search.frontier === null ? "has nothing left to test in its range" : "has no test running";
}

function describeEnd({ hunt }: ShownState, test: Pick<ShownTest, "step" | "to_go">, now: number | null): string {
	if (now === null) return "unknown";
	if (hunt?.paused != null) return "paused";
	if (test.step === "tuning") return "not measured yet";
	const end = new Date(1_000 * (now + test.to_go));
	if (Number.isNaN(end.getTime())) return "unknown";
	return `about ${(test.to_go > MAX_PRECISE_SECONDS ? DAY_FORMAT : TIME_FORMAT).format(end)}`;
}

function describeContact({ state, is_connected, last_contact }: MemberState, now: number | null): string {
	if (state === "own") return "this node";
	if (is_connected && now !== null) return "connected";
	return last_contact === null ? "unknown" : formatTime(last_contact);
}

function resultRow({ exponent, outcome, value, timestamp }: HuntState["results"][number]): string[] {
	return [`M${exponent}`, outcome === "factor" ? `factor ${value}` : outcome, formatTime(timestamp)];
}

/** Another node may state any number as a time. */
function formatTime(unixSeconds: number): string {
	const date = new Date(1_000 * unixSeconds);
	return Number.isNaN(date.getTime()) ? "unknown" : TIME_FORMAT.format(date);
}
