// Emits processSpecialRows(), a special case of the row pass (row-pass.ts), which transforms each
// row of the FFT's matrix, squares it and transforms it back. Squaring the point at the root zeta
// needs its mirror point at conj(zeta). It is usually in another row, but one or two special rows
// are their own mirrors:
//
//   s = 0   row 0, a polynomial modulo y^n - 1. Points 0 and 1 are their own mirrors. Each octave (points 2-3, 4-7, 8-15 ...) is its own mirror in reverse.
//   s = 1   the row modulo y^n + 1, if the number of rows is even. The whole row is its own mirror in reverse.
//
// The points of a row fill lane 0 of its vectors, then lane 1, and so on. So a mirror point can be
// in another lane, and the kernel usually first copies the mirror points into a spare row, in the
// order of the points. This is not needed if each lane holds a separate residue.
//
// In the emitted AssemblyScript, r is the index of a row, p its address, and m that of the mirror
// points; p2 and m2 are the same for the multiplier. g_NAME is the field NAME of FIELDS
// (../kernel.ts). row-pass.ts emits forwardRow(), inverseRow() and the other functions that are not
// defined here.
import { CONSTANTS } from "../kernel.ts";
import { mapParts } from "./complex.ts";
import { transformNode, TWIDDLES_BYTES } from "./dft.ts";
import { at, BYTES_PER_DOUBLE, type Complex, type Emitter, range, type Vector } from "./emitter.ts";
import {
	IS_SQUARING,
	loadNode,
	POINT_OPERATIONS,
	type PointOperation,
	pointProduct,
	storeNode,
} from "./point-product.ts";

export function emitSpecialRows(e: Emitter): void {
	if (e.independentLanes) return emitRowsOfIndependentLanes(e);
	if (e.native) emitVectorGathering(e);
	else emitIndexedGathering(e);
	for (const operation of POINT_OPERATIONS) emitSpecialPoints(e, operation);
	const squareWithin = `
		// A shortcut without copies: the two halves of special row 1 are squared like a pair of rows.
		if (${IS_SQUARING} && s == 1 && g_rowStages > 1) {
			const stages = g_rowStages - 1;
			forwardRow(p, r, stages, 0, p);
			rowSquareWithin(p, p + bytes, 0, 0, g_columns / 8, g_rowRoots, rowTwiddlesOf(r) + stages * ${e.rowTwiddlesBytes}, 0);
			inverseRow(p, r, stages, 0, p);
			continue;
		}`;
	e.line(`
function processSpecialRows(operation: i32): void {
	const bytes: usize = g_columns * ${e.complexBytes};
	for (let s: i32 = 0; s < g_specialRows; s++) {
		const r = specialRow(s); const p = g_main + r * g_pitch; const weights = g_specialWeights + s * bytes;
		${e.native ? squareWithin : ""}
		forwardRow(p, r, g_rowStages, 0, p);
		gatherMirror(p, s, g_scratch);
		if (${IS_SQUARING}) specialSquare(p, g_scratch, 0, 0, weights);
		else {
			const p2 = multiplierRow(r, operation, g_scratch + 2 * bytes);
			gatherMirror(p2, s, g_scratch + bytes);
			specialMultiply(p, g_scratch, p2, g_scratch + bytes, weights);
		}
		inverseRow(p, r, g_rowStages, 0, p);
	}
}
`);
}

/**
 * Emits gatherMirror(), which copies the mirror points of special row s to `target`. WebAssembly
 * looks each one up in a table.
 */
function emitIndexedGathering(e: Emitter): void {
	const copyLane = (lane: number): string => `
		const m${lane} = p + load<u32>(mirrors, ${lane * 4});
		store<f64>(target, load<f64>(m${lane}), ${lane * BYTES_PER_DOUBLE});
		store<f64>(target, load<f64>(m${lane}, ${e.vectorBytes}), ${(e.lanes + lane) * BYTES_PER_DOUBLE});`;
	e.line(`
function gatherMirror(p: usize, s: i32, target: usize): void {
	let mirrors: usize = g_specialMirrors + s * g_columns * ${e.lanes * 4};
	for (let v: i32 = 0; v < g_columns; v++) {
		${range(e.lanes).map(copyLane).join("")}
		mirrors += ${e.lanes * 4}; target += ${e.complexBytes};
	}
}`);
}

/**
 * The same in machine code. The mirror points of vector i are in the i-th vector from the end,
 * except for lane 0 of row 0, which needs the table.
 */
function emitVectorGathering(e: Emitter): void {
	for (const special of [0, 1]) {
		e.block(`function gatherMirror${special}(p: usize, target: usize, mirrors: usize): void`, () => {
			const toMirrorLanes = mirrorLanes(e, special);
			const replaceFirst = special === 0 ? firstLaneReplacer(e) : undefined;
			e.line(`let mirror: usize = p + g_columns * ${e.complexBytes};`);
			e.block("for (let v: i32 = 0; v < g_columns; v++)", () => {
				e.line(`mirror -= ${e.complexBytes};`);
				let mirror = toMirrorLanes(e.loadComplex("mirror"));
				if (replaceFirst !== undefined)
					mirror = replaceFirst(mirror, e.loadComplex(e.pointer("p + load<u32>(mirrors)")));
				e.storeComplex("target", mirror);
				e.line(`target += ${e.complexBytes}; mirrors += ${e.lanes * 4};`);
			});
		});
	}
	e.line(`
function gatherMirror(p: usize, s: i32, target: usize): void {
	if (s == 0) gatherMirror0(p, target, g_specialMirrors); else gatherMirror1(p, target, g_specialMirrors);
}`);
}

/**
 * Returns a function that moves the mirror points in a vector of special row 0 or 1 to the lanes of
 * their points. For machine code only.
 */
export function mirrorLanes(e: Emitter, special: number): (z: Complex) => Complex {
	if (e.avx512) {
		const lanes = e.load("g_constants", CONSTANTS.mirrorLanes + special * e.lanes);
		return (z) => mapParts(z, (part) => e.operation("permute", lanes, part));
	}
	if (special === 0) return (z) => mapParts(z, (part) => e.operation("swapUpperPair", part));
	// These two operations reverse the four lanes.
	return (z) => mapParts(z, (part) => e.operation("innerNeighbours", e.operation("innerHalves", part)));
}

/** Returns a function that replaces lane 0 of z by lane 0 of `source`. For machine code only. */
export function firstLaneReplacer(e: Emitter): (z: Complex, source: Complex) => Complex {
	const mask = e.avx512 ? e.constantMask(1) : undefined;
	const replace = (vector: Vector, source: Vector) =>
		mask === undefined ? e.operation("replaceFirstLane", vector, source) : e.where(mask, vector, "copy", source);
	return (z, source) => ({ re: replace(z.re, source.re), im: replace(z.im, source.im) });
}

/**
 * Emits the pointwise squares or products of a special row. `weights` is the table of (1 + zeta) /
 * 4, which their formula needs.
 */
function emitSpecialPoints(e: Emitter, operation: PointOperation): void {
	const name = operation === "square" ? "specialSquare" : "specialMultiply";
	e.block(`function ${name}(p: usize, m: usize, p2: usize, m2: usize, weights: usize): void`, () => {
		e.block("for (let v: i32 = 0; v < g_columns; v++)", () => {
			const row = { point: e.loadComplex("p"), mirror: e.loadComplex("m") };
			const multiplier =
				operation === "square" ? undefined : { point: e.loadComplex("p2"), mirror: e.loadComplex("m2") };
			e.storeComplex("p", pointProduct(e, row, multiplier, e.loadComplex("weights")).point);
			e.line(`p += ${e.complexBytes}; m += ${e.complexBytes}; weights += ${e.complexBytes};`);
			if (operation === "multiply") e.line(`p2 += ${e.complexBytes}; m2 += ${e.complexBytes};`);
		});
	});
}

/**
 * With a separate residue in each lane, a point is a whole vector, and four successive points form
 * a node. rowProduct() of row-pass.ts processes a range of nodes with the mirror nodes in reverse
 * order. That range is all of special row 1, or an octave of row 0: node 1, nodes 2-3, nodes 4-7,
 * and so on.
 */
function emitRowsOfIndependentLanes(e: Emitter): void {
	for (const operation of POINT_OPERATIONS) emitFirstNode(e, operation);
	e.line(`
function processOctaves(operation: i32, p: usize, p2: usize, rowTwiddles: usize): void {
	const multiplier = multiplierRow(0, operation, g_scratch);
	if (${IS_SQUARING}) squareFirstNode(p, 0); else multiplyFirstNode(p, multiplier);
	for (let first: i32 = 1; first < g_columns / 4; first = first * 2) {
		const start: usize = first * ${e.nodeBytes}; const end: usize = 2 * start;
		rowProduct(operation, p + start, p + end, p2 + start, p2 + end, max(1, first / 2), g_rowRoots + first * ${TWIDDLES_BYTES}, rowTwiddles, 0);
	}
}
function processSpecialRows(operation: i32): void {
	const end: usize = g_columns * ${e.complexBytes}; const stages = g_rowStages - 1;
	for (let s: i32 = 0; s < g_specialRows; s++) {
		const r = specialRow(s); const rowTwiddles = rowTwiddlesOf(r) + stages * ${e.rowTwiddlesBytes};
		const p = g_main + r * g_pitch; const p2 = g_multiplier + r * g_pitch;
		forwardRow(p, r, stages, 0, p);
		if (s == 0) processOctaves(operation, p, p2, rowTwiddles);
		else rowProduct(operation, p, p + end, p2, p2 + end, max(1, g_columns / 8), g_rowRoots, rowTwiddles, 0);
		inverseRow(p, r, stages, 0, p);
	}
}
`);
}

/**
 * Emits the products of node 0 of row 0, whose points have the roots 1, -1, i and -i. The first two
 * are their own mirrors, the last two each other's.
 */
function emitFirstNode(e: Emitter, operation: PointOperation): void {
	e.block(`function ${operation}FirstNode(p: usize, p2: usize): void`, () => {
		const points = transformNode(e, "forward", loadNode(e, "p"));
		const points2 = operation === "square" ? undefined : loadNode(e, "p2");
		const multiply = (leaf: number, mirror: number, weight: { re: number; im: number }): void => {
			const pairOf = (values: readonly Complex[]) => ({ point: at(values, leaf), mirror: at(values, mirror) });
			const product = pointProduct(e, pairOf(points), points2 && pairOf(points2), {
				re: e.constant(weight.re),
				im: e.constant(weight.im),
			});
			points[mirror] = product.mirror;
			points[leaf] = product.point;
		};
		// The weights are (1 + zeta) / 4 for zeta = 1, -1 and i.
		multiply(0, 0, { re: 0.5, im: 0 });
		multiply(1, 1, { re: 0, im: 0 });
		multiply(2, 3, { re: 0.25, im: 0.25 });
		storeNode(e, "p", transformNode(e, "inverse", points));
	});
}
