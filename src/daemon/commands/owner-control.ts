// Handles the CLI commands that reach a running node through its control channel (channel.ts), such as `pause`, `leave`
// and `drop`, and applies its automatic pauses (pauses.ts). Each answer describes the state that the node is in after
// the command.
import { IN_CLUSTER_VARIABLE, type NodeConfig } from "../../options/options.ts";
import type { NodeState } from "../../status/node-state.ts";
import { memberNames } from "../../common/member-names.ts";
import type { Club } from "../club/club.ts";
import { type DaemonNode, nodeFolder } from "../create-node.ts";
import { type Answer, refuse, type Request, say, serveChannel } from "../../control/channel.ts";
import type { RecentEvents } from "../logging/recent-events.ts";
import { explainExponent } from "./explain.ts";
import type { HttpHandler } from "../../control/local-socket.ts";
import { hasMarker, setMarker } from "../../control/markers.ts";
import { TakeOver } from "../club/take-over.ts";
import type { PauseGate } from "../compute/pause-gate.ts";
import { createPauses, type Pauses } from "../../control/pauses.ts";
import { noteJob } from "../../control/slurm-queue.ts";

const NOT_SHARED = refuse(
	"this node uses --search alone, so it has no reservations: stop it with Ctrl-C, which saves its tests",
);

const CANNOT_STORE =
	"the node cannot write to its database now: until it can, it will not store or announce changes, or exit on its own";

export class OwnerControl {
	readonly #node: DaemonNode;
	readonly #folder: string;
	readonly #isShared: boolean;
	readonly #pauses: Pauses;
	readonly #hasWorkers: boolean;
	readonly #staysAfterLeave: boolean;
	readonly #takeOvers: TakeOver;
	/** Resolves once the node has loaded its results. */
	readonly #loaded = Promise.withResolvers<{ readonly readNodeState: () => NodeState; readonly club: Club }>();
	#closeChannel: (() => void) | undefined;

	constructor(config: NodeConfig, node: DaemonNode, gate: PauseGate, recent: RecentEvents) {
		this.#node = node;
		this.#folder = nodeFolder(config);
		this.#isShared = config.search === "shared";
		this.#hasWorkers = config.workers > 0;
		this.#staysAfterLeave = config["stay-after-leave"] === true;
		this.#takeOvers = new TakeOver(config, node, gate);
		this.#pauses = createPauses(config, {
			dataDir: this.#folder,
			resumedBy: "gimps-node resume",
			// Count this node's busy threads. Each external program adds up to two compute processes: one for factoring and
			// one for checking a proof.
			ownLoad: () => Math.min(gate.runningCount, config.workers + 2 * config.program.length) * config.threads,
			onPause: async () => {
				node.recorder.write("paused", { reason: this.pauseReason! });
				node.feed({ type: "hold", isOnHold: true });
				const pausedAt = performance.now();
				await gate.pause();
				const failures = [recent.engineWarning("save-failed"), recent.engineWarning("process-died")];
				return failures.find((event) => event !== undefined && event.at >= pausedAt)?.fields.engine;
			},
			onResume: () => {
				node.recorder.write("resumed", {});
				gate.resume();
				node.feed({ type: "hold", isOnHold: false });
			},
			// Discard the pause controller's log lines: a node logs pauses as events, and its engine reports failed saves.
			log: () => {},
		});
	}

	get pauseReason(): string | null {
		return this.#pauses.reason ?? null;
	}

	/**
	 * Restores the paused or leaving state, and opens the control channel, whose commands wait for listen(). Call it
	 * before the search starts, so that a paused or leaving node begins no tests.
	 */
	restore(serveHttp: HttpHandler): void {
		noteJob(this.#folder);
		this.#pauses.start();
		if (hasMarker(this.#folder, "leaving")) this.#node.feed({ type: "leave", isLeaving: true });
		// Open no control channel inside a cluster, whose nodes are controlled through its dashboard.
		if (process.env[IN_CLUSTER_VARIABLE] !== undefined) return;
		this.#closeChannel = serveChannel(
			this.#folder,
			(request) => this.#answer(request),
			(reason) => this.#node.recorder.write("ledger", { ledger: `commands cannot reach this node: ${reason}` }),
			serveHttp,
		);
	}

	listen(readNodeState: () => NodeState, club: Club): void {
		this.#loaded.resolve({ readNodeState, club });
	}

	stop(): void {
		this.#pauses.stop();
		this.#closeChannel?.();
		this.#closeChannel = undefined;
	}

	/**
	 * Completes `leave` by deleting the `leaving` marker file, so that the next start searches again. With
	 * --stay-after-leave the file is kept, because the restart may be automatic.
	 */
	onLeft(): void {
		if (!this.#staysAfterLeave) setMarker(this.#folder, "leaving", false);
		this.#node.recorder.write("left", {});
	}

	/** Ends the user's pause, and retries any --program that is backing off after a failure. */
	async #resume(): Promise<Answer> {
		const wasPaused = this.pauseReason !== null;
		const outcome = `the node ${await this.#pauses.obey("resume")}`;
		const retried = this.pauseReason === null ? (this.#node.programs?.resume() ?? []) : [];
		if (retried.length === 0) return say(outcome);
		return say(...(wasPaused ? [outcome] : []), `the node is retrying ${retried.join(", ")}`);
	}

	async #answer(request: Request): Promise<Answer> {
		const { readNodeState, club } = await this.#loaded.promise;
		switch (request.command) {
			case "state":
				return { lines: [], state: readNodeState() };
			case "resume":
				return this.#resume();
			case "pause":
				return say(`the node ${await this.#pauses.obey(request.command)}`);
			case "leave":
				return this.#onceStored(await this.#leave(!request.undo, club));
			case "drop":
				return this.#onceStored(this.#drop(request.exponent, !request.undo));
			case "take-over":
				return this.#onceStored(await this.#takeOver(request.target, club));
			case "download-proof":
				if (this.#node.core.status().links.length === 0) return refuse("no peer is connected");
				this.#node.feed({ type: "download-proof", key: request.key, proof: request.proof });
				return say();
			case "is-fetching":
				return this.#node.core.isFetchingProof(request.exponent)
					? say()
					: refuse("the node is not fetching that proof");
			case "explain":
				return this.#explain(request.exponent, readNodeState());
			default:
				return refuse("the running node does not support this command: restart it");
		}
	}

	/**
	 * Delays an answer until the command's changes are on disk, so that it stays true after a crash. Adds a warning if
	 * they cannot be stored.
	 */
	async #onceStored(answer: Answer): Promise<Answer> {
		if (answer.isRefused === true || (await this.#node.conditions.untilStored())) return answer;
		return say(...answer.lines, CANNOT_STORE);
	}

	async #leave(isLeaving: boolean, club: Club): Promise<Answer> {
		const { clock, core, feed } = this.#node;
		if (!this.#isShared) return NOT_SHARED;
		if (!isLeaving && !core.isLeaving) return say("the node was not leaving");
		const refusal = setMarker(this.#folder, "leaving", isLeaving);
		const caveats = refusal === undefined ? [] : [`a restart will undo this, because ${refusal}`];
		feed({ type: "leave", isLeaving });
		if (!isLeaving) return say("the node is no longer leaving", ...caveats);
		const begun = core.sharedStatus(clock.now())!.begun.map(({ exponent }) => `M${exponent}`);
		const copies = [...(await this.#describeSoleCopies()), ...(await this.#describeCopiesOfClub(club))];
		const ends = this.#staysAfterLeave ? "stays idle" : "exits";
		if (begun.length === 0) {
			return say(`the node accepts no new tests, has none to finish, and ${ends}`, ...copies, ...caveats);
		}
		return say(
			`the node accepts no new tests, and ${ends} after ${begun.join(", ")}; gimps-node leave --undo reverses this`,
			...(this.pauseReason === null ? [] : [`it is paused now: ${this.pauseReason}`]),
			"gimps-node drop EXPONENT cancels a test immediately",
			...copies,
			...caveats,
		);
	}

	async #describeSoleCopies(): Promise<string[]> {
		const { core, soleCopies } = this.#node;
		const undelivered = await soleCopies.find();
		if (undelivered === null) return ["its peers have all results that it has computed so far"];
		const outlook =
			core.status().links.length === 0
				? `no peer is connected: ${soleCopies.remedy}`
				: 'it will first offer them to its peers; keep its folder if its log ends with the warning "only copy"';
		return [`warning: no peer is known to have ${undelivered.what}`, outlook];
	}

	async #describeCopiesOfClub(club: Club): Promise<string[]> {
		const { soleCopies } = this.#node;
		const kept = await soleCopies.findOfClub(club.invitedMachines());
		if (kept === null) return [];
		return [
			`warning: other members have left, so this node may have the last copy of ${kept.what}`,
			soleCopies.clubRemedy,
		];
	}

	#drop(exponent: number, isDropped: boolean): Answer {
		const { clock, core, feed, proofs, recorder } = this.#node;
		const status = core.exponentStatus(clock.now(), exponent);
		if (status === null) return NOT_SHARED;
		if (!isDropped) {
			if (!status.isDropped) return refuse(`M${exponent} was not dropped`);
			feed({ type: "drop-test", exponent, isDropped });
			return say(`the node may test M${exponent} again; a restart resumes it from its save, if it has one`);
		}
		if (status.isDropped) return say(`the node had already dropped M${exponent}`);
		if (status.begunFor === "confirmation") {
			return refuse(`M${exponent} is a probable prime, so its second run cannot be dropped`);
		}
		if (status.begunFor === undefined) {
			const isProof = proofs.running().some((check) => check.exponent === exponent);
			if (isProof) {
				return refuse(
					`the node is only verifying a proof for M${exponent}, which reserves nothing and cannot be dropped`,
				);
			}
			if (status.reservations.length > 0) {
				return refuse(
					`another member has reserved M${exponent}: if that member is gone, add --take-over to test the exponent here`,
				);
			}
			return refuse(`the node has not started M${exponent}: gimps-node status lists its tests`);
		}
		feed({ type: "drop-test", exponent, isDropped });
		recorder.write("test-dropped", { exponent });
		return say(
			`the node has dropped M${exponent} and released it; gimps-node drop ${exponent} --undo reverses this`,
			...(core.status().links.length > 0
				? []
				: ["no peer is connected: the others will be notified when one connects"]),
			...(core.isLeaving || this.pauseReason !== null
				? []
				: ["it is still searching; to stop that too, run gimps-node leave, and drop the tests that it lists"]),
		);
	}

	async #takeOver(target: number | string, club: Club): Promise<Answer> {
		const view = club.observe();
		if (view === null) return NOT_SHARED;
		if (!this.#hasWorkers) {
			return refuse(
				"this node has no workers: run the command on a machine that runs tests, or restart it with --workers 1",
			);
		}
		if (this.#node.core.isLeaving) return refuse("the node is leaving: run gimps-node leave --undo first");
		return this.#takeOvers.request(target, view);
	}

	#explain(exponent: number, state: NodeState): Answer {
		const { clock, core, lists } = this.#node;
		const status = core.exponentStatus(clock.now(), exponent);
		if (status === null) {
			return refuse("this node uses --search alone, so it stores no results for individual exponents");
		}
		const labelOf = (key: string): string =>
			state.members?.find((member) => key.startsWith(member.key))?.label ?? memberNames()(key);
		const nameOf = (key: string): string => (key === state.key ? "this node" : labelOf(key));
		return { lines: explainExponent(exponent, status, { isListed: lists.isListedComposite(exponent), nameOf }) };
	}
}
