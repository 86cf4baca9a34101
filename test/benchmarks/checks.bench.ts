// `npm run benchmark -- checks [EXPONENT] [CLONE]`: the processor time of everything in a PRP test that is
// not a squaring, as a share of the test, and the peak memory. It does each of these things once, and
// multiplies by how often a test with a proof of power 10 and a save every half hour does it. CLONE
// is another built clone to measure, such as that of an earlier version.
import { randomFillSync } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";

const exponent = Number(process.argv[2] ?? 160_000_103);
const clone = resolve(process.argv[3] ?? join(import.meta.dirname, "../.."));
const load = (path: string) => import(pathToFileURL(join(clone, path)).href);
const { ProbablePrime } = await load("src/engine/sequence/prp.ts");
const { gerbiczBlockLength } = await load("src/engine/sequence/gerbicz.ts");
const { ResidueStore, proofPoints } = await load("src/engine/proof/residue-store.ts");
const { SaveStore } = await load("src/engine/saves/saves.ts");
const { createSquarer } = await load("test/engine/squaring/create-squarer.ts");

const SQUARINGS = 8;
const BLOCKS = 5;
const SQUARINGS_PER_CHECK = 1e6;
const SECONDS_PER_SAVE = 1_800;

async function seconds(work: () => unknown): Promise<number> {
	const before = process.cpuUsage();
	await work();
	const { user, system } = process.cpuUsage(before);
	return (user + system) / 1e6;
}

const folder = mkdtempSync(join(tmpdir(), "cost-"));
const squarer = createSquarer(exponent);
// A residue whose bits are all in use, as they are after the first 30 squarings.
const start = { iteration: 0, shift: 0, residue: randomFillSync(new Uint8Array(Math.ceil(exponent / 8))).fill(0, -1) };
const gerbicz = { block: 2, product: start.residue, checkDue: false };
const residues = new ResidueStore({ folder, exponent, power: 10, resumedAt: 0, onWarning: console.error });
residues.nextIteration = (iteration: number) => (iteration < 1 ? 1 : Infinity);
const { withChecksum = (point: object) => point } = await load("src/engine/checksums.ts").catch(() => ({}));
const point = withChecksum(start);
const resume = { current: point, verified: point, gerbicz };
const sequence = new ProbablePrime({ squarer, iterations: exponent, residues, resume });
const store = new SaveStore(folder, "test", console.error);
const save = () => store.write({ iterations: exponent, state: sequence.state(), history: {} });

const storing = await seconds(() => sequence.advance(1));
const saving = await seconds(save);
sequence.advance(1);
// The save in the middle of a check is the one that needs the most memory.
let savingInCheck = 0;
const checking = await seconds(async () => {
	const passed = await sequence.check(async () => (savingInCheck ||= await seconds(save)));
	if (!passed) throw new Error("the check has failed");
});
const squaring = (await seconds(() => squarer.square(SQUARINGS))) / SQUARINGS;
const peakMb = Math.round((process.resourceUsage().maxRSS * 1024) / 1e6);
// Without its squarings, a block is only its multiplication. The first block is not typical.
const longBlocks = new ProbablePrime({
	squarer,
	iterations: exponent,
	resume: { ...resume, gerbicz: { ...gerbicz, block: 1_000 } },
});
squarer.square = () => {};
longBlocks.advance(1_000);
const multiplying = (await seconds(() => longBlocks.advance(BLOCKS * 1_000))) / BLOCKS;
squarer.close();
rmSync(folder, { recursive: true });

const costs = { storing, saving, checking: checking - savingInCheck };
const testSeconds = exponent * squaring;
const share =
	(costs.storing * proofPoints(exponent, 10).length + (costs.checking * exponent) / SQUARINGS_PER_CHECK) / testSeconds +
	costs.saving / SECONDS_PER_SAVE;
const block = gerbiczBlockLength(exponent);
const shareOfBlocks = multiplying / squaring / block + block / SQUARINGS_PER_CHECK;
console.log({ squaring, ...costs, share, multiplying, shareOfBlocks, peakMb });
