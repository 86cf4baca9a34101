// Runs the judge's test scenarios (levels/) in virtual time, to test a respond function instead of a whole program. A respond function is the user's
// replacement for a node's message handler, so the nodes under test are simulated nodes of gimps-node that call it.
// This needs no sockets, processes or files, so it also runs in the browser, and it takes only milliseconds.
import type { Respond } from "../../protocol/respond.ts";
import { PRIME_TTL } from "../../protocol/base/limits.ts";
import { TIMING } from "../../protocol/base/routines.ts";
import type { LinkOpened } from "../../protocol/events.ts";
import { parseMessage, type Received } from "../../protocol/messages/parse.ts";
import { Clock } from "../../simulation/clock.ts";
import { type Host, Connections } from "../../simulation/connections.ts";
import { SimulatedNode } from "../../simulation/network.ts";
import { Chance } from "../../simulation/random.ts";
import type { CheckId } from "./checks.ts";
import type { Connection, NodeUnderTest, TrialDependencies } from "./dependencies.ts";
import { NotReached, type Outcome, PORTS_PER_TRIAL, type Scenario, Trial, TRIAL_TIMEOUT_MS } from "./trial.ts";

const HOST = "127.0.0.1";
const FIRST_PORT = 20_000;
const MAX_DELAY_MS = 2;
/** Longer than over TCP: here polling costs real time, whereas waiting is free. */
const POLL_INTERVAL_MS = 50;
/** Each start of a node gets its own range of msg_ids, so the ids after a restart are larger than all earlier ones. */
const MESSAGE_IDS_PER_START = 1_000_000;
const PERIODS = {
	"ping-every": TIMING.pingEveryMs,
	"evict-every": TIMING.evictEveryMs,
	"stale-after": TIMING.staleAfterMs,
	"generate-every": TIMING.generateEveryMs,
};

export interface SimulatedOutcome {
	readonly outcome: Outcome;
	/** The id of the node under test. */
	readonly id: number;
}

/**
 * Runs each scenario against its own node. If a scenario ends early, its remaining checks are missing from the result. Scenarios that send partial lines
 * or invalid bytes cannot be used here, because simulated connections carry whole messages.
 */
export async function judgeFunction(respond: Respond | undefined, scenarios: readonly Scenario[]) {
	const outcomes = new Map<CheckId, SimulatedOutcome>();
	const clock = new Clock();
	const machine = new SimulatedMachine(clock, respond);
	const trials = scenarios.map(async (scenario, index) => {
		const firstPort = FIRST_PORT + index * PORTS_PER_TRIAL;
		const onOutcome = (id: CheckId, outcome: Outcome): void => void outcomes.set(id, { outcome, id: trial.id });
		const trial: Trial = new Trial({ periods: PERIODS, startWithinMs: 1_000, firstPort, onSlowStart: () => {}, onOutcome }, machine);
		try {
			await scenario(trial);
		} catch (error) {
			if (!(error instanceof NotReached)) throw error;
		}
		await trial.stop();
	});
	await runClockUntil(clock, Promise.all(trials));
	return outcomes;
}

/** Advances the virtual clock event by event, until the work has finished or TRIAL_TIMEOUT_MS is reached. Rejects if the work rejects. */
async function runClockUntil(clock: Clock, work: Promise<unknown>): Promise<void> {
	const state = { isFinished: false };
	const finish = (): void => void (state.isFinished = true);
	work.then(finish, finish);
	const { port1, port2 } = new MessageChannel();
	port1.start();
	while (!state.isFinished && clock.now < TRIAL_TIMEOUT_MS) {
		// Lets all pending promise callbacks run before the next event. Posting a message does this like setImmediate(), which browsers lack.
		await new Promise((resolve) => {
			port1.addEventListener("message", resolve, { once: true });
			port2.postMessage(null);
		});
		if (!clock.step()) break;
	}
	port1.close();
	if (state.isFinished) await work;
}

/** The environment of the scenarios: the nodes under test and the judge's fake peers, joined by simulated connections. */
class SimulatedMachine implements TrialDependencies {
	readonly pollIntervalMs = POLL_INTERVAL_MS;
	readonly #clock: Clock;
	readonly #respond: Respond | undefined;
	readonly #chance = new Chance(7);
	readonly #connections: Connections;
	#nextMessageId = 1;

	constructor(clock: Clock, respond: Respond | undefined) {
		this.#clock = clock;
		this.#respond = respond;
		this.#connections = new Connections(clock, this.#chance, true);
		this.#connections.mostDelayMs = MAX_DELAY_MS;
	}

	readonly now = (): number => this.#clock.now;

	readonly sleep = (ms: number): Promise<void> => new Promise((resolve) => this.#clock.in(ms, resolve));

	readonly connect = (port: number): Promise<Connection> =>
		new Promise((resolve, reject) => {
			// No node connects to this port, so its number does not matter.
			const host = new FakeHost(0, this.#connections, resolve, (reason) => reject(new NotReached(`the node is unreachable: ${reason}`)));
			this.#connections.dial(host, `${HOST}:${port}`);
		});

	readonly listen = async (port: number, onConnection: (connection: Connection) => void): Promise<() => void> => {
		const host = new FakeHost(port, this.#connections, onConnection);
		this.#connections.attach(host);
		// The simulation refuses connections to a host that has too many links, which is how this one stops listening.
		return () => void (host.openLinks = Number.POSITIVE_INFINITY);
	};

	readonly start = (port: number, peers: readonly number[]): NodeUnderTest => {
		const options = { id: port, peers: peers.map((peer) => `${HOST}:${peer}`), primeTtl: PRIME_TTL, firstMessageId: this.#nextMessageId };
		this.#nextMessageId += MESSAGE_IDS_PER_START;
		const node = new SimulatedNode(options, {
			clock: this.#clock,
			chance: this.#chance,
			connections: this.#connections,
			respond: this.#respond,
			onPassed: () => {},
		});
		node.start();
		return { ending: null, isCrashed: null, stdout: "", stderr: "", stop: async () => node.stop() };
	};

	readonly canConnect = async (port: number): Promise<boolean> => this.#connections.hostAt(port)?.isUp === true;

	readonly explainUnreachable = async (port: number, when: string): Promise<string> => `nothing listens on port ${port} ${when}`;
}

/** The judge's end of simulated connections. Fake peers read and write bytes, while the simulation carries parsed messages, so this class converts. */
class FakeHost implements Host {
	readonly port: number;
	readonly incarnation = 1;
	readonly isUp = true;
	openLinks = 0;
	readonly #connections: Connections;
	readonly #onOpen: (connection: Connection) => void;
	readonly #onRefused: ((reason: string) => void) | undefined;
	readonly #readers = new Map<number, { readonly onBytes: (bytes: Uint8Array) => void; readonly onEnd: () => void }>();

	constructor(port: number, connections: Connections, onOpen: (connection: Connection) => void, onRefused?: (reason: string) => void) {
		this.port = port;
		this.#connections = connections;
		this.#onOpen = onOpen;
		this.#onRefused = onRefused;
	}

	opened({ link }: LinkOpened): void {
		this.#onOpen({
			read: (onBytes, onEnd) => void this.#readers.set(link, { onBytes, onEnd }),
			write: (bytes) => {
				const text = typeof bytes === "string" ? bytes : new TextDecoder().decode(bytes);
				for (const line of text.split("\n")) if (line !== "") this.#connections.send(link, parseMessage(line));
			},
			close: () => this.#connections.hangUp(link, "closed"),
		});
	}

	dialFailed(_address: string, reason: string): void {
		this.#onRefused?.(reason);
	}

	received(link: number, received: Received): void {
		if (received.kind === "message") this.#readers.get(link)?.onBytes(new TextEncoder().encode(`${JSON.stringify(received.message)}\n`));
	}

	closed(link: number): void {
		this.#readers.get(link)?.onEnd();
	}
}
