// Tests a node's own work at the size of the record, where a test takes weeks.
import { expect, it } from "vitest";
import { blockOf } from "../../../src/search/blocks.ts";
import { DAY, HOUR, MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { factor, FACTORABLE, ll, openFrom, WRONG } from "../core/scripted-peers.ts";

const HUNT = 160_000_000;
const MONTHS = { from: HUNT, secondsPerTest: (20 * DAY) / SECOND };

it.for([false, true])("listed composites wait while the range has other work (--to: %s)", (hasEnd) => {
	const to = hasEnd ? HUNT + 1_000_000 : null;
	const isListedComposite = (exponent: number): boolean => exponent < HUNT + 200_000;
	const node = new ScriptedNode({ ...MONTHS, to, isListedComposite });
	node.pass(10 * SECOND);
	expect(node.tests).toHaveLength(1);
	expect(node.tests.filter(isListedComposite)).toEqual([]);
});

it("above a long list of composites, a node chooses at random and checks the results of others", () => {
	const secondsPerTest = (exponent: number): number => (exponent < 700_000 ? 30 : DAY / SECOND);
	const isListedComposite = (exponent: number): boolean => exponent < 700_000;
	const node = new ScriptedNode({ secondsPerTest, isListedComposite, doubleCheck: 1 });
	node.msUntil(() => node.tests.length > 0);

	const [other] = openFrom(700_000, 1) as [number];
	node.trusted("ann").publish(ll(other));
	node.finish();
	expect(node.tests).toEqual([other]);

	node.random = () => 0.999;
	node.finish();
	expect(node.events("run-taken").at(-1)).toMatchObject({ from: expect.toSatisfy((from) => from > 705_000) });
});

it("the failure of one test does not end the other test in its block", () => {
	const open = openFrom(HUNT, 200);
	const index = open.findIndex((exponent, at) => blockOf(exponent).start === blockOf(open[at + 1]!).start);
	const [failing, healthy] = open.slice(index) as [number, number];
	const node = new ScriptedNode({ ...MONTHS, from: failing, workers: 2, searches: false });
	node.random = () => 0;
	node.search();
	expect(node.tests).toEqual([failing, healthy]);

	node.random = () => 0.5;
	node.progress.set(failing, 0.9).set(healthy, 0.9);
	node.pass(2 * SECOND);
	node.fail(failing);
	node.pass(MINUTE);
	expect({ givenUp: node.events("test-given-up"), tests: node.tests.toSorted((a, b) => a - b) }).toEqual({
		givenUp: [],
		tests: [failing, healthy],
	});
});

it("a test that fails at its start is not repeated while another test of its block is running", () => {
	const node = new ScriptedNode({ from: 8_192, secondsPerTest: 30, workers: 2 });
	node.pass(0);
	const failed = node.fail();
	expect(node.tests).not.toContain(failed);
});

it.for([false, true])("a waiting check of a dispute is run in the end (nightly restarts: %s)", (restarts) => {
	const testDays = 5;
	const node = new ScriptedNode({ from: HUNT, secondsPerTest: (testDays * DAY) / SECOND });
	node.pass(SECOND);

	const [disputed] = openFrom(HUNT + 500_000, 1) as [number];
	node.trusted("ann").publish(ll(disputed));
	node.author("faulty").publish(ll(disputed, WRONG));
	expect(node.events("disputed")).toHaveLength(1);

	for (let day = 1; day <= 10 * testDays && !node.running.has(disputed); day++) {
		node.jump(12 * HOUR);
		if (restarts) node.restart({ afterMs: 12 * HOUR });
		else node.jump(12 * HOUR);
		if (day % testDays === 3) {
			node.pass(0);
			node.finish();
		}
		node.pass(0);
	}
	expect(node.tests).toEqual([disputed]);
});

it("a test that is nearly done continues once the machine works again", () => {
	const node = new ScriptedNode(MONTHS);
	node.pass(SECOND);

	const [exponent] = node.tests as [number];
	node.progress.set(exponent, 0.9);
	node.pass(SECOND);

	node.fail();
	node.pass(SECOND);
	node.fail();
	node.pass(MINUTE);
	node.jump(DAY);
	expect(node.tests).toEqual([exponent]);
});

it.for([
	["a factor", factor, []],
	["another residue", ll, FACTORABLE.slice(0, 1)],
] as const)("after %s, a running double check leaves these tests: %j", ([, record, tests]) => {
	const node = new ScriptedNode({ ...MONTHS, ...NO_WORK, doubleCheck: 1 });
	node.trusted("ann").publish(ll(FACTORABLE[0]!));
	expect(node.tests).toEqual([FACTORABLE[0]]);
	node.author("bob").publish(record(FACTORABLE[0]!));
	expect(node.tests).toEqual(tests);
});

it("the first choice of a very long test is from the lowest 4,096 blocks", () => {
	const node = new ScriptedNode({ from: 100_000_000, secondsPerTest: 30 * 86_400 });
	node.random = () => 0.9999;
	node.pass(10 * SECOND);
	const blocks = [...new Set(openFrom(100_000_000, 5_000).map((exponent) => blockOf(exponent).start))];
	expect(blocks.indexOf(blockOf(node.tests[0]!).start)).toBeGreaterThan(4_000);
});

it("choosing a block does not go through the whole list of composites below it again", () => {
	let calls = 0;
	const isListedComposite = (exponent: number): boolean => ++calls > 0 && exponent < 1_000_000;
	const node = new ScriptedNode({ secondsPerTest: 100, isListedComposite });
	node.pass(5 * SECOND);
	calls = 0;
	node.finish();
	expect(calls).toBeLessThan(1_000);
});
