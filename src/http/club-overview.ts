// What an overview (overview.ts) says about the club as a whole: how far its range is,
// and what its members are doing.
import type { Activity, ClubMember } from "./contract.ts";
import {
	formatCount,
	formatEstimate,
	formatTime,
	type OverviewRow,
	type OverviewTable,
	type Tone,
	withOmitted,
} from "./overview-parts.ts";
import { formatShare, type ShownState } from "./reading.ts";

const MAX_RESERVATION_ROWS = 20;
const TONES: Partial<Record<Activity, Tone>> = { working: "good", relaying: "good", rejected: "bad" };

export function clubSummary(state: ShownState, now: number | null) {
	const { left, is_left_exact: isExact, settled, listed, on_others_word: unverified } = state.search;
	const { factored, tested, double_checked: twice, primes, disputed } = settled;
	const done = factored + tested + twice + primes;
	const kinds = [
		`${formatCount(factored)} factored`,
		`${formatCount(tested + twice)} composite`,
		`${formatCount(primes)} prime`,
	];
	const facts = {
		Primes: primes === 0 ? "none" : formatCount(primes),
		Done: `${formatCount(done)} (${kinds.join(", ")})`,
		Left: left === null ? null : `${isExact ? "" : "about "}${formatCount(left)}`,
		Disputed: disputed === 0 ? null : formatCount(disputed),
		"Not yet reported": describeUnreported(state),
		"Expected end": left === null ? null : describeEnd(state, now),
	};
	return {
		title: `Exponents ${describeRange(state.search)}`,
		/** Null if the range has no end. */
		share: left === null ? null : left === 0 ? 1 : done / (done + left),
		facts: Object.entries(facts).flatMap(([label, text]) => (text === null ? [] : { label, text })),
		notes: [
			...(unverified > 0
				? [`For ${formatCount(unverified)} of the results, this node has only the word of others.`]
				: []),
			...(listed === null ? [] : [`Imported lists: ${listed}.`]),
		],
	};
}

/** This node cannot know what other members have reported on their own. */
function describeUnreported({ hunt }: ShownState): string | null {
	if (hunt === undefined || hunt.unreported === 0) return null;
	const count = `${formatCount(hunt.unreported)} result${hunt.unreported === 1 ? "" : "s"}`;
	return `${count}, from this node (gimps-node results --export FOLDER --all)`;
}

function describeRange({ from, to }: NonNullable<ClubMember["other_range"]>): string {
	return `from ${formatCount(from)} ${to === null ? "upwards" : `to ${formatCount(to)}`}`;
}

function describeEnd({ club, search }: ShownState, now: number | null): string {
	if (search.left === 0) return "the range is done";
	if (now === null || club == null) return "unknown";
	const isWorking = ({ machines, other_range: range }: ClubMember): boolean =>
		range === null && machines.some(({ activity }) => activity === "working");
	if (club.ends === null) return club.members.some(isWorking) ? "not measured yet" : "unknown: nobody is working on it";
	const end = formatEstimate(club.ends, now) ?? "unknown";
	return club.is_first_guess ? `${end} (a first guess)` : end;
}

export function memberTable(state: ShownState, now: number | null): OverviewTable {
	const { members = [], members_omitted: omitted = 0 } = state.club ?? {};
	return {
		title: "Members",
		columns: ["Name", "State", "Tests", "Factors", "Checks", "Last contact"],
		rows: members.map((member) => memberRow(member, state.started, now)),
		notes: withOmitted(omitted, "machines that are given the same --name share one row"),
	};
}

function memberRow(member: ClubMember, startedAt: number, now: number | null): OverviewRow {
	const { name, machines, other_range: range, tests, factors, checks } = member;
	const total = machines.reduce((sum, { count }) => sum + count, 0);
	const states = machines.map(({ activity, count }) => (total === 1 ? activity : `${formatCount(count)} ${activity}`));
	return {
		cells: [
			total === 1 ? name : `${name} (${formatCount(total)} machines)`,
			states.join(", ") + (range === null ? "" : `, in the range ${describeRange(range)}`),
			...[tests, factors, checks].map(formatCount),
			describeContact(member, startedAt, now),
		],
		tone: (now === null ? undefined : TONES[machines[0]?.activity ?? "silent"]) ?? "idle",
	};
}

function describeContact(member: ClubMember, startedAt: number, now: number | null): string {
	const { is_own: isOwn, is_connected: isConnected, last_contact: lastContact } = member;
	if (isOwn) return "this node";
	if (isConnected && now !== null) return "connected";
	if (lastContact === null) return "unknown";
	// Contacts are not stored, so after a restart the node knows only when the member last published.
	return `${formatTime(lastContact)}${lastContact < startedAt ? " or later" : ""}`;
}

export function reservationTable({ club }: ShownState): OverviewTable {
	const { reservations = [], reservations_omitted: omitted = 0 } = club ?? {};
	const shown = reservations.slice(0, MAX_RESERVATION_ROWS);
	const abandoned = reservations.find(({ activity }) => activity === "silent");
	return {
		title: "Reserved by others",
		columns: ["Number", "Member", "Last reported", "Expires"],
		rows: shown.map(({ exponent, member, activity, done, expires }) => ({
			cells: [
				`M${exponent}`,
				activity === "working" ? member : `${member}, ${activity}`,
				formatShare(done),
				formatTime(expires),
			],
		})),
		notes: [
			...withOmitted(omitted + reservations.length - shown.length, "status --exponent P shows any of them"),
			...(abandoned === undefined
				? []
				: [
						`If a member has gone for good, gimps-node drop ${abandoned.exponent} --take-over tests its exponent here.`,
					]),
		],
	};
}
