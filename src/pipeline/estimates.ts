// What the pipeline concludes from the devices' speeds: when tests will end, and how deeply to factor before them. A
// time counts only on ready devices, and is infinite if it depends on one that is not.
import { sum } from "../common/sum.ts";
import type { FactoringDepth } from "../engine/engine.ts";
import { isInRange, type TrackedDevice } from "./device.ts";
import type { TrackedTest } from "./tracked-test.ts";

/**
 * The depth of the factor search that runs while a test waits for a busy device: a factor is valued at this many tests
 * instead of one. The search takes about 4 % of that time, which is less than half a test.
 */
export const DEEP_FACTORING_TESTS = 10;
/** Until it is measured, a graphics card is assumed to be this many times as fast as a core. */
export const TYPICAL_CARD_SPEEDUP = 30;

export interface Capacity {
	readonly devices: readonly TrackedDevice[];
	readonly tests: readonly TrackedTest[];
	readonly workers: number;
	/** The duration of a test on the processor. */
	readonly processorSeconds: (exponent: number) => number;
}

/** An amount of work, as a multiple of its exponent's test. */
export interface Work {
	readonly exponent: number;
	readonly tests: number;
}

/**
 * How deeply to factor before a test on one of these devices. `isAwaited`: an idle device waits for the search. Without
 * a ready device the others count, because a search of the processor's depth would keep them waiting on their return.
 */
export function factoringDepth(
	exponent: number,
	devices: readonly TrackedDevice[],
	isAwaited: boolean,
): FactoringDepth {
	const ready = devices.filter(isReady);
	const seconds = Math.min(
		...(ready.length > 0 ? ready : devices).map(({ device }) => device.secondsPerTest(exponent)),
	);
	return { testSeconds: (isAwaited ? 1 : DEEP_FACTORING_TESTS) * seconds, isTrialOnly: false };
}

/** Estimates when a test will end: in its place, or else on the device that can finish it first. */
export function secondsToGo(test: TrackedTest, { devices, tests, workers, processorSeconds }: Capacity): number {
	const restOn = ({ device }: TrackedDevice, { steps }: TrackedTest): number =>
		(1 - steps.done) * device.secondsPerTest(steps.exponent);
	const { place, steps } = test;
	if (typeof place === "object" && isReady(place)) return restOn(place, test);

	const onDevices = devices
		.filter((device) => isReady(device) && test.suits(device))
		.map((device) => sum([test, ...tests.filter((other) => other.place === device)].map((t) => restOn(device, t))));
	const isForProcessor = place === "processor" || (onDevices.length === 0 && workers > 0 && steps.saves !== "program");
	return Math.min(...onDevices, isForProcessor ? (1 - steps.done) * processorSeconds(steps.exponent) : Infinity);
}

/**
 * Estimates when all of `work`, which includes the pipeline's tests, will be done. The devices do nearly all that they
 * can, and in the end take over the processor's tests.
 */
export function secondsForAll(work: readonly Work[], capacity: Capacity): number {
	const { devices, workers, processorSeconds } = capacity;
	let longest = Math.max(0, ...capacity.tests.map((test) => secondsToGo(test, capacity)));
	let onDevices = 0;
	let onProcessor = 0;

	for (const { exponent, tests } of work) {
		const suitable = devices.filter(({ device }) => isInRange(device, exponent));
		const seconds = suitable.filter(isReady).map(({ device }) => device.secondsPerTest(exponent));
		if (seconds.length === 0 && suitable.length > 0 && workers === 0) return Infinity;

		if (seconds.length > 0) onDevices += tests / sum(seconds.map((each) => 1 / each));
		else onProcessor += tests * processorSeconds(exponent);
		longest = Math.max(longest, tests * (seconds.length > 0 ? Math.min(...seconds) : processorSeconds(exponent)));
	}

	return Math.max(longest, onDevices, onProcessor / Math.max(1, workers));
}

function isReady({ state }: TrackedDevice): boolean {
	return state === "ready";
}
