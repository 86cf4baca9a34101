// npm run verify -- cards: compares every shape that fits a card with the processor, in both formats, at the shape's
// largest exponent. It prints each one's round-off, and exits with 1 if any fails.
//
//   --gpu 0                  the card
//   --kernel opencl-fixed    only this format
//   --words 36,6656          only these lengths, in units of 1024 words
//   --squarings 1000         further squarings, which only measure the round-off; default: none on PoCL
//   --jobs 4                 processes, since compiling takes most of the time; default: one per core
import { fork } from "node:child_process";
import { once } from "node:events";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { gpuChoice } from "../../../src/common/gpu-choice.ts";
import { cardName, chooseCard } from "../../../src/engine/card-choice.ts";
import { exercise } from "../../../src/engine/gpu/card-squarers.ts";
import { type DeviceInfo, listDevices } from "../../../src/engine/gpu/devices.ts";
import { GpuSquarer } from "../../../src/engine/gpu/gpu-squarer.ts";
import { Device } from "../../../src/engine/gpu/opencl.ts";
import { type Shape, wordsOf } from "../../../src/engine/gpu/shape.ts";
import { fitsDevice, formatsOf, limitOf, SHAPES } from "../../../src/engine/gpu/shapes.ts";
import { CARD_KERNELS, KERNEL_CHOICES, MAX_TRANSFORM_EXPONENT } from "../../../src/engine/limits.ts";
import { BENCH_FLAGS } from "../../../src/engine/measure.ts";
import { ROUND_OFF_LIMIT } from "../../../src/engine/squaring/squarer.ts";
import { oneOf } from "../../../src/options/values.ts";
import { referenceSquarer } from "./reference.ts";

const { values: options } = parseArgs({
	options: {
		gpu: { type: "string", default: "true" },
		kernel: { type: "string", default: "auto" },
		words: { type: "string" },
		squarings: { type: "string" },
		jobs: { type: "string", default: String(availableParallelism()) },
	},
});
const info = findCard();

function findCard(): DeviceInfo {
	try {
		return chooseCard(listDevices(), gpuChoice(options.gpu));
	} catch (error) {
		console.error((error as Error).message);
		return process.exit(2);
	}
}

interface Outcome {
	readonly exponent: number;
	readonly roundOff: number;
	readonly failure?: string | undefined;
}

function check(device: Device, shape: Shape): Outcome {
	const exponent = (Math.min(limitOf(shape, true), MAX_TRANSFORM_EXPONENT) - 1) | 1;
	const reference = referenceSquarer(exponent);
	let squarer: GpuSquarer | undefined;
	try {
		squarer = new GpuSquarer(device, exponent, shape);
		const isRight = exercise(squarer) === exercise(reference);
		const squarings = Number(options.squarings ?? (info.isGpu ? 1_000 : 0));
		if (squarings > 0) squarer.squareMinusTwo(squarings, 0);

		const roundOff = squarer.takeRoundOff();
		if (!isRight) return { exponent, roundOff, failure: "differs from the processor" };

		// A whole test has far more squarings, so these must stay below the stricter limit.
		return { exponent, roundOff, failure: roundOff > ROUND_OFF_LIMIT ? "too much round-off" : undefined };
	} catch (error) {
		return { exponent, roundOff: 0, failure: (error as Error).message };
	} finally {
		squarer?.close();
		reference.close();
	}
}

/** Each shape gets a process of its own, so that a driver's crash fails only that shape. */
async function checkInProcess(shape: Shape): Promise<Outcome> {
	const child = fork(import.meta.filename, process.argv.slice(2), { execArgv: [...BENCH_FLAGS] });
	let outcome: Outcome | undefined;
	child.on("message", (answer: Outcome) => (outcome = answer)).send(shape);

	const [code, signal] = await once(child, "close");
	return outcome ?? { exponent: 0, roundOff: 0, failure: `its process ended with ${signal ?? code}` };
}

async function checkAll(): Promise<void> {
	const formats = formatsOf(info, oneOf(KERNEL_CHOICES)(options.kernel));
	const lengths = options.words?.split(",").map((words) => 1024 * Number(words));
	const waiting = SHAPES.filter((shape) => formats.includes(shape.format) && fitsDevice(shape, info))
		.filter((shape) => lengths?.includes(wordsOf(shape)) ?? true)
		.toSorted((a, b) => wordsOf(a) - wordsOf(b));

	console.log(`${cardName(info)}, driver ${info.driver}\n`);
	console.log("| kernel | words | columns | rows | exponent | round-off | result |\n|---|---|---|---|---|---|---|");
	const results: (Outcome & { shape: Shape })[] = [];
	const work = async (): Promise<void> => {
		for (let shape = waiting.shift(); shape !== undefined; shape = waiting.shift()) {
			const outcome = await checkInProcess(shape);
			results.push({ ...outcome, shape });

			const layout = [CARD_KERNELS[shape.format], `${wordsOf(shape) / 1024}K`, shape.columnRadices, shape.rowRadices];
			const cells = [...layout, outcome.exponent, outcome.roundOff.toFixed(3), outcome.failure ?? "ok"];
			console.log(`| ${cells.join(" | ")} |`);
		}
	};
	await Promise.all(Array.from({ length: Number(options.jobs) }, work));

	console.log();
	for (const [format, own] of Map.groupBy(results, ({ shape }) => shape.format)) {
		const { roundOff, shape } = own.reduce((a, b) => (b.roundOff > a.roundOff ? b : a));
		console.log(
			`${CARD_KERNELS[format]}: the largest round-off is ${roundOff.toFixed(3)}, at ${wordsOf(shape) / 1024}K`,
		);
	}

	const failed = results.filter(({ failure }) => failure !== undefined).length;
	console.log(`${results.length - failed} passed, ${failed} failed`);
	process.exitCode = failed > 0 || results.length === 0 ? 1 : 0;
}

if (process.send === undefined) await checkAll();
else process.once("message", (shape: Shape) => process.send!(check(new Device(info), shape), () => process.exit()));
