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
// both FFTs (point-product.ts). So each row of the work area has some nodes (four vectors each) in
// its first half, and their mirror nodes in the second. After the second FFT, the first half of row
// j has its mirror points in the second half of the row that entry j of the POLYNOMIAL record
// names. That can be row j itself.
//
// In the emitted AssemblyScript, g_NAME is the field NAME of FIELDS (../kernel.ts). A slot is a
// matrix. Apart from the special rows, its rows form pairs that contain each other's mirror points:
// g_pairs lists them, as two i32 each. The other files of this folder emit the functions that are
// not defined here.
import { CONVOLVE_PARTS, OPERATION, POLYNOMIAL, POLYNOMIAL_CACHE_BYTES } from "../kernel.ts";
import { POLYNOMIAL_RADICES } from "../points.ts";
import { stageCall } from "./column-pass.ts";
import { loadTwiddles, nodeTwiddles, TWIDDLES_BYTES } from "./dft.ts";
import { BYTES_PER_DOUBLE, type Emitter } from "./emitter.ts";
import { loadNode, multiplyNodes, storeNode } from "./point-product.ts";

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
		inverseRow(p, r, g_rowStages, 0, p);
		inverseRow(m, mirror, g_rowStages, 1, m);
	}
	// With this operation, the column pass neither subtracts 2 nor multiplies by 3.
	locateTwo(${OPERATION.square});
	columnPass(prepareCarry(${OPERATION.square}, 0));
}`);
}

/**
 * Emits copyPoints(), which also multiplies by the double at `scale` and prefetches as many bytes
 * at `ahead`, and clearPoints().
 */
function emitCopying(e: Emitter): void {
	e.block("function copyPoints(from: usize, to: usize, bytes: usize, scale: usize, ahead: usize): void", () => {
		const scale = e.broadcast("scale");
		e.line("const end: usize = from + bytes;");
		e.block("while (from < end)", () => {
			e.prefetch("ahead", 0, e.complexBytes);
			const { re, im } = e.loadComplex("from");
			e.storeComplex("to", { re: e.mul(re, scale), im: e.mul(im, scale) });
			e.line(`from += ${e.complexBytes}; to += ${e.complexBytes}; ahead += ${e.complexBytes};`);
		});
	});
	e.block("function clearPoints(to: usize, bytes: usize): void", () => {
		const zero = e.constant(0);
		e.line("const end: usize = to + bytes;");
		e.block("while (to < end)", () => {
			e.storeComplex("to", { re: zero, im: zero });
			e.line(`to += ${e.complexBytes};`);
		});
	});
}

/**
 * Emits multiplyPoints(), which multiplies the nodes that start at p1, and their mirror nodes that
 * end at m1, by those at p2 and m2. The results go to p and m, which may be the same as either.
 */
function emitPointProducts(e: Emitter): void {
	e.block(
		"function multiplyPoints(p: usize, m: usize, p1: usize, m1: usize, p2: usize, m2: usize, nodes: i32, roots: usize, rowTwiddles: usize): void",
		() => {
			const rowTwiddles = loadTwiddles(e, "rowTwiddles");
			const quarter = e.constant(0.25);
			e.block("for (let n: i32 = 0; n < nodes; n++)", () => {
				e.line(`m -= ${e.nodeBytes}; m1 -= ${e.nodeBytes}; m2 -= ${e.nodeBytes};`);
				const [root] = nodeTwiddles(e, "roots", rowTwiddles);
				const points = loadNode(e, "p1");
				const mirrors = loadNode(e, "m1");
				multiplyNodes(e, { points, mirrors }, { points: loadNode(e, "p2"), mirrors: loadNode(e, "m2") }, quarter, root);
				storeNode(e, "p", points);
				storeNode(e, "m", mirrors);
				e.line(`p += ${e.nodeBytes}; p1 += ${e.nodeBytes}; p2 += ${e.nodeBytes}; roots += ${TWIDDLES_BYTES};`);
			});
		},
	);
}

/**
 * Emits the copying between the coefficients' slots and the work area, and the transform over the
 * coefficients with its inverse.
 */
function emitTransforms(e: Emitter): void {
	const lastForwardStages = `
		if (rows == 16) { columnForwardStage16(area, nodes, stride, stride, roots, roots + nodes * ${TWIDDLES_BYTES}); return; }`;
	const firstInverseStages = `
	if (nodes >= 4 * firstRadix) {
		const innerRoots: usize = roots - nodes * ${TWIDDLES_BYTES};
		roots = innerRoots - nodes / 4 * ${TWIDDLES_BYTES};
		columnInverseStage16(area, nodes / 4, stride, stride, roots, innerRoots);
		rows = 16; nodes = nodes / 16;
	}`;
	e.line(`
/**
 * \`polynomial\` is POLYNOMIAL.first, second or result. For the first two, this copies \`bytes\` bytes at \`offset\` and at \`mirror\` from each coefficient's
 * slot into the work area; a coefficient without a slot is 0. For the result it copies them back, divided by \`count\`.
 */
function movePoints(polynomial: i32, offset: usize, mirror: usize, bytes: usize, area: usize, count: i32): void {
	const scale = g_polynomial + ${POLYNOMIAL.scale}; const one = g_polynomial + ${POLYNOMIAL.one};
	let entry: usize = g_polynomial + ${POLYNOMIAL.entries} + polynomial;
	for (let i: i32 = 0; i < count; i++) {
		const slotIndex = load<i32>(entry); const matrix = slotAddress(slotIndex);
		// The slot of the coefficient after the next one is prefetched.
		const later = slotAddress(max(0, load<i32>(entry, ${2 * POLYNOMIAL.entryBytes})));
		if (polynomial == ${POLYNOMIAL.result}) {
			if (slotIndex >= 0) {
				copyPoints(area, matrix + offset, bytes, scale, later + offset);
				copyPoints(area + bytes, matrix + mirror, bytes, scale, later + mirror);
			}
		} else if (slotIndex < 0) clearPoints(area, 2 * bytes);
		else {
			copyPoints(matrix + offset, area, bytes, one, later + offset);
			copyPoints(matrix + mirror, area + bytes, bytes, one, later + mirror);
		}
		entry += ${POLYNOMIAL.entryBytes}; area += 2 * bytes;
	}
}
/** The FFT over the \`count\` rows of the work area at \`area\`: a stage of radix firstRadix unless that is 1, then stages of radix 4. */
function transformPolynomial(area: usize, count: i32, firstRadix: i32, stride: usize): void {
	let rows: i32 = count / firstRadix; let nodes: i32 = firstRadix; let roots: usize = g_polynomialRoots;
	${stageCall("forward", POLYNOMIAL_RADICES, "firstRadix", "area, 1, rows, stride, stride, roots")}
	roots += (firstRadix - 1) * ${2 * BYTES_PER_DOUBLE};
	while (rows > 1) {
		${e.avx512 ? lastForwardStages : ""}
		rows = rows / 4;
		columnForwardStage4(area, nodes, rows, stride, stride, roots);
		roots += nodes * ${TWIDDLES_BYTES}; nodes = nodes * 4;
	}
}
function inverseTransformPolynomial(area: usize, count: i32, firstRadix: i32, stride: usize): void {
	let rows: i32 = 1; let nodes: i32 = count / 4; let roots: usize = g_polynomialRoots + (count - 1) * ${2 * BYTES_PER_DOUBLE};
	${e.avx512 ? firstInverseStages : ""}
	while (nodes >= firstRadix) {
		roots -= nodes * ${TWIDDLES_BYTES};
		columnInverseStage4(area, nodes, rows, stride, stride, roots);
		rows = rows * 4; nodes = nodes / 4;
	}
	roots = g_polynomialRoots;
	${stageCall("inverse", POLYNOMIAL_RADICES, "firstRadix", "area, 1, rows, stride, stride, roots")}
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
	const nodes: i32 = g_columns / 4; const area = g_polynomialArea; const twiddleBytes: i32 = ${e.rowTwiddlesBytes};
	// The work area should fit the cache. For each coefficient it has the nodes and the mirror nodes of both polynomials.
	let nodesAtOnce: i32 = nodes;
	while (nodesAtOnce > 1 && count * nodesAtOnce > ${POLYNOMIAL_CACHE_BYTES / 4 / e.nodeBytes}) nodesAtOnce = nodesAtOnce / 2;
	const half: usize = nodesAtOnce * ${e.nodeBytes}; const stride: usize = 2 * half; const area2: usize = area + count * stride;
	// Each call does one part of the pairs of rows, and part 0 also the special rows.
	const end: i32 = (part + 1) * g_pairCount / ${CONVOLVE_PARTS};
	for (let i: i32 = part * g_pairCount / ${CONVOLVE_PARTS}; i < end; i++) {
		const r = load<i32>(g_pairs + i * 8); const mirror = load<i32>(g_pairs + i * 8, 4);
		const rowTwiddles = rowTwiddlesOf(r) + (g_rowStages - 1) * twiddleBytes;
		for (let node: i32 = 0; node < nodes; node += nodesAtOnce) {
			const offset: usize = r * g_pitch + node * ${e.nodeBytes};
			const mirrorOffset: usize = mirror * g_pitch + (nodes - node - nodesAtOnce) * ${e.nodeBytes};
			movePoints(${first}, offset, mirrorOffset, half, area, count);
			transformPolynomial(area, count, firstRadix, stride);
			movePoints(${second}, offset, mirrorOffset, half, area2, count);
			transformPolynomial(area2, count, firstRadix, stride);
			for (let j: i32 = 0; j < count; j++) {
				const mirrorEnd: usize = (load<i32>(g_polynomial + j * ${entryBytes}, ${entries + mirror}) + 1) * stride;
				multiplyPoints(
					area + j * stride, area + mirrorEnd, area + j * stride, area + mirrorEnd, area2 + j * stride, area2 + mirrorEnd,
					nodesAtOnce, g_rowRoots + node * ${TWIDDLES_BYTES}, rowTwiddles);
			}
			inverseTransformPolynomial(area, count, firstRadix, stride);
			movePoints(${result}, offset, mirrorOffset, half, area, count);
		}
	}
	if (part == 0) for (let s: i32 = 0; s < g_specialRows; s++) convolveSpecialRow(s, count, firstRadix);
}
/** The same for special row s, a row that contains its own mirror points. It is processed as a whole, with copies of the mirror points in four spare rows. */
function convolveSpecialRow(s: i32, count: i32, firstRadix: i32): void {
	const rowBytes: usize = g_columns * ${e.complexBytes}; const half: usize = g_columns * ${e.complexBytes / 2};
	const offset: usize = specialRow(s) * g_pitch;
	const area: usize = g_polynomialArea; const area2: usize = area + count * rowBytes;
	const weights: usize = g_specialWeights + s * g_columns * ${e.complexBytes};
	const mirrorsOfJ: usize = area2 + count * rowBytes; const mirrorsOfJ2 = mirrorsOfJ + rowBytes;
	const mirrorsOfM = mirrorsOfJ2 + rowBytes; const mirrorsOfM2 = mirrorsOfM + rowBytes;
	movePoints(${first}, offset, offset + half, half, area, count);
	transformPolynomial(area, count, firstRadix, rowBytes);
	movePoints(${second}, offset, offset + half, half, area2, count);
	transformPolynomial(area2, count, firstRadix, rowBytes);
	for (let j: i32 = 0; j < count; j++) {
		const m = load<i32>(g_polynomial + j * ${entryBytes}, ${entries + mirror});
		// Rows j and m contain each other's mirror points. They are copied before the products overwrite them.
		if (m < j) continue;
		gatherMirror(area + m * rowBytes, s, mirrorsOfJ); gatherMirror(area2 + m * rowBytes, s, mirrorsOfJ2);
		gatherMirror(area + j * rowBytes, s, mirrorsOfM); gatherMirror(area2 + j * rowBytes, s, mirrorsOfM2);
		specialMultiply(area + j * rowBytes, mirrorsOfJ, area2 + j * rowBytes, mirrorsOfJ2, weights);
		if (m > j) specialMultiply(area + m * rowBytes, mirrorsOfM, area2 + m * rowBytes, mirrorsOfM2, weights);
	}
	inverseTransformPolynomial(area, count, firstRadix, rowBytes);
	movePoints(${result}, offset, offset + half, half, area, count);
}`);
}
