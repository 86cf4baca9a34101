/** @module-tag long */
// Pauses the real engine in the middle of its work.
import { readFileSync } from "node:fs";
import { hash } from "node:crypto";
import { join } from "node:path";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { createComputation } from "../../../src/daemon/compute/computation.ts";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { NODE_OPTIONS } from "../../../src/options/options.ts";
import { readConfig } from "../../../src/options/reading.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { ScriptedNode, SECOND } from "../../search/core/scripted-node.ts";

const EXPONENT = 216_091;

const bed = new TestBed();
afterEach(() => bed.close());

/** A real core and a real engine, with the computation between them. The search begins with search(). */
async function start() {
	const folder = bed.folder();
	const engine = await createEngine({ workers: 1, threads: 1, nice: 0, dataDir: folder });
	onTestFinished(() => engine.close());

	const node = new ScriptedNode({ search: "alone", from: EXPONENT });
	const inputs: object[] = [];

	const perform = (): void => {
		for (const output of node.outputs.splice(0)) computation.handlers[output.type]?.(output);
	};

	const computation = createComputation(readConfig(NODE_OPTIONS, { "data-dir": folder, search: "alone" }, {}), {
		engines: { searchEngine: engine, smallEngine: undefined, checkEngine: engine, proofEngine: engine },
		core: node.core,
		key: node.key,
		folder,
		emit: () => {},
		feed: (input) => {
			inputs.push(input);
			node.feed(input);
			perform();
		},
		now: () => node.now,
		checkpoint: () => () => true,
		isStopping: () => false,
	});
	onTestFinished(() => computation.tests.cancelAll());

	const search = (): void => {
		node.pass(SECOND);
		perform();
	};
	return { folder, engine, computation, inputs, search };
}

it("a pause returns once the test is saved, and the test continues from there when the last pause ends", async () => {
	const { engine, computation, search } = await start();
	const iteration = () => computation.tests.running().find(({ iterations }) => iterations === EXPONENT)?.iteration ?? 0;
	search();
	await expect.poll(iteration).toBeGreaterThan(0);
	const before = iteration();
	await computation.pause();
	expect(engine.resumableKinds(EXPONENT)).toEqual(["PRP"]);
	const [{ done }] = await engine.savedTests();
	expect(done).toBeGreaterThanOrEqual(before / EXPONENT);

	// A take-over pauses and resumes the node, too.
	await computation.pause();
	computation.resume();
	expect(computation.tests.runningCount).toBe(0);
	computation.resume();
	await expect.poll(iteration).toBeGreaterThan(0);
	expect(iteration()).toBeGreaterThanOrEqual(before);
});

it("a proof is verified only after the pause", async () => {
	const { folder, engine, computation, inputs } = await start();
	const file = join(folder, "peer.proof");
	const { res64 } = await engine.test(1_277, { kind: "PRP", factorFirst: false, proof: { power: 2, file } });
	const bytes = readFileSync(file);
	const name = hash("sha256", bytes, "base64url");
	const verdicts = () => inputs.filter(({ type }) => type === "proof-checked");

	await computation.pause();
	computation.proofs.downloads.storePiece(name, 0, bytes.toString("base64url"));
	computation.proofs.verifier.check(1_277, name);

	// The engine serves its requests in order, so it would have finished a check before these.
	for (let round = 0; round < 30; round++) await engine.verifyProof(file);
	expect(verdicts()).toEqual([]);

	computation.resume();
	await expect.poll(verdicts).toMatchObject([{ verdict: { res64 } }]);
});
