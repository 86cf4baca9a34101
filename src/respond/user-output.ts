// Collects what a user's functions print and throw, and the fields that they store, for the `respond` field of GET
// /state. Everything is text of bounded size, and the protocol core never sees it, so it cannot reach a peer.
import { AsyncLocalStorage } from "node:async_hooks";
import console from "node:console";
import { format, stripVTControlCharacters } from "node:util";
import { plural } from "../common/plural.ts";
import { TokenBucket } from "../common/token-bucket.ts";
import type { Message } from "../protocol/respond.ts";
import type { RespondState } from "../status/observations.ts";

/**
 * How many lines of the user's output are kept in each group. Errors form one group. Printed lines, refused actions
 * and the node's notices form two each: those about a PRIME, and all others. LINE_RATE also applies per group, so that
 * printing on every PING cannot crowd out the rest.
 */
const MAX_LINES = 40;
const LINE_RATE = { burst: 30, perSecond: 10 };
const MAX_TEXT_LENGTH = 300;
const MAX_NAME_LENGTH = 40;
const MAX_NOTICE_KINDS = 64;

type Line = RespondState["output"][number];
export type UserField = readonly [name: string, value: string];

interface Group {
	lines: Line[];
	readonly rate: TokenBucket;
	/** How many lines the rate limit has dropped since it last let one through. */
	omitted: number;
}

/** Tracks which node's user code is running, even inside timers, so that printed output goes to the right node. */
const currentCall = new AsyncLocalStorage<{ readonly output: UserOutput; readonly message: Message | null }>();
let isConsoleWrapped = false;

export class UserOutput {
	/**
	 * Returns the fields that the user's function has stored. They are formatted only when the node's state is requested.
	 */
	readFields: () => readonly UserField[] = () => [];
	/** Called for the first notice of each kind. */
	onNewNotice: (text: string) => void = () => {};
	/** The number of the latest line. */
	sequence = 0;
	readonly #groups = new Map<string, Group>();
	/** The notices about this version of the file, without their numbers. */
	readonly #noticeKinds = new Set<string>();
	/** When the user's code last ran, in Unix seconds. */
	#ranAt = 0;

	/** Runs the user's code, and records what it prints. `message` is null while a file loads or a routine runs. */
	capture<Result>(message: Message | null, run: () => Result): Result {
		wrapConsole();
		this.#ranAt = Date.now() / 1_000;
		return currentCall.run({ output: this, message }, run);
	}

	/** Records that the node has refused or changed something that the user's code asked for. */
	addNotice(text: string, message: Message | null): void {
		this.add("notice", text, message);
		const kind = text.replaceAll(/\d+(, \d+)*/g, "");
		if (this.#noticeKinds.has(kind) || this.#noticeKinds.size >= MAX_NOTICE_KINDS) return;
		this.#noticeKinds.add(kind);
		this.onNewNotice(shorten(text, MAX_TEXT_LENGTH));
	}

	/** Records a line. A "refusal" says that an action was invalid, and is both an error and a notice. */
	add(kind: "error" | "refusal" | "printed" | "notice", text: string, message: Message | null): void {
		const now = performance.now();
		const name = kind !== "error" && message?.msg_type === "PRIME" ? `${kind} on PRIME` : kind;
		const group = this.#groups.get(name) ?? { lines: [], rate: new TokenBucket(now, LINE_RATE), omitted: 0 };
		this.#groups.set(name, group);
		group.omitted = group.rate.take(now) ? 0 : group.omitted + 1;

		// Consecutive dropped lines share one notice.
		if (group.omitted > 1) group.lines.pop();
		group.lines.push({
			sequence: ++this.sequence,
			timestamp: Date.now() / 1_000,
			text:
				group.omitted === 0
					? stripVTControlCharacters(shorten(text, MAX_TEXT_LENGTH))
					: `(too much output: ${plural(group.omitted, "line")} omitted)`,
			is_error: kind === "error" || kind === "refusal",
			...((kind === "notice" || kind === "refusal") && { is_notice: true }),
			message: message && {
				msg_type: message.msg_type,
				msg_id: message.msg_id,
				msg_forwarder: message.msg_forwarder,
				msg_originator: message.msg_originator,
				ttl: message.ttl,
			},
		});
		if (group.lines.length > MAX_LINES) group.lines.shift();
	}

	/**
	 * Discards the output and the fields of the --respond file's previous version. Keeps what the new version printed
	 * during its load, which began after the line `lastOld`.
	 */
	discardOldVersion(lastOld: number): void {
		this.#noticeKinds.clear();
		this.readFields = () => [];
		for (const group of this.#groups.values()) {
			group.lines = group.lines.filter(({ sequence, message }) => sequence > lastOld && message === null);
			group.omitted = 0;
		}
	}

	/** `resetAt` is the time of the node's latest reset, which has cleared the fields that were stored until then. */
	state(resetAt: number | null = null): RespondState {
		const fields = resetAt !== null && resetAt > this.#ranAt ? [] : this.readFields();
		return {
			fields: fields.map(([name, value]) => ({
				name: shorten(name, MAX_NAME_LENGTH),
				value: shorten(value, MAX_TEXT_LENGTH),
			})),
			output: [...this.#groups.values()].flatMap(({ lines }) => lines).toSorted((a, b) => a.sequence - b.sequence),
		};
	}
}

/** Records a line for the node whose user code is running, if there is one. */
export function recordPrinted(text: string, isError: boolean): void {
	const call = currentCall.getStore();
	call?.output.add(isError ? "error" : "printed", text, call.message);
}

/** Records a notice for the node whose user code is running, if there is one. */
export function recordNotice(text: string): void {
	const call = currentCall.getStore();
	call?.output.addNotice(text, call.message);
}

/** Makes the console also record what the user's code prints. The console's own output does not change. */
function wrapConsole(): void {
	if (isConsoleWrapped) return;
	isConsoleWrapped = true;
	for (const method of ["log", "info", "debug", "dir", "warn", "error"] as const) {
		const print = console[method].bind(console) as (...values: unknown[]) => void;
		console[method] = (...values: unknown[]): void => {
			if (currentCall.getStore() !== undefined) recordPrinted(format(...values), method === "error");
			print(...values);
		};
	}
}

/** Truncates a text. The result is a copy, because V8 would keep a huge string alive for the sake of a slice. */
function shorten(text: string, maxLength: number): string {
	return text.length > maxLength ? Buffer.from(`${text.slice(0, maxLength - 1)}\u2026`).toString() : text;
}
