// The test harness of the judge, which tests a user's node against the protocol. A trial is one test scenario: it
// starts its own copy of the node, surrounds it with fake peers, and runs several checks in a row. The scenarios are in
// levels/. A typical check looks like this:
//   await trial.check("pong", async () => {
//     const ping = link.send("PING");
//     await trial.eventually(() => link.messages("PONG")[0], RESPONSE_MS, "no PONG", ping);
//   });
// Time, connections and the node are injected, so the same checks run over TCP and in virtual time.
import type { CheckId } from "./checks.ts";
import { Conversation, type Entry } from "./conversation.ts";
import type { NodeUnderTest, TrialDependencies } from "./dependencies.ts";
import { type FakeLink, FakePeer } from "./fake-peer.ts";
import type { StartQueue, StartResult } from "./start-queue.ts";

/** The timer intervals of the node under test in milliseconds, keyed by the names of its command-line options. */
type Periods = Readonly<Record<"ping-every" | "evict-every" | "stale-after" | "generate-every", number>>;

/** A trial is aborted this long after its node last started. */
export const TRIAL_TIMEOUT_MS = 110_000;
/**
 * Most nodes listen within this time. One that is compiled first may take longer, so the judge then prints a hint and
 * keeps waiting.
 */
const SLOW_START_MS = 20_000;
/** The usual timeout for what a node should do immediately: answer, forward, or close a link. */
export const RESPONSE_MS = 3_000;
/** How long to keep waiting, after the node has answered a PING, for its reactions to earlier messages. */
export const QUIET_MS = 300;
/** How late a node's timers may fire on a busy machine. */
export const SLACK_MS = 1_500;
/** The protocol lets each periodic routine of a node start after a random delay of up to this time. */
export const JITTER_MS = 2_000;
/** A measured period may differ from the configured one by these factors, in addition to SLACK_MS. */
export const PERIOD_FACTOR = { min: 0.6, max: 1.4 } as const;
/** If a timer of the judge is this late, the judge was suspended, and its fake peers have been silent for too long. */
const SUSPENDED_MS = RESPONSE_MS;
/** How long a restart waits for the killed program to release its port. */
const PORT_RELEASE_MS = 5_000;
/** The longest pause between two polls. The times in the transcript do not depend on polling. */
const MAX_POLL_INTERVAL_MS = 100;

/**
 * The ports, and thus the ids, of the nodes under test and the fake peers. Each trial gets PORTS_PER_TRIAL consecutive
 * ones.
 */
export const PORT_RANGE = { lowest: 16_000, highest: 32_000 } as const;
export const PORTS_PER_TRIAL = 128;
/**
 * How many ports below the node's own are reserved for fake peers. A port is also an id, and some rules depend on which
 * id is lower.
 */
const LOWER_PORTS = 16;

/**
 * What a failed check shows to the user: entries of the transcript, or a fake peer for all of its entries. Undefined
 * values are skipped.
 */
type Evidence = Entry | FakePeer | undefined;

/** Thrown by assert(): the node has broken the rule of the current check. */
export class CheckFailure extends Error {
	readonly evidence: readonly Entry[];

	constructor(reason: string, evidence: readonly Evidence[]) {
		super(reason);
		this.evidence = evidence
			.flatMap((item) => (item instanceof FakePeer ? item.entries : (item ?? [])))
			.sort((a, b) => a.at - b.at);
	}
}

/** Thrown if a check's precondition is not met. The check has then neither passed nor failed. */
export class NotReached extends Error {}

export type Outcome =
	| { readonly is: "passed" }
	| { readonly is: "failed"; readonly reason: string; readonly conversation: readonly Entry[] }
	| { readonly is: "not reached"; readonly reason: string };

export interface TrialOptions {
	readonly periods: Periods;
	readonly startWithinMs: number;
	readonly firstPort: number;
	/** Delays each start of the node until it is this trial's turn. By default the node starts immediately. */
	readonly inTurn?: StartQueue["run"];
	/** Receives a hint for the user if the node does not listen after SLOW_START_MS. */
	readonly onSlowStart: (hint: string) => void;
	readonly onOutcome: (id: CheckId, outcome: Outcome) => void;
}

export type Scenario = (trial: Trial) => Promise<void>;

export class Trial {
	/** The id of the node under test, which is also its port. */
	readonly id: number;
	readonly periods: Periods;
	/** The node must ping each peer within this time. */
	readonly pingWithinMs: number;
	/** The node must evict a peer within this time of its last message. */
	readonly evictWithinMs: number;
	readonly conversation: Conversation;
	readonly peers: FakePeer[] = [];
	/** The processes of the node under test. There are several if it was restarted. */
	readonly processes: NodeUnderTest[] = [];
	readonly #options: TrialOptions;
	readonly #dependencies: TrialDependencies;
	#highestId: number;
	#lowestId: number;
	#wasSuspended = false;

	constructor(options: TrialOptions, dependencies: TrialDependencies) {
		this.#options = options;
		this.#dependencies = dependencies;
		this.conversation = new Conversation(dependencies.now);
		this.periods = options.periods;
		this.pingWithinMs = this.periods["ping-every"] * PERIOD_FACTOR.max + JITTER_MS + SLACK_MS;

		// The eviction deadline omits the start-up delay JITTER_MS, which is long over by the time a peer becomes stale.
		this.evictWithinMs = this.periods["stale-after"] + this.periods["evict-every"] + SLACK_MS;
		this.id = options.firstPort + LOWER_PORTS;
		this.#highestId = this.id;
		this.#lowestId = this.id;
	}

	/** Returns an unused id above the node's own. */
	newId(): number {
		return ++this.#highestId;
	}

	/** Returns an unused id below the node's own. */
	newLowerId(): number {
		return --this.#lowestId;
	}

	/** Creates a fake peer without any links. */
	createPeer(id = this.newId(), port = id): FakePeer {
		const peer = new FakePeer(id, port, this.conversation, this.#dependencies);
		this.peers.push(peer);
		return peer;
	}

	/** Creates a fake peer and connects it to the node, without sending anything. Returns the link. */
	connect(): Promise<FakeLink> {
		return this.createPeer().dial(this.id);
	}

	/** Creates a fake peer that joins the network: it connects to the node, sends a PING, and waits for the answer. */
	async join(id?: number): Promise<FakePeer> {
		const peer = this.createPeer(id);
		await this.sync(await peer.dial(this.id));
		return peer;
	}

	/**
	 * Gives the node time to process what was sent on the link: sends a PING, waits for its
	 * PONG, and then waits for QUIET_MS.
	 */
	async sync(link: FakeLink): Promise<void> {
		link.send("PING");
		await this.waitForPongs(link);
		await this.wait(QUIET_MS);
	}

	/** Waits until the node has answered all PINGs on the link, or RESPONSE_MS has passed. */
	async waitForPongs(link: FakeLink): Promise<void> {
		await this.poll(() => !link.isOpen || link.owedPongs === 0, RESPONSE_MS);
	}

	/** Sends a PING on the link, and fails the current check unless a PONG follows in time. */
	async assertAnswered(link: FakeLink, reason: string, ...evidence: Evidence[]): Promise<void> {
		const ping = link.send("PING");
		await this.eventually(() => link.messages("PONG", ping.at)[0], RESPONSE_MS, reason, ...evidence, ping);
	}

	/**
	 * Fails the current check if the node answers the message that has just been sent on the link. PONGs for earlier
	 * PINGs don't count, nor does the one for the PING that sync() sends.
	 */
	async assertUnanswered(link: FakeLink, reason: string, ...evidence: Evidence[]): Promise<void> {
		const earlierPongs = link.messages("PONG").length + link.owedPongs;
		await this.sync(link);
		const pongs = link.messages("PONG").slice(earlierPongs);
		assert(pongs.length <= 1, reason, ...evidence, pongs[0]);
	}

	/**
	 * Starts or restarts the node with these configured peers. Resolves once it accepts connections; rejects with
	 * NotReached if it does not.
	 */
	async start(peers: readonly number[] = []): Promise<void> {
		const { inTurn = (start) => start() } = this.#options;
		const { now, canConnect } = this.#dependencies;

		// On a restart, wait until the port is closed. The killed process may briefly keep accepting connections, and must
		// not be mistaken for the new one.
		const releaseDeadline = now() + PORT_RELEASE_MS;
		while (this.processes.length > 0 && now() < releaseDeadline && (await canConnect(this.id))) {
			await this.wait(QUIET_MS);
		}

		const index = this.processes.length;
		const { problem } = await inTurn(() => {
			// A second attempt replaces the first, which was not the node's fault.
			this.processes[index] = this.#dependencies.start(this.id, peers);
			return this.#untilListening();
		});
		if (problem !== null) throw new NotReached(problem);
	}

	async #untilListening(): Promise<StartResult> {
		const { startWithinMs, onSlowStart } = this.#options;
		const { canConnect, explainUnreachable } = this.#dependencies;
		const node = this.process;
		let isListening = await this.poll(() => canConnect(this.id), Math.min(startWithinMs, SLOW_START_MS));
		if (!isListening && node.ending === null && startWithinMs > SLOW_START_MS) {
			onSlowStart(await explainUnreachable(this.id, "yet"));
			isListening = await this.poll(() => canConnect(this.id), startWithinMs - SLOW_START_MS);
		}
		if (node.ending !== null) return { node, problem: `the node ${node.ending}` };

		return {
			node,
			problem: isListening ? null : await explainUnreachable(this.id, `after ${startWithinMs / 1_000} s`),
		};
	}

	/** The most recently started process of the node under test. */
	get process(): NodeUnderTest {
		return this.processes[this.processes.length - 1]!;
	}

	async stop(): Promise<void> {
		for (const peer of this.peers) peer.close();
		await Promise.all(this.processes.map((process) => process.stop("SIGTERM")));
	}

	/** Runs one check and reports its outcome. It passes unless its body throws or the node exits. */
	async check(id: CheckId, body: () => unknown): Promise<void> {
		this.#options.onOutcome(id, await this.#runCheck(body));
	}

	checkEventually(
		id: CheckId,
		condition: () => unknown,
		withinMs: number,
		reason: string,
		...evidence: Evidence[]
	): Promise<void> {
		return this.check(id, () => this.eventually(condition, withinMs, reason, ...evidence));
	}

	async #runCheck(body: () => unknown): Promise<Outcome> {
		const firstEntry = this.conversation.entries.length;
		const earlierEnding = this.process.ending;
		if (earlierEnding !== null) return { is: "not reached", reason: `the node ${earlierEnding}` };

		try {
			await body();
			assert(this.process.ending === null, "the node ended");
			return { is: "passed" };
		} catch (error) {
			if (error instanceof NotReached) return { is: "not reached", reason: error.message };

			const evidence = error instanceof CheckFailure ? error.evidence : [];
			const conversation =
				evidence.length > 0 ? this.#withHangUps(evidence) : this.conversation.entries.slice(firstEntry);
			if (this.process.ending !== null) {
				return { is: "failed", reason: `the node ${this.process.ending}`, conversation };
			}
			if (!(error instanceof CheckFailure)) throw error;
			if (this.#wasSuspended) return { is: "not reached", reason: "the judge was suspended; run it again" };

			// Mention any beginner's mistake seen on a link, such as a missing newline, since it probably caused the failure.
			const [mistake] = this.peers.flatMap(({ links }) => links).flatMap((link) => link.mistake ?? []);
			return {
				is: "failed",
				reason: mistake === undefined ? error.message : `${error.message}: ${mistake}`,
				conversation,
			};
		}
	}

	/**
	 * Extends a failed check's evidence with the transcript entries in which the node closed one of the links involved,
	 * since that often explains a missing answer.
	 */
	#withHangUps(evidence: readonly Entry[]): Entry[] {
		const links = new Set(evidence.map(({ link }) => link));
		const hangUps = this.conversation.entries.filter(
			({ by, what, link }) => by === "node" && what === "hangs up" && links.has(link),
		);
		return [...new Set([...evidence, ...hangUps])].toSorted((a, b) => a.at - b.at);
	}

	/**
	 * Polls the condition until it returns neither false nor undefined, and returns that value. Returns undefined on a
	 * timeout or if the node exits.
	 */
	async poll<T>(
		condition: () => T | false | undefined | Promise<T | false | undefined>,
		withinMs: number,
	): Promise<T | undefined> {
		const { now, pollIntervalMs } = this.#dependencies;
		const startedAt = now();
		const deadline = startedAt + withinMs;
		for (;;) {
			const hadExited = this.process.ending !== null;
			const result = await condition();
			if (result !== false && result !== undefined) return result;
			if (hadExited || now() > deadline) return undefined;

			// Poll less often as the wait gets longer, but do not sleep past the deadline.
			const pauseMs = Math.min((now() - startedAt) / 10, MAX_POLL_INTERVAL_MS, deadline - now());
			await this.wait(Math.max(pollIntervalMs, pauseMs));
		}
	}

	/** Like poll(), but a timeout fails the current check with this reason. */
	async eventually<T>(
		condition: () => T | false | undefined,
		withinMs: number,
		reason: string,
		...evidence: Evidence[]
	): Promise<T> {
		const result = await this.poll(condition, withinMs);
		assert(result !== undefined, reason, ...evidence);
		return result;
	}

	async wait(ms: number): Promise<void> {
		const { now, sleep } = this.#dependencies;
		const dueAt = now() + Math.max(ms, 0);
		await sleep(Math.max(ms, 0));
		this.#wasSuspended ||= now() - dueAt > SUSPENDED_MS;
	}

	/** Returns the milliseconds from now until a time on the clock of the transcript. */
	msUntil(time: number): number {
		return time - this.conversation.now();
	}
}

/** Fails the current check unless the condition holds. */
export function assert(condition: boolean, reason: string, ...evidence: Evidence[]): asserts condition {
	if (!condition) throw new CheckFailure(reason, evidence);
}
