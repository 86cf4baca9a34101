// Faults that are put into the nodes to test whether the simulation finds them (mutation testing). A method is replaced, or a simulated part is told to
// fail. None of these faults is in src. `npm run simulate -- --plant NAME --seeds 100` shows which seed finds a fault, and how to repeat it.
import type { AttackName } from "./attacks.ts";
import type { SimulatedDaemonOptions } from "./simulated-daemon.ts";
import { PenaltyScores } from "../../src/protocol/links/penalty-scores.ts";
import { BaseNode } from "../../src/protocol/base/node.ts";
import { Peers } from "../../src/protocol/base/peers.ts";
import { Primes } from "../../src/protocol/base/primes.ts";
import { Claims } from "../../src/protocol/claims.ts";
import { Knowledge } from "../../src/search/knowledge/knowledge.ts";
import { Finders } from "../../src/search/shared/finders.ts";
import { Leases } from "../../src/search/shared/leases.ts";
import { ProofFetcher } from "../../src/search/shared/proof-fetcher.ts";

/** Removes the fault again. */
type Uproot = () => void;

interface Plant {
	readonly plant?: () => Uproot;
	/** Options of each node. */
	readonly daemonOptions?: Partial<SimulatedDaemonOptions>;
	/** The attack that finds the fault, if random failures do not. */
	readonly attack?: AttackName;
}

const PLANTS = {
	/** A forwarded message may be forwarded once too often. */
	ttl: {
		plant: () =>
			replace(
				BaseNode.prototype,
				"handle",
				(handle) =>
					function (this: BaseNode, ...given) {
						return handle.apply(this, given).map((output) => {
							if (output.type !== "send" || output.message.msg_originator === output.message.msg_forwarder) return output;
							return { ...output, message: { ...output.message, ttl: output.message.ttl + 1 } };
						});
					},
			),
	},
	/** The forwarder of a PRIME is credited instead of its originator. */
	credit: {
		plant: () =>
			replace(
				Primes.prototype,
				"accept",
				(accept) =>
					function (this: Primes, now, message) {
						accept.call(this, now, { ...message, msg_originator: message.msg_forwarder });
					},
			),
	},
	/** A node claims each prime that its search proves, even if others had announced it. */
	"finds-of-others": {
		plant: () =>
			replace(
				Claims.prototype,
				"decide",
				(take) =>
					function (this: Claims, ...decided) {
						take.call(this, ...decided);
						return undefined;
					},
			),
	},
	/** A suspended process runs its timers before it reads its sockets. */
	"eviction-before-reading": { daemonOptions: { readsLate: true } },
	/** Time for which the node itself was suspended counts as silence of its peers. */
	"own-deafness": { plant: () => replace(Peers.prototype, "extendDeadline", () => () => {}) },
	/** The forwarder of a false claim is penalized as much as its originator: after the quick check ... */
	"points-for-relays": {
		plant: () =>
			replace(
				PenaltyScores.prototype,
				"add",
				(add) =>
					function (this: PenaltyScores, now, culprit, code) {
						return add.call(this, now, culprit, code === "relayed-false-claim" ? "false-claim" : code);
					},
			),
	},
	/** ... or after a test. */
	"points-after-tests": {
		plant: () =>
			replace(
				Claims.prototype,
				"decide",
				(take) =>
					function (this: Claims, ...decided) {
						const claim = take.call(this, ...decided);
						return claim && { ...claim, first: { ...claim.first, msg_originator: claim.first.msg_forwarder } };
					},
			),
	},
	/** A lease never ends. */
	"endless-leases": { plant: () => replace(Leases.prototype, "expire", () => () => {}) },
	/** Two keys with the same result are enough to reject a third. */
	"votes-that-blame": {
		attack: "two new keys contradict long tests",
		plant: () =>
			replace(
				Knowledge.prototype,
				"add",
				(add) =>
					function (this: Knowledge, key, record) {
						const effect = add.call(this, key, record);
						return effect.agrees.length > 0 && effect.contradicts.length === 1 ? { ...effect, wrongKeys: effect.contradicts } : effect;
					},
			),
	},
	/** A node that has checked a proof does not serve it to others. */
	"proofs-that-stay": {
		attack: "a node leaves with the only copies of its proofs",
		plant: () =>
			replace(
				ProofFetcher.prototype,
				"finish",
				() =>
					function (this: ProofFetcher, exponent) {
						this.abort(exponent);
					},
			),
	},
	/** A key that delivers no results may hold as many blocks as any other. */
	"leases-without-work": {
		attack: "a key leases every block without working, with tests of 15 s",
		plant: () => replace(Leases.prototype, "reserves", () => () => true),
	},
	/** Leases are ignored when a prime is credited ... */
	"finds-for-the-taking": {
		attack: "an attacker next to all nodes claims their finds",
		plant: () => replace(Finders.prototype, "scoreOf", () => () => 0),
	},
	/** ... or the statements of other nodes about them are. */
	"finds-unheard": {
		attack: "several attackers mislead a new node",
		plant: () => replace(Finders.prototype, "addStatement", () => () => {}),
	},
} as const satisfies Readonly<Record<string, Plant>>;

export type PlantName = keyof typeof PLANTS;

// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the names of the object above
export const PLANT_NAMES = Object.keys(PLANTS) as readonly PlantName[];

/** Calls `play` with the fault in place, and removes it afterwards. attack: the one that finds the fault, if random failures do not. */
export function withPlant<Result>(
	name: PlantName | undefined,
	play: (daemonOptions: Partial<SimulatedDaemonOptions>, attack: AttackName | undefined) => Result,
): Result {
	const { plant, daemonOptions = {}, attack }: Plant = name === undefined ? {} : PLANTS[name];
	const uproot = plant?.();
	try {
		return play(daemonOptions, attack);
	} finally {
		uproot?.();
	}
}

function replace<Part extends object, Method extends keyof Part>(
	prototype: Part,
	method: Method,
	make: (original: Part[Method]) => Part[Method],
): Uproot {
	const original = prototype[method];
	prototype[method] = make(original);
	return () => void (prototype[method] = original);
}
