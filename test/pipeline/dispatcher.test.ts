// How tests move between a built-in card and the processor. simulation/hunting shows that the cards stay busy.
import { setImmediate as settle } from "node:timers/promises";
import { expect, it } from "vitest";
import { GpuError, type TestResult } from "../../src/engine/engine.ts";
import { Dispatcher, type Worker } from "../../src/pipeline/dispatcher.ts";

/** A dispatcher with one card, whose tests run until they are ended or aborted. */
function start(workers: number) {
	const card: Worker = { name: "card", isBuiltIn: true, secondsPerTest: () => 1 };
	const dispatcher = new Dispatcher({ cards: [card], workers, emit: () => {}, now: () => 0, after: () => {} });
	const running = new Map<string, PromiseWithResolvers<void> & { exponent: number }>();

	async function add(exponent: number, done = 0): Promise<void> {
		const result: TestResult = { exponent, prime: false, factor: "", seconds: 0 };
		const runOn = async (place: string, until: AbortSignal): Promise<TestResult> => {
			until.throwIfAborted();
			const run = { ...Promise.withResolvers<void>(), exponent };
			running.set(place, run);
			until.addEventListener("abort", () => run.reject(until.reason));
			await run.promise.finally(() => running.delete(place));
			return result;
		};

		void dispatcher.test({
			exponent,
			signal: new AbortController().signal,
			state: done > 0 ? "saved" : "new",
			done,
			suits: () => true,
			factor: () => Promise.resolve(undefined),
			runOn: async (_, until) => void (await runOn("card", until)),
			tryOut: () => Promise.resolve(),
			verify: () => Promise.resolve(result),
			runOnProcessor: (until) => runOn("processor", until),
		});
		await settle();
	}

	async function endOnCard(error?: Error): Promise<void> {
		if (error === undefined) running.get("card")!.resolve();
		else running.get("card")!.reject(error);
		await settle();
	}

	const places = () => [running.get("card")?.exponent, running.get("processor")?.exponent];
	return { dispatcher, add, endOnCard, places };
}

const DONE: Readonly<Record<number, number>> = { 11: 0.9, 13: 0.01, 17: 0 };

it.each([
	[11, 13, 17],
	[11, 17, 13],
	[13, 11, 17],
	[13, 17, 11],
	[17, 11, 13],
	[17, 13, 11],
])("the card continues the furthest test, if they come in the order %d, %d, %d", async (...exponents) => {
	const { add, places } = start(1);
	for (const exponent of exponents) await add(exponent, DONE[exponent]);

	expect(places()).toEqual([11, expect.toBeOneOf([13, 17])]);
});

it("the card takes over the processor's test only when no other is left", async () => {
	const { add, endOnCard, places } = start(1);
	for (const exponent of [11, 13, 17]) await add(exponent);
	expect(places()).toEqual([11, 17]);

	await endOnCard();
	expect(places()).toEqual([13, 17]);
	await endOnCard();
	expect(places()).toEqual([17, undefined]);
});

it("a failing card holds up no worker of the processor, and gets its test back", async () => {
	const { dispatcher, add, endOnCard, places } = start(1);
	await add(11, 0.5);
	expect(dispatcher.warnings()).toEqual([]);

	await endOnCard(new GpuError("it has vanished"));
	expect(places()).toEqual([undefined, 11]);
	expect(dispatcher.warnings()).toEqual([expect.stringMatching(/^card is paused.*vanished/)]);

	dispatcher.resume();
	await settle();
	expect(places()).toEqual([11, undefined]);
	expect(dispatcher.warnings()).toEqual([]);
});
