import { describe, expect, it } from "vitest";
import { chooseGroup, fitsLanes, type TestTask } from "../../../src/engine/process/lane-groups.ts";
import { Tasks } from "../../../src/engine/process/tasks.ts";
import { lengthFor } from "../../../src/engine/squaring/lengths.ts";

/**
 * Returns the groups that are tested side by side in four lanes, if tests of these exponents arrive
 * one after another. Those in `prp` are PRP tests.
 */
function groupsOf(exponents: readonly number[], prp: readonly number[] = []): readonly (readonly number[])[] {
	const tasks = new Tasks();
	const arriving = [...exponents];

	const groups: number[][] = [];
	for (;;) {
		const exponent = arriving.shift();
		if (exponent !== undefined) {
			tasks.add(exponent, { type: "test", exponent, kind: prp.includes(exponent) ? "PRP" : "LL" });
			const [task] = tasks.inState("waiting");
			Object.assign(task!, { state: "grouping", transformLength: lengthFor(exponent) });
		}

		const group = chooseGroup(tasks.inState("grouping") as readonly TestTask[], 4, exponent !== undefined);
		if (group.length > 0) groups.push(group.map(({ id }) => id));
		else if (exponent === undefined) return groups;
		for (const task of group) tasks.remove(task);
	}
}

describe("the groups of small exponents", () => {
	it("fill the lanes with tests of the same transform length", () => {
		expect(groupsOf([30011, 30029, 30047, 30059, 30071])).toEqual([[30011, 30029, 30047, 30059], [30071]]);
		expect(lengthFor(1279)).not.toBe(lengthFor(30011));
		expect(groupsOf([30011, 1279, 30013, 30029, 30047])).toEqual([[30011, 30013, 30029, 30047], [1279]]);
		expect(groupsOf([1279, 30011, 30013, 30029, 30047])).toEqual([[1279], [30011, 30013, 30029, 30047]]);
		expect(groupsOf([30011, 30013])).toEqual([[30011], [30013]]);
	});

	it("include one of another transform length rather than leave a lane empty", () => {
		expect(lengthFor(27_751)).toBeLessThan(lengthFor(30011));
		expect(groupsOf([27_751, 30011, 30013, 30029])).toEqual([[27_751, 30011, 30013, 30029]]);
		expect(groupsOf([30011, 27_751, 30013, 30029, 30047, 30059])).toEqual([
			[30011, 30013, 30029, 30047],
			[27_751],
			[30059],
		]);
	});

	it("have only one kind of test", () => {
		const exponents = [30011, 30013, 30029, 30047, 30059, 30071, 30089, 30091];
		const [some, others] = [exponents.filter((_, i) => i % 2 === 0), exponents.filter((_, i) => i % 2 === 1)];
		expect(groupsOf(exponents, some)).toEqual([some, others]);
	});

	it("have no exponents that are too small or too large, and only whole tests without a proof", () => {
		const tasks = new Tasks();
		for (const exponent of [127, 30_011, 339_139]) tasks.add(exponent, { type: "test", exponent });
		tasks.add(1, { type: "test", exponent: 30_013, iterations: 100 });
		tasks.add(2, { type: "test", exponent: 30_013, kind: "PRP", proof: { power: 3, file: "30013.proof" } });
		expect(tasks.inState("waiting").filter(fitsLanes)).toMatchObject([{ id: 30_011 }]);
	});
});
