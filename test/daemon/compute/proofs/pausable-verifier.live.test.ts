// Pauses the verification of a proof on the real engine.
import { join } from "node:path";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { PausableVerifier } from "../../../../src/daemon/compute/proofs/pausable-verifier.ts";
import { createEngine } from "../../../../src/engine/create-engine.ts";
import { TestBed } from "../../../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

it("a verification waits during a pause, and then gives its one answer", { timeout: 180_000 }, async () => {
	const dataDir = bed.folder();
	const engine = await createEngine({ workers: 1, threads: 1, nice: 0, dataDir });
	onTestFinished(() => engine.close());

	const file = join(dataDir, "proof");
	await engine.test(9_697, { kind: "PRP", factorFirst: false, proof: { power: 2, file } });

	const verifier = new PausableVerifier(engine);
	const answers: unknown[] = [];
	const verify = async () => {
		answers.push(await verifier.verifyProof(file));
	};

	const interrupted = verify();
	await verifier.pause();
	const waiting = verify();

	// The engine has one worker, so it would answer earlier requests first.
	const expected = await engine.verifyProof(file);
	expect(answers.length).toBe(0);

	verifier.resume();
	await Promise.all([interrupted, waiting]);
	expect(expected.refusal).toBeNull();
	expect(answers).toMatchObject([{ res64: expected.res64 }, { res64: expected.res64 }]);
});
