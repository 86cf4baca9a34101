// Generates the whole row pass of a squaring for the shortest transforms, whose rows have only four complex vectors.
// With AVX-512, two such rows stay mostly in registers through all steps:
//
//   mix the lanes (the FFT stage across a vector) -> radix-4 stage -> square each point
//   -> inverse stage -> unmix the lanes
//
// Squaring a point needs its mirror point, which has the complex conjugate root of unity. Rows come in pairs that
// contain each other's mirror points, and one or two "special" rows contain their own. The generated code finds them
// with the functions of ../assembly/rows.ts.
import { loadTwiddles, transformMirrorNode, transformNode } from "./butterflies.ts";
import { at, type Complex, type Emitter, range } from "./emitter.ts";
import type { LaneMixer, RowMixer } from "./lane-mixer.ts";
import { avx512Mixer } from "./lane-mixing-avx512.ts";
import { multiplyNodes, pointProduct, storeNode } from "./point-product.ts";
import { type FirstLaneReplacer, firstLaneReplacer, mirrorLanes } from "./shuffles.ts";

/**
 * In row 0, lane 0 of the four vectors holds the points at the roots of unity 1, -1, i and -i. This maps each vector to
 * the one with the conjugate root.
 */
const FIRST_LANE_MIRRORS = [0, 1, 3, 2];

export function emitRowsOfFour(e: Emitter): void {
	emitPairs(e);
	for (const count of [1, 2]) emitSpecialRows(e, count);
}

function emitPairs(e: Emitter): void {
	e.function("squarePairsOfFour()", () => {
		const mixer = avx512Mixer(e);
		const rowMixer = (): RowMixer => mixer("laneRoots");
		const mirrorMixer = (): RowMixer => mixer("mirrorLaneRoots", true);
		const oneQuarter = e.constant(0.25);
		e.repeat("pair", "g_pairCount", () => {
			e.line("const row = rowOfPair(pair);", "const mirrorRow = mirrorOfPair(pair);");
			e.pointers({
				data: "rowAddress(row)",
				mirror: "rowAddress(mirrorRow)",
				laneRoots: "laneRootsOf(row)",
				mirrorLaneRoots: "laneRootsOf(mirrorRow)",
				rowTwiddles: "rowTwiddlesOf(row)",
			});

			const twiddles = loadTwiddles(e, "rowTwiddles");
			const [points = [], mirrors = []] = e.interleave([
				() => transformNode(e, "forward", loadAndMix(e, rowMixer(), "data"), twiddles),
				() => transformMirrorNode(e, "forward", loadAndMix(e, mirrorMixer(), "mirror"), twiddles),
			]);
			// Square `points` and `mirrors` in place. `undefined` means that there is no second factor.
			multiplyNodes(e, { points, mirrors }, undefined, oneQuarter, twiddles[0]);
			e.interleave([
				() => unmixAndStore(e, rowMixer(), "data", transformNode(e, "inverse", points, twiddles)),
				() => unmixAndStore(e, mirrorMixer(), "mirror", transformMirrorNode(e, "inverse", mirrors, twiddles)),
			]);
		});
	});
}

/** Emits the function that squares the special rows of a matrix that has `count` of them. */
function emitSpecialRows(e: Emitter, count: number): void {
	e.function(`squareSpecialRowsOfFour${count}()`, () => {
		const mixer = avx512Mixer(e);
		const replaceFirstLane = firstLaneReplacer(e);
		e.interleave(range(count).map((special) => () => squareSpecialRow(e, special, mixer, replaceFirstLane)));
	});
}

/**
 * Squares one special row. The mirror points of vector i are in other lanes of vector 3 - i, except for lane 0 of row
 * 0.
 */
function squareSpecialRow(e: Emitter, special: number, mixer: LaneMixer, replaceFirstLane: FirstLaneReplacer): void {
	const row = e.newName();
	e.line(`const ${row}: i32 = ${special === 0 ? "0" : "g_secondSpecialRow"};`);
	const data = e.pointer(`rowAddress(${row})`);
	const laneRoots = e.pointer(`laneRootsOf(${row})`);
	// The table of the constants that pointProduct() needs: (1 + r) / 4 for each point's root of unity r.
	const weights = e.pointer(`g_specialWeights + ${special * e.nodeBytes}`);
	const toMirrorLanes = mirrorLanes(e, special);
	const twiddles = loadTwiddles(e, e.pointer(`rowTwiddlesOf(${row})`));

	const points = transformNode(e, "forward", loadAndMix(e, mixer(laneRoots), data), twiddles);
	const squares = points.map((point, i) => {
		let mirror = toMirrorLanes(at(points, 3 - i));
		const weight = e.loadComplex(weights, i * e.complexDoubles);
		if (special === 0) mirror = replaceFirstLane(mirror, at(points, at(FIRST_LANE_MIRRORS, i)));
		return pointProduct(e, { point, mirror }, undefined, weight).point;
	});
	unmixAndStore(e, mixer(laneRoots), data, transformNode(e, "inverse", squares, twiddles));
}

function loadAndMix(e: Emitter, { mix }: RowMixer, pointer: string): Complex[] {
	return e.interleave(range(4).map((i) => () => mix(pointer, i * e.complexDoubles)));
}

function unmixAndStore(e: Emitter, { unmix }: RowMixer, pointer: string, row: readonly Complex[]): void {
	storeNode(e, pointer, e.interleave(row.map((z) => () => unmix(z))));
}
