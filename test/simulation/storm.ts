// Runs one network through random failures ("storm") according to a plan, lets it recover, and checks the result. A plan that fails can be reduced to a
// smaller one, and printed as the command that repeats it.
import { strict as assert } from "node:assert";
import { ATTACKS } from "./attacks.ts";
import { Network } from "./network.ts";
import { withPlant } from "./plants.ts";
import type { PlantName } from "./plants.ts";
import { FAULTS } from "./troubles.ts";
import type { Trouble } from "./troubles.ts";

export interface Plan {
	readonly seed: number;
	readonly nodes: number;
	/** The minutes of failures, in virtual time. */
	readonly minutes: number;
	readonly liars: number;
	/** The number of honest nodes that check nothing. */
	readonly naive: number;
	/** Whether one node is lost forever. */
	readonly isLoss: boolean;
	readonly search: "alone" | "shared";
	readonly troubles: readonly Trouble[];
	/** A planted fault that this run should detect. */
	readonly plant?: PlantName;
}

/** The range of a shared search: some fifty exponents with two primes. The tests are so long that the search outlasts most of the failures. */
const FROM = 9_600;
const TO = 10_000;
const SECONDS_PER_TEST = 2;
const LARGEST_ALONE = 4_999;
const HEALING_MS = 300_000;
/** A new node must be connected within this time, whatever liars do. */
const NEWCOMER_MS = 60_000;

/** The default plan of a seed. */
export function planOf(seed: number): Plan {
	const nodes = 2 + (seed % 5);
	return {
		seed,
		nodes,
		minutes: 1,
		liars: seed % 3,
		naive: Math.floor(seed / 4) % 2,
		isLoss: nodes > 2 && Math.floor(seed / 8) % 2 === 0,
		search: Math.floor(seed / 2) % 2 === 0 ? "alone" : "shared",
		troubles: FAULTS,
	};
}

/** Runs the plan. Throws an error that says what went wrong. */
export function play(plan: Plan): void {
	withPlant(plan.plant, (daemonOptions, attack) => {
		if (attack !== undefined) return ATTACKS[attack](plan.seed);
		const { seed, nodes, minutes, liars, naive, isLoss, search, troubles } = plan;
		const isShared = search === "shared";
		const searchOptions = { search, from: FROM, to: TO, secondsPerTest: () => SECONDS_PER_TEST, generateEveryMs: 0 };
		const largestTestable = isShared ? TO : LARGEST_ALONE;
		const options = { seed, nodes, liars, naive, isChain: seed % 4 < 2, largestTestable, daemonOptions };
		const network = new Network(isShared ? { ...options, searchOptions } : options);
		for (const daemon of network.daemons) if (network.chance.happens(0.8)) daemon.up();
		network.suffer(minutes * 60_000, troubles);
		if (isLoss) network.loseOne();
		network.mend();
		const newNode = network.addNode();
		newNode.up();
		network.run(NEWCOMER_MS);
		const met = newNode.node.base.peers.linked();
		assert(met.length > 0, "no node accepted the new one");
		network.heal(HEALING_MS);
		if (isShared) network.expectSettled(FROM, TO);
		network.agree();
	});
}

/** The error with which the plan fails; null if it succeeds. */
export function failure(plan: Plan): Error | null {
	try {
		play(plan);
		return null;
	} catch (error) {
		return error instanceof Error ? error : new Error(String(error));
	}
}

/**
 * Reduces a plan that fails to a smaller one that fails too, by leaving out one part after the other. fast-check finds the same plans, but needs more lines:
 * it reduces only values that it can also generate.
 */
export function shrink(plan: Plan): Plan {
	let smallest = plan;
	const smaller = (change: Partial<Plan>): boolean => {
		const candidate = { ...smallest, ...change };
		if (failure(candidate) === null) return false;
		smallest = candidate;
		return true;
	};
	for (const trouble of plan.troubles) smaller({ troubles: smallest.troubles.filter((other) => other !== trouble) });
	while (smallest.liars > 0 && smaller({ liars: smallest.liars - 1 }));
	while (smallest.naive > 0 && smaller({ naive: smallest.naive - 1 }));
	if (smallest.isLoss) smaller({ isLoss: false });
	while (smallest.nodes > 2 && smaller({ nodes: smallest.nodes - 1 }));
	while (smallest.minutes > 0.1 && smaller({ minutes: smallest.minutes / 2 }));
	return smallest;
}

export function commandOf({ seed, nodes, minutes, liars, naive, isLoss, search, troubles, plant }: Plan): string {
	const numbers = Object.entries({ seed, nodes, minutes, liars, naive, loss: isLoss ? 1 : 0 }).map(([name, value]) => `--${name} ${value}`);
	const rest = [`--search ${search}`, `--troubles ${troubles.join(",") || "none"}`, ...(plant === undefined ? [] : [`--plant ${plant}`])];
	return ["npm run simulate -- --storm", ...numbers, ...rest].join(" ");
}
