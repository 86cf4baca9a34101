// The message log on a node's card (nodes.tsx), newest first. It shows either all messages with the
// routine ones summarised, or those of one type, or the protocol violations of peers. The list is
// one Tab stop, and arrow keys move within it. It is frozen while the user is reading it; see
// useFreezing().
import { useMemo, useRef, useState } from "preact/hooks";
import type { LogLine, Message } from "../../daemon/state/message-entries.ts";
import { useClipboard } from "../common/clipboard.ts";
import { formatClock, formatInt, plural } from "../common/format.ts";
import { classes } from "../common/ui.tsx";
import { network } from "../model/network.ts";
import { MAX_MESSAGES, type NodeRecord } from "../model/node-record.ts";
import { isIntroduction, summarise, type Summary } from "../model/routine-messages.ts";

/**
 * A live list renders only the rows that are visible without scrolling. A frozen one renders more.
 */
const MAX_LIVE_ROWS = 13;
const MAX_FROZEN_ROWS = 200;
const MIN_SCROLL_PX = 4;
/** How many rows each key moves the selection. */
const KEY_STEPS: Record<string, number> = {
	ArrowDown: 1,
	ArrowUp: -1,
	PageDown: 10,
	PageUp: -10,
	Home: -MAX_MESSAGES,
	End: MAX_MESSAGES,
};
/** A filter is a message type or one of these two values. */
const ALL = "";
const VIOLATIONS = "protocol violations";

const TYPE_DESCRIPTIONS: Readonly<Record<string, string>> = {
	PING: "asks each peer every 5 s whether it is alive",
	PONG: "the reply to a PING",
	PRIME: "2^p \u2212 1 is prime; click to see how the news spread",
	LEASE: "which node is working on which exponents, and until when",
	HAVE: "how much of each node's journal (signed log) the sender has",
	WANT: "requests batches from a journal",
	RESULT: "batches from a journal: which exponents were tested, with their results",
	KEY: "the sender's public key",
	PROOF: "a signature proving that the sender owns its key",
	PIECE: "requests or carries part of a proof file",
};

const VIOLATION_DESCRIPTIONS: Readonly<Record<string, string>> = {
	"not-json": "a line that is not JSON",
	"not-an-object": "a line that is not a JSON object",
	"too-deep": "JSON nested too deeply",
	"bad-field": "a field is missing or invalid:",
	"bad-proof": "an invalid proof of its id",
	"bad-signature": "a prime, lease or batch with an invalid signature",
	"relayed-bad-signature": "forwarded a prime with an invalid signature",
	"wrong-forwarder": "msg_forwarder is not the node at the other end:",
	"false-claim": "claimed that a composite number is prime:",
	"relayed-false-claim": "forwarded a false claim:",
	"line-too-long": "a line that is too long",
	"no-newline": "a message without a trailing newline",
	"invalid-utf8": "bytes that are not UTF-8",
};

/**
 * A node reports a protocol violation as a code and details, such as "bad-field ttl". Replaces the
 * code by its description, if there is one.
 */
export function describeViolation(error: string): string {
	return error.replace(/^\S+/, (code) => VIOLATION_DESCRIPTIONS[code] ?? code);
}

type Row = LogLine | Summary;

export function Log({ node }: { readonly node: NodeRecord }) {
	const [filter, setFilter] = useState(ALL);
	const [selection, setSelection] = useState(0);
	const { isCopied, copy } = useClipboard();
	const { isFrozen, list, handlers } = useFreezing();
	const frozenRows = useMemo(() => rowsOf(node, filter, MAX_FROZEN_ROWS), [filter, isFrozen]);
	const rows = isFrozen ? frozenRows : rowsOf(node, filter, MAX_LIVE_ROWS);
	const activeIndex = Math.min(selection, rows.length - 1);
	const activeRow = rows[activeIndex];
	const copyLines = (): void => {
		const lines = linesOf(node, filter).map(({ raw }) => `${JSON.stringify(raw)}\n`);
		copy(lines.toReversed().join(""));
	};
	const onKeyDown = (event: KeyboardEvent) => {
		if (event.key === "Enter") replayPrime(activeRow);
		const step = KEY_STEPS[event.key];
		if (step === undefined) return;
		event.preventDefault();
		const next = Math.max(0, Math.min(rows.length - 1, activeIndex + step));
		setSelection(next);
		if (next === 0) list.current?.scrollTo({ top: 0 });
		else list.current?.children[next]?.scrollIntoView({ block: "nearest" });
	};
	const rowId = (index: number): string => `log-${node.id ?? node.index}-${index}`;
	return (
		<div class="log">
			<div class="log-bar">
				<select
					aria-label={`Filter messages for ${node.name}`}
					value={filter}
					onChange={(event) => setFilter(event.currentTarget.value)}
				>
					<option value={ALL}>All messages, summarised</option>
					{[...node.messageTypes].sort().map((type) => (
						<option key={type}>{type}</option>
					))}
					{node.violationCount > 0 && (
						<option value={VIOLATIONS}>{plural(node.violationCount, "protocol violation")}</option>
					)}
				</select>
				<button onClick={copyLines} aria-label={`${isCopied ? "Copied" : "Copy"} the log of ${node.name}`}>
					<span aria-live="polite">{isCopied ? "Copied" : "Copy"}</span>
				</button>
			</div>
			<div
				class="rows"
				tabIndex={0}
				role="listbox"
				aria-label={`Messages for ${node.name}, newest first`}
				aria-activedescendant={activeRow && rowId(activeIndex)}
				ref={list}
				onKeyDown={onKeyDown}
				{...handlers}
			>
				{rows.length === 0 && (
					<p class="row" role="option" aria-selected="false">
						Nothing yet.
					</p>
				)}
				{rows.map((row, index) => (
					<LogRow key={index} id={rowId(index)} isActive={isFrozen && index === activeIndex} row={row} />
				))}
			</div>
			<p class="note small">{filter === ALL ? isFrozen && explainRow(activeRow) : TYPE_DESCRIPTIONS[filter]}</p>
		</div>
	);
}

/**
 * Scrolling down, or entering the list with the pointer or the focus, freezes it. `list` is the ref
 * for its element, and `handlers` are its event handlers.
 */
function useFreezing() {
	const list = useRef<HTMLDivElement>(null);
	const [isInside, setInside] = useState(false);
	const [isScrolled, setScrolled] = useState(false);
	const enter = () => setInside(true);
	const leave = () => setInside(false);
	const onScroll = () => setScrolled(list.current!.scrollTop >= MIN_SCROLL_PX);
	const handlers = { onPointerEnter: enter, onPointerLeave: leave, onFocus: enter, onBlur: leave, onScroll };
	return { isFrozen: isInside || isScrolled, list, handlers };
}

function rowsOf(node: NodeRecord, filter: string, maxRows: number): readonly Row[] {
	return filter === ALL ? summarise(node, maxRows) : linesOf(node, filter).slice(0, maxRows);
}

function linesOf(node: NodeRecord, filter: string): readonly LogLine[] {
	return filter === VIOLATIONS
		? node.violations
		: node.messages.filter(({ type }) => filter === ALL || type === filter);
}

/** PRIMEs for the exponent 2 are introductions or test broadcasts. */
function announcesPrime(row: Row | undefined): row is Message {
	return row?.kind === "message" && row.type === "PRIME" && (row.data ?? 0) > 2;
}

/**
 * If the row announces a prime, switches to the gossip view, which shows how that prime spread if
 * the dashboard has a record of it.
 */
function replayPrime(row: Row | undefined): void {
	if (!announcesPrime(row)) return;
	network.replayedKey = String(row.data);
	location.hash = "gossip";
}

function explainRow(row: Row | undefined): string {
	if (row?.kind !== "message") return "The list is paused while you read it.";
	return `${row.type}: ${TYPE_DESCRIPTIONS[row.type] ?? "an unknown type"}`;
}

function LogRow({ id, row, isActive }: { readonly id: string; readonly row: Row; readonly isActive: boolean }) {
	const isDuplicate = row.kind === "message" && row.duplicate;
	const className = classes(
		"row",
		row.kind,
		isActive && "active",
		announcesPrime(row) && "find",
		isDuplicate && "duplicate",
	);
	const { peer, text, tooltip } = describeRow(row);
	return (
		<div id={id} role="option" aria-selected={isActive} class={className} onClick={() => replayPrime(row)}>
			<time>
				{formatClock(row.timestamp)}
				<span class="ms">{`.${String(Math.floor((row.timestamp % 1) * 1_000)).padStart(3, "0")}`}</span>
			</time>
			{peer !== undefined && <span class="peer">{peer}</span>}
			{row.kind === "message" && (
				<span class="type" title={TYPE_DESCRIPTIONS[row.type]}>
					{row.type}
				</span>
			)}
			<span class="text" title={tooltip}>
				{text}
			</span>
		</div>
	);
}

/** `peer` is the peer's name, after an arrow that shows the direction. */
function describeRow(row: Row): { readonly peer?: string; readonly text: string; readonly tooltip?: string } {
	if (row.kind === "summary") {
		const counts = [...row.counts].map(([type, count]) => `${type} ${count}`);
		return { text: `earlier: ${counts.sort().join(", ")}` };
	}
	if (row.kind === "fault") {
		const error = row.error.slice(0, 300);
		return {
			peer: row.peer === null ? "" : `\u2190 ${network.nameOf(row.peer)}`,
			text: describeViolation(error),
			tooltip: error,
		};
	}
	const peer = row.received ? `\u2190 ${network.nameOf(row.from)}` : `\u2192 ${network.nameOf(row.to)}`;
	return { peer, text: describeMessage(row), tooltip: row.about };
}

function describeMessage(message: Message): string {
	const isForwarded = message.msg_originator !== message.from;
	const originator = network.nameOf(message.msg_originator);
	if (isIntroduction(message)) return `introduces ${isForwarded ? originator : "itself"}`;
	const parts: string[] = [];
	if (message.data !== null) parts.push(formatInt(message.data));
	if (message.about !== "") parts.push(message.about);
	else if (message.type !== "PING" && message.type !== "PONG") parts.push(`ttl ${message.ttl}`);
	if (isForwarded) parts.push(`by ${originator}`);
	if (message.duplicate) parts.push("(duplicate)");
	return parts.join(" ");
}
