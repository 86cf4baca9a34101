/** @module-tag long */
// An interrupted verification of a proof continues from its save, and reaches the same verdict.
import { mkdtemp, readdir, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { withChecksum } from "../../../src/engine/checksums.ts";
import { encodeHeader } from "../../../src/engine/proof/proof-file.ts";
import { verifyProof } from "../../../src/engine/proof/verify-proof.ts";
import { bigIntToBytes } from "../../../src/engine/integers/residue-bytes.ts";
import { removeExpiredSaves } from "../../../src/engine/saves/remove-saves.ts";
import { decodeSave, encodeSave } from "../../../src/engine/saves/save-file.ts";
import { squarers } from "./verify-in-process.ts";

/** A prime, whose proof of power 1 is verified in two steps. */
const EXPONENT = 44_497;
const SQUARINGS = Math.ceil(EXPONENT / 2);
const squarer = await squarers.fastest(EXPONENT, { iterations: 1, pause: () => Promise.resolve() });
squarer.load(3n);
squarer.square(SQUARINGS);
const MIDDLE = squarer.read();
squarer.close();

let dataDir = "";
beforeEach(async () => {
	dataDir = await mkdtemp(join(tmpdir(), "verify-"));
});
afterEach(() => rm(dataDir, { recursive: true }));

const saves = async (): Promise<string[]> =>
	(await readdir(join(dataDir, "tests"))).map((name) => join(dataDir, "tests", name));

async function verify({ final = 9n, isInterrupted = false } = {}) {
	const path = join(dataDir, "some.proof");
	const residues = [final, MIDDLE].map((value) => bigIntToBytes(value, Math.ceil(EXPONENT / 8)));
	await writeFile(path, [encodeHeader(1, `M${EXPONENT}`), ...residues]);

	const abort = new AbortController();
	const { signal } = abort;
	let squarings = 0;
	const onSquarings = (count: number): void => {
		squarings += count;
		if (isInterrupted) abort.abort();
	};

	const context = { dataDir, signal, squarers, onSquarings, onProgress: () => {}, onWarning: () => {} };
	const verdict = await verifyProof(path, context).catch((error: unknown) => expect(error).toBe(signal.reason));
	return { verdict, squarings };
}

it("no squaring is repeated, and no save is left", async () => {
	const first = await verify({ isInterrupted: true });
	expect(first.squarings).toBeLessThan(SQUARINGS);
	expect(await verify()).toMatchObject({
		verdict: { refusal: null, prime: true },
		squarings: SQUARINGS - first.squarings,
	});
	expect(await saves()).toEqual([]);
});

it("the save of one proof is not used for another, and expires", async () => {
	await verify({ isInterrupted: true });
	expect(await verify({ final: 10n })).toMatchObject({
		verdict: { refusal: expect.any(String) },
		squarings: 2 * SQUARINGS,
	});

	await removeExpiredSaves(join(dataDir, "tests"));
	for (const path of await saves()) await utimes(path, 0, 0);
	await removeExpiredSaves(join(dataDir, "tests"));
	expect(await saves()).toEqual([]);
});

it("an error of the machine that was saved does not make a valid proof false", async () => {
	await verify({ isInterrupted: true });
	const path = (await saves()).find((each) => each.endsWith(".save"));
	const save = decodeSave(await readFile(path!));
	save.state.current.residue[0]! ^= 1;

	const current = withChecksum(save.state.current);
	await writeFile(path!, encodeSave({ ...save, state: { ...save.state, current } }));
	expect(await verify()).toMatchObject({ verdict: { refusal: null } });
});
