// A requested proof gets its full power, whatever an earlier run has left in the folder.
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createEngine } from "../../../src/engine/create-engine.ts";
import type { ResidueResult, TestOptions, TestProgress } from "../../../src/engine/engine.ts";
import { residueFolder } from "../../../src/engine/proof-power.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";

/** That of a prime, whose final save stays in the folder until it is confirmed, like the save of a long test. */
const EXPONENT = 44_497;
const GOING_BACK = expect.stringMatching(/goes back for the residues|starts from the beginning/);

async function open() {
	const [dataDir, log] = [temporaryFolder(), [] as string[]];
	const onLog = (line: string): void => void log.push(line);
	const engine = await createEngine({ workers: 1, threads: 1, nice: 0, dataDir, progressIntervalMs: 0, onLog });
	onTestFinished(() => engine.close());

	const run = (options: TestOptions = {}) =>
		engine.test(EXPONENT, { kind: "PRP", factorFirst: false, confirm: false, ...options }) as Promise<ResidueResult>;
	const interrupt = async (options: TestOptions = {}): Promise<void> => {
		const stop = new AbortController();
		const onProgress = ({ iteration }: TestProgress): void => void (iteration > 0.1 * EXPONENT && stop.abort());
		await expect(run({ ...options, signal: stop.signal, onProgress })).rejects.toThrow();
	};
	const withProof = (name: string, power = 5) => ({
		proof: { power, file: join(dataDir, name), waitsForDiskSpace: true },
	});
	const expectProof = async (name: string): Promise<void> => {
		expect(await run(withProof(name))).toMatchObject({ prime: true, proof: { power: 5 } });
		expect(await engine.verifyProof(join(dataDir, name))).toMatchObject({ refusal: null, prime: true });
	};
	return { folder: residueFolder(dataDir, EXPONENT), log, run, interrupt, withProof, expectProof };
}

test.for([
	["interrupt", 0],
	["run", 0],
	["run", 2],
	["run", 5],
] as const)("after an earlier %s with power %i, the test goes back for its proof", async ([how, power]) => {
	const folder = await open();
	await folder[how](power === 0 ? {} : folder.withProof("first.proof", power));
	await folder.expectProof("second.proof");
	expect(folder.log).toContainEqual(GOING_BACK);
});

test.for(["interrupt", "run"] as const)("nothing is repeated after an earlier %s for the same proof", async (how) => {
	const folder = await open();
	await folder[how](folder.withProof("same.proof"));
	await folder.expectProof("same.proof");
	expect(folder.log).toEqual([]);
});

test("a test that has begun with a lower power keeps it, unless the caller insists", async () => {
	const { run, interrupt, withProof } = await open();
	await interrupt(withProof("a.proof", 4));
	expect(await run(withProof("a.proof"))).toMatchObject({ proof: { power: 4 } });
	expect(await run({ proof: { ...withProof("a.proof").proof, minPower: 5 } })).toMatchObject({ proof: { power: 5 } });
});

test.for(["lost", "damaged"])("residues that are %s are computed again", async (fault) => {
	const { folder, interrupt, withProof, expectProof } = await open();
	await interrupt(withProof("a.proof"));
	for (const name of readdirSync(folder).slice(0, 3)) {
		if (fault === "lost") rmSync(join(folder, name));
		else writeFileSync(join(folder, name), "damaged");
	}
	await expectProof("a.proof");
});
