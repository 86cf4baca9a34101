// The queue of kernels, with a simulated card and a simulated host.
import { expect, it } from "vitest";
import { KernelQueue } from "../../../src/engine/gpu/kernel-queue.ts";

/** What a call of the driver costs the host. */
const CALL_MS = 0.003;

/** Runs `steps` steps of `stepMs` each, and waits for the card after each, as a test does. */
function simulate({ sleepMs = 0, kernelMs = 0, stepMs = 0, steps = 0 }) {
	let [time, slept, cardEnd, mostQueued] = [0, 0, 0, 0];
	const mark = () => {
		const end = cardEnd;
		return () => (time += CALL_MS) >= end;
	};
	const sleep = (ms: number) => {
		time += Math.max(ms, sleepMs);
		slept += Math.max(ms, sleepMs);
	};
	const queue = new KernelQueue(mark, { now: () => time, sleep });

	const [started, kernels] = [time, Math.round(stepMs / kernelMs)];
	for (let step = 0; step < steps; step++) {
		for (let kernel = 0; kernel < kernels; kernel++) {
			time += CALL_MS;
			cardEnd = Math.max(cardEnd, time) + kernelMs;
			mostQueued = Math.max(mostQueued, (cardEnd - time) / kernelMs);
			queue.add();
		}
		queue.finish();
		expect(time).toBeGreaterThanOrEqual(cardEnd);
	}
	return { cardBusy: (steps * kernels * kernelMs) / (time - started), hostBusy: 1 - slept / time, mostQueued };
}

const CASES = [0.01, 0.065, 0.2, 0.5, 2].flatMap((kernelMs) => [
	{ kernelMs, stepMs: 60, steps: 200 },
	{ kernelMs, stepMs: 10_000, steps: 1 },
]);

it.each(CASES)("with Windows's sleeps, kernels of $kernelMs ms in steps of $stepMs ms keep the card busy", (work) => {
	const { cardBusy, hostBusy } = simulate({ sleepMs: 15.6, ...work });

	expect(cardBusy).toBeGreaterThan(0.97);
	expect(hostBusy).toBeLessThan(0.35 + CALL_MS / work.kernelMs);
});

it.each(CASES)(
	"with Linux's sleeps, kernels of $kernelMs ms in steps of $stepMs ms need only a short queue",
	(work) => {
		const { cardBusy, hostBusy, mostQueued } = simulate({ sleepMs: 0.1, ...work });

		expect(cardBusy).toBeGreaterThan(0.99);
		expect(hostBusy).toBeLessThan(0.05 + CALL_MS / work.kernelMs);
		expect(mostQueued).toBeLessThanOrEqual(400);
	},
);
