// What the dashboard knows about one node: its last state, its latest messages, and whether it responds.
// Network (network.ts) updates it from the server's events. The lists of messages and violations
// have a maximum length, whatever the node sends.
import { type Violation, type LogLine, type Message, readLine } from "../../daemon/state/message-entries.ts";
import { readState, type ShownState } from "../../daemon/state/reading.ts";
import { nowSeconds } from "../common/format.ts";
import { isRoutine } from "./routine-messages.ts";

export const MAX_MESSAGES = 400;
const MAX_NOTABLE_MESSAGES = 200;
const MAX_VIOLATIONS = 50;
const MAX_TYPES = 16;
const MAX_EVICTED_PEERS = 16;
/** An evicted peer stays in the list for this long, crossed out. */
const EVICTED_SHOWN_SECONDS = 120;

export class NodeRecord {
	/**
	 * Its index in the server's list; -1 for a node that is known only from the reports of others.
	 */
	readonly index: number;
	readonly url: string;
	id: number | null;
	name: string;
	/** null while unknown. */
	isReachable: boolean | null = null;
	/** Why it does not respond. */
	reason = "";
	/**
	 * When it stopped responding, in Unix seconds; null if it responds, or if the dashboard did not see it
	 * stop.
	 */
	silentSince: number | null = null;
	state: ShownState | null = null;
	/** When that state arrived, in milliseconds on the browser's clock. */
	stateReceivedAt = 0;
	/** The process that sent the state; null if the node does not belong to a cluster. */
	pid: number | null = null;
	/** Newest first, like the next two lists. */
	messages: readonly Message[] = [];
	/**
	 * The messages that are not routine, stored a second time so that routine traffic cannot push
	 * them out.
	 */
	notable: readonly Message[] = [];
	/** Protocol violations by its peers. */
	violations: readonly Violation[] = [];
	violationCount = 0;
	readonly messageTypes = new Set<string>();
	#clockLagSeconds = 0;
	/** The arguments of the last call of addEntries(). */
	#boot = "";
	#sequence = 0;

	/** The name is used until the node's state arrives. */
	constructor(index: number, url: string, id: number | null, name = "") {
		this.index = index;
		this.url = url;
		this.id = id;
		this.name = name || String(id ?? url);
	}

	/** Peers that it evicted recently and that have not come back. */
	get evictedPeers(): readonly number[] {
		const recent = this.state?.acquaintances.filter(
			({ evicted }) => evicted !== null && nowSeconds() - evicted < EVICTED_SHOWN_SECONDS,
		);
		return (recent ?? [])
			.flatMap(({ peer }) => (peer === null || this.state!.peers.has(peer) ? [] : peer))
			.slice(-MAX_EVICTED_PEERS);
	}

	setReachable(isReachable: boolean | null, reason: string): void {
		if (isReachable === false && this.isReachable === true) this.silentSince = nowSeconds();
		if (isReachable === true) this.silentSince = null;
		this.isReachable = isReachable;
		this.reason = reason;
	}

	/** The times in the state are corrected by the lag of the node's clock. */
	setState(raw: unknown, clockLagSeconds = this.#clockLagSeconds): void {
		this.#clockLagSeconds = clockLagSeconds;
		this.state = readState(raw, clockLagSeconds);
		this.stateReceivedAt = Date.now();
		this.id = this.state.id;
		this.name = this.state.name;
	}

	/**
	 * Adds the latest entries of the node's log and returns those that are new; the server repeats
	 * entries after a reconnection. `boot` changes with each start of the node's process, and
	 * `sequence` counts the entries that it has written since.
	 */
	addEntries(boot: string, sequence: number, entries: readonly unknown[]): LogLine[] {
		const newCount = boot === this.#boot ? Math.max(0, sequence - this.#sequence) : entries.length;
		this.#boot = boot;
		this.#sequence = sequence;
		const added = entries.slice(Math.max(0, entries.length - newCount)).map((entry) => readLine(entry, this.id ?? 0));
		this.append(added);
		return added;
	}

	/** Expects the oldest line first. */
	append(lines: readonly LogLine[]): void {
		const violations = lines.filter((line) => line.kind === "fault").toReversed();
		const messages = lines.filter((line) => line.kind === "message").toReversed();
		const notable = messages.filter((message) => !isRoutine(message));
		this.violations = violations.concat(this.violations).slice(0, MAX_VIOLATIONS);
		this.messages = messages.concat(this.messages).slice(0, MAX_MESSAGES);
		this.notable = notable.concat(this.notable).slice(0, MAX_NOTABLE_MESSAGES);
		this.violationCount += violations.length;
		for (const { type } of messages.toReversed()) if (this.messageTypes.size < MAX_TYPES) this.messageTypes.add(type);
	}
}
