// Handles `drop --take-over`: this node takes over the long tests that a departed member of the search still has
// reserved. It needs no agreement from other nodes, because they skip reserved exponents anyway.
//
// A "neighbour" is another node's folder in the same data folder. If the departed member is a neighbour, the tests
// resume from ("adopt") its save files, even if this node has since started them itself.
import { existsSync } from "node:fs";
import { basename, dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../../common/attempt.ts";
import type { NodeConfig } from "../../options/options.ts";
import { formatShare } from "../../status/describe/running-tests.ts";
import { type Answer, refuse, say } from "../../control/channel.ts";
import { describeWhereabouts, findOccupants, type Occupant } from "../../control/occupants.ts";
import { programFolder } from "../../engine/proof-space.ts";
import { savedShares } from "../../engine/saved-work.ts";
import { explainFileError, isSystemError } from "../../platform/file-error.ts";
import type { ClubView } from "./club.ts";
import { type Machine, machineLabels, machineNames } from "./roster.ts";
import { readPublicKey } from "../../storage/identity.ts";
import type { Computation } from "../compute/computation.ts";
import type { Core } from "../../search/core/core.ts";
import type { Input } from "../../search/core/events.ts";
import type { EventRecorder } from "../logging/event-recorder.ts";

/**
 * The time limit for answering `drop --take-over`: long enough to detect a dead host, but shorter than the command's
 * timeout.
 */
const ANSWER_WITHIN_MS = 16_000;
const STILL_BUSY = say(
	'the node is still reading the other folder: keep it until the node logs "test taken over", or repeat this command to see the outcome',
);

/** The folder of another node in the same data folder. */
interface Neighbour extends Occupant {
	readonly key: string | undefined;
	/** The saved progress of each test, from 0 to 1, by exponent. */
	readonly saves: ReadonlyMap<number, number>;
}

interface Start {
	/** Whether the test resumes from a save file that was copied from another node's folder. */
	readonly isAdopted: boolean;
	readonly savedShare: number;
	readonly description: string;
}

export interface TakeOverDependencies {
	readonly folder: string;
	readonly now: () => number;
	readonly core: Core;
	readonly feed: (input: Input) => void;
	readonly recorder: EventRecorder;
	readonly computation: Pick<Computation, "pause" | "resume">;
}

export class TakeOver {
	readonly #config: NodeConfig;
	readonly #node: TakeOverDependencies;
	/** Serializes take-over requests, since two could copy the same files. */
	#queue: Promise<unknown> = Promise.resolve();

	constructor(config: NodeConfig, node: TakeOverDependencies) {
		this.#config = config;
		this.#node = node;
	}

	/**
	 * Takes over another member's tests. `target` is an exponent, a member as `status` names it, or the name of a folder.
	 */
	request(target: number | string, view: ClubView): Promise<Answer> {
		const answer = this.#queue.then(() => this.#takeAll(target, view));
		this.#queue = answer;
		return Promise.race([answer, sleep(ANSWER_WITHIN_MS, STILL_BUSY, { ref: false })]);
	}

	async #takeAll(target: number | string, view: ClubView): Promise<Answer> {
		const neighbours = await findNeighbours(this.#node.folder);
		const keys = keysCalled(String(target), view.machines);
		const reserved = reservationsOfOthers(view).filter(({ exponent, key }) => exponent === target || keys.has(key));

		// Also include unreserved tests that have a save file: a short test is never reserved, and a long test's
		// reservation may have expired.
		const saved = neighbours
			.flatMap(({ name, key = "", saves }) =>
				[...saves].filter(([exponent]) => exponent === target || name === target || keys.has(key)),
			)
			.filter(([exponent]) => !this.#node.core.isSettled(exponent));
		const wanted = new Set([...reserved.map(({ exponent }) => exponent), ...saved.map(([exponent]) => exponent)]);
		if (wanted.size === 0) {
			const what =
				typeof target === "number"
					? `no other member has reserved M${target}`
					: `no member called ${target} has reserved anything`;
			return refuse(`${what} in this node's range: gimps-node status lists the reservations`);
		}

		const answers = await Promise.all(Array.from(wanted, (exponent) => this.#take(exponent, view, neighbours)));
		const lines = answers.flatMap((answer) => answer.lines);
		if (answers.every(({ isRefused }) => isRefused === true)) return { lines, isRefused: true, isFinal: true };

		return say(
			...lines,
			"testing starts as soon as a worker is free; if the member returns, whoever is further along continues",
		);
	}

	async #take(exponent: number, view: ClubView, neighbours: readonly Neighbour[]): Promise<Answer> {
		const { computation, feed, recorder } = this.#node;
		const isBegun = this.#has(exponent);
		const whyKept = isBegun ? await this.#reasonToKeep(exponent, neighbours) : undefined;
		if (whyKept !== undefined) return refuse(`the node already has M${exponent}, ${whyKept}`);

		const nameOf = machineNames(view.machines);
		const rivals = reservationsOfOthers(view).filter((each) => each.exponent === exponent);
		const holders = rivals.map(({ key }) => view.machines.find((machine) => machine.key === key)!);
		const connected = holders.find(({ isConnected }) => isConnected);
		if (connected !== undefined) {
			return refuse(
				`M${exponent} stays with ${nameOf(connected)}, who is connected: gimps-node drop ${exponent} on that machine releases it`,
			);
		}

		const ofHolders = neighbours.filter(({ key }) => rivals.some((rival) => rival.key === key));
		const withSave = neighbours.filter(({ saves }) => saves.has(exponent));
		const keeper = await findActive(rivals.length > 0 ? ofHolders : withSave);
		if (keeper !== undefined) {
			return refuse(
				`M${exponent} stays with ${keeper.name} (${describeWhereabouts(keeper)}): stop or cancel that first`,
			);
		}

		const sources = [...new Set([...withSave, ...ofHolders])];
		let start: Start;
		try {
			// A running test must not write to the save file that is about to be replaced.
			if (isBegun) await computation.pause();
			start = await this.#adoptFurthest(exponent, sources);
		} catch (error) {
			if (!isSystemError(error)) throw error;
			return refuse(`cannot copy the test of M${exponent}: ${explainFileError(error)}; then repeat this command`);
		} finally {
			if (isBegun) computation.resume();
		}

		if (isBegun && !start.isAdopted) return refuse(`the node already has M${exponent}; ${start.description}`);
		feed({ type: "take-over", exponent, savedShare: start.savedShare });

		if (!this.#has(exponent)) {
			return refuse(`the node will ignore the reservation of M${exponent} and test it in turn; ${start.description}`);
		}

		const member = holders[0] === undefined ? sources[0]!.name : nameOf(holders[0]);
		recorder.write("test-taken-over", { exponent, member });

		const reported = rivals[0] === undefined ? "" : `, who last reported ${formatShare(rivals[0].done)}`;
		return say(`the node has taken over M${exponent} from ${member}${reported}`, start.description);
	}

	#has(exponent: number): boolean {
		const { now, core } = this.#node;
		const { begunFor, isLeftToOthers } = core.exponentStatus(now(), exponent)!;
		return begunFor !== undefined && !isLeftToOthers;
	}

	/**
	 * Returns why this node keeps its own save of the test, or undefined if a save from another node's folder may replace
	 * it.
	 */
	async #reasonToKeep(exponent: number, neighbours: readonly Neighbour[]): Promise<string | undefined> {
		const { now, core } = this.#node;
		const folder = this.#node.folder;
		const ownShare = (await savedShares(folder)).get(exponent) ?? 0;
		const isBehind = neighbours.some(({ saves }) => (saves.get(exponent) ?? 0) > ownShare);
		if (!isBehind) return "and no other folder has a save that is further along";
		if (core.exponentStatus(now(), exponent)!.begunFor !== "own-block") return "to check a result";
		if (existsSync(programFolder(folder, exponent))) {
			return `in a test that cannot use another save: run gimps-node drop ${exponent}, and repeat this command`;
		}

		return undefined;
	}

	async #adoptFurthest(exponent: number, sources: readonly Neighbour[]): Promise<Start> {
		const { adoptTest } = await import("../../engine/adopt-test.ts");
		const to = this.#node.folder;

		const maxBytes = this.#config["proof-disk"] * 2 ** 30;
		const ownShare = (await savedShares(to)).get(exponent) ?? 0;
		const shareIn = ({ saves }: Neighbour): number => saves.get(exponent) ?? 0;
		const continuing = (share: number, name: string): string =>
			`M${exponent} resumes at ${formatShare(share)}, from the save in ${name}`;
		let obstacle: string | undefined;
		for (const source of sources.toSorted((a, b) => shareIn(b) - shareIn(a))) {
			if (ownShare > 0 && shareIn(source) <= ownShare) break;
			const adoption = await adoptTest({ exponent, from: source.folder, to, maxBytes, ownShare });
			if ("done" in adoption) {
				return { isAdopted: true, savedShare: adoption.done, description: continuing(adoption.done, source.name) };
			}
			obstacle ??= adoption.obstacle;
		}

		if (ownShare > 0) {
			const remark = obstacle === undefined ? "" : `; the other test is further along, but ${obstacle}`;
			return { isAdopted: false, savedShare: ownShare, description: continuing(ownShare, basename(to)) + remark };
		}

		obstacle ??= `no node-* folder in ${dirname(to)} has a save of it`;
		return {
			isAdopted: false,
			savedShare: 0,
			description: `M${exponent} starts over from the beginning: ${obstacle}`,
		};
	}
}

async function findNeighbours(ownFolder: string): Promise<Neighbour[]> {
	const { adoptableShares } = await import("../../engine/adopt-test.ts");
	const nodes = await findOccupants(
		{ "data-dir": dirname(ownFolder) },
		{ only: ({ kind, folder }) => kind === "node" && folder !== ownFolder },
	);
	return Promise.all(
		nodes.map(async (node) => ({
			...node,
			key: attempt(() => readPublicKey(node.folder), undefined),
			saves: await adoptableShares(node.folder),
		})),
	);
}

/**
 * Returns one of `neighbours` that is running or queued in Slurm, if any. This can take seconds, because only a missed
 * heartbeat shows that a node on another host has died.
 */
async function findActive(neighbours: readonly Neighbour[]): Promise<Occupant | undefined> {
	if (neighbours.length === 0) return undefined;
	const folders = neighbours.map(({ folder }) => folder);
	const watched = await findOccupants(
		{ "data-dir": dirname(folders[0]!) },
		{ awaitsHeartbeats: true, only: ({ folder }) => folders.includes(folder) },
	);
	return watched.find(({ state }) => state !== "stopped");
}

function keysCalled(name: string, machines: readonly Machine[]): Set<string> {
	const namings = [machineNames(machines), machineLabels(machines)];
	const calledIn = (form: (text: string) => string): Machine[] =>
		machines.filter((machine) => namings.some((nameOf) => form(nameOf(machine)) === form(name)));
	const exact = calledIn((text) => text.normalize());
	const similar = calledIn((text) => text.normalize().toLowerCase());

	// If there are members called "ada" and "Ada", the letter case must be right.
	const isUnambiguous = new Set(similar.map((machine) => machine.name)).size === 1;
	return new Set((isUnambiguous ? similar : exact).map(({ key }) => key));
}

function reservationsOfOthers({ machines, shared }: ClubView): ClubView["shared"]["reservations"] {
	const others = new Set(machines.filter(({ trust }) => trust !== "own").map(({ key }) => key));
	return shared.reservations.filter(({ key }) => others.has(key));
}
