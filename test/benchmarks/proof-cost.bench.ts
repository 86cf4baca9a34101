// Measures what a proof adds to a PRP test: storing its residues, building it and verifying it.
// Prints each part in seconds, in squarings and as a share of the test. It measures processor time,
// because the machine may be shared.
// Usage: npm run benchmark -- proof-cost [EXPONENT [POWER]]
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { REVECTORIZE_FLAG } from "../../src/engine/host/flags.ts";
import { rotateBytes } from "../../src/engine/integers/residue-bytes.ts";
import { buildProof } from "../../src/engine/proof/build-proof.ts";
import { POWER_SLOTS } from "../../src/engine/proof/powers.ts";
import { proofPoints } from "../../src/engine/proof-points.ts";
import { ResidueStore } from "../../src/engine/proof/residue-store.ts";
import { verifyProof } from "../../src/engine/proof/verify-proof.ts";
import { availableKernels } from "../../src/engine/squaring/kernels.ts";
import { PlanFile } from "../../src/engine/squaring/plan.ts";
import { TrustedKernels } from "../../src/engine/squaring/trusted-kernels.ts";
import { SquarerSource } from "../../src/engine/squaring/squarer-source.ts";

setFlagsFromString(REVECTORIZE_FLAG);
const [exponent = 1_200_007, power = 6] = process.argv.slice(2).map(Number);
const folder = await mkdtemp(join(tmpdir(), "proof-cost-"));
const squarers = new SquarerSource({
	threads: 1,
	kernels: new TrustedKernels(availableKernels()),
	plans: new PlanFile({ dataDir: null }),
});
const store = new ResidueStore({ folder, exponent, power, resumedAt: 0, onWarning: print });
const squarer = await squarers.fastest(exponent, {
	iterations: exponent,
	pause: () => Promise.resolve(),
	slots: POWER_SLOTS,
});
const points = proofPoints(exponent, power);

squarer.load(3n);
let squaringSeconds = 0;
let storingSeconds = 0;
let at = 0;
for (const point of points) {
	squaringSeconds += timed(() => squarer.square(point - at));
	at = point;
	storingSeconds += timed(() => {
		// A real test rotates the residue to remove its shift, so that cost is included.
		store.add(point, rotateBytes(squarer.readBytes(), 0, exponent));
	});
	const before = process.cpuUsage();
	await store.write();
	const { user, system } = process.cpuUsage(before);
	storingSeconds += (user + system) / 1e6;
}
print(`${exponent} squarings, ${squarer.kernel}, length ${squarer.transformLength}: ${squaringSeconds.toFixed(1)} s`);
printCost("storing", storingSeconds);

const path = join(folder, "made.proof");
const builtBefore = processorSeconds();
const residue = async (point: number): Promise<Buffer> => (await store.read(points[point - 1]!))!;
await buildProof(path, { power, residue, squarer }, { signal: new AbortController().signal, onWarning: console.error });
const buildingSeconds = processorSeconds() - builtBefore;
squarer.close();
printCost("building", buildingSeconds);
printCost("storing and building", storingSeconds + buildingSeconds);

const verifiedBefore = processorSeconds();
const verdict = await verifyProof(path, {
	signal: new AbortController().signal,
	squarers,
	onProgress: () => {},
	onSquarings: () => {},
	onWarning: print,
});
const verifyingSeconds = processorSeconds() - verifiedBefore;
printCost("verifying", verifyingSeconds);
print(
	`verifying: ${((verifyingSeconds / squaringSeconds) * 2 ** power).toFixed(2)} times 1/${2 ** power} of the test; ${verdict.refusal ?? "it holds"}`,
);
print(`peak memory ${(process.resourceUsage().maxRSS / 1024).toFixed(0)} MiB`);
await rm(folder, { recursive: true });

function timed(work: () => void): number {
	const before = processorSeconds();
	work();
	return processorSeconds() - before;
}

function processorSeconds(): number {
	const { user, system } = process.cpuUsage();
	return (user + system) / 1e6;
}

function printCost(what: string, seconds: number): void {
	const share = (100 * seconds) / squaringSeconds;
	print(
		`${what}: ${seconds.toFixed(2)} s, ${Math.round((seconds / squaringSeconds) * exponent)} squarings, ${share.toFixed(3)} % of the test`,
	);
}

function print(line: string): void {
	process.stdout.write(`${line}\n`);
}
