// npm run benchmark -- kernels [EXPONENT]: compares the squaring kernels that run on this machine. They take
// short turns, so that load affects them equally. Prints each one's CPU time relative to the first.
import { flagsFor, REVECTORIZE_FLAG } from "../../src/engine/host/flags.ts";
import { cpuSeconds } from "../../src/engine/host/machine.ts";
import { availableKernels } from "../../src/engine/squaring/kernels.ts";
import { createSquarer } from "../engine/squaring/create-squarer.ts";
import { withInterval } from "./race/interval.ts";

const ROUNDS = 40;
/** A turn squares about this many bits, which takes tens of milliseconds. */
const BITS_PER_TURN = 1e8;
/** Enough for the residue to reach full size, and for V8 to optimize the WebAssembly. */
const WARM_UP_TURNS = 30;

const exponent = Number(process.argv[2] ?? 82_589_933);
// compileKernel() looks for the flag here, as it does in a compute process.
if (flagsFor(0).includes(REVECTORIZE_FLAG)) process.argv.push(REVECTORIZE_FLAG);
const squarings = Math.max(1, Math.round(BITS_PER_TURN / exponent));
const squarers = availableKernels().map((kernel) => createSquarer(exponent, { kernel }));
for (const squarer of squarers) squarer.load(3n);
const rounds = Array.from({ length: WARM_UP_TURNS + ROUNDS }, timeRound).slice(WARM_UP_TURNS);
for (const [i, { kernel }] of squarers.entries()) {
	console.log(`${kernel.padEnd(14)}${withInterval(rounds.map((seconds) => seconds[i]! / seconds[0]!))}`);
}

function timeRound(): number[] {
	return squarers.map((squarer) => {
		const start = cpuSeconds();
		squarer.square(squarings);
		return cpuSeconds() - start;
	});
}
