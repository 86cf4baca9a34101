// Emits squareShortRows(), the middle of a squaring in machine code if the rows of the FFT's matrix have only 4 or 16 complex vectors. It computes the same
// as the general row pass (row-pass.ts), with fewer loads, stores and calls. Each row goes through these steps:
//
//   mix the lanes (the FFT stage across a vector) -> one or two radix-4 stages -> square each point -> inverse stages -> unmix the lanes
//
// Squaring a point needs its mirror point, which has the conjugate root and is in the row's mirror row. Only row 0 and at most one other "special" row
// contain their own. With AVX-512, a row of 4 vectors and its mirror row stay in registers throughout. Rows of 16 call functions for their stages, because
// the code must fit the processor's cache of decoded instructions. A node is four successive vectors, its leaves.
//
// In the emitted code, r is the index of a row, p its address, and m that of the mirror row. g_NAME is the field NAME of FIELDS (../kernel.ts).
import { type Direction, loadTwiddles, mirrorTwiddles, nodeTwiddles, transformNode, type Twiddles, TWIDDLES_BYTES } from "./dft.ts";
import { at, type Complex, type Emitter, range } from "./emitter.ts";
import { laneMixer, type LaneMixer } from "./lane-mixing.ts";
import { LEAVES, loadNode, multiplyNodes, pointProduct, storeNode } from "./point-product.ts";
import { firstLaneReplacer, mirrorLanes } from "./special-rows.ts";

/** With AVX2, only rows of 16 vectors have such code. */
export function emitShortRows(e: Emitter): void {
	if (!e.wide) return emitRowsOfSixteen(e, "squareShortRows");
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

/** Mixes or unmixes the lanes of a node, with the twiddles at the pointer `roots`. */
function mixNode(e: Emitter, mixer: LaneMixer, direction: Direction, node: Complex[], roots: string, isMirrored = false): Complex[] {
	const loaded = mixer.loadRoots(direction, roots, isMirrored);
	return e.interleave(node.map((z) => () => mixer.mix(z, loaded)));
}

/** Squares each row of 4 together with its mirror row. The row is a single node, so the row's twiddles (rowTwiddles) are all that it needs. */
function emitPairsOfFour(e: Emitter): void {
	e.block("function squarePairsOfFour(): void", () => {
		const mixer = laneMixer(e);
		const quarter = e.constant(0.25);
		e.block("for (let i: i32 = 0; i < g_pairCount; i++)", () => {
			e.line(`
				const r = load<i32>(g_pairs + i * 8); const mirror = load<i32>(g_pairs + i * 8, 4);
				const p = g_main + r * g_pitch; const m = g_main + mirror * g_pitch;
				const roots = laneRootsOf(r); const mirrorRoots = laneRootsOf(mirror); const rowTwiddles = rowTwiddlesOf(r);`);
			const mix = (direction: Direction, node: Complex[]) => mixNode(e, mixer, direction, node, "roots");
			const mixMirror = (direction: Direction, node: Complex[]) => mixNode(e, mixer, direction, node, "mirrorRoots", true);
			const twiddles = loadTwiddles(e, "rowTwiddles");
			const [points = [], mirrors = []] = e.interleave([
				() => transformNode(e, "forward", mix("forward", loadNode(e, "p")), twiddles),
				() => transformNode(e, "forward", mixMirror("forward", loadNode(e, "m")), mirrorTwiddles(e, twiddles)),
			]);
			multiplyNodes(e, { points, mirrors }, undefined, quarter, twiddles[0]);
			e.interleave([
				() => storeNode(e, "p", mix("inverse", transformNode(e, "inverse", points, twiddles))),
				() => storeNode(e, "m", mixMirror("inverse", transformNode(e, "inverse", mirrors, mirrorTwiddles(e, twiddles)))),
			]);
		});
	});
}

/** Squares `count` special rows of 4: row 0 alone, or both, interleaved. */
function emitSpecialRowsOfFour(e: Emitter, count: number): void {
	e.block(`function squareSpecialRowsOfFour${count}(): void`, () => {
		const mixer = laneMixer(e);
		const replaceFirst = firstLaneReplacer(e);
		e.interleave(range(count).map((special) => () => squareSpecialRowOfFour(e, special, mixer, replaceFirst)));
	});
}

/** `special` is 0 for row 0, and 1 for the other special row. The mirror points of vector i are in other lanes of vector 3 - i, except in lane 0 of row 0. */
function squareSpecialRowOfFour(e: Emitter, special: number, mixer: LaneMixer, replaceFirst: ReturnType<typeof firstLaneReplacer>): void {
	const row = e.newName();
	e.line(`const ${row}: i32 = ${special === 0 ? "0" : "g_secondSpecialRow"};`);
	const p = e.pointer(`g_main + ${row} * g_pitch`);
	const roots = e.pointer(`laneRootsOf(${row})`);
	const weights = e.pointer(`g_specialWeights + ${special * LEAVES.length * e.complexBytes}`);
	const toMirrorLanes = mirrorLanes(e, special);
	const twiddles = loadTwiddles(e, e.pointer(`rowTwiddlesOf(${row})`));
	const points = transformNode(e, "forward", mixNode(e, mixer, "forward", loadNode(e, p), roots), twiddles);
	// `weight` is the factor (1 + zeta) / 4 that pointProduct() needs for the point's root zeta.
	const squares = LEAVES.map((leaf) => {
		const mirror = toMirrorLanes(at(points, 3 - leaf));
		const weight = e.loadComplex(weights, leaf * 2 * e.lanes);
		// In lane 0 of row 0, the points 1 and -1 are their own mirror points, and i and -i are each other's.
		const firstLaneMirror = at(points, at([0, 1, 3, 2], leaf));
		const pair = { point: at(points, leaf), mirror: special === 1 ? mirror : replaceFirst(mirror, firstLaneMirror) };
		return pointProduct(e, pair, undefined, weight).point;
	});
	storeNode(e, p, mixNode(e, mixer, "inverse", transformNode(e, "inverse", squares, twiddles), roots));
}

/** The outer stage splits a row of 16 into four nodes. Functions of row-pass.ts then do the inner stage and the squares, except for row 0. */
function emitRowsOfSixteen(e: Emitter, name: string): void {
	emitOuterStage(e, "forward");
	emitOuterStage(e, "inverse");
	emitFirstRow(e);
	const rowBytes = 16 * e.complexBytes;
	const half = 8 * e.complexBytes;
	const innerTwiddles = `g_rowRoots, rowTwiddles + ${3 * e.complexBytes}`;
	e.line(`
function ${name}(): void {
	for (let s: i32 = 0; s < g_specialRows; s++) {
		const r = specialRow(s); const p = g_main + r * g_pitch;
		const roots = laneRootsOf(r); const rowTwiddles = rowTwiddlesOf(r);
		mixLanes(p, 16, roots, p);
		forwardOuterStage(p, rowTwiddles);
		if (s == 0) squareFirstRow(p, g_scratch, rowTwiddles); else rowSquareWithin(p, p + ${rowBytes}, 0, 0, 2, ${innerTwiddles});
		inverseOuterStage(p, rowTwiddles);
		unmixLanes(p, 16, roots, p);
	}
	for (let i: i32 = 0; i < g_pairCount; i++) {
		const r = load<i32>(g_pairs + i * 8); const mirror = load<i32>(g_pairs + i * 8, 4); const next = g_pairs + min(i + 1, g_pairCount - 1) * 8;
		const p = g_main + r * g_pitch; const roots = laneRootsOf(r); const rowTwiddles = rowTwiddlesOf(r);
		const m = g_main + mirror * g_pitch; const mirrorRoots = laneRootsOf(mirror); const mirrorRowTwiddles = rowTwiddlesOf(mirror);
		const nextRow: usize = g_main + load<i32>(next) * g_pitch; const nextMirror: usize = g_main + load<i32>(next, 4) * g_pitch;
		mixLanes(p, 16, roots, nextRow);
		${e.wide ? "mixLanesMirrored" : "mixLanes"}(m, 16, mirrorRoots, nextMirror);
		forwardOuterStage(p, rowTwiddles); forwardOuterStage(m, mirrorRowTwiddles);
		rowSquare(p, m + ${rowBytes}, 0, 0, 4, ${innerTwiddles});
		inverseOuterStage(p, rowTwiddles); inverseOuterStage(m, mirrorRowTwiddles);
		unmixLanes(p, 16, roots, nextRow + ${half});
		unmixLanesMirrored(m, 16, mirrorRoots, nextMirror + ${half});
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
 * Emits the inner stage, the squares and the inverse stage for row 0 of 16. The mirror points of its lane 0 follow another pattern than those of the other
 * lanes, and are found through the table specialMirrors. So all points are first computed into the buffer `points`, and squared in a second loop.
 */
function emitFirstRow(e: Emitter): void {
	const nodeBytes = LEAVES.length * e.complexBytes;
	e.block("function squareFirstRow(p: usize, points: usize, rowTwiddles: usize): void", () => {
		const replaceFirst = firstLaneReplacer(e);
		const toMirrorLanes = mirrorLanes(e, 0);
		e.line("let from: usize = p; let node: usize = points;");
		emitNodeLoop(e, (twiddles) => {
			storeNode(e, "node", transformNode(e, "forward", loadNode(e, "from"), twiddles));
			e.line(`from += ${nodeBytes}; node += ${nodeBytes};`);
		});
		e.line("let mirrorNode: usize = node; let mirrors: usize = g_specialMirrors; let weights: usize = g_specialWeights; node = points;");
		emitNodeLoop(e, (twiddles) => {
			e.line(`mirrorNode -= ${nodeBytes};`);
			const values = loadNode(e, "node");
			const mirrorValues = loadNode(e, "mirrorNode");
			const squares = LEAVES.map((leaf) => () => {
				const firstLaneMirror = e.loadComplex(e.pointer(`points + load<u32>(mirrors, ${leaf * e.lanes * 4})`));
				const mirror = replaceFirst(toMirrorLanes(at(mirrorValues, 3 - leaf)), firstLaneMirror);
				const weight = e.loadComplex("weights", leaf * 2 * e.lanes);
				return pointProduct(e, { point: at(values, leaf), mirror }, undefined, weight).point;
			});
			storeNode(e, "p", transformNode(e, "inverse", e.interleave(squares), twiddles));
			e.line(`node += ${nodeBytes}; p += ${nodeBytes}; weights += ${nodeBytes}; mirrors += ${LEAVES.length * e.lanes * 4};`);
		});
	});
}

/** Emits a loop over the four nodes of a row of 16. `emitNode` receives the twiddles of a node. */
function emitNodeLoop(e: Emitter, emitNode: (twiddles: Twiddles) => void): void {
	const roots = e.newName();
	e.line(`const inner${roots} = rowTwiddles + ${3 * e.complexBytes}; let ${roots}: usize = g_rowRoots;`);
	e.block("for (let n: i32 = 0; n < 4; n++)", () => {
		emitNode(nodeTwiddles(e, roots, loadTwiddles(e, `inner${roots}`)));
		e.line(`${roots} += ${TWIDDLES_BYTES};`);
	});
}
