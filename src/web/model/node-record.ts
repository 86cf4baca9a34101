// What the dashboard knows about one node: its last state, its latest messages, and whether it responds. Network
// (network.ts) updates it from the server's events. Its log has a maximum length, whatever the node sends.
import { nodeLabel } from "../../common/member-names.ts";
import { type LogLine, type Message, readLine, type ShownDecision } from "../../status/message-entries.ts";
import { readState, type ShownState } from "../../status/reading.ts";
import { nowSeconds } from "../common/format.ts";
import { groupOf, isIntroduction, type Line, withEvictions, withOutput } from "./log-lines.ts";

/**
 * The most log lines kept per LineGroup. Each group has its own limit, so that search traffic cannot push PINGs or
 * PRIMEs out of the log.
 */
const MAX_LINES_PER_GROUP = 150;
const MAX_EVICTED_PEERS = 16;
/** An evicted peer stays in the list for this long, crossed out. */
const EVICTED_SHOWN_SECONDS = 120;

export class NodeRecord {
	/** The node's index in the server's list; -1 for a node that is known only from the reports of others. */
	readonly index: number;
	readonly url: string;
	id: number | null;
	/** The node's label, such as "5001 Cole". */
	name: string;
	/** Whether the node responds; null while that is unknown. */
	isReachable: boolean | null = null;
	/** Why the node is not responding. */
	reason = "";
	/** Whether the node is running, but refuses the dashboard's password. */
	isLocked = false;
	/**
	 * When the node stopped responding, in Unix seconds; null if it responds, or if the dashboard did not see it stop.
	 */
	silentSince: number | null = null;
	state: ShownState | null = null;
	/** When `state` arrived, in milliseconds on the browser's clock. */
	stateReceivedAt = 0;
	/** The process that sent the state; null if the node does not belong to a cluster. */
	pid: number | null = null;
	/** The node's messages and its peers' protocol violations, newest first. */
	entries: readonly LogLine[] = [];
	/** When the node last started over, by a reset or with a new key, in Unix seconds; 0 if it never has. */
	startedOverAt = 0;
	#clockLagSeconds = 0;
	/** The `boot` and `sequence` of the last addEntries() call, by which repeated entries are recognized. */
	#boot = "";
	#sequence = 0;

	/** `name` is a provisional name, used until the node's state arrives. */
	constructor(index: number, url: string, id: number | null, name = "") {
		this.index = index;
		this.url = url;
		this.id = id;
		this.name = id === null ? name || url : nodeLabel(id, name);
	}

	/** The node's log entries together with the output of the user's code, newest first. */
	get lines(): readonly Line[] {
		// Drop output from before the last reset, but keep what the user's file printed while loading: `cluster --respond`
		// resets the nodes right after each load.
		const output = this.state?.respond?.output.filter((line) => line.message === null || this.#isCurrent(line));
		const evictions = (this.state?.decisions ?? []).flatMap(({ decision, peer = 0, timestamp }) =>
			decision === "evicted" ? { kind: "eviction" as const, peer, timestamp } : [],
		);
		return withEvictions(withOutput(this.entries, output ?? []), evictions);
	}

	/** What the node decided about a message. Once the node reports the verdict on a prime, that replaces "checking". */
	decisionsOn({ decisions, timestamp }: Message): ShownDecision[] {
		const verdictOn = (exponent: number | undefined): ShownDecision | undefined =>
			this.state?.decisions?.find((later) => later.exponent === exponent && later.timestamp >= timestamp);
		return decisions.map((each) => (each.decision === "checking" ? (verdictOn(each.exponent) ?? each) : each));
	}

	/** Peers that the node evicted recently, since its last reset, and that have not come back. */
	get evictedPeers(): readonly number[] {
		const recent = this.state?.acquaintances.filter(
			({ evicted, only_pinged }) =>
				!only_pinged &&
				evicted !== null &&
				evicted >= this.startedOverAt &&
				nowSeconds() - evicted < EVICTED_SHOWN_SECONDS,
		);
		return (recent ?? [])
			.flatMap(({ peer }) => (peer === null || this.state!.peers.has(peer) ? [] : peer))
			.slice(-MAX_EVICTED_PEERS);
	}

	setReachable(isReachable: boolean, reason: string, isLocked: boolean): void {
		if (!isReachable && this.isReachable === true) this.silentSince = nowSeconds();
		if (isReachable) this.silentSince = null;
		this.isReachable = isReachable;
		this.reason = reason;
		this.isLocked = isLocked;
	}

	/** Parses and stores the node's state, correcting its times for the lag of the node's clock. */
	setState(raw: unknown, clockLagSeconds = this.#clockLagSeconds): void {
		this.#clockLagSeconds = clockLagSeconds;
		const previousKey = this.state?.key;
		this.state = readState(raw, clockLagSeconds);

		const { key, reset, started } = this.state;
		const startedOverAt = reset ?? (previousKey && previousKey !== key ? started : 0);
		if (startedOverAt > this.startedOverAt) {
			this.startedOverAt = startedOverAt;
			this.entries = this.entries.filter((line) => this.#isCurrent(line));
		}

		this.stateReceivedAt = Date.now();
		this.id = this.state.id;
		this.name = this.state.label;
	}

	/**
	 * Adds the latest entries of the node's log and returns those that are new; the server repeats entries after a
	 * reconnection. `boot` changes with each start of the node's process, and `sequence` counts the entries that it has
	 * written since.
	 */
	addEntries(boot: string, sequence: number, entries: readonly unknown[]): LogLine[] {
		const newCount = boot === this.#boot ? Math.max(0, sequence - this.#sequence) : entries.length;
		this.#boot = boot;
		this.#sequence = sequence;

		const latest = entries
			.slice(Math.max(0, entries.length - newCount))
			.map((entry) => readLine(entry, this.id ?? 0, boot));
		const added = latest.filter((line) => this.#isCurrent(line) && !this.#hasPrime(line));
		this.append(added);
		return added;
	}

	/** Adds lines, given oldest first, and trims each group to its capacity. */
	append(lines: readonly LogLine[]): void {
		const counts = new Map<string, number>();
		this.entries = [...lines.toReversed(), ...this.entries].filter((line) => {
			const group = line.kind === "message" && isIntroduction(line) ? "introduction" : groupOf(line);
			counts.set(group, (counts.get(group) ?? 0) + 1);
			return counts.get(group)! <= MAX_LINES_PER_GROUP;
		});
	}

	#isCurrent({ timestamp }: Pick<Line, "timestamp">): boolean {
		return timestamp + this.#clockLagSeconds >= this.startedOverAt;
	}

	/**
	 * Whether this PRIME is already in the log. After a long interruption the server repeats older PRIMEs, which the
	 * sequence numbers don't reveal.
	 */
	#hasPrime(line: LogLine): boolean {
		const isSame = ({ timestamp, raw }: LogLine): boolean =>
			timestamp === line.timestamp && JSON.stringify(raw) === JSON.stringify(line.raw);
		return groupOf(line) === "prime" && this.entries.some(isSame);
	}
}
