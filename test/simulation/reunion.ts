// One drawn history of a network in virtual time: its nodes join through a few seeds, and then seeds
// retire, nodes restart, and the network is split for up to three days. Afterwards the live nodes
// must be one network again, and their links must come to rest.
import { Clock } from "../../src/simulation/clock.ts";
import { Connections } from "../../src/simulation/connections.ts";
import { SimulatedNode } from "../../src/simulation/network.ts";
import { SeededRandom } from "../../src/simulation/random.ts";
import { reachedFromFirst } from "./crowd.ts";

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const MAX_PARTITION_MS = 3 * 24 * 60 * MINUTE_MS;
/** Of a longer partition only the first and last minutes are simulated. The nodes sleep in between. */
const SIMULATED_END_MS = 2 * MINUTE_MS;
export const MAX_REUNION_MS = 2 * MINUTE_MS;
/** The links may still change for this long after the reunion, and are then watched for a while. */
const SETTLE_MS = 4 * MINUTE_MS;
const REST_MS = 2 * MINUTE_MS;
const FIRST_PORT = 5_001;

export interface Reunion {
	/** What was drawn, for the message of a failure. */
	readonly history: string;
	/** From the end of the last partition until all are one network; Infinity if that took too long. */
	readonly reunionMs: number;
	readonly isWholeAtEnd: boolean;
	/** The links that opened or closed while the network should rest. */
	readonly lateChanges: number;
	/** The dialled links that nodes keep at the end, beyond what their options allow. */
	readonly excessLinks: number;
}

export function simulateReunion(seed: number, maxSize: number): Reunion {
	const network = new DrawnNetwork(seed, maxSize);
	for (let round = network.random.integer(1, 3); round > 0; round--) network.partition();

	let reunionMs = 0;
	for (; !network.isWhole && reunionMs <= MAX_REUNION_MS; reunionMs += SECOND_MS) network.pass(SECOND_MS);
	if (!network.isWhole) reunionMs = Infinity;
	network.pass(SETTLE_MS);

	const lateChanges = network.countChanges(REST_MS);
	const { history, isWhole, excessLinks } = network;
	return { history: history.join(", "), reunionMs, isWholeAtEnd: isWhole, lateChanges, excessLinks };
}

class DrawnNetwork {
	readonly random: SeededRandom;
	readonly history: string[];
	readonly #clock = new Clock();
	readonly #connections: Connections;
	readonly #links: number;
	readonly #seedCount: number;
	readonly #nodes: SimulatedNode[] = [];

	constructor(seed: number, maxSize: number) {
		this.random = new SeededRandom(seed);
		this.#connections = new Connections(this.#clock, this.random, /* loopback */ true);

		const size = Math.round(this.#logUniform(4, maxSize));
		this.#links = this.random.pick([1, 2, 3, 4, 8, 8]);

		// A seed takes no more than 128 links, and a simulated one does not make room for newcomers.
		this.#connections.maxLinks = size + 1;
		this.#seedCount = this.random.integer(1, Math.min(3, size - 3));
		this.history = [`seed ${seed}: ${size} nodes, ${this.#seedCount} of them seeds, --links ${this.#links}`];

		for (let index = 0; index < size; index++) {
			this.#start(index);
			this.pass(this.random.between(0, 200));
		}
		this.pass(MINUTE_MS);
	}

	/** Splits the nodes into sides of random sizes. Things also happen before and during that. */
	partition(): void {
		this.#disturb();
		const shares = [this.random.between(0.1, 0.9), this.random.pick([0, 0, 0.5])];
		const sides = this.#nodes.map(() => shares.findIndex((share) => this.random.happens(share)));
		for (const [a, sideOfA] of sides.entries()) {
			for (const [b, sideOfB] of sides.entries()) {
				if (sideOfA !== sideOfB) this.#connections.silent.add(`${FIRST_PORT + a}>${FIRST_PORT + b}`);
			}
		}

		const durationMs = this.#logUniform(SECOND_MS, MAX_PARTITION_MS);
		const endMs = Math.min(durationMs / 2, SIMULATED_END_MS);
		this.history.push(`split for ${Math.round(durationMs / SECOND_MS)} s`);

		this.pass(endMs);
		// Nothing runs meanwhile, as when a computer sleeps. Overdue events run late.
		this.#clock.now += durationMs - 2 * endMs;
		this.#disturb();
		this.pass(endMs);
		this.#connections.silent.clear();
		this.history.push("mended");
	}

	#disturb(): void {
		for (const [index, node] of this.#nodes.slice(0, this.#seedCount).entries()) {
			if (!node.isUp || !this.random.happens(0.4)) continue;
			node.stop();
			this.history.push(`seed ${index} retires`);
		}

		const share = this.random.pick([0, 0, 0.2, 1]);
		const restarting = this.#liveNodes.filter(() => this.random.happens(share));
		const stored = restarting.map((node) => node.peersToStore);
		for (const node of restarting) node.stop();
		if (restarting.length > 0) this.history.push(`${restarting.length} restart`);

		for (const [position, { port }] of restarting.entries()) {
			this.pass(this.random.between(0, 200));
			this.#start(port - FIRST_PORT, stored[position]);
		}
		this.pass(this.random.pick([0, 5, 40]) * SECOND_MS);
	}

	/** Every node names all seeds that started before it. */
	#start(index: number, stored: SimulatedNode["peersToStore"] = []): void {
		const peers = Array.from(
			{ length: Math.min(index, this.#seedCount) },
			(_, seed) => `127.0.0.1:${FIRST_PORT + seed}`,
		);
		const node = new SimulatedNode(
			{
				id: FIRST_PORT + index,
				peers,
				links: this.#links,
				primeTtl: 2,
				firstMessageId: 1 + Math.floor(this.#clock.now),
			},
			{ clock: this.#clock, random: this.random, connections: this.#connections, onMessage: () => {} },
		);
		this.#nodes[index] = node;
		node.start(stored);
	}

	pass(ms: number): void {
		this.#clock.runUntil(this.#clock.now + ms);
	}

	get isWhole(): boolean {
		const nodes = this.#liveNodes;
		const indexes = new Map(nodes.map(({ port }, index) => [port, index]));
		const graph = nodes.map(({ links }) => links.flatMap(({ peer }) => indexes.get(peer!) ?? []));
		return reachedFromFirst(graph) === nodes.length;
	}

	/** A node with all its seeds stays within --links. Any other may keep three learned links in addition to its seeds. */
	get excessLinks(): number {
		const excess = this.#liveNodes.map(({ port, links }) => {
			const seeds = this.#nodes.slice(0, Math.min(port - FIRST_PORT, this.#seedCount));
			const hasAllSeeds = seeds.length > 0 && seeds.every(({ isUp }) => isUp);
			const limit = hasAllSeeds ? Math.max(this.#links, seeds.length) : Math.max(this.#links, 3) + seeds.length;
			return Math.max(0, links.filter(({ opened }) => opened.direction === "dialled").length - limit);
		});
		return excess.reduce((a, b) => a + b);
	}

	countChanges(ms: number): number {
		const currentLinks = () => new Set(this.#liveNodes.flatMap(({ links }) => links));
		const before = currentLinks();
		this.pass(ms);
		return before.symmetricDifference(currentLinks()).size;
	}

	get #liveNodes(): SimulatedNode[] {
		return this.#nodes.filter(({ isUp }) => isUp);
	}

	#logUniform(min: number, max: number): number {
		return min * (max / min) ** this.random.next();
	}
}
