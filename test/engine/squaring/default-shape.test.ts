// The default shapes follow the processor's caches, and the tuner can reach those for other caches.
import { expect, it } from "vitest";
import { COPRIME_STAGES } from "../../../src/engine/kernel/points.ts";
import { VARIANTS } from "../../../src/engine/kernel/variants.ts";
import { candidateShapes, defaultShape } from "../../../src/engine/squaring/default-shape.ts";
import { LENGTHS, type Shape } from "../../../src/engine/transform/shape.ts";

const [K, MIB] = [2 ** 10, 2 ** 20];
const SKYLAKE = { l2Bytes: MIB, l3Bytes: 32 * MIB };
const ZEN_5 = { l2Bytes: MIB, l3Bytes: 32 * MIB };
const groupBytes = ({ length, groups }: Shape) => (8 * length) / groups;
const lengthsIn = (above: number, to: number) => LENGTHS.filter((length) => length > above && length <= to);

it.for([
	[320, { points: 5, rowStages: 4 }],
	[512, { points: 8, rowStages: 4 }],
	[768, { points: 3, rowStages: 5 }],
] as const)("%iK words get the stages that were measured as the fastest on Skylake", ([kibiwords, shape]) => {
	expect(defaultShape(kibiwords * K, "native-512", 1, false, SKYLAKE)).toMatchObject(shape);
});

it.for([
	[20, { points: 5, rowStages: 2, groups: 1 }],
	[1792, { points: 7, rowStages: 5, groupColumns: 16 }],
] as const)(
	"for %iK words, the tuner tries the shape that was measured as the fastest on Zen 5",
	([kibiwords, shape]) => {
		expect(candidateShapes(kibiwords * K, "native-512", 1, ZEN_5)).toContainEqual(expect.objectContaining(shape));
	},
);

it.for([336, 400, 640, 672, 720, 800, 1120, 1440, 1680, 2400])(
	"with AVX-512, %iK words get long rows, and one odd stage along the columns",
	(kibiwords) => {
		const { rowStages, columnStages, oddRadix } = defaultShape(kibiwords * K, "native-512", 1, false, ZEN_5);
		expect([rowStages, columnStages, COPRIME_STAGES.get(oddRadix)?.length]).toEqual([5, 0, 1]);
	},
);

it.for([MIB / 2, MIB, 2 * MIB])("with AVX-512, a group and the next one fit an L2 cache of %i bytes", (l2Bytes) => {
	for (const length of lengthsIn(l2Bytes / 4, 1536 * K)) {
		const shape = defaultShape(length, "native-512", 1, false, { ...SKYLAKE, l2Bytes });
		expect(2 * groupBytes(shape), `${length} words`).toBeLessThan(l2Bytes);
	}
});

it("a matrix that overflows a small L3 cache gets narrow groups", () => {
	expect(defaultShape(960 * K, "native-256", 1, false, SKYLAKE).groups).toBe(1);
	expect(defaultShape(960 * K, "native-256", 1, false, { l2Bytes: MIB / 4, l3Bytes: 4 * MIB }).groupColumns).toBe(8);
});

it("with a small L3 cache, 1120K words don't get the first radix that needs wide groups", () => {
	expect(defaultShape(1120 * K, "native-512", 1, false, { l2Bytes: MIB / 2, l3Bytes: 6 * MIB }).points).toBe(8);
});

it.for(VARIANTS)("$name: beyond the L2 cache, the tuner tries both a whole matrix and groups that fit", ({ name }) => {
	for (const length of lengthsIn(128 * K, 1024 * K)) {
		const sizes = candidateShapes(length, name, 1, SKYLAKE).map(groupBytes);
		expect(Math.min(...sizes), `${length} words`).toBeLessThan(MIB / 2);
		expect(sizes).toContain(8 * length);
	}
});

it("the tuner can return to the shape that suits a fast L3 cache", () => {
	for (const length of lengthsIn(128 * K, 1536 * K)) {
		const cached = defaultShape(length, "native-512", 1, false, { l2Bytes: Infinity, l3Bytes: Infinity });
		expect(candidateShapes(length, "native-512", 1, SKYLAKE)).toContainEqual(cached);
	}
});

it.for([384, 720, 768])("tuning %iK words with AVX2 delays the first start by at most nine shapes", (kibiwords) => {
	expect(candidateShapes(kibiwords * K, "native-256", 1, SKYLAKE).length).toBeLessThanOrEqual(9);
});
