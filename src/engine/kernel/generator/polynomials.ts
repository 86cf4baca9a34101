// Emits convolve(), which multiplies two polynomials whose coefficients are residues modulo
// 2^p - 1. Stage 2 of P-1 factoring needs this (docs/ARITHMETIC.md, section 10). Each coefficient
// is stored in a slot as its complete FFT, in which residues are multiplied point by point. So at
// each point there are two polynomials with complex coefficients, and a second FFT, over the
// coefficients, multiplies them. For a few points at a time:
//
//   copy the points of all coefficients into a work area, one row for each coefficient  ->  FFT along the columns of this area, for both polynomials
//   ->  multiply point by point  ->  inverse FFT  ->  copy the points into the result's slots
//
// A point can be multiplied only together with its mirror point, which has the conjugate root in
// both FFTs (point-product.ts). So each row of the work area has some vectors in its first half,
// and their mirror vectors in the second. After the second FFT, the first half of row
// j has its mirror points in the second half of the row that entry j of the POLYNOMIAL record
// names. That can be row j itself.
//
// In the emitted AssemblyScript, g_NAME is the field NAME of FIELDS (../kernel.ts). A slot is a
// matrix. Apart from the special rows, its rows form pairs that contain each other's mirror points:
// g_pairs lists them, as two i32 each. The other files of this folder emit the functions that are
// not defined here.
import {
	CONVOLVE_PARTS,
	NARROW_GROUP_BYTES,
	OPERATION,
	POLYNOMIAL,
	POLYNOMIAL_CACHE_BYTES,
	POLYNOMIAL_PIECE_BYTES,
} from "../kernel.ts";
import { POLYNOMIAL_RADICES } from "../points.ts";
import { stageCall } from "./column-stages.ts";
import { loadTwiddles, nodeTwiddles, transformMirrorNode, transformNode, TWIDDLES_BYTES } from "./butterflies.ts";
import { scaled } from "./complex.ts";
import { BYTES_PER_DOUBLE, type Emitter } from "./emitter.ts";
import { leafWeights, loadNode, multiplyNodes, pointProduct, storeNode } from "./point-product.ts";

export function emitPolynomials(e: Emitter): void {
	// Kernels with a separate residue in each lane multiply no polynomials, but must have the same
	// exports.
	if (e.independentLanes)
		return e.line(
			"export function convolve(count: i32, firstRadix: i32, part: i32): void {}",
			"export function settle(isProduct: i32): void {}",
		);
	emitCopying(e);
	emitPointProducts(e);
	emitAreaProducts(e);
	emitTransforms(e);
	emitConvolution(e);
	e.line(`
function slotAddress(slot: usize): usize { return g_slots + slot * g_slotBytes; }
/**
 * Turns a coefficient of the result into a normal residue: transforms its rows back, and does a column pass, which carries. With isProduct, the
 * polynomials have one coefficient and need no convolve(): each row is computed just before it is transformed.
 */
export function settle(isProduct: i32): void {
	for (let s: i32 = 0; s < g_specialRows; s++) {
		const p = g_main + specialRow(s) * g_pitch;
		if (isProduct != 0) convolveSpecialRow(s, 1, 1);
		inverseRow(p, specialRow(s), g_rowStages, 0, p);
	}
	const first = slotAddress(load<i32>(g_polynomial, ${POLYNOMIAL.entries + POLYNOMIAL.first}));
	const second = slotAddress(load<i32>(g_polynomial, ${POLYNOMIAL.entries + POLYNOMIAL.second}));
	for (let i: i32 = 0; i < g_pairCount; i++) {
		const r = load<i32>(g_pairs + i * 8); const mirror = load<i32>(g_pairs + i * 8, 4);
		const p = g_main + r * g_pitch; const m = g_main + mirror * g_pitch;
		const start: usize = r * g_pitch; const end: usize = mirror * g_pitch + g_columns * ${e.complexBytes};
		if (isProduct != 0) multiplyPoints(
			p, g_main + end, first + start, first + end, second + start, second + end,
			g_columns / 4, g_rowRoots, rowTwiddlesOf(r) + (g_rowStages - 1) * ${e.rowTwiddlesBytes});
		const next = g_pairs + min(i + 1, g_pairCount - 1) * 8;
		inverseRow(p, r, g_rowStages - isProduct, 0, g_main + load<i32>(next) * g_pitch);
		inverseRow(m, mirror, g_rowStages - isProduct, 1, g_main + load<i32>(next, 4) * g_pitch);
	}
	// With this operation, the column pass neither subtracts 2 nor multiplies by 3.
	locateTwo(${OPERATION.square});
	columnPass(prepareCarry(${OPERATION.square}, 0));
}`);
}

/** The copying prefetches the slot of the coefficient that is this many entries ahead. */
const PREFETCHED_ENTRIES = 4;

/**
 * Emits loadPoints() and storePoints(). `entry` is the address of a slot's number in the first
 * entry of the POLYNOMIAL record. They copy `bytes` bytes at `offset` and at `mirror` of each
 * coefficient's slot into the work area, or back. A coefficient without a slot is 0, and results
 * are divided by `count`.
 */
function emitCopying(e: Emitter): void {
	const parameters = "entry: usize, offset: usize, mirror: usize, bytes: usize, area: usize, stride: usize, count: i32";
	const loop = (emit: () => void): void =>
		e.block(`for (let at: usize = 0; at < bytes; at += ${e.complexBytes})`, emit);
	const pointer = (sum: string): string => (e.native ? sum : e.pointer(sum));
	for (const isLoad of [true, false]) {
		e.block(`function ${isLoad ? "load" : "store"}Points(${parameters}): void`, () => {
			const constant = isLoad ? e.constant(0) : e.broadcast(e.pointer(`g_polynomial + ${POLYNOMIAL.scale}`));
			e.block("for (let i: i32 = 0; i < count; i++)", () => {
				e.line(`
					const slot = load<i32>(entry); const points = slotAddress(slot) + offset; const mirrors = slotAddress(slot) + mirror;
					const laterSlot = max(0, load<i32>(entry, ${PREFETCHED_ENTRIES * POLYNOMIAL.entryBytes}));
					const laterPoints = slotAddress(laterSlot) + offset; const laterMirrors = slotAddress(laterSlot) + mirror;
					const mirrorArea: usize = area + bytes;`);
				const halves = [
					{ inSlot: "points + at", inArea: "area + at", later: "laterPoints + at" },
					{ inSlot: "mirrors + at", inArea: "mirrorArea + at", later: "laterMirrors + at" },
				];
				e.block("if (slot >= 0)", () =>
					loop(() => {
						for (const { inSlot, inArea, later } of halves) {
							e.prefetch(later, 0, e.complexBytes);
							if (isLoad) e.storeComplex(pointer(inArea), e.loadComplex(pointer(inSlot)));
							else e.storeComplex(pointer(inSlot), scaled(e, constant, e.loadComplex(pointer(inArea))));
						}
					}),
				);
				if (isLoad)
					e.block("else", () =>
						loop(() => halves.forEach(({ inArea }) => e.storeComplex(pointer(inArea), { re: constant, im: constant }))),
					);
				e.line(`entry += ${POLYNOMIAL.entryBytes}; area += stride;`);
			});
		});
	}
}

/**
 * Emits computeWeights(), which stores (1 + zeta) / 4 for the leaves of some nodes, and
 * multiplyAreas(), which multiplies the work area by the one `toSecond` bytes later. Each half of a
 * row has `bytes` bytes.
 */
function emitAreaProducts(e: Emitter): void {
	e.block("function computeWeights(weights: usize, nodes: i32, roots: usize, rowTwiddles: usize): void", () => {
		e.block("for (let n: i32 = 0; n < nodes; n++)", () => {
			const [root] = nodeTwiddles(e, "roots", loadTwiddles(e, "rowTwiddles"));
			storeNode(
				e,
				"weights",
				leafWeights(e, e.constant(0.25), root).map((weight) => weight()),
			);
			e.line(`weights += ${e.nodeBytes}; roots += ${TWIDDLES_BYTES};`);
		});
	});
	e.block(
		"function multiplyAreas(area: usize, toSecond: usize, bytes: usize, count: i32, weights: usize): void",
		() => {
			e.line(`let p: usize = area; let entry: usize = g_polynomial + ${POLYNOMIAL.entries + POLYNOMIAL.mirror};`);
			e.block("for (let j: i32 = 0; j < count; j++)", () => {
				e.line("let m: usize = area + (load<i32>(entry) + 1) * 2 * bytes; const end: usize = weights + bytes;");
				e.block(`for (let weight: usize = weights; weight < end; weight += ${e.complexBytes})`, () => {
					e.line(`m -= ${e.complexBytes}; const p2: usize = p + toSecond; const m2: usize = m + toSecond;`);
					const pairAt = (p: string, m: string) => ({ point: e.loadComplex(p), mirror: e.loadComplex(m) });
					const { point, mirror } = pointProduct(e, pairAt("p", "m"), pairAt("p2", "m2"), e.loadComplex("weight"));
					e.storeComplex("p", point);
					e.storeComplex("m", mirror);
					e.line(`p += ${e.complexBytes};`);
				});
				e.line(`p += bytes; entry += ${POLYNOMIAL.entryBytes};`);
			});
		},
	);
}

/**
 * Emits multiplyPoints(), which multiplies the nodes that start at p1, and their mirror nodes that
 * end at m1, by those at p2 and m2, and does the first inverse stage. The results go to p and m,
 * which may be the same as either.
 */
function emitPointProducts(e: Emitter): void {
	e.block(
		"function multiplyPoints(p: usize, m: usize, p1: usize, m1: usize, p2: usize, m2: usize, nodes: i32, roots: usize, rowTwiddles: usize): void",
		() => {
			const rowTwiddles = loadTwiddles(e, "rowTwiddles");
			const quarter = e.constant(0.25);
			e.block("for (let n: i32 = 0; n < nodes; n++)", () => {
				e.line(`m -= ${e.nodeBytes}; m1 -= ${e.nodeBytes}; m2 -= ${e.nodeBytes};`);
				const twiddles = nodeTwiddles(e, "roots", rowTwiddles);
				const points = loadNode(e, "p1");
				const mirrors = loadNode(e, "m1");
				multiplyNodes(
					e,
					{ points, mirrors },
					{ points: loadNode(e, "p2"), mirrors: loadNode(e, "m2") },
					quarter,
					twiddles[0],
				);
				storeNode(e, "p", transformNode(e, "inverse", points, twiddles));
				storeNode(e, "m", transformMirrorNode(e, "inverse", mirrors, twiddles));
				e.line(`p += ${e.nodeBytes}; p1 += ${e.nodeBytes}; p2 += ${e.nodeBytes}; roots += ${TWIDDLES_BYTES};`);
			});
		},
	);
}

/** Emits the transform over the coefficients, and its inverse. */
function emitTransforms(e: Emitter): void {
	const lastForwardStages = `
		if (rows == 16) { columnForwardStage16(area, nodes, stride, width, roots, roots + nodes * ${TWIDDLES_BYTES}, area, 0); return; }`;
	const firstInverseStages = `
	if (nodes >= 4 * firstRadix) {
		const innerRoots: usize = roots - nodes * ${TWIDDLES_BYTES};
		roots = innerRoots - (nodes >> 2) * ${TWIDDLES_BYTES};
		columnInverseStage16(area, (nodes >> 2), stride, width, roots, innerRoots, area, 0);
		rows = 16; nodes = nodes >> 4;
	}`;
	e.line(`
/** The FFT over the \`count\` rows of the work area at \`area\`: a stage of radix firstRadix unless that is 1, then stages of radix 4. */
function transformPolynomial(area: usize, count: i32, firstRadix: i32, stride: usize, width: usize): void {
	let rows: i32 = count / firstRadix; let nodes: i32 = firstRadix; let roots: usize = g_polynomialRoots;
	${stageCall("forward", POLYNOMIAL_RADICES, "firstRadix", "area, 1, rows, stride, width, roots")}
	roots += (firstRadix - 1) * ${2 * BYTES_PER_DOUBLE};
	while (rows > 1) {
		${e.avx512 ? lastForwardStages : ""}
		rows = rows >> 2;
		columnForwardStage4(area, nodes, rows, stride, width, roots);
		roots += nodes * ${TWIDDLES_BYTES}; nodes = nodes * 4;
	}
}
function inverseTransformPolynomial(area: usize, count: i32, firstRadix: i32, stride: usize, width: usize): void {
	let rows: i32 = 1; let nodes: i32 = count >> 2; let roots: usize = g_polynomialRoots + (count - 1) * ${2 * BYTES_PER_DOUBLE};
	${e.avx512 ? firstInverseStages : ""}
	while (nodes >= firstRadix) {
		roots -= nodes * ${TWIDDLES_BYTES};
		columnInverseStage4(area, nodes, rows, stride, width, roots);
		rows = rows * 4; nodes = nodes >> 2;
	}
	roots = g_polynomialRoots;
	${stageCall("inverse", POLYNOMIAL_RADICES, "firstRadix", "area, 1, rows, stride, width, roots")}
}`);
}

/**
 * In the emitted code, `area` holds the first polynomial and later the result, and `area2` the
 * second one. `count` is the number of coefficients.
 */
function emitConvolution(e: Emitter): void {
	const { first, second, result, entries, mirror, entryBytes } = POLYNOMIAL;
	e.line(`
export function convolve(count: i32, firstRadix: i32, part: i32): void {
	const area = g_polynomialArea;
	// The work area should fit the cache. For each coefficient it has some vectors and their mirrors, of both polynomials.
	const rowBytes: usize = g_columns * ${e.complexBytes}; const entries: usize = g_polynomial + ${entries};
	let half: usize = rowBytes;
	while (half > ${POLYNOMIAL_PIECE_BYTES} && 4 * count * half > ${POLYNOMIAL_CACHE_BYTES}) half = half >> 1;
	const stride: usize = 2 * half; const area2: usize = area + count * stride;
	// Each call does one part of the pairs of rows, and part 0 also the special rows.
	const end: i32 = (part + 1) * g_pairCount / ${CONVOLVE_PARTS};
	for (let i: i32 = part * g_pairCount / ${CONVOLVE_PARTS}; i < end; i++) {
		const r = load<i32>(g_pairs + i * 8); const mirror = load<i32>(g_pairs + i * 8, 4);
		computeWeights(g_scratch, g_columns >> 2, g_rowRoots, rowTwiddlesOf(r) + (g_rowStages - 1) * ${e.rowTwiddlesBytes});
		for (let start: usize = 0; start < rowBytes; start += half) {
			const offset: usize = r * g_pitch + start; const mirrorOffset: usize = mirror * g_pitch + rowBytes - start - half;
			loadPoints(entries + ${first}, offset, mirrorOffset, half, area, stride, count);
			transformPolynomial(area, count, firstRadix, stride, stride);
			loadPoints(entries + ${second}, offset, mirrorOffset, half, area2, stride, count);
			transformPolynomial(area2, count, firstRadix, stride, stride);
			multiplyAreas(area, area2 - area, half, count, g_scratch + start);
			inverseTransformPolynomial(area, count, firstRadix, stride, stride);
			storePoints(entries + ${result}, offset, mirrorOffset, half, area, stride, count);
		}
	}
	if (part == 0) for (let s: i32 = 0; s < g_specialRows; s++) convolveSpecialRow(s, count, firstRadix);
}
/** The same for special row s, a row that contains its own mirror points. It is processed as a whole, with copies of the mirror points in four spare rows. */
function convolveSpecialRow(s: i32, count: i32, firstRadix: i32): void {
	const rowBytes: usize = g_columns * ${e.complexBytes}; const half: usize = g_columns * ${e.complexBytes / 2};
	const offset: usize = specialRow(s) * g_pitch;
	const stride: usize = g_pitch; const area: usize = g_polynomialArea; const area2: usize = area + count * stride;
	// The transforms go through strips that fit the cache.
	const width: usize = min(rowBytes, ${NARROW_GROUP_BYTES});
	const weights: usize = g_specialWeights + s * g_columns * ${e.complexBytes};
	const mirrorsOfJ: usize = area2 + count * stride; const mirrorsOfJ2 = mirrorsOfJ + rowBytes;
	const mirrorsOfM = mirrorsOfJ2 + rowBytes; const mirrorsOfM2 = mirrorsOfM + rowBytes;
	loadPoints(g_polynomial + ${entries + first}, offset, offset + half, half, area, stride, count);
	for (let at: usize = 0; at < rowBytes; at += width) transformPolynomial(area + at, count, firstRadix, stride, width);
	loadPoints(g_polynomial + ${entries + second}, offset, offset + half, half, area2, stride, count);
	for (let at: usize = 0; at < rowBytes; at += width) transformPolynomial(area2 + at, count, firstRadix, stride, width);
	for (let j: i32 = 0; j < count; j++) {
		const m = load<i32>(g_polynomial + j * ${entryBytes}, ${entries + mirror});
		// Rows j and m contain each other's mirror points. They are copied before the products overwrite them.
		if (m < j) continue;
		gatherMirror(area + m * stride, s, mirrorsOfJ); gatherMirror(area2 + m * stride, s, mirrorsOfJ2);
		gatherMirror(area + j * stride, s, mirrorsOfM); gatherMirror(area2 + j * stride, s, mirrorsOfM2);
		specialMultiply(area + j * stride, mirrorsOfJ, area2 + j * stride, mirrorsOfJ2, weights);
		if (m > j) specialMultiply(area + m * stride, mirrorsOfM, area2 + m * stride, mirrorsOfM2, weights);
	}
	for (let at: usize = 0; at < rowBytes; at += width) inverseTransformPolynomial(area + at, count, firstRadix, stride, width);
	storePoints(g_polynomial + ${entries + result}, offset, offset + half, half, area, stride, count);
}`);
}
