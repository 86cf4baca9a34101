// Generates the vector code that ../assembly/short-rows.ts needs to square rows of 16 complex
// vectors, in machine code. The FFT of such a row has two radix-4 stages. The outer one splits it
// into four "nodes" of four vectors, and the inner one works within each node.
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
 * Emits the inner stage, the squares and the inverse inner stage for row 0. Squaring a point needs
 * its mirror point (point-product.ts), and this row contains its own. Those of vector i are in other
 * lanes of vector 15 - i, except for lane 0, for which the table g_specialMirrors has the offsets.
 */
function emitFirstRow(e: Emitter): void {
	const offsetBytesPerVector = e.lanes * Int32Array.BYTES_PER_ELEMENT;
	e.function("squareFirstRow(data: usize, spareRow: usize, rowTwiddles: usize)", () => {
		const replaceFirstLane = firstLaneReplacer(e);
		const toMirrorLanes = mirrorLanes(e, 0);

		// The first loop computes all points, into the spare row.
		e.pointers({ source: "data", node: "spareRow" });
		forEachNode(e, (twiddles) => {
			storeNode(e, "node", transformNode(e, "forward", loadNode(e, "source"), twiddles));
			e.advance({ source: e.nodeBytes, node: e.nodeBytes });
		});

		// The second reads them from both ends, and squares them.
		e.pointers({ mirrorNode: "node", offsets: "g_specialMirrors", weights: "g_specialWeights" });
		e.line("node = spareRow;");
		forEachNode(e, (twiddles) => {
			e.advance({ mirrorNode: -e.nodeBytes });
			const points = loadNode(e, "node");
			const mirrors = loadNode(e, "mirrorNode");
			const squares = points.map((point, i) => () => {
				const firstLaneMirror = e.loadComplex(e.pointer(`spareRow + load<u32>(offsets, ${i * offsetBytesPerVector})`));
				const mirror = replaceFirstLane(toMirrorLanes(at(mirrors, 3 - i)), firstLaneMirror);
				const weight = e.loadComplex("weights", i * e.complexDoubles);
				return pointProduct(e, { point, mirror }, undefined, weight).point;
			});
			storeNode(e, "data", transformNode(e, "inverse", e.interleave(squares), twiddles));
			e.advance({ node: e.nodeBytes, data: e.nodeBytes, weights: e.nodeBytes, offsets: 4 * offsetBytesPerVector });
		});
	});
}

/** Emits a loop over the four nodes. `emitNode` receives a node's twiddle factors for the inner stage. */
function forEachNode(e: Emitter, emitNode: (twiddles: Twiddles) => void): void {
	const innerTwiddles = e.pointer(`rowTwiddles + ${e.rowTwiddlesBytes}`);
	const nodeRoots = e.newName();
	e.pointers({ [nodeRoots]: "g_rowRoots" });
	e.repeat("n", 4, () => {
		emitNode(nodeTwiddles(e, nodeRoots, loadTwiddles(e, innerTwiddles)));
		e.advance({ [nodeRoots]: TWIDDLES_BYTES });
	});
}
