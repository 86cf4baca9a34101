// The pipeline on fake devices that fail, hang, vanish and return, beside a disk that fills. simulation/hunting shows
// that cards stay busy in a search.
import { setImmediate as settle } from "node:timers/promises";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { SeededRandom } from "../../src/simulation/random.ts";
import { SEED } from "../helpers/seed.ts";
import { FakeMachine, type Hardware, type Health, type Request, STEP_MS } from "./fake-machine.ts";

const RUNS = 60;
const EVENTS_PER_RUN = 60;
const HEALTHS: readonly Health[] = ["healthy", "healthy", "dead", "hanging", "flaky"];
const [SMALL, LARGE] = [30e6, 160e6];

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "performance"] }));
afterEach(() => void vi.useRealTimers());

/** This is many times faster than vitest's asynchronous methods, which really wait after each timer. */
async function pass(steps: number): Promise<void> {
	const end = { isReached: false };
	setTimeout(() => (end.isReached = true), steps * STEP_MS);

	await settle();
	while (!end.isReached) {
		vi.advanceTimersToNextTimer();
		await settle();
	}
}

const card = (health: Health = "healthy"): Hardware => ({ kind: "card", maxExponent: 400e6, stepsPerTest: 20, health });
const openRequests = ({ requests }: FakeMachine): Request[] =>
	[...requests.values()].filter(({ hasEnded, abort }) => !hasEnded && !abort.signal.aborted);
const isUrgent = ({ saves }: FakeMachine, { exponent, isConfirmation }: Request): boolean =>
	isConfirmation || saves.get(exponent)?.done === 1;

/** The devices in these states that can run the test. */
function devicesFor(machine: FakeMachine, request: Request, ...states: string[]): Hardware[] {
	const reports = machine.engine.pipeline.devices();
	return machine.devices.filter((device, i) => states.includes(reports[i]!.state) && machine.suits(device, request));
}

/** Describes each invariant that does not hold now. */
function violationsIn(machine: FakeMachine, workers: number): string[] {
	const { pipeline } = machine.engine;
	const reports = pipeline.devices();
	const idle = machine.devices.filter((_, i) => reports[i]!.testing === null);
	const onProcessor = [...machine.running.values()].filter(({ on }) => on === machine.processor).length;
	const open = openRequests(machine);
	const total = pipeline.secondsForAll(
		open.map(({ exponent, report }) => ({ exponent, tests: 1 - (report?.done ?? 0) })),
	);

	return open.flatMap((request) => {
		const { exponent, report } = request;
		const isOnDevice = reports.some(({ testing }) => testing === exponent);
		const isHeld =
			machine.waitingForDisk.has(exponent) ||
			pipeline.dispatcher.warnings().some((warning) => warning.startsWith(`M${exponent} is on hold`));
		const couldRun = report?.step === "waiting" && !isOnDevice && !isHeld && !machine.factoring.has(exponent);
		const ready = devicesFor(machine, request, "ready");
		const isStranded = devicesFor(machine, request, "ready", "starting").length === 0;
		const hasFreeWorker = onProcessor < Math.max(workers, Number(isUrgent(machine, request)));
		const isForProcessor = hasFreeWorker && machine.suits(machine.processor, request);
		// The processor's place is taken as soon as a test must stop factoring for it.
		const isProcessorPromised =
			pipeline.dispatcher.tests.filter(({ place }) => place === "processor").length > onProcessor;

		const rules = {
			"waits beside an idle, ready device": couldRun && ready.some((device) => idle.includes(device)),
			"waits for failing devices beside a free worker":
				couldRun && isStranded && isForProcessor && !isProcessorPromised,
			"holds a device while it waits for the disk": isOnDevice && machine.waitingForDisk.has(exponent),
			"ends after all tests": (report?.secondsToGo ?? 0) > total,
			"is estimated on a device that is not ready":
				couldRun && ready.length === 0 && workers === 0 && report.secondsToGo > 0 && !isUrgent(machine, request),
		};
		return Object.entries(rules).flatMap(([rule, isBroken]) => (isBroken ? `M${exponent} ${rule}` : []));
	});
}

function randomMachine(random: SeededRandom): FakeMachine {
	const cards = Array.from({ length: random.integer(1, 3) }, (_, number) => ({
		...card(random.pick(HEALTHS)),
		maxExponent: number > 0 && random.happens(0.5) ? 39e6 : 400e6,
		stepsPerTest: random.integer(5, 40),
	}));
	return new FakeMachine([...cards, ...(random.happens(0.3) ? [{ ...card(), kind: "program" } as const] : [])]);
}

function causeEvent(machine: FakeMachine, random: SeededRandom): void {
	const requests = [...machine.requests.values()];
	const [open, chance] = [openRequests(machine), random.next()];

	if (chance < 0.3 && open.length < 8) {
		const isConfirmation = random.happens(0.1);
		const done = isConfirmation ? 0 : random.pick([0, 0, 0, random.next(), 1]);
		machine.request(random.pick([SMALL, LARGE]) + requests.length, { isConfirmation, done });
	} else if (chance < 0.6) {
		random.pick(machine.devices).health = random.pick(HEALTHS);
	} else if (chance < 0.7) {
		machine.room = random.pick([0, 1, 2, Infinity]);
	} else if (chance < 0.85 && open.length > 0) {
		const { abort, exponent, isConfirmation } = random.pick(open);
		abort.abort();
		if (random.happens(0.7)) machine.request(exponent, { isConfirmation });
	} else if (chance < 0.9) {
		machine.engine.pipeline.dispatcher.resume();
	}
}

it("keeps its invariants whatever fails, and ends every test once a device for it stays healthy", async () => {
	for (let seed = SEED; seed < SEED + RUNS; seed++) {
		const random = new SeededRandom(seed);
		const machine = randomMachine(random);
		const workers = random.integer(0, 2);
		await machine.start(workers);
		machine.onDisplaced = (exponent) => {
			const hasCard = devicesFor(machine, machine.requests.get(exponent)!, "ready").length > 0;
			const makesRoom = openRequests(machine).some((other) => other.exponent !== exponent && isUrgent(machine, other));
			if (!hasCard && !makesRoom) machine.faults.push(`M${exponent} is displaced for a failing device`);
			if (machine.saves.get(exponent)?.done === 1 && !machine.requests.get(exponent)!.isConfirmation) {
				machine.faults.push(`M${exponent} loses the work on its proof`);
			}
		};

		for (let event = 0; event < EVENTS_PER_RUN; event++) {
			causeEvent(machine, random);
			await pass(random.pick([0, 0.2, 1, 3, 15]));
			machine.faults.push(...violationsIn(machine, workers));
		}

		// The program alone can finish its own tests. Beside it, either the first card or the processor is enough.
		machine.room = Infinity;
		for (const [index, device] of machine.devices.entries()) {
			if (device.kind === "program" || (index === 0 && workers === 0)) device.health = "healthy";
		}
		for (let hour = 0; hour < 24 && openRequests(machine).length > 0; hour += 0.1) await pass(36);

		expect([...machine.faults, ...openRequests(machine)], `seed ${seed}`).toEqual([]);
		vi.clearAllTimers();
	}
});

/** The exponents on the first card and on the processor. */
function placesIn({ running, devices, processor }: FakeMachine): (number | undefined)[] {
	return [devices[0], processor].map((place) => [...running].find(([, { on }]) => on === place)?.[0]);
}

it.each([
	[0.9, 0.01, 0],
	[0.9, 0, 0.01],
	[0.01, 0.9, 0],
	[0.01, 0, 0.9],
	[0, 0.9, 0.01],
	[0, 0.01, 0.9],
])("the card continues the furthest test, if they come with the shares %d, %d, %d", async (...shares) => {
	const machine = new FakeMachine([{ ...card(), stepsPerTest: 1_000 }]);
	await machine.start(1);
	for (const [index, done] of shares.entries()) {
		machine.request(LARGE + index, { done });
		await pass(4);
	}

	expect(placesIn(machine)).toEqual([LARGE + shares.indexOf(0.9), expect.any(Number)]);
});

it("the card takes over the processor's test only when no other is left", async () => {
	const machine = new FakeMachine([card()]);
	await machine.start(1);
	for (const index of [0, 1, 2]) machine.request(LARGE + index);

	const seen = new Set<string>();
	for (let step = 0; step < 100; step++) {
		await pass(1);
		if (placesIn(machine)[0] !== undefined) {
			seen.add(String(placesIn(machine).map((exponent = NaN) => exponent - LARGE)));
		}
	}

	expect([...seen]).toEqual(["0,2", "1,2", "2,NaN"]);
});

it("a confirmation goes before the processor's test while the card is dead, and then back to the card", async () => {
	const machine = new FakeMachine([card("dead")]);
	await machine.start(1);
	machine.request(LARGE, { done: 0.1 });
	await pass(2);
	machine.request(LARGE + 1, { isConfirmation: true });
	await pass(3);
	expect(placesIn(machine)).toEqual([undefined, LARGE + 1]);

	machine.devices[0]!.health = "healthy";
	expect(machine.engine.pipeline.dispatcher.resume()).toEqual(["card 0 (Fake) at 0000:01:00.0"]);
	await pass(6);
	expect(placesIn(machine)[0]).toBe(LARGE + 1);
	expect(machine.engine.pipeline.dispatcher.warnings()).toEqual([]);
});

it("without the card, the processor finishes the furthest tests before it begins one", async () => {
	const machine = new FakeMachine([card("dead")]);
	await machine.start(1);
	for (const [index, done] of [0.9, 0, 0.5, 0.8].entries()) machine.request(LARGE + index, { done });

	const order = new Set<number | undefined>();
	for (let step = 0; step < 200; step++) {
		await pass(1);
		order.add(placesIn(machine)[1]);
	}

	expect([...order]).toEqual([0, 3, 2, 1].map((index) => LARGE + index));
});

it("shows a card from the start, and tries it only for work in its range", async () => {
	const machine = new FakeMachine([card(), { ...card(), maxExponent: 39e6 }]);
	await machine.start(0);
	const { devices } = machine.engine.pipeline;
	const unused = { state: "starting", ms_per_iteration: null, testing: null, factoring: [] };
	expect(devices()).toMatchObject([unused, unused]);

	machine.request(LARGE, { done: 0.1 });
	await pass(2);
	machine.request(LARGE + 1);
	await pass(1);
	expect(devices()).toMatchObject([
		{ state: "ready", ms_per_iteration: 1, testing: LARGE, factoring: [LARGE + 1] },
		unused,
	]);
});
