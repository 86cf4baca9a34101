// Makes up the files of a PRP test that has just ended, and lets the engine build its proof.
import { randomBytes } from "node:crypto";
import { appendFileSync, copyFileSync, existsSync, rmSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { withChecksum } from "../../../src/engine/checksums.ts";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { proofFileBytes, residueFolder } from "../../../src/engine/proof-power.ts";
import { encodeHeader } from "../../../src/engine/proof/proof-file.ts";
import { ResidueStore } from "../../../src/engine/proof/residue-store.ts";
import { saveName, SaveStore, SHORT_TEST_SECONDS, testsFolder } from "../../../src/engine/saves/saves.ts";
import { plainBytes, StageSave } from "../../../src/engine/saves/stage-save.ts";
import { gerbiczBlockLength } from "../../../src/engine/sequence/gerbicz.ts";
import { descendants } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";
import { Meter } from "./meter.ts";

export interface MadeUpProof {
	readonly exponent: number;
	readonly power: number;
	readonly file: string;
}

/** Of the proof's `power` middle residues, only the first `middles` are computed in full. */
export async function build(proof: MadeUpProof, middles: number, dataDir: string): Promise<void> {
	await makeUpTest(proof, dataDir);
	if (middles < proof.power) {
		await runEngine(proof, middles, dataDir);
		await skipMiddles(proof, middles, dataDir);
	}
	await runEngine(proof, proof.power, dataDir);
	copyFileSync(unverifiedPath(proof.exponent, dataDir), proof.file);
	rmSync(testsFolder(dataDir), { recursive: true });
}

/**
 * Stops the engine when the proof has this many middles. A complete proof is also folded, but not
 * checked further, because the engine would delete it.
 */
async function runEngine({ exponent, power, file }: MadeUpProof, middles: number, dataDir: string): Promise<void> {
	const unverified = unverifiedPath(exponent, dataDir);
	const isBegun = existsSync(unverified);
	const engine = await createEngine({ workers: 1, threads: 1, dataDir, nice: 0, onLog: (line) => console.error(line) });
	let isFolded = false;
	let whyEnded: string | undefined;
	const waitUntil = (what: string, holds: () => boolean): Promise<boolean> =>
		until(what, holds, Infinity, () => whyEnded);
	void engine
		.test(exponent, { kind: "PRP", proof: { power, file }, onProgress: ({ kind }) => (isFolded ||= kind === "verify") })
		.then(() => "the test has a result", String)
		.then((reason) => (whyEnded = reason));

	try {
		using meter = new Meter(await until("a compute process runs", () => descendants(process.pid)[0]), dataDir);
		if (!isBegun) {
			await waitUntil("the proof is begun", () => existsSync(unverified));
			meter.endStep("resuming the finished test");
		}

		await waitUntil("the middles are built", () => statSync(unverified).size > proofFileBytes(exponent, middles));
		const seconds = meter.endStep(isBegun ? "resuming and ending the last middle" : `building ${middles} middles`);
		if (middles < power) {
			const total = (seconds * exponentiations(power)) / exponentiations(middles);
			return console.log(`all ${power}, extrapolated: ${Math.round(total)} processor s`);
		}

		await waitUntil("the proof is folded", () => isFolded);
		meter.endStep("folding by the builder");
	} finally {
		await engine.close();
	}
}

/** Middle i merges 2^i residues, with one exponentiation fewer than that. */
function exponentiations(middles: number): number {
	return 2 ** middles - 1 - middles;
}

/** Advances a stopped build to its last four residues, where it needs the most memory. */
async function skipMiddles({ exponent, power }: MadeUpProof, middles: number, dataDir: string): Promise<void> {
	const path = unverifiedPath(exponent, dataDir);
	const level = power - 1;
	truncateSync(path, encodeHeader(power, `M${exponent}`).length + proofFileBytes(exponent, middles));
	for (let i = middles; i < level; i++) appendFileSync(path, randomResidue(exponent));

	const depths = Array.from({ length: level - 2 }, (_, i) => level - 1 - i);
	const context = { signal: new AbortController().signal, onWarning: console.error };
	const save = new StageSave(`${path}.stage`, plainBytes(exponent), context);
	await save.write({ position: [level, ...depths], values: depths.map(() => randomResidue(exponent)) });
}

function unverifiedPath(exponent: number, dataDir: string): string {
	return join(residueFolder(dataDir, exponent), "made.proof");
}

async function makeUpTest({ exponent, power }: MadeUpProof, dataDir: string): Promise<void> {
	const folder = residueFolder(dataDir, exponent);
	const residues = new ResidueStore({ folder, exponent, power, resumedAt: 0, onWarning: console.error });
	for (const iteration of residues.points) {
		residues.add(iteration, randomResidue(exponent));
		await residues.write();
	}

	const final = withChecksum({ iteration: exponent, shift: 0, residue: (await residues.read(exponent))! });
	const gerbicz = { block: gerbiczBlockLength(exponent), product: final.residue, checkDue: false, final };
	await new SaveStore(testsFolder(dataDir), saveName(exponent, "PRP"), console.error).write({
		iterations: exponent,
		state: { kind: "PRP", exponent, current: final, verified: final, gerbicz },
		history: { seconds: SHORT_TEST_SECONDS, errors: 0, roundOff: 0 },
	});
}

function randomResidue(exponent: number): Uint8Array {
	const length = Math.ceil(exponent / 8);
	return randomBytes(length).fill(0, length - 1);
}
