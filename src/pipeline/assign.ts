// Decides which test runs where. assign() changes nothing: it returns moves, which the dispatcher performs.
//
// A ready device is never idle beside a test that it could run, and a built-in card runs the test with the highest
// priority. The processor's workers get the tests that the devices do not need. Only a ready device displaces a test.
import type { TrackedDevice } from "./device.ts";
import { type Place, PRIORITY, type TrackedTest } from "./tracked-test.ts";

/** How many tests to hold per device: one running, and the next being factored. */
export const TESTS_PER_DEVICE = 2;
/** Factoring is late once it has taken this fraction of the time that the device needs for a test. */
const LATE_SHARE = 0.8;
/** Only tests this long can show that the CPU is too slow for the devices. Shorter ones wait for process startup. */
export const MIN_JUDGED_SECONDS = 600;

export type Move =
	| { readonly type: "start"; readonly test: TrackedTest; readonly place: Place }
	/** The test must save and leave its place. */
	| { readonly type: "stop"; readonly test: TrackedTest }
	| { readonly type: "try"; readonly device: TrackedDevice };

interface Circumstances {
	readonly now: number;
	/** The number of the processor's workers, and of its tests that no device supports. */
	readonly workers: number;
	readonly otherTests: number;
}

/** The decisions so far. */
interface Plan extends Circumstances {
	readonly moves: Move[];
	readonly devices: readonly TrackedDevice[];
	/** The tests without a place for which none is planned either, oldest first. */
	readonly queue: Set<TrackedTest>;
	/** The tests with a place, apart from those that leave it to a certain other test or device. */
	readonly placed: Set<TrackedTest>;
	readonly busy: Set<Place | undefined>;
}

/** `tests` are ordered from the oldest. */
export function assign(
	tests: readonly TrackedTest[],
	devices: readonly TrackedDevice[],
	circumstances: Circumstances,
): Move[] {
	const plan: Plan = {
		...circumstances,
		moves: [],
		// The device with the smallest range has the least choice, so it chooses first.
		devices: devices.toSorted((a, b) => a.device.exponents.max - b.device.exponents.max),
		queue: new Set(tests.filter(({ state }) => state === "factoring" || state === "waiting")),
		placed: new Set(tests.filter(({ place }) => place !== undefined)),
		busy: new Set(tests.map(({ place }) => place)),
	};

	for (const device of plan.devices) {
		if (device.state !== "ready") prepareTrial(plan, device);
		else if (!plan.busy.has(device)) startNextOn(plan, device);
	}

	makeRoomOnCards(plan);
	takeFromProcessor(plan);
	keepForDevices(plan);
	fillProcessor(plan, tests.filter(({ place }) => place === "processor").length);
	return plan.moves;
}

/** Whether the test is still factoring when the device, after a whole test, would need it. */
export function isLate({ state, steps, since }: TrackedTest, { device }: TrackedDevice, now: number): boolean {
	const testSeconds = Math.max(MIN_JUDGED_SECONDS, device.secondsPerTest(steps.exponent));
	return state === "factoring" && now - since > 1_000 * LATE_SHARE * testSeconds;
}

function prepareTrial(plan: Plan, device: TrackedDevice): void {
	const occupant = [...plan.placed].find(({ place }) => place === device);
	if (occupant !== undefined) vacate(plan, [occupant]);
	else if (device.trial === "due") plan.moves.push({ type: "try", device });
}

function startNextOn(plan: Plan, device: TrackedDevice): void {
	const queued = queuedFor(plan, device);
	const test =
		queued.find(({ state }) => state === "waiting") ??
		queued.find((each) => each.isFactoringDeeply || isLate(each, device, plan.now));
	if (test === undefined) return;

	plan.moves.push({ type: "start", test, place: device });
	plan.queue.delete(test);
	plan.busy.add(device);
}

/** Takes a test off a built-in card for one that goes before it. */
function makeRoomOnCards(plan: Plan): void {
	for (const test of [...plan.queue].toSorted(byPriority)) {
		const cards = new Set<Place | undefined>(cardsFor(plan, test));
		const behind = [...plan.placed].filter((other) => cards.has(other.place) && byPriority(test, other) < 0);
		if (vacate(plan, behind.toSorted(byPriority).toReversed())) plan.queue.delete(test);
	}
}

/**
 * Takes a test off the processor for a built-in card that would idle, and a prime's confirmation for any. A finishing
 * test stays, because the work on its proof would be lost.
 */
function takeFromProcessor(plan: Plan): void {
	const movable = (): TrackedTest[] =>
		[...plan.placed].filter(({ place, priority }) => place === "processor" && priority < PRIORITY.finishing);

	for (const card of plan.devices) {
		const isIdle = !plan.busy.has(card) && queuedFor(plan, card).length === 0;
		const wanted = movable().filter(
			(test) => cardsFor(plan, test).includes(card) && (isIdle || test.priority === PRIORITY.confirmation),
		);
		vacate(plan, wanted.toSorted(byPriority));
	}
}

/** Keeps from the processor the tests that devices will need: the first for those without one, and each one's next. */
function keepForDevices(plan: Plan): void {
	const usable = plan.devices.filter(({ state }) => state !== "failing");
	const keep = (test: TrackedTest | undefined): unknown => test && plan.queue.delete(test);

	for (const device of usable) {
		if (!plan.busy.has(device)) keep(queuedFor(plan, device)[0]);
	}

	for (const device of usable) {
		const queued = queuedFor(plan, device);
		keep(queued.find(({ priority }) => priority === PRIORITY.new) ?? queued[0]);
		queued.filter(({ priority }) => priority === PRIORITY.confirmation).forEach(keep);
	}
}

/**
 * A confirmation or a finishing test goes first, and needs no worker. Then come the furthest tests that no device will
 * take. Of the others, the processor continues the least advanced before it begins the newest.
 */
function fillProcessor(plan: Plan, testCount: number): void {
	// A program's trouble with the disk may not be the engine's.
	const spare = [...plan.queue].filter(({ steps, hold }) => steps.saves !== "program" && hold?.wait === undefined);
	const ranked = spare.toSorted(byPriority);
	const hasDevice = (test: TrackedTest): boolean =>
		plan.devices.some((device) => device.state !== "failing" && test.suits(device));
	const first = ranked.filter((test) => isUrgent(test) || !hasDevice(test));
	const others = [PRIORITY.begun, PRIORITY.new].flatMap((priority) =>
		ranked.filter((test) => test.priority === priority && hasDevice(test)).toReversed(),
	);

	let count = testCount + plan.otherTests;
	for (const test of [...first, ...others]) {
		if (count < Math.max(plan.workers, Number(isUrgent(test)))) {
			plan.moves.push({ type: "start", test, place: "processor" });
			count++;
		} else if (isUrgent(test)) {
			const behind = [...plan.placed].filter((other) => other.place === "processor" && !isUrgent(other));
			vacate(plan, behind.toSorted(byPriority).toReversed());
		}
	}
}

/** Stops the first of these tests, unless one is leaving already. Returns false if there is none. */
function vacate(plan: Plan, candidates: readonly TrackedTest[]): boolean {
	const test = candidates.find(({ state }) => state === "saving") ?? candidates[0];
	if (test === undefined) return false;

	if (test.state === "running") plan.moves.push({ type: "stop", test });
	plan.placed.delete(test);
	return true;
}

function queuedFor({ queue, now }: Plan, device: TrackedDevice): TrackedTest[] {
	return [...queue].filter((test) => test.hold === undefined && test.canRunOn(device, now)).toSorted(byPriority);
}

/** The ready built-in cards that could run the test. */
function cardsFor({ devices, now }: Plan, test: TrackedTest): TrackedDevice[] {
	const cards = devices.filter(({ state, device }) => state === "ready" && device.isBuiltIn);
	return cards.filter((card) => test.hold === undefined && test.canRunOn(card, now));
}

function isUrgent({ priority }: TrackedTest): boolean {
	return priority >= PRIORITY.confirmation;
}

/** Sorts by priority, and then the furthest test first. */
function byPriority(a: TrackedTest, b: TrackedTest): number {
	return b.priority - a.priority || b.steps.done - a.steps.done;
}
