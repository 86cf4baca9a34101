// Draws the events of a seed, and lets them happen. A machine has one event at a time, and those of
// different machines overlap. The seed fixes the events and their order on each machine, however
// slow the computer is. It does not fix the timing of the programs.
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../src/simulation/random.ts";
import * as machineEvents from "./machine-events.ts";
import type { Machine, Role } from "./machine.ts";
import * as ownerEvents from "./owner-events.ts";
import type { Mode, Site } from "./site.ts";

interface Kind {
	readonly happen: (context: machineEvents.Context) => Promise<void>;
	/** How often it is drawn, compared with the others. */
	readonly weight: number;
	/** To whom and where it can happen. Default: to all, everywhere. */
	readonly roles?: readonly Role[];
	readonly modes?: readonly Mode[];
	/** No other node has an event meanwhile, because this one changes them or relies on them. */
	readonly needsAllNodes?: true;
}

const NODES: readonly Role[] = ["searcher", "relay"];
const CLUBS: readonly Mode[] = ["club", "long", "one-name", "star"];

const KINDS = {
	kill: { happen: machineEvents.kill, weight: 5 },
	restart: { happen: machineEvents.restart, weight: 3 },
	suspend: { happen: machineEvents.suspend, weight: 4 },
	clock: { happen: machineEvents.setClock, weight: 2 },
	rename: { happen: machineEvents.rename, weight: 1 },
	recreate: { happen: machineEvents.recreate, weight: 2 },
	partition: { happen: machineEvents.partition, weight: 4, roles: NODES },
	"one-way-loss": { happen: machineEvents.oneWayLoss, weight: 2, roles: NODES },
	"lossy-link": { happen: machineEvents.lossyLink, weight: 2, roles: NODES },
	"slow-link": { happen: machineEvents.slowLink, weight: 2, roles: NODES, modes: CLUBS },
	"new-addresses": {
		happen: machineEvents.newAddresses,
		weight: 1,
		roles: ["relay"],
		// The members of a star know no address but the one in their invitation.
		modes: CLUBS.filter((mode) => mode !== "star"),
		needsAllNodes: true,
	},
	"full-disk": { happen: machineEvents.fullDisk, weight: 4 },
	"absent-disk": { happen: machineEvents.absentDisk, weight: 4 },
	restore: { happen: machineEvents.restore, weight: 1, roles: NODES, needsAllNodes: true },
	logout: { happen: machineEvents.logout, weight: 1 },
	"held-terminal": { happen: machineEvents.heldTerminal, weight: 1 },
	"broken-pipe": { happen: machineEvents.brokenPipe, weight: 1 },
	pause: { happen: ownerEvents.pause, weight: 2 },
	"off-hours": { happen: ownerEvents.offHours, weight: 2, roles: ["searcher"], modes: CLUBS, needsAllNodes: true },
	leave: { happen: ownerEvents.leave, weight: 1, roles: NODES, needsAllNodes: true },
	"leave-unstored": { happen: ownerEvents.leaveUnstored, weight: 1, roles: ["searcher"], needsAllNodes: true },
	drop: { happen: ownerEvents.drop, weight: 4, roles: ["searcher"], modes: ["long"] },
	"take-over": { happen: ownerEvents.takeOver, weight: 3, roles: ["searcher"], modes: ["long"], needsAllNodes: true },
} satisfies Record<string, Kind>;

export type EventName = keyof typeof KINDS;
export const EVENT_NAMES = Object.keys(KINDS) as EventName[];

const MAX_GAP_MS = 3_000;

export interface PlannedEvent {
	readonly name: EventName;
	readonly machine: Machine;
	readonly seed: number;
}

/** `wanted` is a number of events to draw, or their names, each with an optional machine: "kill@Bob". */
export function planEvents(site: Site, seed: number, wanted: number | readonly string[]): PlannedEvent[] {
	const random = new SeededRandom(seed);
	const pool = Object.entries<Kind>(KINDS)
		.filter(([, { modes }]) => modes?.includes(site.mode) ?? true)
		.flatMap(([name, { weight }]) => Array.from({ length: weight }, () => name));
	const texts = typeof wanted === "number" ? Array.from({ length: wanted }, () => random.pick(pool)) : wanted;
	return texts.map((text) => {
		const [name, machineName] = text.split("@") as [EventName, string?];
		if (!pool.includes(name)) throw new Error(`the mode ${site.mode} has no event ${name}`);

		const { roles }: Kind = KINDS[name];
		const possible = site.machines.filter(({ role }) => roles?.includes(role) ?? true);
		const machine = possible.find((each) => each.name === machineName) ?? random.pick(possible);
		return { name, machine, seed: random.integer(0, 2 ** 31) };
	});
}

/** No event begins after a fault, since it would mostly show the consequences. */
export async function liveThrough(site: Site, events: readonly PlannedEvent[]): Promise<void> {
	const latest = new Map(site.machines.map((machine) => [machine, Promise.resolve()]));
	for (const { name, machine, seed } of events) {
		const { happen, needsAllNodes }: Kind = KINDS[name];
		const involved = needsAllNodes ? site.nodes : [machine];
		const run = async (): Promise<void> => {
			await Promise.all(involved.map((each) => latest.get(each)!));
			const random = new SeededRandom(seed);
			await sleep(random.between(0, MAX_GAP_MS));
			if (site.faults.length > 0) return;

			site.note(`${name}@${machine.name}`);
			for (const each of involved) each.history.add(name);
			await happen({ site, machine, random }).catch((error: Error) => site.fault(`${name}: ${error.stack}`));
			site.note(`  end of ${name}@${machine.name}`);
		};
		const ended = run();
		for (const each of involved) latest.set(each, ended);
	}

	await Promise.all(latest.values());
}
