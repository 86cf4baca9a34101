// Emits squareShortRows(), a faster row pass (row-pass.ts) for squarings with short FFTs, in
// machine code only. The FFT's data is a matrix of complex vectors. If its rows have only 4 or 16
// of them, the loads, stores and calls of the general code cost too much. Each row goes through the
// same steps:
//
//   mix the lanes (the FFT stage across a vector) -> one or two radix-4 stages -> square each point -> inverse stages -> unmix the lanes
//
// Squaring a point needs its mirror point, the one with the conjugate root. Rows come in pairs that
// contain each other's mirror points; only row 0 and at most one other "special" row contain their
// own. A node is four successive vectors, its leaves. With AVX-512, a pair of rows of 4 vectors
// stays mostly in registers. Rows of 16 call functions for their stages, because the code must fit
// the processor's cache of decoded instructions.
//
// In the emitted AssemblyScript, r is the index of a row, p its address, and m that of its mirror
// row. g_pairs lists the pairs, as two i32 each. All g_ variables are described in FIELDS
// (../kernel.ts).
import {
	type Direction,
	loadTwiddles,
	nodeTwiddles,
	transformMirrorNode,
	transformNode,
	type Twiddles,
	TWIDDLES_BYTES,
} from "./dft.ts";
import { at, type Complex, type Emitter, range } from "./emitter.ts";
import { laneMixer, type LaneMixer, type RowMixer } from "./lane-mixing.ts";
import { LEAVES, loadNode, multiplyNodes, pointProduct, storeNode } from "./point-product.ts";
import { firstLaneReplacer, mirrorLanes } from "./special-rows.ts";

/** With AVX2, rows of 4 vectors use the general row pass. */
export function emitShortRows(e: Emitter): void {
	if (!e.avx512) return emitRowsOfSixteen(e, "squareShortRows");
	emitPairsOfFour(e);
	for (const count of [1, 2]) emitSpecialRowsOfFour(e, count);
	emitRowsOfSixteen(e, "squareRowsOfSixteen");
	e.line(`
function squareShortRows(): void {
	if (g_rowStages == 2) { squareRowsOfSixteen(); return; }
	if (g_specialRows > 1) squareSpecialRowsOfFour2(); else squareSpecialRowsOfFour1();
	squarePairsOfFour();
}`);
}

/** Loads the node at the pointer, and mixes its lanes. */
function mixNode(e: Emitter, { mix }: RowMixer, pointer: string): Complex[] {
	return e.interleave(LEAVES.map((leaf) => () => mix(pointer, leaf * 2 * e.lanes)));
}

function unmixNode(e: Emitter, { unmix }: RowMixer, node: readonly Complex[]): Complex[] {
	return e.interleave(node.map((z) => () => unmix(z)));
}

/**
 * Emits the loop over all pairs of rows of 4 vectors. Such a row is a single node, so it has only
 * one radix-4 stage.
 */
function emitPairsOfFour(e: Emitter): void {
	e.block("function squarePairsOfFour(): void", () => {
		const mixer = laneMixer(e);
		const quarter = e.constant(0.25);
		e.block("for (let i: i32 = 0; i < g_pairCount; i++)", () => {
			e.line(`
				const r = load<i32>(g_pairs + i * 8); const mirror = load<i32>(g_pairs + i * 8, 4);
				const p = g_main + r * g_pitch; const m = g_main + mirror * g_pitch;
				const roots = laneRootsOf(r); const mirrorRoots = laneRootsOf(mirror); const rowTwiddles = rowTwiddlesOf(r);`);
			const twiddles = loadTwiddles(e, "rowTwiddles");
			const [points = [], mirrors = []] = e.interleave([
				() => transformNode(e, "forward", mixNode(e, mixer("roots"), "p"), twiddles),
				() => transformMirrorNode(e, "forward", mixNode(e, mixer("mirrorRoots", true), "m"), twiddles),
			]);
			multiplyNodes(e, { points, mirrors }, undefined, quarter, twiddles[0]);
			e.interleave([
				() => storeNode(e, "p", unmixNode(e, mixer("roots"), transformNode(e, "inverse", points, twiddles))),
				() =>
					storeNode(
						e,
						"m",
						unmixNode(e, mixer("mirrorRoots", true), transformMirrorNode(e, "inverse", mirrors, twiddles)),
					),
			]);
		});
	});
}

/**
 * Emits the function for a matrix with `count` special rows of 4 vectors: row 0 alone, or two rows
 * whose operations are interleaved.
 */
function emitSpecialRowsOfFour(e: Emitter, count: number): void {
	e.block(`function squareSpecialRowsOfFour${count}(): void`, () => {
		const mixer = laneMixer(e);
		const replaceFirst = firstLaneReplacer(e);
		e.interleave(range(count).map((special) => () => squareSpecialRowOfFour(e, special, mixer, replaceFirst)));
	});
}

/**
 * `special` is 0 for row 0, and 1 for the other special row. The mirror points of vector i are in
 * vector 3 - i, except for lane 0 of row 0.
 */
function squareSpecialRowOfFour(
	e: Emitter,
	special: number,
	mixer: LaneMixer,
	replaceFirst: ReturnType<typeof firstLaneReplacer>,
): void {
	const row = e.newName();
	e.line(`const ${row}: i32 = ${special === 0 ? "0" : "g_secondSpecialRow"};`);
	const p = e.pointer(`g_main + ${row} * g_pitch`);
	const roots = e.pointer(`laneRootsOf(${row})`);
	const weights = e.pointer(`g_specialWeights + ${special * e.nodeBytes}`);
	const toMirrorLanes = mirrorLanes(e, special);
	const twiddles = loadTwiddles(e, e.pointer(`rowTwiddlesOf(${row})`));
	const points = transformNode(e, "forward", mixNode(e, mixer(roots), p), twiddles);
	// `weight` is the factor (1 + zeta) / 4 that pointProduct() needs for the point's root zeta.
	const squares = LEAVES.map((leaf) => {
		const mirror = toMirrorLanes(at(points, 3 - leaf));
		const weight = e.loadComplex(weights, leaf * 2 * e.lanes);
		// In lane 0 of row 0, the leaves have the roots 1, -1, i and -i. The first two are their own
		// mirror points, and the last two are each other's.
		const firstLaneMirror = at(points, at([0, 1, 3, 2], leaf));
		const pair = { point: at(points, leaf), mirror: special === 1 ? mirror : replaceFirst(mirror, firstLaneMirror) };
		return pointProduct(e, pair, undefined, weight).point;
	});
	storeNode(e, p, unmixNode(e, mixer(roots), transformNode(e, "inverse", squares, twiddles)));
}

/**
 * A row of 16 vectors has two radix-4 stages. The outer one splits it into four nodes. The inner
 * one, the squares and the inverse inner stage are done by rowSquare() for a pair and by
 * rowSquareWithin() for special row 1 (both from row-pass.ts), and by squareFirstRow() for row 0.
 * The last argument of mixLanes() and unmixLanes() is an address to prefetch: the calls for a pair
 * each fetch half a row of the next pair.
 */
function emitRowsOfSixteen(e: Emitter, name: string): void {
	emitOuterStage(e, "forward");
	emitOuterStage(e, "inverse");
	emitFirstRow(e);
	const rowBytes = 16 * e.complexBytes;
	const halfRowBytes = rowBytes / 2;
	const innerTwiddles = `g_rowRoots, rowTwiddles + ${e.rowTwiddlesBytes}`;
	e.line(`
function ${name}(): void {
	for (let s: i32 = 0; s < g_specialRows; s++) {
		const r = specialRow(s); const p = g_main + r * g_pitch;
		const roots = laneRootsOf(r); const rowTwiddles = rowTwiddlesOf(r);
		mixLanes(p, 16, roots, p);
		forwardOuterStage(p, rowTwiddles);
		if (s == 0) squareFirstRow(p, g_scratch, rowTwiddles); else rowSquareWithin(p, p + ${rowBytes}, 0, 0, 2, ${innerTwiddles}, 0);
		inverseOuterStage(p, rowTwiddles);
		unmixLanes(p, 16, roots, p);
	}
	for (let i: i32 = 0; i < g_pairCount; i++) {
		const r = load<i32>(g_pairs + i * 8); const mirror = load<i32>(g_pairs + i * 8, 4); const next = g_pairs + min(i + 1, g_pairCount - 1) * 8;
		const p = g_main + r * g_pitch; const roots = laneRootsOf(r); const rowTwiddles = rowTwiddlesOf(r);
		const m = g_main + mirror * g_pitch; const mirrorRoots = laneRootsOf(mirror); const mirrorRowTwiddles = rowTwiddlesOf(mirror);
		const nextRow: usize = g_main + load<i32>(next) * g_pitch; const nextMirror: usize = g_main + load<i32>(next, 4) * g_pitch;
		mixLanes(p, 16, roots, nextRow);
		mixLanesMirrored(m, 16, mirrorRoots, nextMirror);
		forwardOuterStage(p, rowTwiddles); forwardOuterStage(m, mirrorRowTwiddles);
		rowSquare(p, m + ${rowBytes}, 0, 0, 4, ${innerTwiddles}, 0);
		inverseOuterStage(p, rowTwiddles); inverseOuterStage(m, mirrorRowTwiddles);
		unmixLanes(p, 16, roots, nextRow + ${halfRowBytes});
		unmixLanesMirrored(m, 16, mirrorRoots, nextMirror + ${halfRowBytes});
	}
}`);
}

/** The radix-4 stage on the whole row of 16: butterflies of vectors that are four apart. */
function emitOuterStage(e: Emitter, direction: Direction): void {
	e.block(`function ${direction}OuterStage(p: usize, rowTwiddles: usize): void`, () => {
		const twiddles = loadTwiddles(e, "rowTwiddles");
		e.block("for (let v: i32 = 0; v < 4; v++)", () => {
			const offsets = LEAVES.map((k) => k * 4 * 2 * e.lanes);
			const values = offsets.map((offset) => e.loadComplex("p", offset));
			transformNode(e, direction, values, twiddles).forEach((z, k) => e.storeComplex("p", z, at(offsets, k)));
			e.line(`p += ${e.complexBytes};`);
		});
	});
}

/**
 * Emits the inner stage, the squares and the inverse stage for row 0, if it has 16 vectors. The
 * mirror points of its lane 0 follow a different pattern from those of the other lanes, and are
 * found through the table specialMirrors. So a first loop computes all points into `points`, and a
 * second squares them.
 */
function emitFirstRow(e: Emitter): void {
	e.block("function squareFirstRow(p: usize, points: usize, rowTwiddles: usize): void", () => {
		const replaceFirst = firstLaneReplacer(e);
		const toMirrorLanes = mirrorLanes(e, 0);
		e.line("let from: usize = p; let node: usize = points;");
		emitNodeLoop(e, (twiddles) => {
			storeNode(e, "node", transformNode(e, "forward", loadNode(e, "from"), twiddles));
			e.line(`from += ${e.nodeBytes}; node += ${e.nodeBytes};`);
		});
		e.line(
			"let mirrorNode: usize = node; let mirrors: usize = g_specialMirrors; let weights: usize = g_specialWeights; node = points;",
		);
		emitNodeLoop(e, (twiddles) => {
			e.line(`mirrorNode -= ${e.nodeBytes};`);
			const values = loadNode(e, "node");
			const mirrorValues = loadNode(e, "mirrorNode");
			const squares = LEAVES.map((leaf) => () => {
				const firstLaneMirror = e.loadComplex(e.pointer(`points + load<u32>(mirrors, ${leaf * e.lanes * 4})`));
				const mirror = replaceFirst(toMirrorLanes(at(mirrorValues, 3 - leaf)), firstLaneMirror);
				const weight = e.loadComplex("weights", leaf * 2 * e.lanes);
				return pointProduct(e, { point: at(values, leaf), mirror }, undefined, weight).point;
			});
			storeNode(e, "p", transformNode(e, "inverse", e.interleave(squares), twiddles));
			e.line(
				`node += ${e.nodeBytes}; p += ${e.nodeBytes}; weights += ${e.nodeBytes}; mirrors += ${LEAVES.length * e.lanes * 4};`,
			);
		});
	});
}

/** Emits a loop over the four nodes of a row of 16. `emitNode` receives the twiddles of a node. */
function emitNodeLoop(e: Emitter, emitNode: (twiddles: Twiddles) => void): void {
	const innerTwiddles = e.pointer(`rowTwiddles + ${e.rowTwiddlesBytes}`);
	const roots = e.newName();
	e.line(`let ${roots}: usize = g_rowRoots;`);
	e.block("for (let n: i32 = 0; n < 4; n++)", () => {
		emitNode(nodeTwiddles(e, roots, loadTwiddles(e, innerTwiddles)));
		e.line(`${roots} += ${TWIDDLES_BYTES};`);
	});
}
