// The entry point of the live page of a node or cluster. It feeds the server's events into the
// model (model/network.ts), and renders one of its views from it. The URL's fragment names the
// view, so that links and the browser's back button work.
import { render } from "preact";
import { useEffect } from "preact/hooks";
import { isClubMember } from "../daemon/state/describe/overview.ts";
import { bestInformed, type ShownState } from "../daemon/state/reading.ts";
import { ClassView } from "./audience/class-view.tsx";
import { PhoneInvitation, Room, useVisitorsUrl } from "./audience/room.tsx";
import { formatDate, joinNames, plural, sum } from "./common/format.ts";
import { classes, throttle } from "./common/ui.tsx";
import { Gossip } from "./gossip/gossip.tsx";
import { Hunt, PrimeBanners } from "./hunt/hunt.tsx";
import { followServer } from "./model/event-stream.ts";
import { type Condition, network } from "./model/network.ts";
import type { NodeRecord } from "./model/node-record.ts";
import { PASSWORD_REFUSED, whyStreamIsRefused } from "./model/refusal.ts";
import { Assignment } from "./nodes/assignment.tsx";
import { Nodes } from "./nodes/nodes.tsx";
import { Search } from "./search/search.tsx";
import "./common/base.css";
import "./gossip/gossip.css";
import "./hunt/hunt.css";
import "./search/search.css";
import "./nodes/nodes.css";

/** Ages such as "3 s ago" have to be updated even when no event arrives. */
const REDRAW_INTERVAL_MS = 1_000;
/** The state of a hunter changes every two seconds, since it has the time of its own last contact. */
const MAX_STATE_AGE_MS = 12_000;
const VIEW_TITLES = { gossip: "Gossip", search: "Search", nodes: "Nodes and logs" } as const;

const HUNTER_VIEW_TITLES = { overview: "Overview", ...VIEW_TITLES, nodes: "Logs" } as const;

/** The state of the page's only node, if it is a member of a club. */
function hunterState(): ShownState | null {
	const state = network.nodes.length === 1 ? network.nodes[0]!.state : null;
	return state !== null && isClubMember(state) ? state : null;
}

/** Why the server refuses the event stream, or "". */
let refusal = "";
let isAskingWhy = false;

/** A user who has dismissed the browser's question for the password is not asked again. */
async function updateRefusal(isRefused: boolean): Promise<void> {
	if (!isRefused) refusal = "";
	if (!isRefused || isAskingWhy || refusal === PASSWORD_REFUSED) return;
	isAskingWhy = true;
	refusal = await whyStreamIsRefused();
	isAskingWhy = false;
}

/** A suspended machine does not close the page's connection, but only falls silent. */
function isServerLost(): boolean {
	if (network.isServerLost) return true;
	return hunterState() !== null && Date.now() - network.nodes[0]!.stateReceivedAt > MAX_STATE_AGE_MS;
}

function App() {
	const hunter = hunterState();
	const view = currentView();
	// The page on which phones join. null: it is switched off. undefined: the server has not answered
	// yet, or has no such page.
	const visitorsUrl = useVisitorsUrl();
	const { isClass } = network;
	const assignment = network.cluster?.assignment;
	const reporter = hunter ?? bestInformed(network.states);
	return (
		<>
			<header class="top">
				<b>gimps-node</b>
				<Health />
				{visitorsUrl !== undefined && !isClass && assignment == null && view !== "overview" && (
					<PhoneInvitation url={visitorsUrl} />
				)}
				<nav aria-label="Views">
					{Object.entries(hunter === null ? VIEW_TITLES : HUNTER_VIEW_TITLES).map(([name, title]) => (
						<a key={name} href={`#${name}`} aria-current={name === view ? "page" : undefined}>
							{title}
						</a>
					))}
					{/* A separate page, since the content security policy of this one does not allow running the visitor's code. */}
					{hunter === null && <a href="gossip.html#exercise">Exercise</a>}
				</nav>
			</header>
			{/* "room-last" puts the Room, the panel with the QR code for phones, below the gossip view, except on very large screens. */}
			<main
				class={classes(
					!isClass && "room-last",
					isClass && view === "gossip" && "projector",
					assignment != null && view === "gossip" && "side-by-side",
				)}
			>
				{reporter !== undefined && <PrimeBanners state={reporter} />}
				{assignment != null && view !== "search" && <Assignment {...assignment} />}
				{view === "gossip" && isClass && <ClassView url={visitorsUrl ?? null} {...network.cluster!.lesson} />}
				{view === "gossip" && !isClass && typeof visitorsUrl === "string" && <Room url={visitorsUrl} />}
				{view === "gossip" && !isClass && <Gossip />}
				{view === "overview" && hunter !== null && (
					<Hunt state={hunter} isCurrent={!isServerLost() && network.conditionOf(network.nodes[0]!) !== "stopped"} />
				)}
				{view === "search" && <Search />}
				{view === "nodes" && <Nodes />}
			</main>
		</>
	);
}

/**
 * Chosen once, when the first state arrives, so that the view does not change while somebody is
 * reading it.
 */
let defaultView: string | null = null;

/**
 * If the URL names no view, a member of a club opens on "Overview", another single node or a
 * cluster with a given range on "Search", and anything else on "Gossip".
 */
function currentView(): string {
	const states = network.nodes.flatMap(({ state }) => state ?? []);
	const hasRange = states.some(({ search }) => search.to !== null || search.from > 2);
	if (states.length > 0) defaultView ??= network.nodes.length === 1 || hasRange ? "search" : "gossip";
	const fallback = hunterState() === null ? defaultView : "overview";
	return Object.keys(VIEW_TITLES).find((name) => location.hash === `#${name}`) ?? fallback ?? "gossip";
}

/**
 * The condition of the network in one line. An alarm also appears in the tab's title, and links to
 * the node concerned, if there is one.
 */
function Health() {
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
		return { alarm: refusal || "the page's server does not answer", summary: "showing its last report, and retrying" };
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
	const { file, report, errors = [] } = cluster?.assignment ?? {};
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
	if (first === undefined) return { alarm: "", summary: `${subject}, ${notes.join(", ") || "all well"}` };
	const stoppedAt = network.processOf(first)?.ended_at ?? first.silentSince;
	const when = stoppedAt === null ? "" : ` at ${formatDate(stoppedAt)}`;
	const alarm =
		stopped.length === 1 ? `${first.name} stopped${when}` : `${stopped.length} of ${nodes.length} nodes stopped`;
	return { alarm, nodeId: first.id, summary: notes.join(", ") };
}

const drawNow = (): void => render(<App />, document.getElementById("app")!);
const draw = throttle(drawNow);
network.onChange = draw;
addEventListener("hashchange", drawNow);
setInterval(draw, REDRAW_INTERVAL_MS);
followServer((update) => {
	if ("event" in update) return network.apply(update.event, JSON.parse(update.data));
	network.setServerLost(update.isLost);
	void updateRefusal(update.isRefused === true);
});
draw();
