// Carries out the commands of a node's owner (channel.ts), and its rules for pauses (pauses.ts).
// Each answer describes the state that the node is in after the command.
import { setTimeout as sleep } from "node:timers/promises";
import { IN_CLUSTER_VARIABLE, type NodeConfig } from "../../config/options.ts";
import type { NodeState } from "../../http/contract.ts";
import { nameOfKey, readState } from "../../http/reading.ts";
import { explainFileError } from "../../platform/file-error.ts";
import { StorageError } from "../../storage/types.ts";
import { type DaemonNode, nodeFolder } from "../create-node.ts";
import { type Answer, type Request, serveChannel } from "./channel.ts";
import { explainExponent } from "./explain.ts";
import { hasMarker, setMarker } from "./markers.ts";
import type { PauseGate } from "./pause-gate.ts";
import { createPauses, type Pauses } from "./pauses.ts";

/** How long the answer to "pause" waits for the tests to stop. */
const PAUSE_WAIT_MS = 5_000;

const say = (line: string): Answer => ({ lines: [line] });
const refuse = (line: string): Answer => ({ lines: [line], isRefused: true });
const NOT_SHARED = refuse(
	"this node has --search alone, and so no reservations: stop it with Ctrl-C, which saves its tests",
);

export class OwnerControl {
	readonly #node: DaemonNode;
	readonly #gate: PauseGate;
	readonly #folder: string;
	readonly #isShared: boolean;
	readonly #pauses: Pauses;
	#closeChannel: (() => void) | undefined;

	constructor(config: NodeConfig, node: DaemonNode, gate: PauseGate) {
		this.#node = node;
		this.#gate = gate;
		this.#folder = nodeFolder(config);
		this.#isShared = config.search === "shared";
		this.#pauses = createPauses(config, {
			dataDir: this.#folder,
			resumedBy: "gimps-node resume",
			ownLoad: () => Math.min(gate.runningCount, config.workers) * config.threads,
			onPause: async () => {
				node.recorder.write("paused", { reason: this.pauseReason! });
				await gate.pause();
				return true;
			},
			onResume: () => {
				node.recorder.write("resumed", {});
				gate.resume();
			},
			// A node logs events instead, and its engine reports a save that fails.
			log: () => {},
		});
	}

	get pauseReason(): string | null {
		return this.#pauses.reason ?? null;
	}

	/** Call this before the search starts, so that a paused or leaving node begins nothing. */
	restore(): void {
		this.#pauses.start();
		if (hasMarker(this.#folder, "leaving")) this.#node.feed({ type: "leave", isLeaving: true });
	}

	listen(readNodeState: () => NodeState): void {
		// The nodes of a cluster are controlled through its dashboard.
		if (process.env[IN_CLUSTER_VARIABLE] !== undefined) return;
		try {
			this.#closeChannel = serveChannel(this.#folder, (request) =>
				this.#answer(request, readNodeState).catch((error: unknown) => refuse(describeFileError(error))),
			);
		} catch (error) {
			this.#node.recorder.write("ledger", { ledger: `commands cannot reach this node: ${describeFileError(error)}` });
		}
	}

	stop(): void {
		this.#pauses.stop();
		this.#closeChannel?.();
		this.#closeChannel = undefined;
	}

	/** The next start searches again. */
	onLeft(): void {
		setMarker(this.#folder, "leaving", false);
		this.#node.recorder.write("left", {});
	}

	async #answer(request: Request, readNodeState: () => NodeState): Promise<Answer> {
		switch (request.command) {
			case "state":
				return { lines: [], state: readNodeState() };
			case "pause":
				return this.#pause();
			case "resume":
				return this.#resume();
			case "leave":
				return this.#leave(!request.undo);
			case "drop":
				return this.#drop(request.exponent, !request.undo);
			case "explain":
				return this.#explain(request.exponent, readNodeState());
			default:
				return refuse("the running node does not know this command: restart it");
		}
	}

	async #pause(): Promise<Answer> {
		setMarker(this.#folder, "paused", true);
		this.#pauses.check();
		await Promise.race([this.#gate.pause(), sleep(PAUSE_WAIT_MS, undefined, { ref: false })]);
		const outcome = this.#gate.runningCount === 0 ? "has paused" : "pauses once its tests are saved";
		return say(`the node ${outcome}, and stays paused after a restart; gimps-node resume continues it`);
	}

	#resume(): Answer {
		const wasPaused = this.pauseReason !== null;
		setMarker(this.#folder, "paused", false);
		this.#pauses.check();
		if (this.pauseReason !== null) return say(`one of the node's options still pauses it: ${this.pauseReason}`);
		return say(wasPaused ? "the node continues" : "the node was not paused");
	}

	#leave(isLeaving: boolean): Answer {
		if (!this.#isShared) return NOT_SHARED;
		setMarker(this.#folder, "leaving", isLeaving);
		this.#node.feed({ type: "leave", isLeaving });
		if (!isLeaving) return say("the node stays, and takes new tests");
		const lines = [
			"the node takes no new tests, and exits after those that it has begun; gimps-node leave --undo takes that back",
		];
		if (this.pauseReason !== null) lines.push(`it is paused now: ${this.pauseReason}`);
		return { lines };
	}

	#drop(exponent: number, isDropped: boolean): Answer {
		const { clock, core, feed } = this.#node;
		const status = core.exponentStatus(clock.now(), exponent);
		if (status === null) return NOT_SHARED;
		if (!isDropped && !status.isDropped) return refuse(`M${exponent} was not dropped`);
		if (isDropped && status.begunFor === undefined) {
			return refuse(`the node has not begun M${exponent}: gimps-node status lists its tests`);
		}
		if (isDropped && status.begunFor !== "own-block") {
			return refuse(`the test of M${exponent} checks a result; only first tests can be dropped`);
		}
		feed({ type: "drop-test", exponent, isDropped });
		if (!isDropped)
			return say(`the node may test M${exponent} again; a restart continues it from its save, if it has one`);
		this.#node.recorder.write("test-dropped", { exponent });
		return say(
			`the node has dropped M${exponent} and released it to the others; gimps-node drop ${exponent} --undo takes that back`,
		);
	}

	#explain(exponent: number, state: NodeState): Answer {
		const { clock, core, lists } = this.#node;
		const status = core.exponentStatus(clock.now(), exponent);
		if (status === null) return refuse("this node has --search alone, and keeps no results for single exponents");
		const nameOf = (key: string): string => (key === state.key ? "this node" : nameOfKey(readState(state), key));
		return { lines: explainExponent(exponent, status, { isListed: lists.isListedComposite(exponent), nameOf }) };
	}
}

/** Any other error is a bug, and is rethrown. */
function describeFileError(error: unknown): string {
	if (error instanceof StorageError) return error.message;
	if (error instanceof Error && "syscall" in error) return explainFileError(error);
	throw error;
}
