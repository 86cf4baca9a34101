// `npm run profile -- EXPONENT [SECONDS]`: where the time of a squaring goes, by the kernel's
// functions. Prints the most expensive functions with their share of the time. It measures one
// thread, with the default shape for the exponent.
import "./revectorize.ts";
import { Session } from "node:inspector/promises";
import { isNative } from "../../src/engine/kernel/variants.ts";
import { availableKernels } from "../../src/engine/squaring/kernels.ts";
import { createSquarer } from "./squaring/create-squarer.ts";

const MAX_LISTED_FUNCTIONS = 16;
const SQUARINGS_PER_STEP = 100;

const [exponent = 86_243, seconds = 5] = process.argv.slice(2).map(Number);
// V8's profiler cannot see into machine code, so a WebAssembly kernel is used.
const kernel = availableKernels().find((name) => !isNative(name));
const squarer = createSquarer(exponent, { kernel });
squarer.load(3n ** BigInt(Math.min(1_000, Math.floor(exponent / 2))));
// A warm-up, during which V8 optimises the code.
squareFor(1);

const session = new Session();
session.connect();
await session.post("Profiler.enable");
await session.post("Profiler.start");
const { count, ms } = squareFor(seconds);
const { profile } = await session.post("Profiler.stop");
session.disconnect();
squarer.close();

const names = new Map(profile.nodes.map(({ id, callFrame }) => [id, callFrame.functionName]));
const samples = profile.samples ?? [];
const times = new Map<string, number>();
for (const [i, id] of samples.entries()) {
	const name = names.get(id) ?? "";
	times.set(name, (times.get(name) ?? 0) + (profile.timeDeltas?.[i] ?? 0));
}
const all = [...times.values()].reduce((sum, time) => sum + time, 0);
process.stdout.write(
	`${squarer.kernel}, ${squarer.transformLength} words, ${(ms / count).toPrecision(3)} ms an iteration\n`,
);
for (const [name, time] of [...times].toSorted(([, a], [, b]) => b - a).slice(0, MAX_LISTED_FUNCTIONS))
	process.stdout.write(`${((100 * time) / all).toFixed(1).padStart(5)} %  ${name}\n`);

function squareFor(duration: number): { readonly count: number; readonly ms: number } {
	const start = performance.now();
	let done = 0;
	for (; performance.now() - start < duration * 1_000; done += SQUARINGS_PER_STEP) squarer.square(SQUARINGS_PER_STEP);
	return { count: done, ms: performance.now() - start };
}
