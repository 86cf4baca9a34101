// `gimps-node judge --network`, for levels 8 to 11 of the course: runs 25 copies of a user's node as a network, and
// measures how well they gossip. It injects rumours (harmless PRIMEs, see ../classroom/relay.ts), and records
// for each which nodes receive it, how soon, and how many messages that takes. The first phase is undisturbed. In the
// second, links are cut and nodes are killed and restarted (churn). network-levels.ts grades the measurements.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { LogEntry, MessageEntry } from "../../status/observations.ts";
import { createPortAllocator } from "../../platform/free-ports.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { nodesCutOffFrom } from "../../cluster/network-conditions.ts";
import { type Program, Programs } from "../classroom/programs.ts";
import { initialPeers } from "../../cluster/topology.ts";
import {
	describeMeasurement,
	gradeLevels,
	isWorthRepeating,
	type LevelResult,
	type Measurement,
	NODE_COUNT,
} from "./network-levels.ts";
import { JITTER_MS, PORT_RANGE, PORTS_PER_TRIAL } from "./trial.ts";

const INITIAL_LINKS = 3;
const LINK_DELAY_MS = 100;
/** The ttl of rumours: high enough to reach every node. */
const RUMOUR_HOPS = 12;
/**
 * Each phase sends one broadcast from each of these nodes, which are spread around the network. The numbers are
 * indices, from 0.
 */
const ORIGINS = [3, 10, 17, 24, 6];
/** The indices of the nodes to kill in the churn phase, one for each broadcast. */
const VICTIMS = [1, 6, 11, 16, 21];
/**
 * The time between the warm-up broadcasts, one from each node. They let the nodes learn of each other, as in a network
 * that has run for a day.
 */
const WARM_UP_INTERVAL_MS = 150;
/** After the warm-up, how long the nodes get to connect to the peers that they have learned of. */
const CONNECT_MS = 6_000;
/**
 * The time limit for a broadcast to reach all nodes. It is longer with churn, so that a node that missed the broadcast
 * can catch up after a later PING.
 */
const TIMEOUT_MS = { undisturbed: 3_000, churn: 12_000 } as const;
/** A broadcast that has reached all nodes is over when it has caused no message for this long. */
const QUIET_MS = 500;
const POLL_INTERVAL_MS = 20;
/** A timer may be this late on an idle machine. */
const TIMER_SLACK_MS = 15;
/** On a busy machine, the most time that all broadcasts of one phase may add by waiting longer and by being repeated. */
const PATIENCE_MS = 20_000;
/** If this many nodes find the same prime within JITTER_MS, their searches have probably started at the same time. */
const MIN_LOCKSTEP_NODES = 10;

interface NetworkOptions {
	/** The command that starts one node. May contain {port}, {peers} and {folder}. */
	readonly command: readonly string[];
	readonly startWithinMs: number;
	readonly signal: AbortSignal;
	/** Receives progress messages and warnings for the user. */
	readonly report: (line: string) => void;
}

/**
 * Runs levels 8 to 11 and returns their results. `saw` has a line of text about each broadcast, followed by any advice.
 * Always kills the nodes that it started.
 */
export async function judgeNetwork(options: NetworkOptions): Promise<{ levels: LevelResult[]; saw: string[] }> {
	// ports.row() reserves a range of consecutive ports. The judge of levels 1 to 7 reserves its ports in the same way,
	// so both can run at the same time.
	const ports = createPortAllocator(PORTS_PER_TRIAL, PORT_RANGE);
	const firstPort = await ports.row();
	const folder = mkdtempSync(join(tmpdir(), "gimps-network-"));
	const network = new TestNetwork(options, firstPort, folder);

	options.report(
		`${NODE_COUNT} copies, each started with about ${INITIAL_LINKS} peers, ${LINK_DELAY_MS} ms per link; about a minute`,
	);

	try {
		await network.start();
		const undisturbed: Measurement[] = [];
		for (const origin of ORIGINS) undisturbed.push(await network.measure(origin, TIMEOUT_MS.undisturbed));

		options.report("now a tenth of the links are cut, and nodes come and go");
		network.cutEveryTenthLink();
		network.patienceMs = PATIENCE_MS;
		const withChurn: Measurement[] = [];
		for (const [round, origin] of ORIGINS.entries()) {
			await network.churn(round);
			withChurn.push(await network.measure(origin, TIMEOUT_MS.churn));
		}

		const saw = [
			...undisturbed.map((m) => `levels 8 to 10, ${describeMeasurement(m)}`),
			...withChurn.map((m) => `level 11, ${describeMeasurement(m)}`),
		];
		return { levels: gradeLevels(undisturbed, withChurn), saw: [...saw, ...network.lockstepAdvice()] };
	} finally {
		network.stop();
		ports.close();
		rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
	}
}

/** Sleeps, and returns how much longer that took than it should have, not counting this process's own work. */
async function measureStall(sleepFor: (ms: number) => Promise<void>): Promise<number> {
	const [startedAt, usageBefore] = [performance.now(), process.threadCpuUsage()];
	await sleepFor(POLL_INTERVAL_MS);

	const { user, system } = process.threadCpuUsage(usageBefore);
	const lateMs = performance.now() - startedAt - POLL_INTERVAL_MS - (user + system) / 1_000;
	return lateMs > TIMER_SLACK_MS ? lateMs : 0;
}

class TestNetwork {
	/** What is left of PATIENCE_MS. */
	patienceMs = PATIENCE_MS;
	readonly #options: NetworkOptions;
	readonly #programs: Programs;
	/** The lowest of the nodes' consecutive ids. */
	readonly #firstId: number;
	readonly #ids: readonly number[];
	readonly #running = new Map<number, Program>();
	#cutLinks: (readonly [number, number])[] = [];
	/** For each exponent: the nodes that announced it as their own find, and when they first did. */
	readonly #findTimes = new Map<number, Map<number, number>>();
	/** Set by measure(). Receives every message that a node sends or receives. */
	#onMessage: (id: number, entry: MessageEntry) => void = () => {};

	constructor(options: NetworkOptions, basePort: number, folder: string) {
		this.#options = options;
		this.#programs = new Programs({ basePort, folder, warn: options.report });
		this.#firstId = basePort;
		this.#ids = Array.from({ length: NODE_COUNT }, (_, index) => basePort + index);
	}

	async start(): Promise<void> {
		await this.#programs.open(this.#ids);
		// The command may build the program first, and concurrent builds would overwrite each other's files.
		for (const id of this.#ids) await this.#startNode(id);
		for (const id of this.#ids) {
			this.#programs.relay.startRumour(id, RUMOUR_HOPS);
			await this.#wait(WARM_UP_INTERVAL_MS);
		}
		await this.#wait(CONNECT_MS);
	}

	async #startNode(id: number): Promise<void> {
		this.#options.signal.throwIfAborted();
		const peers = initialPeers(id - this.#firstId, NODE_COUNT, INITIAL_LINKS).map((index) => this.#firstId + index);
		const isReachable = (peer: number): boolean => !nodesCutOffFrom(id, this.#cutLinks).includes(peer);
		// If the links to all of a restarted node's peers are cut, give it one more peer that it can reach.
		if (!peers.some(isReachable)) peers.push(...[...this.#running.keys()].filter(isReachable).slice(0, 1));

		const program = this.#programs.start(this.#options.command, id, peers, {});
		this.#running.set(id, program);
		program.node.onEntry((entry) => this.#onLogEntry(id, entry));
		void this.#reportCrash(id, program);
		this.#applyConditions();

		const falseAtTimeout = sleep(this.#options.startWithinMs, false, { ref: false });
		if (await Promise.race([program.listening, falseAtTimeout])) return;

		program.kill();
		const { stderrTail } = await program.ended;
		throw new CommandError(`a node did not start listening on its {port}. ${stderrTail}`.trim());
	}

	async #reportCrash(id: number, program: Program): Promise<void> {
		const { description, stderrTail } = await program.ended;
		// Report only unexpected exits: nodes that the judge has killed are no longer in #running.
		if (this.#running.get(id) === program) this.#options.report(`a node ${description}\n${stderrTail.trim()}`);
	}

	#onLogEntry(id: number, entry: LogEntry): void {
		if ("error" in entry) return;
		this.#onMessage(id, entry);

		// Record only primes that this node found itself. The exponent 2 is a dummy, used in introductions and test
		// broadcasts.
		if (entry.received === true || entry.msg_originator !== id || entry.data === null || entry.data === 2) return;

		const times = this.#findTimes.get(entry.data) ?? new Map<number, number>();
		if (!times.has(id)) times.set(id, performance.now());
		this.#findTimes.set(entry.data, times);
	}

	/** Measures a rumour, and repeats it while a busy machine spoils the result and the patience lasts. */
	async measure(originIndex: number, timeoutMs: number): Promise<Measurement> {
		let result = await this.#broadcast(originIndex, timeoutMs);
		while (isWorthRepeating(result) && this.patienceMs > 0) {
			const [startedAt, patienceBefore] = [performance.now(), this.patienceMs];
			result = await this.#broadcast(originIndex, timeoutMs);
			this.patienceMs = patienceBefore - (performance.now() - startedAt);
		}
		return result;
	}

	/** Starts a rumour, and observes the network until the broadcast is over. */
	async #broadcast(originIndex: number, timeoutMs: number): Promise<Measurement> {
		const origin = this.#firstId + originIndex;
		const missing = new Set([...this.#running.keys()].filter((id) => id !== origin));
		const result: Measurement = {
			origin,
			missing,
			lastNode: origin,
			latencyMs: 0,
			messages: 0,
			unrelatedPrimes: 0,
			stalledMs: 0,
		};
		const startedAt = performance.now();
		let lastActivityAt = startedAt;
		const messageId = this.#programs.relay.startRumour(origin, RUMOUR_HOPS);
		this.#onMessage = (id, { msg_type, msg_originator, msg_id, received = false }) => {
			if (msg_type === "PING" || msg_type === "PONG") return;
			const isBroadcast = msg_type === "PRIME" && msg_originator === origin && msg_id === messageId;
			if (msg_type === "PRIME" && !isBroadcast) {
				if (!received) result.unrelatedPrimes++;
				return;
			}

			// Count all other messages towards the broadcast's cost, including user-defined types, which may help to spread
			// it.
			lastActivityAt = performance.now();
			if (!received) {
				result.messages++;
			} else if (isBroadcast && missing.delete(id)) {
				result.lastNode = id;
				result.latencyMs = lastActivityAt - startedAt;
			}
		};

		let deadline = startedAt + timeoutMs;
		const isOver = (now: number): boolean => now > deadline || (missing.size === 0 && now - lastActivityAt > QUIET_MS);
		while (!isOver(performance.now())) {
			const isSpreading = missing.size > 0;
			const stalledMs = await measureStall((ms) => this.#wait(ms));
			if (!isSpreading) continue;

			// The time in which the judge could not relay any message does not count against the nodes.
			result.stalledMs += stalledMs;
			deadline += Math.min(stalledMs, Math.max(0, this.patienceMs));
			this.patienceMs -= stalledMs;
		}

		this.#onMessage = () => {};
		return result;
	}

	/**
	 * Returns a line of advice if many nodes found the same prime at the same time, since they then all flood the network
	 * with it.
	 */
	lockstepAdvice(): string[] {
		for (const [exponent, timesByNode] of this.#findTimes) {
			const times = [...timesByNode.values()];
			const count = Math.max(
				...times.map((start) => times.filter((time) => time >= start && time <= start + JITTER_MS).length),
			);
			if (count < MIN_LOCKSTEP_NODES) continue;
			const observation = `${count} nodes found 2^${exponent} - 1 within ${JITTER_MS / 1_000} s, and each announced it`;
			return [`${observation}: delay each node's first search by a random time of up to 10 s`];
		}
		return [];
	}

	cutEveryTenthLink(): void {
		const links = this.#ids.flatMap((id) => {
			const linksOfNode = this.#running.get(id)?.node.state().links ?? [];
			return linksOfNode.filter(({ peer }) => peer > id).map(({ peer }) => [id, peer] as const);
		});
		this.#cutLinks = links.filter((_, index) => index % 10 === 0);
		this.#applyConditions();
	}

	/** Restarts the node that was killed in the previous round, and kills the next of the VICTIMS. */
	async churn(round: number): Promise<void> {
		if (round > 0) {
			await this.#startNode(this.#firstId + VICTIMS[round - 1]!);
			await this.#wait(CONNECT_MS / 2);
		}
		const victim = this.#firstId + VICTIMS[round]!;
		this.#running.get(victim)!.kill();
		this.#running.delete(victim);
	}

	stop(): void {
		for (const program of this.#running.values()) program.kill();
		this.#running.clear();
	}

	#applyConditions(): void {
		for (const id of this.#ids) {
			const conditions = { delayMs: LINK_DELAY_MS, isPaused: false, cut: nodesCutOffFrom(id, this.#cutLinks) };
			this.#programs.relay.control(id, { type: "conditions", conditions });
		}
	}

	/** Sleeps for `ms`. On Ctrl-C it rejects with the signal's own reason, which the caller recognises. */
	async #wait(ms: number): Promise<void> {
		const { signal } = this.#options;
		await sleep(ms, undefined, { signal }).catch(() => signal.throwIfAborted());
	}
}
