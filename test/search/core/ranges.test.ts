// Tests that a range is tested completely, and only once.
import { expect, it } from "vitest";
import { DAY, ScriptedNode, SECOND } from "./scripted-node.ts";

function finishTests(node: ScriptedNode): number[] {
	const tested: number[] = [];
	while (node.tests.length > 0) tested.push(node.finish());
	return tested;
}

for (const cause of ["a peer's small prime", "Sleep"]) {
	it(`a node that searches alone does not test its finished range again after ${cause}`, () => {
		const node = new ScriptedNode({ search: "alone", from: 10_000, to: 10_200 });
		const peer = node.connect();
		node.pass(SECOND);
		finishTests(node);
		expect(node.core.isDone).toBe(true);

		if (cause === "Sleep") {
			node.feed({ type: "sleep" });
			node.feed({ type: "wake-up" });
		} else {
			peer.send("PRIME", 127);
			node.feed({ type: "verdict", exponent: 127, verdict: "prime", outcome: null });
		}

		node.pass(3 * SECOND);
		expect(finishTests(node)).toEqual([]);
	});
}

it.for([false, true])("a larger --to tests the rest of the small exponents (test in progress: %s)", (isBegun) => {
	const node = new ScriptedNode({ secondsPerTest: (exponent) => (exponent < 4_096 ? 0.001 : 30), searches: isBegun });
	node.pass(5 * SECOND);

	const finishSmall = (): void => {
		for (let step = 0; step < 1_000; step++) {
			node.pass(0);
			if ((node.tests[0] ?? Infinity) < 4_096) node.finish();
		}
	};

	node.restart({ from: 3_000, to: 3_100, searches: true });
	finishSmall();
	node.restart({ from: 3_000, to: 3_300 });
	finishSmall();
	expect(node.events("prime-found")).toMatchObject([{ exponent: 3_217 }]);
});

it("a node that runs no tests does not report its range as done", () => {
	const node = new ScriptedNode({ search: "alone", from: 10_000, to: 10_200, testsAtOnce: 0 });
	node.pass(3 * SECOND);
	expect(node.core.isDone).toBe(false);
	expect(node.events("range-settled")).toEqual([]);
});

it("an unfinished test in the range continues from its start if its save is gone", () => {
	const node = new ScriptedNode({ secondsPerTest: 100_000 });
	node.pass(0);
	const { tests } = node;

	node.random = () => 0.1;
	node.restart({ afterMs: DAY, loadsLate: true });
	node.feed({ type: "files-found", saves: [], downloads: [] });
	node.load();
	node.pass(0);
	expect(node.tests).toEqual(tests);
});

it.for(["Sleep", "a failure"])("a search alone does not repeat a finished test after %s", (cause) => {
	const node = new ScriptedNode({ search: "alone", workers: 2, testsAtOnce: 40, secondsPerTest: 100_000 });
	node.pass(SECOND);
	const finished = node.finish(node.tests[1]);

	if (cause === "Sleep") {
		for (const type of ["sleep", "wake-up"] as const) node.feed({ type });
	} else {
		node.fail();
	}

	node.pass(3 * SECOND);
	expect(node.tests.length).toBeGreaterThan(0);
	expect(node.tests).not.toContain(finished);
});
