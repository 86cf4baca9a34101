// Tests what a free worker does next.
import { expect, it } from "vitest";
import { NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { factor, FACTORABLE, ll, OPEN, PRIME_RESIDUE, times, WRONG } from "../core/scripted-peers.ts";

const [A] = OPEN as [number];

it.for([0, 2, 4])(
	"a claimed prime after %i double checks is tested at once, and does not count among the four",
	(count) => {
		const node = new ScriptedNode({ from: OPEN[100]!, doubleCheck: 1, secondsPerTest: 30 });
		node.pass(0);

		const doubleChecks = OPEN.slice(0, 5);
		node.trusted("ann").publish(...doubleChecks.map((exponent) => ll(exponent)));
		times(count, () => node.finish());
		node.author("eve").publish(ll(OPEN[50]!, PRIME_RESIDUE));
		node.finish();
		expect(times(7 - count, () => node.finish())).toEqual([
			OPEN[50],
			...doubleChecks.slice(count, 4),
			expect.toSatisfy((exponent: number) => exponent >= OPEN[100]!),
			doubleChecks[4],
		]);
	},
);

it.for([60, 61])("a waiting double check of %i s ends when a factor arrives", (secondsPerTest) => {
	const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1, secondsPerTest, searches: false });
	node.trusted("ann").publish(ll(FACTORABLE[0]!));
	node.author("bob").publish(factor(FACTORABLE[0]!));
	node.search();
	expect(node.of("test")).toHaveLength(0);
});

it("a waiting dispute is not tested if another node has reserved it meanwhile", () => {
	const node = new ScriptedNode({ from: OPEN[100]!, secondsPerTest: 1_000 });
	node.pass(0);

	node.author("bob").publish(ll(A));
	node.author("eve").publish(ll(A, WRONG));
	node.jump(SECOND);
	node.author("ann").publish([A, "A", 0]);
	node.finish();
	expect(node.tests).not.toContain(A);
});

it("nothing is started after a small prime, until the pause has ended", () => {
	const node = new ScriptedNode({ from: 13, generateEveryMs: 10_000 });
	node.msUntil(() => node.tests.length > 0);
	node.finish(13);
	expect(node.of("test")).toEqual([{ type: "test", exponent: 13 }]);
});

it("the small exponents pause too if the node finds a prime among its stored results", () => {
	const node = new ScriptedNode({ from: 1_280 });
	node.pass(0);
	node.feed({ type: "between-searches" } as never);
	node.clear();
	for (const exponent of node.tests) node.finish(exponent);
	expect(node.of("test")).toEqual([]);
});
