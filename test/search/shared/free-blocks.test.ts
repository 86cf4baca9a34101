// Tests which blocks a node chooses.
import { assert, nat, property } from "fast-check";
import { describe, expect, it } from "vitest";
import { type FreeBlock, chooseBlocks } from "../../../src/search/shared/work/free-blocks.ts";

/** 40 blocks. age: how long each has been free; null if untrusted keys hold it. */
function windowOf(age: (block: number) => number | null): FreeBlock[] {
	const starts = Array.from({ length: 40 }, (_, index) => 8 * index);
	return starts.map((start) => ({
		start,
		end: start + 8,
		open: [start + 1],
		age: age(start),
	}));
}

const choice = { seconds: 3, maxBlocks: 3, secondsPerTest: () => 1 };

describe("the choice of blocks", () => {
	it("prefers blocks that have been free for the duration of a lease", async () => {
		await assert(
			property(nat(2 ** 32 - 1), nat(39), (keyHash, index) => {
				const window = windowOf((block) => (block === 8 * index ? 1 : 0));
				expect(chooseBlocks(window, { ...choice, keyHash }).map(({ start }) => start)).toContain(8 * index);
			}),
		);
	});

	it("takes blocks that untrusted keys hold only if nothing else is left", async () => {
		await assert(
			property(nat(2 ** 32 - 1), nat(38), (keyHash, free) => {
				const window = windowOf((block) => (block === 8 * free || block === 8 * (free + 1) ? 0 : null));
				const chosen = chooseBlocks(window, { ...choice, keyHash }).map(({ start }) => start);
				expect(chosen).toHaveLength(3);
				expect(chosen).toEqual(expect.arrayContaining([8 * free, 8 * (free + 1)]));
			}),
		);
	});

	it("has no more blocks than fit into the lease, however little work they are", () => {
		expect(
			chooseBlocks(
				windowOf(() => 0),
				{ ...choice, keyHash: 1, seconds: 20 },
			),
		).toHaveLength(3);
	});

	it("is different for nodes that choose at the same time", () => {
		const window = windowOf(() => 0);
		const taken = Array.from({ length: 10 }, (_, key) => chooseBlocks(window, { ...choice, keyHash: key * 7_919 }));
		expect(new Set(taken.flat().map(({ start }) => start)).size).toBeGreaterThan(9);
	});
});
