// The line at the top of the dashboard that says whether all is well, and if not, what is wrong.
import { useEffect } from "preact/hooks";
import { sum } from "../common/sum.ts";
import { isClubMember } from "../daemon/state/describe/overview.ts";
import type { ShownState } from "../daemon/state/reading.ts";
import { formatDate, joinNames, plural } from "./common/format.ts";
import { shownAssignment } from "./model/assignment.ts";
import { type Condition, network } from "./model/network.ts";
import type { NodeRecord } from "./model/node-record.ts";
import { PASSWORD_REFUSED, whyStreamIsRefused } from "./model/refusal.ts";

/** The state of a hunter changes every two seconds, since it has the time of its own last contact. */
const MAX_STATE_AGE_MS = 12_000;

/** The state of the dashboard's only node, if it is a member of a club. */
export function hunterState(): ShownState | null {
	const state = network.nodes.length === 1 ? network.nodes[0]!.state : null;
	return state !== null && isClubMember(state) ? state : null;
}

/** Why the server refuses the event stream, or "". */
let refusal = "";
let isAskingWhy = false;

/** A user who has dismissed the browser's question for the password is not asked again. */
export async function updateRefusal(isRefused: boolean): Promise<void> {
	if (!isRefused) refusal = "";
	if (!isRefused || isAskingWhy || refusal === PASSWORD_REFUSED) return;
	isAskingWhy = true;
	refusal = await whyStreamIsRefused();
	isAskingWhy = false;
}

/** A suspended machine does not close the dashboard's connection, but only falls silent. */
export function isServerLost(): boolean {
	if (network.isServerLost) return true;
	return hunterState() !== null && Date.now() - network.nodes[0]!.stateReceivedAt > MAX_STATE_AGE_MS;
}

/**
 * The condition of the network in one line. An alarm also appears in the tab's title, and links to
 * the node concerned, if there is one.
 */
export function Health() {
	const { alarm, nodeId, summary } = checkHealth();
	const alarmText = `\u25cf ${alarm}`;
	useEffect(() => {
		document.title = alarm === "" ? "gimps-node" : `${alarmText} \u2013 gimps-node`;
	}, [alarm]);
	return (
		<p class="health" role="status">
			{alarm !== "" && nodeId == null && <b class="bad">{alarmText}</b>}
			{nodeId != null && (
				<a class="bad" href="#nodes" onClick={() => void (network.selectedId = nodeId)}>
					{alarmText}
				</a>
			)}
			{alarm !== "" && summary !== "" && ", "}
			{summary}
		</p>
	);
}

/** `alarm` is a problem that needs attention, or ""; `summary` is everything else. */
function checkHealth(): { readonly alarm: string; readonly nodeId?: number | null; readonly summary: string } {
	const { nodes, cluster } = network;
	if (isServerLost()) {
		return {
			alarm: refusal || "the dashboard server is not responding",
			summary: "showing the last known state while reconnecting",
		};
	}
	if (nodes.length === 0) return { alarm: "", summary: "starting" };
	// Students come and go, which is no alarm. The list of the class shows it.
	const students = cluster?.lesson.students ?? [];
	const ownNodes = nodes.filter((node) => !students.some(({ id }) => id === node.id));
	const nodesThatAre = (...conditions: readonly Condition[]) =>
		ownNodes.filter((node) => conditions.includes(network.conditionOf(node)));
	const notes: string[] = [];
	/** Adds "Cole asleep", "5 asleep", or just "asleep" if that is true of all nodes. */
	const addNote = (label: string, affected: readonly NodeRecord[]): void => {
		const who = affected.length > 2 ? affected.length : joinNames(affected.map(({ name }) => name));
		if (affected.length > 0) notes.push(affected.length === nodes.length ? label : `${who} ${label}`);
	};
	addNote("asleep", nodesThatAre("asleep"));
	addNote("starting", nodesThatAre("starting", "unknown"));
	const isolated = nodesThatAre("awake").filter(({ state }) => state?.linked.length === 0);
	if (nodes.length > 1) addNote("not connected", isolated);
	addNote(
		"paused",
		nodesThatAre("awake").filter(({ state }) => state?.hunt?.paused != null),
	);
	// Among several nodes, one without connections has its note already.
	const others = nodesThatAre("awake").filter((node) => nodes.length === 1 || !isolated.includes(node));
	const warnings = others.flatMap(({ state }) => state?.hunt?.warnings ?? []);
	if (warnings.length > 0) notes.push(hunterState() === null ? warnings[0]! : plural(warnings.length, "warning"));
	// A cluster chooses the peers of its nodes, and a stopped one has its own note.
	const addresses = cluster == null && notes.length === 0 ? others.flatMap(({ state }) => state?.addresses ?? []) : [];
	const failed = addresses.filter(({ source, cause }) => source === "configured" && cause !== null && cause !== "self");
	if (failed.length > 0) notes.push(`${plural(failed.length, "peer")} not connected`);
	const { file, report, errors = [] } = shownAssignment() ?? {};
	if (file !== undefined) {
		const hasError = errors.length > 0 || report?.is_error === true;
		notes.push(hasError ? `${file} has an error` : `${file}: ${report?.verdict ?? "being checked"}`);
	}
	if (cluster?.cut.length) notes.push(`${plural(cluster.cut.length, "link")} cut`);
	if (cluster?.is_paused) notes.push("all messages held");

	const stopped = nodesThatAre("stopped");
	const [first] = stopped;
	const present = students.filter(({ condition }) => condition !== "away" && condition !== "ended").length;
	const size =
		students.length > 0 ? `${present} of ${plural(students.length, "student")} here` : plural(nodes.length, "node");
	const hunter = hunterState();
	const machines = hunter?.club?.members.flatMap((member) => member.machines) ?? [];
	const silent = sum(machines.map(({ activity, count }) => (activity === "silent" ? count : 0)));
	if (hunter?.search.left === 0) notes.unshift("the range is done");
	if (silent > 0) notes.push(`${plural(silent, "machine")} silent`);
	const subject = hunter === null ? size : `${plural(hunter.linked.length, "peer")} connected`;
	const healthy = nodes.length > 1 ? "all healthy" : "healthy";
	if (first === undefined) return { alarm: "", summary: `${subject}, ${notes.join(", ") || healthy}` };
	const stoppedAt = network.processOf(first)?.ended_at ?? first.silentSince;
	const when = stoppedAt === null ? "" : ` at ${formatDate(stoppedAt)}`;
	const alarm =
		stopped.length === 1 ? `${first.name} stopped${when}` : `${stopped.length} of ${nodes.length} nodes stopped`;
	return { alarm, nodeId: first.id, summary: notes.join(", ") };
}
