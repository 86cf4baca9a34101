// Builds the proof that a probable-prime test did its squarings correctly, by Pietrzak's method (K. Pietrzak, Simple
// verifiable delay functions, 2018), in version 2 of GIMPS's file format.
//
// The claim is that T squarings lead from A to B. The prover supplies the "middle" M, the value after T / 2 squarings.
// With a pseudo-random "challenge" h, the two halves merge into one claim of half the length: T / 2 squarings lead from
// A^h M to M^h B. This is repeated `power` times. The later middles need no new squarings, because they are products of
// values ("residues") that the test stored. With x[f] for the residue after the fraction f of the test:
//     M(0) = x[1/2]
//     M(1) = x[1/4]^h(0) * x[3/4]
//     M(2) = (x[1/8]^h(1) * x[3/8])^h(0) * (x[5/8]^h(1) * x[7/8])
//
// At record size this takes half an hour or more, so it can be stopped and resumed. The file itself keeps the finished
// middles, and a save beside it holds the partial products of the current middle.
import { constants } from "node:fs";
import { type FileHandle } from "node:fs/promises";
import { dirname } from "node:path";
import { sync } from "../../platform/fsync.ts";
import { ensureFolder, open, rm } from "../../platform/retrying-files.ts";
import { pauseUnlessAborted } from "../host/thread-task.ts";
import { numberName } from "../limits.ts";
import { plainBytes, type StageContext, StageSave } from "../saves/stage-save.ts";
import type { Squarer } from "../squaring/squarer.ts";
import { loadPower, multiplyBy } from "./powers.ts";
import { Challenge, encodeHeader } from "./proof-file.ts";

interface ProofSource {
	readonly power: number;
	/** The known factors, for a cofactor's proof. They affect only the header. */
	readonly knownFactors?: readonly string[] | undefined;
	/** Returns the residue after point / 2^power of the test, for the points 1 to 2^power, little-endian. */
	readonly residue: (point: number) => Promise<Uint8Array>;
	/** The squarer must have POWER_SLOTS slots. */
	readonly squarer: Squarer;
	/**
	 * Called with the fraction of the stored residues processed so far, which is roughly proportional to the time spent.
	 */
	readonly onProgress?: (done: number) => void;
}

/**
 * Writes or completes the proof file: the header, the final residue B, and the middle residues. Rejects with the
 * signal's reason when aborted and saved.
 */
export async function buildProof(path: string, source: ProofSource, context: StageContext): Promise<void> {
	const { power, residue, squarer } = source;
	const header = Buffer.from(encodeHeader(power, numberName(squarer.exponent, source.knownFactors)));
	const length = Math.ceil(squarer.exponent / 8);
	const save = new StageSave(savePathOf(path), plainBytes(squarer.exponent), context);
	ensureFolder(dirname(path));

	await using file = await open(path, constants.O_RDWR | constants.O_CREAT);
	if (!header.equals(await readAt(file, 0, header.length))) {
		await file.truncate(0);
		await writeAt(file, 0, header);
	}

	const { size } = await file.stat();
	const readOrCompute = async (index: number, compute: () => Promise<Uint8Array>): Promise<Uint8Array> => {
		const offset = header.length + index * length;
		if (offset + length <= size) return readAt(file, offset, length);
		const bytes = await compute();
		await writeAt(file, offset, bytes);
		return bytes;
	};

	const challenge = new Challenge(await readOrCompute(0, () => residue(2 ** power)));
	const challenges: bigint[] = [];
	for (let level = 0; level < power; level++) {
		const middle = await readOrCompute(level + 1, () => computeMiddle(source, challenges, save, context.signal));
		challenges.push(challenge.next(middle));
	}

	await sync(file);
	await save.remove();
}

/** Removes what buildProof() has written, so that it would start from the beginning. */
export async function removeBegunProof(path: string): Promise<void> {
	for (const each of [savePathOf(path), path]) await rm(each, { force: true });
}

function savePathOf(path: string): string {
	return `${path}.stage`;
}

/**
 * Computes one middle residue, evaluating its formula (see the file header) from left to right with a stack of partial
 * products. A single residue has depth 0, and two products of equal depth merge as left^h * right.
 */
async function computeMiddle(
	{ power, residue, squarer, onProgress }: ProofSource,
	challenges: readonly bigint[],
	save: StageSave<Uint8Array>,
	signal: AbortSignal,
): Promise<Uint8Array> {
	const level = challenges.length;
	const points = pointsOfMiddle(level, power);
	const { depths, values } = await savedBrackets(save, level);
	const state = () => ({ position: [level, ...depths], values });
	await save.runSteps(state, async () => {
		const depth = depths.at(-1);
		if (depth !== undefined && depth === depths.at(-2)) {
			const [left, right] = values.slice(-2) as [Uint8Array, Uint8Array];
			await loadPower(squarer, left, challenges.at(-1 - depth)!, pauseUnlessAborted(signal));
			multiplyBy(squarer, right);
			values.splice(-2, 2, squarer.readBytes());
			depths.splice(-2, 2, depth + 1);
		} else {
			const used = depths.reduce((sum, each) => sum + 2 ** each, 0);
			values.push(await residue(points[used]!));
			depths.push(0);
			onProgress?.((2 ** level + used + 1) / 2 ** power);
		}

		return depths[0] !== level;
	});
	return values[0]!;
}

async function savedBrackets(
	save: StageSave<Uint8Array>,
	level: number,
): Promise<{ depths: number[]; values: Uint8Array[] }> {
	const { position: [savedLevel, ...depths] = [], values = [] } = (await save.read()) ?? {};
	return savedLevel === level ? { depths, values: [...values] } : { depths: [], values: [] };
}

async function readAt(file: FileHandle, offset: number, length: number): Promise<Buffer> {
	return (await file.read(Buffer.alloc(length), 0, length, offset)).buffer;
}

/** Writes in a loop: a nearly full disk may accept a partial write, and report its error only on the next one. */
async function writeAt(file: FileHandle, offset: number, bytes: Uint8Array): Promise<void> {
	for (let done = 0; done < bytes.length;) {
		done += (await file.write(bytes, done, bytes.length - done, offset + done)).bytesWritten;
	}
}

/**
 * Returns the numbers of the stored residues ("points") from which the proof's middle value M(level) is computed. With
 * power 3, M(0) uses the point 4, M(1) uses 2 and 6, and M(2) uses 1, 3, 5 and 7.
 */
function pointsOfMiddle(level: number, power: number): number[] {
	const spacing = 2 ** (power - level);
	return Array.from({ length: 2 ** level }, (_, i) => spacing / 2 + i * spacing);
}
