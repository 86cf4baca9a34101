// The `bench` command: measures how fast this machine squares large numbers, which is nearly all the work of a test,
// and how fast it tries factors. Prints a table or JSON on stdout, and stores nothing.
import { plainExponent } from "../../common/parsers.ts";
import { availableParallelism, cpus } from "node:os";
import { plural } from "../../common/plural.ts";
import { SHARED_OPTIONS } from "../../options/options.ts";
import { checkKernel } from "../../options/kernel.ts";
import { optionGroup } from "../../options/reading.ts";
import { cardName } from "../../engine/card-choice.ts";
import type { BenchRow, Card, KernelReport } from "../../engine/engine.ts";
import { isCardKernel, MAX_TRANSFORM_EXPONENT, MIN_TRANSFORM_EXPONENT } from "../../engine/limits.ts";
import { bench, BENCH_EXPONENTS, BENCH_FLAGS, listCards } from "../../engine/measure.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { defineCommand, switchOption } from "../command.ts";
import { duration } from "../terminal/format.ts";
import { GPU_OPTION } from "./gpu-option.ts";

const BENCH_OPTIONS = optionGroup("Bench:", {
	exponents: {
		help: "exponents to measure, separated by commas",
		fallback: BENCH_EXPONENTS.join(","),
		read: parseExponents,
	},
	threads: { ...SHARED_OPTIONS.threads, help: "maximum threads per squaring" },
	gpu: {
		...GPU_OPTION,
		help: `${GPU_OPTION.help}; list: name the cards`,
		read: (text: string) => (text === "list" ? text : GPU_OPTION.read(text)),
	},
	kernel: SHARED_OPTIONS.kernel,
});

export const benchCommand = defineCommand(BENCH_OPTIONS, {
	command: "bench",
	describe: "Benchmark squarings of several sizes, and estimate test times",
	builder: (yargs) => yargs.option("json", switchOption("print a JSON array instead of a table")),
	examples: [
		["$0 bench --threads 2 --exponents 20996011,136279841", "measure two large exponents, with two threads each"],
		["$0 bench --gpu list", "name the graphics cards"],
	],
	handler: async ({ exponents, threads, kernel, gpu }, { json }) => {
		if (gpu === "list") return printCards(await listCards({ kernel }), json);
		checkKernel(kernel, gpu !== null && gpu !== undefined);

		const runtime = `node ${process.versions.node}, V8 ${process.versions.v8}, ${BENCH_FLAGS.join(" ")}`;
		const processor = `${cpus()[0]?.model.trim() ?? process.arch}, ${availableParallelism()} cores`;
		process.stderr.write(`${processor}, Node ${process.versions.node}, ${plural(threads, "thread")}\n`);

		const rows: BenchRow[] = [];
		const onRow = (row: BenchRow): void => {
			rows.push(row);
			if (json) return;

			const { exponent, length, msPerIteration } = row;
			const transform = length % 1024 === 0 ? `${length / 1024}K` : String(length);
			const times = [testSeconds(row), row.factoringSeconds].map(shortTime);
			process.stdout.write(tableLine(String(exponent), transform, row.kernel, msPerIteration.toPrecision(3), ...times));
		};

		let usedCard: Card | undefined;
		const onKernels = ({ kernels, refused, card }: KernelReport): void => {
			usedCard = card;
			if (card !== undefined) process.stderr.write(`${cardName(card)}, driver ${card.driver}\n`);
			process.stderr.write(
				[`kernels: ${kernels.join(", ")}`, ...refused.map((line) => `not used: ${line}`), ""].join("\n"),
			);
			if (!json) {
				process.stdout.write(
					tableLine("exponent", "words", "kernel", "ms", "complete test", "factors from 2^65 to 2^66"),
				);
			}
		};

		await bench({ exponents, threads, kernel, gpu: gpu ?? undefined }, onRow, onKernels).catch((error: Error) => {
			throw new CommandError(`bench: ${error.message}`);
		});

		const results = rows.map((row) => ({
			...row,
			days: testSeconds(row) / 86_400,
			processor,
			...(isCardKernel(row.kernel) && { card: usedCard }),
			runtime,
			flags: BENCH_FLAGS,
		}));
		if (json) process.stdout.write(`${JSON.stringify(results, null, "\t")}\n`);
	},
});

function printCards(cards: readonly Card[], isJson: boolean): void {
	const describe = (card: Card): string => {
		const place = card.pciAddress === undefined ? "" : ` at ${card.pciAddress}`;
		const size = `${plural(card.units, "unit")}, ${Number((card.memoryBytes / 2 ** 30).toFixed(1))} GiB`;
		const kind = card.isIntegrated ? ", integrated" : "";
		const use = card.isGpu ? "" : `, runs on the processor, and is used only with --gpu ${card.number}`;
		return `${cardName(card)}${place}, ${size}${kind}, driver ${card.driver}, up to M${card.maxExponent}${use}`;
	};
	process.stdout.write(`${isJson ? JSON.stringify(cards, null, "\t") : cards.map(describe).join("\n")}\n`);

	// Beside a discrete card, a driver without devices is only left over.
	const { isGpu, isIntegrated, whyNoOthers } = cards[0]!;
	if ((!isGpu || isIntegrated) && whyNoOthers !== undefined) process.stderr.write(`${whyNoOthers}\n`);
}

function parseExponents(text: string): number[] {
	const exponents = text
		.trim()
		.split(/[\s,]+/)
		.map((word) => Number(plainExponent(word)));
	const isValid = (p: number): boolean =>
		Number.isInteger(p) && p >= MIN_TRANSFORM_EXPONENT && p <= MAX_TRANSFORM_EXPONENT;
	if (!exponents.every(isValid)) {
		throw new Error(`must be whole numbers from ${MIN_TRANSFORM_EXPONENT} to ${MAX_TRANSFORM_EXPONENT}`);
	}
	return exponents;
}

function shortTime(seconds: number): string {
	return seconds < 1 ? `${seconds.toPrecision(2)} s` : duration(seconds);
}

function testSeconds({ exponent, msPerIteration }: BenchRow): number {
	return (exponent * msPerIteration) / 1000;
}

function tableLine(exponent: string, length: string, kernel: string, ms: string, test = "", factoring = ""): string {
	return `${exponent.padStart(11)} ${length.padStart(8)}  ${kernel.padEnd(14)} ${ms.padStart(9)}  ${test.padEnd(17)}  ${factoring}\n`;
}
