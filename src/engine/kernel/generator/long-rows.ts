// Emits the row pass (row-pass.ts) for rows of at least 256 vectors, in machine code for a single
// residue. Such rows may not fit the L1 cache, and a radix-4 stage alone has too little arithmetic
// to hide its loads and stores. So stages are combined, and a row and its mirror row are processed
// together, depth first:
//
//   mix the lanes and split the row in four -> further stages, down to nodes of 16 vectors
//   -> for a few of these and their mirror nodes: two stages, squares, two inverse stages
//   -> the first steps in reverse
//
// Meanwhile the next pair of rows is prefetched, at an even pace: a quarter of each row while the
// lanes are mixed, half during the squares, and a quarter while the lanes are unmixed.
//
// The emitted variables have the same names as in row-pass.ts.
import {
	type Direction,
	loadTwiddles,
	nodeTwiddles,
	transformMirrorNode,
	transformNode,
	transformSixteen,
	TWIDDLES_BYTES,
} from "./dft.ts";
import { at, type Complex, type Emitter, range } from "./emitter.ts";
import { laneMixer } from "./lane-mixing.ts";
import { LEAVES } from "./point-product.ts";

/** A condition for the emitted code. */
export const IS_LONG = "g_rowStages > 3";

/** A node of this many vectors goes through all of its remaining stages before the next one. */
export const BLOCK_COLUMNS = 256;

/** The bytes of a row that the innermost stages process at a time. */
const PIECE_BYTES = 8192;

export function emitLongRows(e: Emitter): void {
	for (const direction of ["forward", "inverse"] as const) {
		// With AVX2, the table of roots reverses the lanes of a mirror row.
		for (const isMirrored of e.avx512 ? [false, true] : [false]) emitFirstStage(e, direction, isMirrored);
		if (e.avx512) emitBlockStages(e, direction);
		emitPairStage(e, direction);
	}
	const firstStage = (direction: Direction): string => {
		const call = (suffix: string) =>
			`${direction}FirstStage${suffix}(p, g_columns * ${e.complexBytes / 4}, laneRootsOf(r), rowTwiddlesOf(r), nextRow);`;
		return e.avx512 ? `if (mirrored != 0) ${call("Mirrored")} else ${call("")}` : call("");
	};
	const sixteenBytes = 16 * e.complexBytes;
	const rootsOf = (node: string): string => `g_rowRoots + ${node} * ${TWIDDLES_BYTES}`;
	const next = e.rowTwiddlesBytes;
	e.line(`
function mixAndSplit(p: usize, r: i32, mirrored: i32, nextRow: usize): void { ${firstStage("forward")} }
function joinAndUnmix(p: usize, r: i32, mirrored: i32, nextRow: usize): void { ${firstStage("inverse")} }

function processLongPair(operation: i32, r: i32, mirror: i32, nextRow: usize, nextMirror: usize): void {
	const p = g_main + r * g_pitch; const m = g_main + mirror * g_pitch; const quarter: usize = g_columns * ${e.complexBytes / 4};
	const twiddles = rowTwiddlesOf(r) + ${next}; const mirrorTwiddles = rowTwiddlesOf(mirror) + ${next};
	mixAndSplit(p, r, 0, nextRow);
	mixAndSplit(m, mirror, 1, nextMirror);
	for (let i: i32 = 0; i < 4; i++) {
		const ahead: usize = (i < 2 ? nextRow + quarter : nextMirror - quarter) - p;
		processNodes(operation, p + i * quarter, m + (3 - i) * quarter, i, 3 - i, g_rowStages - 1, twiddles, mirrorTwiddles, ahead);
	}
	joinAndUnmix(p, r, 0, nextRow + 3 * quarter);
	joinAndUnmix(m, mirror, 1, nextMirror + 3 * quarter);
}
/** Processes the node at p, which has 4^stages vectors, and its mirror node at m. Prefetches as many bytes at p + ahead. */
function processNodes(operation: i32, p: usize, m: usize, node: i32, mirrorNode: i32, stages: i32, twiddles: usize, mirrorTwiddles: usize, ahead: usize): void {
	const columns: i32 = 1 << (2 * stages); const bytes: usize = columns * ${e.complexBytes};
	const outerStages: i32 = columns > ${BLOCK_COLUMNS} ? 1 : stages - 2;
	forwardNode(p, node, outerStages, columns, twiddles);
	forwardNode(m, mirrorNode, outerStages, columns, mirrorTwiddles);
	if (columns > ${BLOCK_COLUMNS}) for (let i: i32 = 0; i < 4; i++) processNodes(
		operation, p + i * (bytes >> 2), m + (3 - i) * (bytes >> 2), 4 * node + i, 4 * mirrorNode + 3 - i, stages - 1, twiddles + ${next}, mirrorTwiddles + ${next}, ahead);
	else {
		const sixteens: i32 = columns >> 4; const count: i32 = min(sixteens, ${PIECE_BYTES / sixteenBytes});
		const innerTwiddles = twiddles + outerStages * ${next}; const toMultiplier: usize = g_multiplier - g_main;
		for (let i: i32 = 0; i < sixteens; i += count) {
			const start = p + i * ${sixteenBytes}; const end = m + bytes - i * ${sixteenBytes}; const first: i32 = node * sixteens + i;
			forwardPairStage(start, end, count, ${rootsOf("first")}, innerTwiddles);
			rowProduct(operation, start, end, start + toMultiplier, end + toMultiplier, 4 * count, ${rootsOf("first * 4")}, innerTwiddles + ${next}, ahead);
			inversePairStage(start, end, count, ${rootsOf("first")}, innerTwiddles);
		}
	}
	inverseNode(m, mirrorNode, outerStages, columns, mirrorTwiddles);
	inverseNode(p, node, outerStages, columns, twiddles);
}`);
}

/**
 * Emits the stage across the lanes and the first radix-4 stage as one loop. `quarter` is a quarter
 * of the row's size in bytes, and as much is prefetched at `nextRow`.
 */
function emitFirstStage(e: Emitter, direction: Direction, isMirrored: boolean): void {
	const name = `${direction}FirstStage${isMirrored ? "Mirrored" : ""}`;
	e.block(`function ${name}(z: usize, quarter: usize, roots: usize, rowTwiddles: usize, nextRow: usize): void`, () => {
		const { mix, unmix } = laneMixer(e)("roots", isMirrored);
		const twiddles = loadTwiddles(e, "rowTwiddles");
		const addresses = e.stridedAddresses("quarter", 4)("z");
		const forward = (): Complex[] =>
			transformNode(e, direction, e.interleave(addresses.map((address) => () => mix(address, 0))), twiddles);
		const inverse = (): Complex[] => {
			const values = addresses.map((address) => e.loadComplex(address));
			const steps = transformNode(e, direction, values, twiddles).map((z) => () => unmix(z));
			// AVX2 has too few registers to interleave them.
			return e.avx512 ? e.interleave(steps) : steps.map((step) => step());
		};
		const prefetch = (): void => {
			e.prefetch("nextRow", 0, e.complexBytes);
			e.prefetchAhead(addresses);
		};
		e.line("const end: usize = z + quarter;");
		e.block(`for (; z < end; z += ${e.complexBytes})`, () => {
			e.withPrefetches(prefetch, () =>
				(direction === "forward" ? forward() : inverse()).forEach((z, k) => e.storeComplex(at(addresses, k), z)),
			);
			e.line(`nextRow += ${e.complexBytes};`);
		});
	});
}

/** Emits the first two stages of a node of BLOCK_COLUMNS vectors as one, for AVX-512. */
function emitBlockStages(e: Emitter, direction: Direction): void {
	const distance = BLOCK_COLUMNS / 16;
	e.block(`function ${direction}BlockStages(z: usize, node: i32, rowTwiddles: usize): void`, () => {
		const rootsOf = (node: string): string => e.pointer(`g_rowRoots + (${node}) * ${TWIDDLES_BYTES}`);
		const outer = nodeTwiddles(e, rootsOf("node"), loadTwiddles(e, "rowTwiddles"));
		const innerFactors = loadTwiddles(e, e.pointer(`rowTwiddles + ${e.rowTwiddlesBytes}`));
		const inner = LEAVES.map((i) => nodeTwiddles(e, rootsOf(`4 * node + ${i}`), innerFactors));
		const addresses = range(16).map((i) => `z + ${i * distance * e.complexBytes}`);
		e.block(`for (let v: i32 = 0; v < ${distance}; v++)`, () => {
			e.withPrefetches(direction === "forward" ? () => e.prefetchAhead(addresses, 1) : undefined, () =>
				transformSixteen(e, direction, addresses, outer, (i) => at(inner, i)),
			);
			e.line(`z += ${e.complexBytes};`);
		});
	});
}

/**
 * Emits the last stage but one for `nodes` nodes of 16 vectors that start at p, and for their
 * mirror nodes, which end at m and share their twiddles.
 */
function emitPairStage(e: Emitter, direction: Direction): void {
	const bytes = 16 * e.complexBytes;
	e.block(
		`function ${direction}PairStage(p: usize, m: usize, nodes: i32, roots: usize, rowTwiddles: usize): void`,
		() => {
			e.block("for (let n: i32 = 0; n < nodes; n++)", () => {
				e.line(`m -= ${bytes};`);
				const twiddles = nodeTwiddles(e, "roots", loadTwiddles(e, "rowTwiddles"));
				for (const column of range(4)) {
					const offsets = LEAVES.map((k) => (4 * k + column) * 2 * e.lanes);
					for (const [pointer, transform] of [
						["p", transformNode],
						["m", transformMirrorNode],
					] as const) {
						const values = offsets.map((offset) => e.loadComplex(pointer, offset));
						transform(e, direction, values, twiddles).forEach((z, k) => e.storeComplex(pointer, z, at(offsets, k)));
					}
				}
				e.line(`p += ${bytes}; roots += ${TWIDDLES_BYTES};`);
			});
		},
	);
}
