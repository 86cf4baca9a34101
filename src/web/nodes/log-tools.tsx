// The two bars that belong to all logs of the Nodes view: the filter above them, and the selected row's details below.
import { fieldsOf } from "../../common/loose-json.ts";
import type { Message } from "../../status/message-entries.ts";
import { findKey } from "../../status/finds.ts";
import { type Find, mergeAnnouncement } from "../../status/merge-finds.ts";
import type { MessageEntry } from "../../status/observations.ts";
import { formatClock } from "../common/format.ts";
import { isCopyOf, isIntroduction, type Line, type LineGroup } from "../model/log-lines.ts";
import { presentationOf } from "../model/message-types.ts";
import { LOSING_PRIME, network } from "../model/network.ts";
import { CallDetails } from "./call-details.tsx";
import { type LogProps, textOf, wasSentAsCatchUp } from "./log.tsx";

type FilterGroup = Exclude<LineGroup, "eviction">;

const FILTER_LABELS: Readonly<Record<FilterGroup, string>> = {
	prime: "PRIME",
	ping: "PING and PONG",
	output: "your output",
	fault: "protocol violations",
	extension: "other messages",
};
const LAST_HOP =
	"ttl 0 marks the last hop, or an update that a node sends by itself to a peer that may lack the prime.";
const CATCH_UP = "This PRIME is no announcement: it repeats an earlier one, for a peer that may lack the prime.";
const BASE_FIELDS = ["msg_type", "msg_id", "msg_forwarder", "msg_originator", "ttl", "data"];

export function LogFilter({ view, redraw }: LogProps) {
	const isOffered = (group: LineGroup): boolean => {
		if (group === "output") return network.nodes.some(({ state }) => state?.respond !== undefined);
		return group !== "fault" || network.nodes.some(({ entries }) => entries.some(({ kind }) => kind === "fault"));
	};
	const toggleGroup = (group: LineGroup): void => {
		if (!view.hiddenGroups.delete(group)) view.hiddenGroups.add(group);
		redraw();
	};
	const togglePause = (): void => {
		if (view.isPaused) view.resume();
		else view.isPaused = true;
		redraw();
	};
	return (
		<div class="log-filter wrap" role="group" aria-label="What the logs show">
			<button class={view.isPaused ? "paused" : ""} onClick={togglePause}>
				{view.isPaused ? "Resume logs" : "Pause logs"}
			</button>
			{(Object.keys(FILTER_LABELS) as FilterGroup[]).filter(isOffered).map((group) => (
				<label key={group}>
					<input type="checkbox" checked={!view.hiddenGroups.has(group)} onChange={() => toggleGroup(group)} />
					{FILTER_LABELS[group]}
				</label>
			))}
			<span class="key soft">{"Newest first. \u2190 received, \u2192 sent, dup = already seen"}</span>
		</div>
	);
}

export function SelectedRow({ view, redraw }: LogProps) {
	if (view.selection === null) {
		const more = network.cluster?.assignment == null ? "" : ", and to see what your code did with it";
		return <div class="selection soft">{`Select a row to follow that message through all logs${more}.`}</div>;
	}
	const { node, line } = view.selection;
	const call = view.callsOf(node).get(line);
	const close = (): void => {
		view.resume();
		redraw();
	};
	return (
		<div class="selection open" role="status">
			<button onClick={close}>Close</button>
			<p>
				<b>{`${formatTime(line)} ${node.name} ${describeAction(line)}.`}</b>{" "}
				{line.kind === "message" && <Explanation message={line} />}
			</p>
			<code>{line.kind === "message" ? toJson(line) : textOf(line)}</code>
			{line.kind === "message" && call !== undefined && (
				<CallDetails message={line} call={call} lines={view.allLinesOf(node)} />
			)}
		</div>
	);
}

function formatTime({ timestamp }: Line): string {
	return `${formatClock(timestamp)}.${String(Math.floor((timestamp % 1) * 1_000)).padStart(3, "0")}`;
}

function describeAction(line: Line): string {
	if (line.kind === "fault") return "logged a protocol violation";
	if (line.kind === "eviction") return "removed a peer from its list";
	if (line.kind === "message") {
		return line.received
			? `received this from ${network.nameOf(line.from)}`
			: `sent this to ${network.nameOf(line.to)}`;
	}

	const { message, is_error: isError } = line;
	const cause = message && ` while handling a ${message.msg_type} from ${network.nameOf(message.msg_forwarder)}`;
	if (line.is_notice === true) return `overruled your code${cause ?? ""}`;

	return `${isError ? "reported this error" : "printed this"}${cause ?? ""}`;
}

function Explanation({ message }: { readonly message: Message }) {
	const { type, msg_id, msg_originator, data } = message;
	const find = [...network.finds, ...network.rumours].find(
		(each) => type === "PRIME" && each.exponent === data && each.finder === msg_originator && each.msg_id === msg_id,
	);
	if (find === undefined && isIntroduction(message)) {
		return <>{`Every node knows the prime for 2, so this PRIME only introduces ${network.nameOf(msg_originator)}.`}</>;
	}
	const loser = find === undefined && type === "PRIME" ? replayFromLogs(message) : null;
	const replay = (): void => {
		network.losingPrime = loser ?? undefined;
		network.replayedKey = find === undefined ? LOSING_PRIME : findKey(find);
	};
	const purpose = type === "PRIME" && message.ttl === 0 ? LAST_HOP : `A ${type} ${presentationOf(type).purpose}.`;
	return (
		<>
			{wasSentAsCatchUp(message) ? CATCH_UP : purpose}{" "}
			{(find ?? loser) !== null && (
				<a href="#gossip" onClick={replay}>
					Replay
				</a>
			)}
		</>
	);
}

/** Merges the logged copies of a PRIME that the server does not report, because it has lost a tie. */
function replayFromLogs(message: Message): Find | null {
	const exponent = message.data ?? 0;
	const reports = network.nodes.map(({ id, entries }) => {
		const messages = entries.filter((line) => isCopyOf(message, line)).map(({ raw }) => raw as MessageEntry);
		return [id!, { exponent, finder: null, agreed: null, tested: false, messages }] as const;
	});
	return mergeAnnouncement(
		{ exponent, reports: new Map(reports), revision: 0 },
		`${message.msg_originator}:${message.msg_id}`,
	);
}

/**
 * Formats a logged message as JSON. For types outside the base protocol, whose data can be large, a node logs only a
 * summary.
 */
function toJson({ raw, about }: Message): string {
	return JSON.stringify({ ...fieldsOf(raw), ...(about !== "" && { data: `(summary) ${about}` }) }, BASE_FIELDS);
}
