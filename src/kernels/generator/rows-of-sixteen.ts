// Generates the vector code that ../assembly/short-rows.ts needs to square rows of 16 complex vectors, in machine code.
// The FFT of such a row has two radix-4 stages. The outer one splits it into four "nodes" of four vectors, and the
// inner one works within each node. The emitter `e` appends code; strings are names in that code, and those with g_ are
// addresses of tables.
import {
	type Direction,
	DIRECTIONS,
	loadTwiddles,
	nodeTwiddles,
	transformNode,
	type Twiddles,
	TWIDDLES_BYTES,
} from "./butterflies.ts";
import { at, type Emitter } from "./emitter.ts";
import { loadNode, pointProduct, storeNode } from "./point-product.ts";
import { firstLaneReplacer, mirrorLanes } from "./shuffles.ts";

export function emitRowsOfSixteen(e: Emitter): void {
	for (const direction of DIRECTIONS) emitOuterStage(e, direction);
	emitFirstRow(e);
}

function emitOuterStage(e: Emitter, direction: Direction): void {
	e.function(`${direction}OuterStage(data: usize, rowTwiddles: usize)`, () => {
		const twiddles = loadTwiddles(e, "rowTwiddles");
		e.repeat("column", 4, () => {
			e.updateComplex("data", [0, 4, 8, 12], (inputs) => transformNode(e, direction, inputs, twiddles));
			e.advance({ data: e.complexBytes });
		});
	});
}

/**
 * Emits the inner stage, the squares and the inverse inner stage for row 0. Squaring a point, an output of the FFT,
 * needs its "mirror point", which has the conjugate root of unity, and a constant, its "weight" (point-product.ts).
 * Only this row has its mirror points in this order:
 *
 *   vector                   0   1   2   3   4 ... 7    8 ... 15
 *   mirror of lane 0         0   1   3   2   7 ... 4    15 ... 8    from the table g_specialMirrors
 *   mirror of other lanes    15  14  13  12  11 ... 8   7 ... 0     with the lanes permuted
 */
function emitFirstRow(e: Emitter): void {
	const offsetBytesPerVector = e.lanes * Int32Array.BYTES_PER_ELEMENT;
	e.function("squareFirstRow(data: usize, spareRow: usize, rowTwiddles: usize)", () => {
		const replaceFirstLane = firstLaneReplacer(e);
		const toMirrorLanes = mirrorLanes(e, 0);

		// The first loop finishes the forward FFT, and stores its outputs in the spare row.
		e.pointers({ source: "data", node: "spareRow" });
		forEachNode(e, (twiddles) => {
			storeNode(e, "node", transformNode(e, "forward", loadNode(e, "source"), twiddles));
			e.advance({ source: e.nodeBytes, node: e.nodeBytes });
		});

		// The second loop squares the points. `node` restarts at the beginning of the spare row, while `mirrorNode` moves
		// backwards from its end.
		e.pointers({ mirrorNode: "node", offsets: "g_specialMirrors", weights: "g_specialWeights" });
		e.line("node = spareRow;");
		forEachNode(e, (twiddles) => {
			e.advance({ mirrorNode: -e.nodeBytes });
			const points = loadNode(e, "node");
			const mirrors = loadNode(e, "mirrorNode");
			const squarings = points.map((point, i) => () => {
				const offsetFromTable = `load<u32>(offsets, ${i * offsetBytesPerVector})`;
				const firstLaneMirror = e.loadComplex(e.pointer(`spareRow + ${offsetFromTable}`));
				const otherLanesMirror = toMirrorLanes(at(mirrors, 3 - i));
				const mirror = replaceFirstLane(otherLanesMirror, firstLaneMirror);
				const weight = e.loadComplex("weights", i * e.complexDoubles);
				return pointProduct(e, { point, mirror }, undefined, weight).point;
			});
			const squares = e.interleave(squarings);
			storeNode(e, "data", transformNode(e, "inverse", squares, twiddles));
			e.advance({ node: e.nodeBytes, data: e.nodeBytes, weights: e.nodeBytes, offsets: 4 * offsetBytesPerVector });
		});
	});
}

/**
 * Emits a loop over a row's four sub-FFTs. `emitNode` receives each one's twiddle factors for the second radix-4 stage.
 */
function forEachNode(e: Emitter, emitNode: (twiddles: Twiddles) => void): void {
	const innerTwiddles = e.pointer(`rowTwiddles + ${e.rowTwiddlesBytes}`);
	const nodeRoots = e.newName();
	e.pointers({ [nodeRoots]: "g_rowRoots" });
	e.repeat("n", 4, () => {
		emitNode(nodeTwiddles(e, nodeRoots, loadTwiddles(e, innerTwiddles)));
		e.advance({ [nodeRoots]: TWIDDLES_BYTES });
	});
}
