// Tests which blocks a node considers when it takes work.
import { expect, it } from "vitest";
import { keyOf } from "../../simulation/simulated-crypto.ts";
import { blockOf } from "../../../src/search/blocks.ts";
import { chooseAtRandom } from "../../../src/search/shared/work/free-blocks.ts";
import { HOUR, MINUTE, type Options, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { OPEN, times } from "../core/scripted-peers.ts";

const BLOCKS = [...new Set(OPEN.map((exponent) => blockOf(exponent).start))];
const farAway = (count: number, from = 400_000): number[] => times(count, (index) => from + 8 * index);

/**
 * A node looks up the lowest open exponent in the imported lists twice, and then each that it
 * considers.
 */
class Chooser extends ScriptedNode {
	readonly #lookedUp: number[];

	constructor(options: Options = {}) {
		const lookedUp: number[] = [];
		const isListedComposite = (exponent: number): boolean => lookedUp.push(exponent) === 0;
		super({ secondsPerTest: 30, searches: false, isListedComposite, ...options });
		this.#lookedUp = lookedUp;
	}

	/** The blocks that the node considers for its next test. */
	window(): number[] {
		this.#lookedUp.length = 0;
		this.search();
		while (this.#lookedUp.length === 0) this.finish();
		return [...new Set(this.#lookedUp.slice(2).map((exponent) => blockOf(exponent).start))];
	}
}

it("at its start a node considers 4 times as many blocks as it may need, and takes one of the first quarter if that is enough", () => {
	for (const name of "abcdefghij") {
		const node = new Chooser({ key: name.padEnd(43, "k") });
		expect(node.window()).toEqual(BLOCKS.slice(0, 80));
		expect(node.blocks[0]).toBeLessThan(BLOCKS[20]!);
	}
	const node = new Chooser({ secondsPerTest: 1 });
	node.window();
	expect(node.blocks.at(-1)).toBeGreaterThan(BLOCKS[20]!);
});

it("after a restart it expects to need as many blocks as it had", () => {
	const node = new Chooser();
	node.window();
	node.finish();

	const { length } = node.stores("lease").at(-1).change.lease!.cells;
	node.restart({ afterMs: 10 * MINUTE, workers: 3 });
	expect(length).toBe(2);
	expect(node.window()).toHaveLength(32);
});

it("after a restart with a lease of 10 blocks it considers 40", () => {
	const node = new Chooser();
	node.database.write({ lease: { number: 1, cells: BLOCKS.slice(0, 10), until: 0 } }, true, () => {});
	node.restart();
	expect(node.window()).toHaveLength(40);
});

it("it takes the blocks that have been free for longest, so that none is left behind", () => {
	const node = new Chooser();
	node.window();
	while (node.events("run-taken").length < 10) {
		node.jump(20 * SECOND);
		node.finish();
	}
	expect(node.shared.frontier).toBeGreaterThan(BLOCKS[8]!);
});

it("the time for which a block was free does not count towards the timeout of a lease", () => {
	const node = new Chooser();
	const block = node.window().find((each) => !node.blocks.includes(each))!;
	node.jump(2 * HOUR);
	node.trusted("ann").lease([block]);
	expect(node.window()).not.toContain(block);
});

it.for<[string, number, (node: Chooser) => unknown]>([
	["alone", 8, () => {}],
	["with 9 partners", 10, (node) => times(9, () => node.partner())],
	["if a key holds 10 blocks", 11, (node) => node.author("ann").lease(farAway(10))],
	["if a key holds 30 blocks", 17, (node) => node.author("ann").lease(farAway(30))],
	[
		"if two keys, one of them trusted, hold 60 blocks",
		25,
		(node) => [node.trusted("ann").lease(farAway(30)), node.author("bob").lease(farAway(30, 500_000))],
	],
])("later, %s, it considers %i blocks", ([, count, prepare]) => {
	const node = new Chooser();
	node.window();
	prepare(node);
	node.pass(SECOND);
	expect(node.window()).toHaveLength(count);
});

it("a node that needs more than 8 blocks counts on as many for each other node", () => {
	const node = new Chooser({ secondsPerTest: 1 });
	node.window();
	node.author("ann").lease(farAway(60));
	node.pass(SECOND);
	expect(node.window().length).toBeGreaterThan(3 * 16);
});

it.for([
	["trusted", 96],
	["untrusted", 80],
] as const)(
	"of 96 blocks that %s keys hold, it passes over %i in a window of 160, and takes none",
	([trust, count]) => {
		const node = new Chooser();
		for (const index of [0, 1, 2, 3, 4, 5]) {
			const author = trust === "trusted" ? node.trusted(`${index}`) : node.author(`${index}`);
			author.lease(BLOCKS.slice(16 * index, 16 * index + 16));
		}
		const window = node.window();
		expect(window[0]).toEqual(BLOCKS[count]);
		expect(node.blocks[0]!).toBeGreaterThanOrEqual(BLOCKS[96]!);
	},
);

it.for([
	["trusted", 0],
	["untrusted", 8],
] as const)(
	"of 13 low blocks that are held by a key that is %s, a window of 9 has %i, and it takes none",
	([trust, count]) => {
		const node = new Chooser();
		const ann = trust === "trusted" ? node.trusted("ann") : node.author("ann");
		node.window();

		const held = BLOCKS.filter((block) => !node.blocks.includes(block)).slice(0, 13);
		ann.lease(held);
		expect(node.window().filter((block) => held.includes(block))).toHaveLength(count);
		expect(held).not.toContain(node.blocks[0]);
	},
);

it("a block that others have held for 10 minutes and 100 tests is free, and is not given up to them", () => {
	const node = new Chooser({ secondsPerTest: 20 });
	const ann = node.trusted("ann");
	ann.lease([BLOCKS[0]!], 3_600);
	node.window();
	node.jump(10 * MINUTE + 100 * 20 * SECOND);
	expect(node.window()).not.toContain(BLOCKS[0]);

	node.jump(1);
	expect(node.window()).toContain(BLOCKS[0]);

	node.jump(MINUTE);
	while (!node.running.has(OPEN[0]!)) node.window();
	times(2, () => ann.lease([BLOCKS[0]!], 3_600));
	expect(node.tests).toEqual([OPEN[0]]);
});

it("for very long tests it chooses a block of an untrusted key only if there is no other", () => {
	const [free, contested] = [0, null].map((age, index) => ({ start: index, end: 0, open: [], age }));
	expect(chooseAtRandom([contested!, free!], () => 0)).toEqual(free);
	expect(chooseAtRandom([contested!], () => 0)).toEqual(contested);
});

it("the more partners a node has, the further above the lowest free block it may begin", () => {
	const highestStart = (partners: number): number =>
		Math.max(
			...times(8, (index) => {
				const node = new ScriptedNode({ from: 10_000, key: keyOf(`node ${index}`) });
				times(partners, () => node.partner());
				node.pass(SECOND);
				return node.blocks[0]!;
			}),
		);
	expect(highestStart(0)).toBeLessThanOrEqual(10_150);
	expect(highestStart(12)).toBeGreaterThan(10_300);
});
