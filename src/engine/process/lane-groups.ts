// Groups tests of small exponents so that they can run side by side, one in each SIMD lane (see side-by-side.ts). All
// tests in a group must be of the same kind. They all use the longest Fourier transform that any of them needs, so
// their transform lengths should be similar.
import type { TestKind } from "../engine.ts";
import { MAX_LANE_EXPONENT, MIN_TRANSFORM_EXPONENT } from "../limits.ts";
import type { WorkOrder } from "./messages.ts";
import type { Task } from "./tasks.ts";

export type TestTask = Task<Extract<WorkOrder, { readonly type: "test" }>>;

export function kindOf({ order }: TestTask): TestKind {
	return order.kind ?? "LL";
}

/** Whether the task is a test that can run side by side with others. */
export function fitsLanes(task: Task): task is TestTask {
	if (task.order.type !== "test") return false;
	const { exponent, iterations, proof, knownFactors } = task.order;
	return (
		proof === undefined &&
		knownFactors === undefined &&
		iterations === undefined &&
		exponent >= MIN_TRANSFORM_EXPONENT &&
		exponent <= MAX_LANE_EXPONENT
	);
}

/** Tests run side by side only if at least this fraction of the SIMD work is useful, rather than spent on padding. */
const MIN_UTILIZATION = 0.85;

/**
 * Returns the tests to run next: the oldest one together with those of the most similar transform lengths, or the
 * oldest alone if the group would waste too much work. If `moreAreComing`, it returns none until tests with the oldest
 * one's transform length fill all lanes.
 */
export function chooseGroup(tests: readonly TestTask[], lanes: number, moreAreComing: boolean): readonly TestTask[] {
	const [first] = tests;
	if (first === undefined) return [];

	/** 0 if the test has the same transform length as the first one, 1 if its length is half or double. */
	const distance = ({ transformLength }: TestTask): number =>
		Math.abs(Math.log2(transformLength / first.transformLength));
	// Group only tests whose transform lengths are within a factor of 2 of the first one's. In a much longer transform,
	// an exponent's words would be too short to hold a carry.
	const similar = tests.filter((test) => kindOf(test) === kindOf(first) && distance(test) <= 1);
	const group = similar.toSorted((one, other) => distance(one) - distance(other)).slice(0, lanes);
	const lengths = group.map(({ transformLength }) => transformLength);
	// All lanes use the longest transform. Unused lanes and longer transforms than necessary waste work.
	const utilization = lengths.reduce((sum, length) => sum + length, 0) / (lanes * Math.max(...lengths));
	if (moreAreComing && utilization < 1) return [];

	return utilization >= MIN_UTILIZATION ? group : [first];
}
