// Generates the vector code that squares or multiplies the special rows of the FFT's matrix.
//
// Squaring a point needs its mirror point, which has the complex conjugate root of unity (point-product.ts). That is
// usually in another row, but special rows 0 and 1 contain their own mirror points, often in another lane. So
// ../assembly/special-rows.ts takes two steps:
//
//   gatherMirror()                        copies each point's mirror point to its place in a spare row
//   specialSquare(), specialMultiply()    go through both rows side by side
//
// The emitter `e` appends code, and strings are names or lines in that code. There, g_ marks a global, `data` is the
// address of a row of g_columns complex vectors, and `special` is 0 or 1.
import { transformNode } from "./butterflies.ts";
import { at, BYTES_PER_DOUBLE, type Complex, type Emitter, range } from "./emitter.ts";
import { loadNode, type PointPair, pointProduct, storeNode } from "./point-product.ts";
import { firstLaneReplacer, mirrorLanes } from "./shuffles.ts";

/** The table g_specialMirrors has an i32 for each point: the offset of its mirror point in the row. */
const OFFSET_BYTES = Int32Array.BYTES_PER_ELEMENT;
const GATHER_MIRROR = "gatherMirror(data: usize, special: i32, target: usize)";

export function emitSpecialRows(e: Emitter): void {
	if (e.processor.hasShuffles) emitGatheringByShuffles(e);
	else emitGatheringByTable(e);
	emitProducts(e, "specialSquare", { hasFactor: false });
	emitProducts(e, "specialMultiply", { hasFactor: true });
}

function emitGatheringByTable(e: Emitter): void {
	e.function(GATHER_MIRROR, () => {
		e.pointers({ offsets: `g_specialMirrors + special * g_columns * ${e.lanes * OFFSET_BYTES}` });
		e.repeat("column", "g_columns", () => {
			for (const lane of range(e.lanes)) {
				const mirror = e.pointer(`data + load<u32>(offsets, ${lane * OFFSET_BYTES})`);
				// Copy the real part and then the imaginary part.
				for (const part of [0, e.vectorBytes]) {
					e.line(`store<f64>(target, load<f64>(${mirror}, ${part}), ${part + lane * BYTES_PER_DOUBLE});`);
				}
			}
			e.advance({ offsets: e.lanes * OFFSET_BYTES, target: e.complexBytes });
		});
	});
}

/**
 * Emits a gatherMirror() that reads the row backwards and permutes the lanes of each vector. That finds all mirror
 * points except those of lane 0 in special row 0, which come from g_specialMirrors. With 4 columns of 4 lanes:
 *
 *              points         mirrors in special row 0    in special row 1
 *   lane 0     0  1  2  3     0  1  3  2                  15 14 13 12
 *   lane 1     4  5  6  7     7  6  5  4                  11 10 9  8
 *   lane 2     8  9  10 11    15 14 13 12                 7  6  5  4
 *   lane 3     12 13 14 15    11 10 9  8                  3  2  1  0
 */
function emitGatheringByShuffles(e: Emitter): void {
	for (const special of [0, 1]) {
		e.function(`gatherMirror${special}(data: usize, target: usize, offsets: usize)`, () => {
			const toMirrorLanes = mirrorLanes(e, special);
			const replaceFirstLane = special === 0 ? firstLaneReplacer(e) : undefined;
			e.pointers({ mirror: `data + g_columns * ${e.complexBytes}` });
			e.repeat("column", "g_columns", () => {
				e.advance({ mirror: -e.complexBytes });
				let mirror = toMirrorLanes(e.loadComplex("mirror"));
				if (replaceFirstLane !== undefined) {
					const fromTable = e.loadComplex(e.pointer("data + load<u32>(offsets)"));
					mirror = replaceFirstLane(mirror, fromTable);
				}
				e.storeComplex("target", mirror);
				e.advance({ target: e.complexBytes, offsets: e.lanes * OFFSET_BYTES });
			});
		});
	}
	e.function(GATHER_MIRROR, () => {
		e.line("if (special == 0) gatherMirror0(data, target, g_specialMirrors);");
		e.line("else gatherMirror1(data, target, g_specialMirrors);");
	});
}

/**
 * Emits a function that squares or multiplies a special row in place. `weights` holds (1 + root) / 4 for each point.
 */
function emitProducts(e: Emitter, name: string, { hasFactor }: { hasFactor: boolean }): void {
	const loadPair = (point: string, mirror: string): PointPair => ({
		point: e.loadComplex(point),
		mirror: e.loadComplex(mirror),
	});
	e.function(`${name}(data: usize, mirrors: usize, factor: usize, factorMirrors: usize, weights: usize)`, () => {
		e.repeat("column", "g_columns", () => {
			const first = loadPair("data", "mirrors");
			const second = hasFactor ? loadPair("factor", "factorMirrors") : undefined;
			e.storeComplex("data", pointProduct(e, first, second, e.loadComplex("weights")).point);
			e.advance({ data: e.complexBytes, mirrors: e.complexBytes, weights: e.complexBytes });
			if (hasFactor) e.advance({ factor: e.complexBytes, factorMirrors: e.complexBytes });
		});
	});
}

/**
 * How the first four points of row 0 are paired for pointProduct(). Their roots of unity r are 1, -1, i and -i. Each is
 * paired with the point at the conjugate root, and has the weight (1 + r) / 4.
 */
const FIRST_POINTS = [
	{ point: 0, mirror: 0, weight: { re: 0.5, im: 0 } },
	{ point: 1, mirror: 1, weight: { re: 0, im: 0 } },
	{ point: 2, mirror: 3, weight: { re: 0.25, im: 0.25 } },
];

/**
 * Emits squareFirstNode() and multiplyFirstNode(), which run the last FFT stage, the products and the inverse stage on
 * the first four points of row 0. `factor` must already be transformed. Kernels with a separate number in each lane use
 * this instead of emitSpecialRows(), because the general code can handle all their other points.
 */
export function emitFirstNode(e: Emitter): void {
	for (const operation of ["square", "multiply"]) {
		e.function(`${operation}FirstNode(data: usize, factor: usize)`, () => {
			const points = transformNode(e, "forward", loadNode(e, "data"));
			const factor = operation === "multiply" ? loadNode(e, "factor") : undefined;
			for (const { point, mirror, weight } of FIRST_POINTS) {
				const pairOf = (node: readonly Complex[]): PointPair => ({ point: at(node, point), mirror: at(node, mirror) });
				const weights = { re: e.constant(weight.re), im: e.constant(weight.im) };
				const product = pointProduct(e, pairOf(points), factor && pairOf(factor), weights);
				points[mirror] = product.mirror;
				points[point] = product.point;
			}

			storeNode(e, "data", transformNode(e, "inverse", points));
		});
	}
}
