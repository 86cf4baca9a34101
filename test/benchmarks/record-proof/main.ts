// `npm run benchmark -- proof` rehearses the end of a record test with made-up residues: the engine builds
// the proof, one node sends it to another, and that one checks and refuses it. It needs Linux.
//
//   --exponent P, --power N   default: 160000103 and 9, which take 11 GB of disk and about an hour
//   --middles N               builds only N middle residues and the end of the last. Default: all
//   --squarings N             skips the rest of the check's final squarings after N. Default: 2000
//   --squarings all           skips none, which takes hours
//   --proof FILE              keeps the proof in this file; if it exists, nothing is built
//
// With the chosen exponent and power, the final squarings must take at least a few seconds. Below
// the power 5, the rehearsal ends when the builder has folded its proof.
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { isPrime } from "../../../src/engine/limits.ts";
import { maxPower } from "../../../src/engine/proof-power.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { build } from "./build.ts";
import { transferAndCheck } from "./nodes.ts";

/** Nodes ignore a long proof of a lower power. */
const MIN_POWER = 5;

const { values } = parseArgs({
	options: {
		exponent: { type: "string", default: "160000103" },
		power: { type: "string", default: "9" },
		squarings: { type: "string", default: "2000" },
		middles: { type: "string" },
		proof: { type: "string" },
	},
});
const exponent = Number(values.exponent);
const power = Number(values.power);
const middles = Number(values.middles ?? power);
const squarings = values.squarings === "all" ? Infinity : Number(values.squarings);
const isForNodes = power >= MIN_POWER;
if (!(isPrime(exponent) && power >= 2 && power <= maxPower(exponent) && squarings > 0)) {
	throw new RangeError('give a prime --exponent, a --power from 2 up, and a positive --squarings or "all"');
}
if (!(middles >= 2)) throw new RangeError("--middles must be at least 2");

const bed = new TestBed();
for (const signal of ["SIGINT", "SIGTERM"]) {
	process.once(signal, () => void bed.close().finally(() => process.exit(130)));
}
try {
	const proof = { exponent, power, file: resolve(values.proof ?? join(bed.folder(), "made-up.proof")) };
	if (!existsSync(proof.file)) await build(proof, middles, bed.folder());
	if (isForNodes) await transferAndCheck(proof, squarings, bed);
} finally {
	await bed.close();
}
