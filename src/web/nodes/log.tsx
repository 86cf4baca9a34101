// The message log on a node's card in the dashboard's "Nodes and logs" view, newest first. A row is a message, a
// protocol violation, output of the user's code, or a summary of collapsed routine lines. All logs share one filter,
// pause state and selection (model/log-view.ts). The list is one Tab stop, and the arrow keys select a row within it.
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Message } from "../../status/message-entries.ts";
import { formatClock, nodeColour } from "../common/format.ts";
import { classes } from "../common/ui.tsx";
import { groupOf, isIntroduction, type Line } from "../model/log-lines.ts";
import type { LogView } from "../model/log-view.ts";
import { network } from "../model/network.ts";
import type { NodeRecord } from "../model/node-record.ts";
import type { Row, Summary } from "../model/routine-messages.ts";
import { describeViolation } from "./violations.ts";

const MIN_SCROLL_PX = 4;
const SHOWN_ID_DIGITS = 4;
/** How many rows each key moves the selection. */
const KEY_STEPS: Readonly<Record<string, number>> = {
	ArrowDown: 1,
	ArrowUp: -1,
	PageDown: 10,
	PageUp: -10,
	Home: -Infinity,
	End: Infinity,
	Enter: 0,
	" ": 0,
};
const COLUMNS = {
	"min:s": "minutes and seconds",
	peer: "\u2190 received from, \u2192 sent to",
	message: "msg_type and data; dup marks a duplicate",
	origin: "msg_originator: the node that created the message",
	ttl: "how often the message may still be forwarded",
	id: "the last four digits of msg_id",
};

export interface LogProps {
	readonly view: LogView;
	/** Redraws all logs after a change to `view`. */
	readonly redraw: () => void;
}

export function Log({ node, view, redraw }: LogProps & { readonly node: NodeRecord }) {
	const list = useRef<HTMLDivElement>(null);
	const rows = view.rowsOf(node);
	const activeIndex = rows.findIndex((row) => view.selection?.node === node && row === view.selection.line);
	useLayoutEffect(() => {
		if (view.isPaused) scrollToSelection(list.current!);
		else list.current!.scrollTop = 0;
	}, [view.selection, view.isPaused]);
	const select = (row: Row | undefined): void => {
		if (row !== undefined) view.select(node, row);
		redraw();
	};
	const onKeyDown = (event: KeyboardEvent): void => {
		const step = KEY_STEPS[event.key];
		if (step === undefined) return;
		event.preventDefault();
		select(rows[Math.max(0, Math.min(rows.length - 1, activeIndex + step))]);
	};
	const onScroll = (): void => {
		if (view.isPaused || list.current!.scrollTop < MIN_SCROLL_PX) return;
		view.isPaused = true;
		redraw();
	};
	const activeId = `log-${node.id ?? node.index}-${activeIndex}`;
	const drawRow = (row: Row, index: number) => {
		const isActive = index === activeIndex;
		const isSelected = isActive || (row.kind === "message" && view.isSelectedMessage(row));
		// The row is selected on mousedown, because a running log may have moved on by the time of the click.
		return (
			<div
				key={"raw" in row ? row : undefined}
				id={isActive ? activeId : undefined}
				role="option"
				aria-selected={isSelected}
				class={classes("row", ...stylesOf(row), isActive && "active")}
				onMouseDown={() => select(row)}
			>
				<time>{formatClock(row.timestamp).slice(-"00:00".length)}</time>
				{row.kind === "message" ? <MessageCells message={row} /> : <span class="text">{textOf(row)}</span>}
			</div>
		);
	};
	return (
		<div class="log">
			<div class="log-head" aria-hidden="true">
				{Object.entries(COLUMNS).map(([name, meaning]) => (
					<span title={meaning}>{name}</span>
				))}
			</div>
			<div
				class="rows"
				tabIndex={0}
				role="listbox"
				aria-multiselectable="true"
				aria-label={`Messages for ${node.name}, newest first`}
				aria-activedescendant={activeIndex === -1 ? undefined : activeId}
				ref={list}
				onKeyDown={onKeyDown}
				onScroll={onScroll}
			>
				{rows.length === 0 && (
					<p class="soft" role="option" aria-selected="false">
						No messages to show.
					</p>
				)}
				{rows.map(drawRow)}
			</div>
		</div>
	);
}

/** Scrolls a log to its selected rows. scrollIntoView() would also move the page, once for each card. */
function scrollToSelection(list: HTMLElement): void {
	const selector = list.querySelector(".active") === null ? "[aria-selected=true]" : ".active";
	const rows = [...list.querySelectorAll<HTMLElement>(selector)];
	const [first, last] = [rows[0], rows.at(-1)];
	if (first === undefined || last === undefined) return;
	const lowest = last.offsetTop + last.offsetHeight - list.clientHeight;
	list.scrollTop = Math.max(lowest, Math.min(list.scrollTop, first.offsetTop));
}

function stylesOf(row: Row): (string | false)[] {
	if (row.kind !== "message") return [row.kind, row.kind === "output" && row.is_error && "error"];
	return [row.kind, groupOf(row) === "prime" && !isIntroduction(row) && "find", row.duplicate && "duplicate"];
}

function MessageCells({ message }: { readonly message: Message }) {
	const { type, data, about, received, ttl, duplicate } = message;
	const isPrime = type === "PRIME";
	const text = [type, data ?? about, duplicate ? "dup" : ""].filter((part) => part !== "").join(" ");
	return (
		<>
			<span class="peer">
				{received ? "\u2190 " : "\u2192 "}
				<NodeId id={received ? message.from : message.to} />
			</span>
			<span class={classes("type", !isPrime && "wide")} title={text}>
				{text}
			</span>
			{isPrime && <NodeId id={message.msg_originator} />}
			{isPrime && <span class="ttl">{`ttl ${ttl}`}</span>}
			<span class="id">{String(message.msg_id).slice(-SHOWN_ID_DIGITS)}</span>
		</>
	);
}

/** A node's port, in the colour of its card. */
export function NodeId({ id }: { readonly id: number }) {
	const color = nodeColour(network.nodes.find((node) => node.id === id)?.index ?? -1);
	return (
		<span style={{ color }} title={network.nameOf(id)}>
			{network.shortNameOf(id)}
		</span>
	);
}

export function textOf(row: Exclude<Row, Message>): string {
	if (row.kind === "summary") return describeSummary(row);
	if (row.kind === "output") return row.text;
	const sender = row.peer === null ? "" : `\u2190 ${network.shortNameOf(row.peer)} `;
	return sender + describeViolation(row.error.slice(0, 300));
}

function describeSummary({ lines }: Summary): string {
	const nameOf = (line: Line): string => (line.kind === "message" ? line.type : "similar lines");
	const groups = [...Map.groupBy(lines, nameOf)].toSorted(([a], [b]) => a.localeCompare(b));
	return `+ ${groups.map(([name, group]) => `${group.length} ${name}`).join(", ")}`;
}
