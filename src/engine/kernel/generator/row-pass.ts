// Emits the row pass, the middle of a squaring. The data is a matrix of complex vectors, whose
// columns the column pass has transformed (../kernel.ts). What remains is a separate FFT for each
// row. To square a point, the kernel also needs its mirror point, which has the conjugate root
// (point-product.ts). The mirror points of a row are usually in one other row, in reverse order. So
// for each pair of a row and its mirror row, the emitted code does this:
//
//   forwardRow() for both   the stage across the lanes, if there is one (lane-mixing.ts), and all radix-4 stages except the last
//   rowProduct()            the last stage, the squares (or the products with the multiplier), and the first inverse stage
//   inverseRow() for both   the other inverse stages
//
// For example, 12 points form three rows whose roots have the angles 0 6 3 9, 1 7 4 10 and 2 8 5
// 11, in twelfths of a circle. The last two rows are a pair. The first is a special row: it
// contains its own mirror points (special-rows.ts). Machine code does the same steps in another
// order if the rows are short (short-rows.ts) or long (long-rows.ts).
//
// In the emitted AssemblyScript, r is the index of a row, p its address, and m that of the mirror
// row; p2 and m2 are the same rows of the multiplier. `nextRow` is an address to prefetch; callers
// that have none pass the row itself. g_NAME is the field NAME of FIELDS; g_pairs lists the pairs,
// as two i32 each. A node is the part of a row on which one sub-FFT works; each stage splits it
// into four.
import { laneRootVectors, OPERATION } from "../kernel.ts";
import { sub } from "./complex.ts";
import {
	type Direction,
	loadTwiddles,
	nodeTwiddles,
	transformAt,
	transformMirrorNode,
	transformNode,
	TWIDDLES_BYTES,
} from "./dft.ts";
import { at, type Complex, type Emitter } from "./emitter.ts";
import { include } from "./include.ts";
import { emitLaneMixing } from "./lane-mixing.ts";
import { BLOCK_COLUMNS, emitLongRows, IS_LONG } from "./long-rows.ts";
import {
	IS_SQUARING,
	loadNode,
	multiplyNodes,
	POINT_OPERATIONS,
	type PointOperation,
	storeNode,
} from "./point-product.ts";
import { emitShortRows } from "./short-rows.ts";
import { emitSpecialRows, mirrorLanes } from "./special-rows.ts";

/**
 * Larger nodes are transformed depth first, so that the later stages find their data in the L1
 * cache.
 */
const L1_CACHE_BYTES = 32_768;

/**
 * Emits rowPass() for an iteration, and prepareMultiplier(), which completes the transform of a
 * residue by which others will be multiplied.
 */
export function emitRowPass(e: Emitter): void {
	include(e, "rows.ts", { LANE_ROOTS_BYTES: laneRootVectors(e.lanes) * e.complexBytes });
	for (const direction of ["forward", "inverse"] as const) {
		emitRowStage(e, direction);
		if (hasFastRows(e)) emitRowStage(e, direction, "Large");
	}
	if (!e.independentLanes) emitLaneMixing(e);
	for (const operation of POINT_OPERATIONS) emitLastStage(e, operation);
	emitLastStage(e, "multiply", "Difference");
	if (hasFastRows(e)) emitLastStage(e, "square", "Within");
	emitRowSubtraction(e);
	emitWholeRows(e);
	emitPairs(e);
	emitSpecialRows(e);
	if (hasFastRows(e)) {
		emitShortRows(e);
		emitLongRows(e);
	}
	const shortPass = `if (${IS_SQUARING} && g_rowStages ${e.avx512 ? "<=" : "=="} 2) { squareShortRows(); return; }`;
	e.line(`
function rowPass(operation: i32): void {
	${hasFastRows(e) ? shortPass : ""}
	processSpecialRows(operation);
	for (let i: i32 = 0; i < g_pairCount; i++) processPair(i, min(i + 1, g_pairCount - 1), operation);
}
export function prepareMultiplier(): void {
	for (let s: i32 = 0; s < g_specialRows; s++) {
		const p = g_multiplier + specialRow(s) * g_pitch;
		forwardRow(p, specialRow(s), g_rowStages, 0, p);
	}
	for (let i: i32 = 0; i < g_pairCount; i++) {
		const r = load<i32>(g_pairs + i * 8); const mirror = load<i32>(g_pairs + i * 8, 4);
		const p = g_multiplier + r * g_pitch; const m = g_multiplier + mirror * g_pitch;
		forwardRow(p, r, g_rowStages, 0, p);
		forwardRow(m, mirror, g_rowStages, 1, m);
	}
}
`);
}

/** Whether the kernel has the code of short-rows.ts and long-rows.ts. */
function hasFastRows(e: Emitter): boolean {
	return e.native && !e.independentLanes;
}

/**
 * Emits a radix-4 stage for `nodes` successive nodes, starting at z. `quarter` is a quarter of a
 * node's size in bytes. To keep the tables small, each twiddle is the product of a factor for the
 * node (`roots`) and one for the row and stage (`rowTwiddles`). The variant "Large" is for nodes
 * that do not fit the L1 cache.
 */
function emitRowStage(e: Emitter, direction: Direction, variant: "" | "Large" = ""): void {
	const name = `row${direction === "forward" ? "Forward" : "Inverse"}Stage${variant}`;
	e.block(`function ${name}(z: usize, nodes: i32, quarter: usize, roots: usize, rowTwiddles: usize): void`, () => {
		const rowTwiddles = loadTwiddles(e, "rowTwiddles");
		const addressesFrom = e.stridedAddresses("quarter", 4);
		e.block("for (let n: i32 = 0; n < nodes; n++)", () => {
			const twiddles = nodeTwiddles(e, "roots", rowTwiddles);
			e.line("const end: usize = z + quarter;");
			e.block(`for (; z < end; z += ${e.complexBytes})`, () => {
				if (variant === "Large") e.prefetchAhead(addressesFrom("z"));
				transformAt(e, direction, addressesFrom("z"), twiddles);
			});
			// stridedAddresses() has declared quarter3 = 3 * quarter.
			e.line(`z += quarter3; roots += ${TWIDDLES_BYTES};`);
		});
	});
}

/**
 * Emits the last forward stage, the products and the first inverse stage as one loop over nodes of
 * four vectors. p moves forward through a row, and m backward from the end of the mirror row. The
 * variant "Difference" subtracts the subtrahend from the multiplier. In the variant "Within", p and
 * m are the two ends of special row 1, whose mirror points are in reversed lanes. Machine code
 * prefetches `ahead` bytes after p.
 */
function emitLastStage(e: Emitter, operation: PointOperation, variant: "" | "Difference" | "Within" = ""): void {
	const isProduct = operation === "multiply";
	const name = `row${isProduct ? "Multiply" : "Square"}${variant}`;
	const loadMultiplier = (pointer: string): Complex[] => {
		if (variant !== "Difference") return loadNode(e, pointer);
		const subtrahend = loadNode(e, e.pointer(`${pointer} + toSubtrahend`));
		return loadNode(e, pointer).map((z, leaf) => sub(e, z, at(subtrahend, leaf)));
	};
	e.block(
		`function ${name}(p: usize, m: usize, p2: usize, m2: usize, nodes: i32, roots: usize, rowTwiddles: usize, ahead: usize): void`,
		() => {
			const rowTwiddles = loadTwiddles(e, "rowTwiddles");
			const oneQuarter = e.constant(0.25);
			const toMirrorLanes = variant === "Within" ? mirrorLanes(e, 1) : undefined;
			const matchLanes = (node: readonly Complex[]) => (toMirrorLanes === undefined ? node : node.map(toMirrorLanes));
			if (variant === "Difference") e.line("const toSubtrahend: usize = g_subtrahend - g_multiplier;");
			const prefetch =
				hasFastRows(e) && variant !== "Within" ? () => e.prefetch("p + ahead", 0, e.nodeBytes) : undefined;
			e.block("for (let n: i32 = 0; n < nodes; n++)", () => {
				e.line(`m -= ${e.nodeBytes};`);
				if (isProduct) e.line(`m2 -= ${e.nodeBytes};`);
				e.withPrefetches(prefetch, () => {
					const twiddles = nodeTwiddles(e, "roots", rowTwiddles);
					const points = transformNode(e, "forward", loadNode(e, "p"), twiddles);
					const mirrors = transformMirrorNode(e, "forward", matchLanes(loadNode(e, "m")), twiddles);
					const multiplier = isProduct ? { points: loadMultiplier("p2"), mirrors: loadMultiplier("m2") } : undefined;
					multiplyNodes(e, { points, mirrors }, multiplier, oneQuarter, twiddles[0]);
					storeNode(e, "p", transformNode(e, "inverse", points, twiddles));
					storeNode(e, "m", matchLanes(transformMirrorNode(e, "inverse", mirrors, twiddles)));
				});
				e.line(`p += ${e.nodeBytes}; roots += ${TWIDDLES_BYTES};`);
				if (isProduct) e.line(`p2 += ${e.nodeBytes};`);
			});
		},
	);
}

/**
 * Emits subtractRow(), which computes a special row of multiplier - subtrahend for
 * OPERATION.multiplyDifference.
 */
function emitRowSubtraction(e: Emitter): void {
	e.block("function subtractRow(from: usize, subtracted: usize, target: usize): void", () => {
		e.block("for (let v: i32 = 0; v < g_columns; v++)", () => {
			e.storeComplex("target", sub(e, e.loadComplex("from"), e.loadComplex("subtracted")));
			e.line(`from += ${e.complexBytes}; subtracted += ${e.complexBytes}; target += ${e.complexBytes};`);
		});
	});
}

function emitWholeRows(e: Emitter): void {
	const next = e.rowTwiddlesBytes;
	// For a single residue, mirror rows have their lanes reversed.
	const acrossLanes = (name: string): string => {
		const call = (suffix: string): string => `${name}${suffix}(p, g_columns, laneRootsOf(r), nextRow);`;
		return e.independentLanes ? "" : `if (mirrored != 0) ${call("Mirrored")} else ${call("")}`;
	};
	const quarters = (direction: Direction): string => `
		for (let i: i32 = 0; i < 4; i++) ${direction}Node(p + i * columns * ${e.complexBytes / 4}, 4 * node + i, stages - 1, columns >> 2, rowTwiddles + ${next});`;
	const isBlock = `columns == ${BLOCK_COLUMNS} && stages > 1`;
	const hasBlocks = hasFastRows(e) && e.avx512;
	const large = hasFastRows(e) ? "Large" : "";
	const wholeRow = "const columns = g_columns; const rowTwiddles = rowTwiddlesOf(r); const node: i32 = 0;";
	const ifLong = (code: string): string => (hasFastRows(e) ? `if (${IS_LONG}) { ${code} return; }` : "");
	e.line(`
/** Does the next \`stages\` stages for the node at p, which has \`columns\` vectors and the index \`node\` among the nodes of its size. */
function forwardNode(p: usize, node: i32, stages: i32, columns: i32, rowTwiddles: usize): void {
	let quarter: usize = columns * ${e.complexBytes / 4}; let nodes: i32 = 1;
	if (stages > 1 && quarter > ${L1_CACHE_BYTES / 4}) {
		rowForwardStage${large}(p, 1, quarter, g_rowRoots + node * ${TWIDDLES_BYTES}, rowTwiddles);
		${quarters("forward")}
		return;
	}
	${hasBlocks ? `if (${isBlock}) { forwardBlockStages(p, node, rowTwiddles); stages -= 2; rowTwiddles += ${2 * next}; nodes = 16; quarter = quarter >> 4; }` : ""}
	for (; stages > 0; stages--) {
		rowForwardStage(p, nodes, quarter, g_rowRoots + node * nodes * ${TWIDDLES_BYTES}, rowTwiddles);
		rowTwiddles += ${next}; nodes = nodes * 4; quarter = quarter >> 2;
	}
}
/** The inverse of forwardNode(), times 4 for each stage. */
function inverseNode(p: usize, node: i32, stages: i32, columns: i32, rowTwiddles: usize): void {
	const quarter: usize = columns * ${e.complexBytes / 4};
	if (stages > 1 && quarter > ${L1_CACHE_BYTES / 4}) {
		${quarters("inverse")}
		rowInverseStage${large}(p, 1, quarter, g_rowRoots + node * ${TWIDDLES_BYTES}, rowTwiddles);
		return;
	}
	const first: i32 = ${hasBlocks ? `${isBlock} ? 2 : 0` : 0};
	for (let s: i32 = stages - 1; s >= first; s--) {
		const nodes: i32 = 1 << (2 * s);
		rowInverseStage(p, nodes, quarter >> (2 * s), g_rowRoots + node * nodes * ${TWIDDLES_BYTES}, rowTwiddles + s * ${next});
	}
	${hasBlocks ? "if (first > 0) inverseBlockStages(p, node, rowTwiddles);" : ""}
}
/** Mixes the lanes of row r, unless they hold separate residues, and does its first \`stages\` radix-4 stages. */
function forwardRow(p: usize, r: i32, stages: i32, mirrored: i32, nextRow: usize): void {
	${wholeRow}
	${ifLong(`mixAndSplit(p, r, mirrored, nextRow); ${quarters("forward")}`)}
	${acrossLanes("mixLanes")}
	if (stages > 0) forwardNode(p, node, stages, columns, rowTwiddles);
}
/** The inverse of forwardRow(), times 4 for each stage, and times L if it unmixes the lanes. */
function inverseRow(p: usize, r: i32, stages: i32, mirrored: i32, nextRow: usize): void {
	${wholeRow}
	${ifLong(`${quarters("inverse")} joinAndUnmix(p, r, mirrored, nextRow);`)}
	if (stages > 0) inverseNode(p, node, stages, columns, rowTwiddles);
	${acrossLanes("unmixLanes")}
}`);
}

function emitPairs(e: Emitter): void {
	e.line(`
/** Returns the address of row r of the multiplier. For OPERATION.multiplyDifference, the row is first computed at \`target\`. */
function multiplierRow(r: i32, operation: i32, target: usize): usize {
	const row: usize = g_multiplier + r * g_pitch;
	if (operation != ${OPERATION.multiplyDifference}) return row;
	subtractRow(row, g_subtrahend + r * g_pitch, target);
	return target;
}
/** Processes the nodes that start at p, and their mirror nodes, which end at m. */
function rowProduct(operation: i32, p: usize, m: usize, p2: usize, m2: usize, nodes: i32, roots: usize, rowTwiddles: usize, ahead: usize): void {
	if (${IS_SQUARING}) rowSquare(p, m, 0, 0, nodes, roots, rowTwiddles, ahead);
	else if (operation == ${OPERATION.multiplyDifference}) rowMultiplyDifference(p, m, p2, m2, nodes, roots, rowTwiddles, ahead);
	else rowMultiply(p, m, p2, m2, nodes, roots, rowTwiddles, ahead);
}
/** Processes pair i. Machine code for a single residue meanwhile prefetches this thread's next pair. */
function processPair(i: i32, nextPair: i32, operation: i32): void {
	const r = load<i32>(g_pairs + i * 8); const mirror = load<i32>(g_pairs + i * 8, 4);
	const stages = g_rowStages - 1;
	const p = g_main + r * g_pitch; const m = g_main + mirror * g_pitch;
	const bytes: usize = g_columns * ${e.complexBytes};
	const next = g_pairs + nextPair * 8; const half: usize = bytes / 2;
	// In a product, the stored factor is less likely to be in a cache than the residue.
	const matrix = ${IS_SQUARING} ? g_main : operation == ${OPERATION.multiply} ? g_multiplier : g_subtrahend;
	const nextRow: usize = matrix + load<i32>(next) * g_pitch; const nextMirror: usize = matrix + load<i32>(next, 4) * g_pitch;
	${hasFastRows(e) ? `if (${IS_LONG}) { processLongPair(operation, r, mirror, nextRow, nextMirror); return; }` : ""}
	forwardRow(p, r, stages, 0, nextRow);
	forwardRow(m, mirror, stages, 1, nextMirror);
	const p2: usize = g_multiplier + r * g_pitch; const m2: usize = g_multiplier + mirror * g_pitch + bytes;
	rowProduct(operation, p, m + bytes, p2, m2, g_columns >> 2, g_rowRoots, rowTwiddlesOf(r) + stages * ${e.rowTwiddlesBytes}, 0);
	// In machine code, mixing the lanes has prefetched the first half of the next rows.
	inverseRow(p, r, stages, 0, nextRow + half);
	inverseRow(m, mirror, stages, 1, nextMirror + half);
}
`);
}
