// The smallest exponents are tested without the engine, which here is one that never answers.
import { expect, test } from "vitest";
import { withTinyTests } from "../../../src/daemon/compute/small-tests.ts";
import { FakeEngine } from "../../engine/fake-engine.ts";

function start() {
	const fake = new FakeEngine();
	const engine = withTinyTests(Object.assign(fake, { squarings: () => 0, test: fake.test.bind(fake) }));
	return { fake, engine };
}

test("the first primes need no compute process", async () => {
	const { fake, engine } = start();
	const results = await Promise.all([3, 11, 1_279].map((exponent) => engine.test(exponent, { kind: "LL" })));
	expect(results).toMatchObject([{ prime: true }, { prime: false, res64: "00000000000006C8" }, { prime: true }]);
	expect(engine.squarings()).toBe(1 + 9 + 1_277);
	expect([...fake.running, ...fake.waiting]).toEqual([]);
});

test("longer tests and those that may need a proof go to the engine", () => {
	const { fake, engine } = start();
	void engine.test(1_301, { kind: "LL" });
	void engine.test(127, { kind: "PRP" });
	expect([...fake.running, ...fake.waiting]).toEqual([1_301, 127]);
});

test("a cancelled test is not run", async () => {
	const { engine } = start();
	await expect(engine.test(127, { kind: "LL", signal: AbortSignal.abort() })).rejects.toThrow("aborted");
	expect(engine.squarings()).toBe(0);
});
