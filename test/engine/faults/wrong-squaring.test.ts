// One wrong bit at a random squaring never changes the result of a default test: alone, in a lane, or in a browser.
import { afterEach, expect, test, vi } from "vitest";
import type { FromEngine } from "../../../src/engine/browser-messages.ts";
import type { ResidueResult } from "../../../src/engine/engine.ts";
import { findCapabilities } from "../../../src/engine/process/capabilities.ts";
import type { ComputeSettings } from "../../../src/engine/process/messages.ts";
import { createOrderRunner } from "../../../src/engine/process/order-runner.ts";
import { Tasks } from "../../../src/engine/process/tasks.ts";
import { Transform } from "../../../src/engine/transform/transform.ts";
import { fermatResidue, hex64, seeded } from "../reference.ts";

const CASES = 100;
/** The first is that of a Mersenne prime. */
const EXPONENTS = [4253, 4259, 4261, 4271, 4273, 4283, 4289, 4297];
const RESIDUES = new Map(EXPONENTS.map((exponent) => [exponent, hex64(fermatResidue(exponent))]));
const SETTINGS = {
	threads: 1,
	workers: 1,
	dataDir: null,
	kernel: "auto",
	nice: 0,
	crashCount: 0,
	slotShare: 1,
	saveIntervalMs: 1e9,
	memoryBytes: 1e8,
	maxMemoryBytes: 1e8,
} as ComputeSettings;

afterEach(() => {
	vi.restoreAllMocks();
	vi.unstubAllGlobals();
});

/** Flips one bit after a random squaring of the next test. Returns how many lanes that test had. */
function plantFault(seed: number): () => number {
	vi.restoreAllMocks();
	const random = seeded(seed);
	const below = (limit: number): number => Math.floor(random() * limit);
	const square: Transform["square"] = Reflect.get(Transform.prototype, "square");
	let left = 1 + below(EXPONENTS[0]!);
	let lanes = 0;

	vi.spyOn(Transform.prototype, "square").mockImplementation(function (this: Transform, count) {
		const before = left > 0 ? Math.min(left, count) : count;
		square.call(this, before);
		if (left <= 0 || (left -= before) > 0) return;

		const words = this.readWords();
		lanes = words.length;
		words[below(lanes)]![below(this.transformLength)]! ^= 1 << below(8);
		this.loadWords(words);
		if (count > before) square.call(this, count - before);
	});
	return () => lanes;
}

function expectRepaired(results: readonly ResidueResult[], seed: number): void {
	for (const { exponent, res64, prime, errors } of results) {
		const expected = { res64: RESIDUES.get(exponent), prime: exponent === EXPONENTS[0], errors: 1 };
		expect({ res64, prime, errors }, `seed ${seed}, M${exponent}`).toEqual(expected);
	}
}

test.for(["alone", "in lanes"])("a compute process repairs and reports a wrong squaring %s", async (how) => {
	const capabilities = await findCapabilities(SETTINGS, expect.unreachable);
	const count = how === "alone" ? 1 : capabilities.lanes!.count;
	const run = async (exponents: readonly number[]): Promise<ResidueResult[]> => {
		const [tasks, results] = [new Tasks(), [] as ResidueResult[]];
		for (const exponent of exponents) tasks.add(exponent, { type: "test", exponent, kind: "PRP", factorFirst: false });
		const send: Parameters<typeof createOrderRunner>[3] = (report) => {
			if (report.type === "result") results.push(report.result as ResidueResult);
		};
		await createOrderRunner(SETTINGS, capabilities, tasks, send, () => 1)();
		return results;
	};

	// This run also gets the kernels' self-checks out of the way.
	const exponents = EXPONENTS.slice(0, count);
	expect((await run(exponents)).map(({ errors }) => errors)).toEqual(exponents.map(() => 0));

	for (let seed = 1; seed <= CASES; seed++) {
		const lanesHit = plantFault(seed);
		const results = await run(exponents);
		expect([lanesHit(), results.length], `seed ${seed}`).toEqual([count, count]);
		expectRepaired(results, seed);
	}
});

test("a browser's worker repairs a wrong squaring", async () => {
	let send: (event: { data: object }) => void = () => {};
	let answer = Promise.withResolvers<FromEngine>();
	vi.stubGlobal("addEventListener", (_: string, listener: typeof send) => (send = listener));
	vi.stubGlobal("postMessage", (message: FromEngine) => {
		if (message.type === "tested" || message.type === "failed") answer.resolve(message);
	});
	await vi.importActual("../../../src/engine/browser/worker.ts");

	for (let seed = 1; seed <= CASES; seed++) {
		plantFault(CASES + seed);
		answer = Promise.withResolvers();
		send({ data: { type: "test", exponent: EXPONENTS[seed % 2], resume: null } });
		expectRepaired([(await answer.promise) as ResidueResult], seed);
	}
});
