// Volunteers search together for months, with machines that are off at night, go on holiday, or
// quit. runScenario() measures how much of their processor time ends in a first result, and how
// often the proofs are checked. The same seed always gives the same figures.
import { DAY_MS } from "../../../src/search/limits.ts";
import { Clock } from "../../../src/simulation/clock.ts";
import { SeededRandom } from "../../../src/simulation/random.ts";
import { SignatureCache } from "../simulated-crypto.ts";
import { Machine, type MachineOptions, type World } from "./machine.ts";

export const HOUR_MS = 3_600_000;

export class Volunteers implements World {
	readonly clock = new Clock();
	readonly random: SeededRandom;
	readonly signatureCache = new SignatureCache();
	readonly machines: Machine[] = [];

	constructor(seed: number) {
		this.random = new SeededRandom(seed);
	}

	add(options: MachineOptions): Machine {
		const machine = new Machine(this, options);
		this.machines.push(machine);
		return machine;
	}

	run(forMs: number): void {
		this.clock.runUntil(this.clock.now + forMs);
	}
}

/** The hours of a day from which and until which a machine is on; null if it stays off. */
type Habit = (day: number) => readonly [number, number] | null;

interface Scenario {
	readonly description: string;
	/** The habit of the machine in this seat; null if it is always on. */
	readonly habitOf: (seat: number, random: SeededRandom) => Habit | null;
	/**
	 * Whether the first volunteer in this seat quits at some time. A newcomer then takes the seat.
	 */
	readonly quits?: (seat: number) => boolean;
	/** Whether machines are suspended, so that their clocks stand still. */
	readonly suspends?: true;
}

function office(random: SeededRandom): Habit {
	return (day) => (day % 7 >= 5 ? null : [8 + random.between(0, 0.25), 18 + random.between(0, 0.25)]);
}

/** Eight hours a day at a time of its own, and a holiday of two weeks. */
function home(random: SeededRandom): Habit {
	const usual = random.between(0, 24);
	const holiday = random.integer(20, 350);
	return (day) => {
		const from = usual + random.between(0, 2);
		return day % 365 >= holiday && day % 365 < holiday + 14 ? null : [from, from + 8];
	};
}

const homesAndServer: Scenario["habitOf"] = (seat, random) => (seat === 0 ? null : home(random));

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
	servers: { description: "always on", habitOf: () => null },
	lab: { description: "10 hours on weekdays", habitOf: (_seat, random) => office(random) },
	mixed: { description: "homes, 8 hours a day, and one server", habitOf: homesAndServer },
	quitting: { description: "the same, and a third quits", habitOf: homesAndServer, quits: (seat) => seat % 3 === 1 },
	homes: { description: "homes only", habitOf: (_seat, random) => home(random) },
	suspended: { description: "homes that suspend, and one server", habitOf: homesAndServer, suspends: true },
};

export interface Size {
	readonly seed: number;
	readonly days: number;
	readonly nodes: number;
	readonly workers: number;
	/** A test takes from this time to twice as long, depending on the machine. */
	readonly testDays: number;
	readonly from: number;
	readonly to: number;
}

export interface Figures {
	// Shares of the processor time of all tests.
	/**
	 * First results, and the most advanced copy of each test that is still being worked on at the
	 * end.
	 */
	readonly useful: number;
	/** The unfinished tests of volunteers who have quit. */
	readonly quit: number;
	readonly results: number;
	/**
	 * The share of the proofs that were checked, of those that are at least a week old, and how often
	 * on average.
	 */
	readonly proofsChecked: number;
	readonly checksPerProof: number;
}

export function runScenario(scenario: Scenario, size: Size): Figures {
	const { seed, days, nodes, workers, testDays, from, to } = size;
	const world = new Volunteers(seed);
	const { clock } = world;
	// The habits have a generator of their own, so that they are the same for every version of the
	// program.
	const habits = new SeededRandom(seed * 7_919);
	/** What each machine was testing when it was last switched off. */
	const interrupted = new Map<Machine, readonly number[]>();
	const quitters = new Set<Machine>();

	function takeSeat(seat: number, firstDay: number): void {
		const random = new SeededRandom(habits.integer(1, 1e9));
		const machine = world.add({ from, to, workers, testMs: testDays * DAY_MS * random.between(1, 2) });
		const habit = scenario.habitOf(seat, random);
		if (habit === null) return clock.at(random.between(0, HOUR_MS / 4), () => machine.start());

		const endDay =
			firstDay === 0 && scenario.quits?.(seat) === true ? Math.round(days * random.between(0.1, 0.75)) : days;
		let stoppedAt = 0;
		for (let day = firstDay; day < endDay; day++) {
			const hours = habit(day);
			if (hours === null) continue;
			clock.at(day * DAY_MS + hours[0] * HOUR_MS, () => {
				if (scenario.suspends && stoppedAt > 0) machine.clockLagMs += clock.now - stoppedAt;
				machine.start();
			});
			clock.at(day * DAY_MS + hours[1] * HOUR_MS, () => {
				stoppedAt = clock.now;
				interrupted.set(machine, [...machine.running.keys()]);
				machine.stop();
			});
		}

		if (endDay === days) return;
		quitters.add(machine);
		takeSeat(seat, endDay);
	}

	for (let seat = 0; seat < nodes; seat++) takeSeat(seat, 0);
	world.run(days * DAY_MS);
	const unfinishedOf = (machine: Machine): readonly number[] =>
		machine.isOn ? [...machine.running.keys()] : (interrupted.get(machine) ?? []);
	return figuresOf(world, unfinishedOf, quitters);
}

function figuresOf(
	{ clock, machines }: World,
	unfinishedOf: (machine: Machine) => readonly number[],
	quitters: ReadonlySet<Machine>,
): Figures {
	const finished = machines
		.flatMap((machine) => machine.tested.map((test) => ({ ...test, machine })))
		.sort((a, b) => b.at - a.at);
	const first = new Map(finished.map((test) => [test.exponent, test]));
	const unfinished = machines.flatMap((machine) => unfinishedOf(machine).map((exponent) => ({ machine, exponent })));
	const shareDone = ({ machine, exponent }: (typeof unfinished)[number]): number =>
		machine.workOn(exponent) / machine.options.testMs;
	const continued = unfinished
		.filter(({ machine }) => !quitters.has(machine))
		.sort((a, b) => shareDone(a) - shareDone(b));
	const useful = new Map([...continued.map((test) => [test.exponent, test] as const), ...first]);

	const all = machines.flatMap((machine) =>
		[...new Set([...machine.work.keys(), ...machine.running.keys()])].map((exponent) => ({ machine, exponent })),
	);
	const msOf = (tests: typeof unfinished): number =>
		tests.reduce((sum, { machine, exponent }) => sum + machine.workOn(exponent), 0);
	const checks = Map.groupBy(
		machines.flatMap(({ checked }) => checked),
		({ exponent }) => exponent,
	);
	const due = [...first.values()].filter(({ at }) => at < clock.now - 7 * DAY_MS);
	return {
		useful: msOf([...useful.values()]) / msOf(all),
		quit: msOf(unfinished.filter(({ machine }) => quitters.has(machine))) / msOf(all),
		results: first.size,
		proofsChecked: due.filter(({ exponent }) => checks.has(exponent)).length / due.length,
		checksPerProof: [...checks.values()].flat().length / checks.size,
	};
}
