// The live view that `gimps-node cluster` shows on a terminal. It collects the states of the nodes, the primes that
// they find and their logs, and redraws the screen whenever one of them changes. cluster-picture.ts does the layout.
import { sanitize } from "../../common/printable-name.ts";
import type { ClusterNode } from "../../http/contract.ts";
import type { NodeState } from "../../status/node-state.ts";
import { RUMOUR_EXPONENT } from "../../status/finds.ts";
import { isFormerId } from "../../status/describe/summary.ts";
import type { Find } from "../../status/merge-finds.ts";
import type { Dashboard } from "../../http/serve.ts";
import type { ClusterOutput } from "../../cluster/cluster.ts";
import type { ClusterConditions } from "../../cluster/network-conditions.ts";
import { defaultName } from "../../common/node-names.ts";
import { type AssignmentView, clusterPicture, type ClusterView, type Member, summary } from "./cluster-picture.ts";
import { EventLog } from "./event-log.ts";
import { parseRecord } from "./log-sentences.ts";
import type { Paint } from "./style.ts";
import { openScreen } from "./screen.ts";

/** How often the view is redrawn when nothing has changed, to keep its countdowns current. */
const TICK_INTERVAL_MS = 1_000;
/** Changes within this time are drawn together. */
const DRAW_DELAY_MS = 100;

export interface LiveViewOptions {
	readonly dashboardUrl: string;
	readonly cluster: Pick<ClusterConditions, "state" | "onChange">;
	readonly dashboard: Pick<Dashboard, "history" | "nodes" | "url">;
	readonly staleAfterSeconds: number;
	readonly paint: Paint;
	readonly onQuit: () => void;
	/** Set only with --respond. */
	readonly assignment?: LiveAssignment | undefined;
}

/** The student's file, as the live view needs it. */
export interface LiveAssignment {
	readonly render: (columns: number) => AssignmentView;
	readonly onKey: (key: string) => void;
	/** The score, for the summary at the end; "" while the file is being checked. */
	readonly result: () => string;
}

export function openLiveView({
	dashboardUrl,
	cluster,
	dashboard,
	staleAfterSeconds,
	paint,
	onQuit,
	assignment,
}: LiveViewOptions): ClusterOutput {
	const startedAt = Date.now();
	const log = new EventLog({ isAssignment: assignment !== undefined });
	let hint = "Ctrl-C to stop";
	let drawTimer: NodeJS.Timeout | undefined;
	/**
	 * For each node id, the process that was last seen to answer. The state of a restarted node is stale until its new
	 * process answers.
	 */
	const lastAnsweredPid = new Map<number, number | null>();

	/** Every prime of this run by its exponent. The dashboard forgets those from before a reset, and so before a save. */
	const allFinds = new Map<number, Find>();

	/** A node that ran with --lan has found primes under another id. Its last state says so, even after it has stopped. */
	const withPresentId = (find: Find): Find => {
		const finder = dashboard.nodes.list.find(
			({ lastState }) => lastState && isFormerId(lastState as NodeState, find.finder),
		);
		return { ...find, finder: finder?.id ?? find.finder };
	};

	const memberOf = (node: ClusterNode): Member => {
		// `latest` holds the last event of each type that the dashboard has for this node.
		const { name = null, latest = {} } = dashboard.nodes.list.find(({ id }) => id === node.id) ?? {};
		const isReachable = latest.reach?.["reachable"] === true;
		if (isReachable) lastAnsweredPid.set(node.id, node.pid);
		const state =
			lastAnsweredPid.get(node.id) === node.pid ? ((latest.state?.["state"] ?? null) as NodeState | null) : null;
		return { ...node, name: name ?? defaultName(node.id), state, isReachable };
	};
	const view = (): ClusterView => {
		// Exclude rumours, which are recorded like primes with the exponent RUMOUR_EXPONENT.
		const finds = dashboard.history.all.finds.filter(({ exponent }) => exponent !== RUMOUR_EXPONENT).map(withPresentId);
		for (const find of finds) allFinds.set(find.exponent, find);
		return { dashboardUrl, members: cluster.state().nodes.map(memberOf), finds, log, staleAfterSeconds, hint };
	};
	const draw = (): void => {
		clearTimeout(drawTimer);
		drawTimer = undefined;
		const frame = { ...screen.size, paint, now: Date.now() };
		screen.draw(clusterPicture({ ...view(), assignment: assignment?.render(frame.columns) }, frame));
	};
	const drawSoon = (): void => {
		drawTimer ??= setTimeout(draw, DRAW_DELAY_MS);
	};

	const onKey = (key: string): void => {
		assignment?.onKey(key);
		drawSoon();
	};

	const screen = openScreen({ onRedraw: draw, onQuit, onKey });
	const tickTimer = setInterval(draw, TICK_INTERVAL_MS);
	const subscriptions = [
		dashboard.history.onChange(drawSoon),
		cluster.onChange(drawSoon),
		dashboard.nodes.subscribe(drawSoon),
	];
	draw();
	return {
		showLogLine: (line) => {
			const record = parseRecord(line);
			if (record === null) log.addOutput(Date.now(), line);
			else log.addRecord(record);
			drawSoon();
		},
		report: (text, tone = "quiet") => {
			for (const line of text.split("\n")) log.addMessage(Date.now(), sanitize(line), tone);
			drawSoon();
		},
		// Don't show process ids and log paths, which would crowd out the events. The exit message says where the logs are.
		reportProcess: () => {},
		onStopping: () => {
			hint = "stopping...";
			draw();
		},
		close: (lastSentence) => {
			clearInterval(tickTimer);
			clearTimeout(drawTimer);
			for (const unsubscribe of subscriptions) unsubscribe();
			screen.close();
			if (lastSentence === undefined) return;

			const { members } = view();
			const primes = summary({ members, finds: [...allFinds.values()] }, startedAt, Date.now());
			process.stderr.write(`${[assignment?.result(), primes, lastSentence].filter(Boolean).join("; ")}\n`);
		},
	};
}
