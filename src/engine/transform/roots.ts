// Fills the tables of roots of unity (twiddles) for a kernel, the SIMD code that squares by FFT.
// FIELDS in ../kernel/kernel.ts describes each table and defines the terms. Errors in the roots
// would cost precision, so each entry is computed from its exact angle rather than as a product of
// others.
//
// Angles are fractions of a full circle. A node (sub-FFT) with the angle a works on a polynomial
// modulo y^m - exp(2 pi i a). If stages split it into n nodes, where n is a power of 2, node k has
// the angle a / n + r(k). Here r(k) = 0, 1/2, 1/4, 3/4, 1/8 ... is the bit reversal of k
// (radicalInverse()). The FFT first splits the data into T F chunks, by a DFT of T (`points`)
// points and a stage of odd radix F. It then splits each chunk into rows, each row into the L lanes
// of its vectors, and each lane into single points. The mirror of a row or point has the opposite
// angle; a special row is its own mirror.
import { isWide, laneRootVectors } from "../kernel/kernel.ts";
import { binOrder, chunkOrder, hasOddTwiddles, oddRoot } from "../kernel/points.ts";
import type { TableViews } from "./layout.ts";
import { rowPairs, type Shape, specialRowsOf } from "./shape.ts";

type Root = readonly [cos: number, sin: number];

/**
 * With AVX2, the last butterfly of unmixing multiplies the number in a lane and the one in lane ^ 2
 * by zeta(0)^-lane and by these powers of i.
 */
const HALVES_QUARTER_TURNS = {
	plain: [
		[0, 0, 2, 1],
		[0, 3, 0, 0],
	],
	mirrored: [
		[0, 1, 0, 2],
		[0, 2, 2, 3],
	],
};

export function fillRootTables(views: TableViews, shape: Shape): void {
	const pairs = rowPairs(shape);
	views.pairs.set(pairs.flat());
	fillPointRoots(views, shape);
	fillColumnRoots(views, shape);
	fillSharedRowRoots(views, shape);
	const mirrored = new Set(pairs.map(([, mirror]) => mirror));
	const chunkRows = shape.rows / shape.chunks;
	chunkOrder(shape.points, shape.oddRadix).forEach((chunkAngle, chunk) => {
		for (let row = chunk * chunkRows; row < (chunk + 1) * chunkRows; row++)
			fillRow(views, shape, row, chunkAngle, mirrored.has(row));
	});
	specialRowsOf(shape).forEach((_, special) => fillSpecialRow(views, shape, special));
}

/** Sets the matrix of the DFT of T points, and the twiddles of the odd stage. */
function fillPointRoots(views: TableViews, { points, oddRadix }: Shape): void {
	binOrder(points).forEach((bin, index) => {
		for (let input = 0; input < points; input++)
			views.pointRoots.set(root(input * bin, points), 2 * (input * points + index));
		if (!hasOddTwiddles(points, oddRadix)) return;
		for (let power = 1; power < oddRadix; power++) {
			views.oddRoots.set(
				root(power * oddRoot(bin, points, oddRadix), points * oddRadix),
				2 * (index * (oddRadix - 1) + power - 1),
			);
		}
	});
}

/**
 * The twiddles of the radix-4 stages that split chunks into rows. A node with the angle a has w =
 * exp(2 pi i a / 4). chunkAngle is in units of 1 / chunks.
 */
function fillColumnRoots(views: TableViews, { chunks, points, oddRadix, columnStages }: Shape): void {
	let index = 0;
	for (let nodes = 1; nodes < 4 ** columnStages; nodes *= 4) {
		for (const chunkAngle of chunkOrder(points, oddRadix)) {
			for (let node = 0; node < nodes; node++) {
				setTwiddles(views.columnRoots, index, radicalInverse(node) * nodes * chunks + chunkAngle, 4 * nodes * chunks);
				index += 6;
			}
		}
	}
}

/**
 * A twiddle within a row is the product of a root for the node, which is the same in all rows, and
 * one for the row and stage (fillRow()).
 */
function fillSharedRowRoots(views: TableViews, { rowStages }: Shape): void {
	const nodes = 4 ** (rowStages - 1);
	for (let node = 0; node < nodes; node++)
		setTwiddles(views.rowRoots, 6 * node, radicalInverse(node) * nodes, 4 * nodes);
}

/** Sets w, w^2 and w^3, where w has the angle numerator / denominator. */
function setTwiddles(view: Float64Array, index: number, numerator: number, denominator: number): void {
	for (let power = 1; power <= 3; power++) view.set(root(power * numerator, denominator), index + 2 * (power - 1));
}

/**
 * Sets the twiddles for splitting a row into lanes ("mixing"), and for its later stages. The second
 * row of each pair has its lanes in reverse order.
 */
function fillRow(views: TableViews, shape: Shape, row: number, chunkAngle: number, isMirrored: boolean): void {
	const { lanes, lanesPerResidue, rows, rowStages, chunks } = shape;
	const chunkRows = rows / chunks;
	/** All angles in this function are integers, in units of 1 / denominator. */
	const denominator = rows * lanesPerResidue;
	const angleOf = (lane: number): number =>
		radicalInverse(lanesPerResidue * (row % chunkRows) + (lane % lanesPerResidue)) * denominator + chunkAngle;
	const setLane = (view: Float64Array, vector: number, lane: number, [cos, sin]: Root): void => {
		view[vector * 2 * lanes + lane] = cos;
		view[(vector * 2 + 1) * lanes + lane] = sin;
	};
	/**
	 * For 2 or 4 lanes, where zeta(l) is the root of lane l. Mixing gives lane l the sum of z[j]
	 * zeta(l)^j over all lanes j, so it needs the powers 1 to L - 1 of zeta(l). Unmixing needs only
	 * zeta(0)^-l, because the other factors are 1, -1, i and -i (lane-mixing.ts).
	 */
	const narrowLaneRoots = (angle: number, lane: number): Root[] => {
		const powers = Array.from({ length: lanes - 1 }, (_, i) => root((i + 1) * angle, denominator));
		const unmixing = (quarters = 0): Root => root(quarters * denominator - 4 * lane * angleOf(0), 4 * denominator);
		const halves = lanes === 4 ? HALVES_QUARTER_TURNS[isMirrored ? "mirrored" : "plain"] : [];
		return [...powers, unmixing(), ...halves.map((quarters) => unmixing(quarters[lane]))];
	};
	// With 8 lanes, a mirror row uses the conjugate of the other row's transform. That row's first
	// lane has the opposite angle of this row's last one.
	const firstAngle = isMirrored ? -angleOf(lanes - 1) : angleOf(0);
	for (let lane = 0; lane < lanes; lane++) {
		const angle = angleOf(isMirrored ? lanes - 1 - lane : lane);
		const roots = isWide(lanes) ? wideLaneRoots(firstAngle, denominator, lane) : narrowLaneRoots(angle, lane);
		roots.forEach((each, i) => setLane(views.laneRoots, row * laneRootVectors(lanes) + i, lane, each));
		for (let stage = 0; stage < rowStages; stage++) {
			for (let power = 1; power <= 3; power++) {
				setLane(
					views.rowTwiddles,
					(row * rowStages + stage) * 3 + power - 1,
					lane,
					root(power * angle, denominator * 4 ** (stage + 1)),
				);
			}
		}
	}
}

/**
 * Returns the roots for mixing 8 lanes (lane-mixing.ts): the factors for x[k] and x[l], and for
 * unmixing those for this lane and for lane ^ 4. `angle` is that of zeta(0). With Z[j] =
 * zeta(0)^j, e = exp(2 pi i / 8), and lanes k < 4 and l = k + 4, the first step of mixing computes
 *     y[k] = Z[k] x[k] + Z[l] x[l]   and   y[l] = (Z[k] x[k] - Z[l] x[l]) e^k
 * and the last step of unmixing computes, times 2,
 *     x[k] = Z[-k] (y[k] + y[l] e^-k)   and   x[l] = Z[-l] (y[k] - y[l] e^-k).
 */
function wideLaneRoots(angle: number, denominator: number, lane: number): Root[] {
	/** Z[j] e^eighths. The minus signs above are e^4. */
	const factor = (j: number, eighths: number): Root => root(8 * j * angle + eighths * denominator, 8 * denominator);
	const k = lane % 4;
	const l = k + 4;
	if (lane === k) return [factor(k, 0), factor(l, 0), factor(-k, 0), factor(-k, -k)];
	return [factor(k, k), factor(l, k + 4), factor(-l, 4 - k), factor(-l, 0)];
}

/**
 * Sets the position of the mirror point, and (1 + zeta) / 4, for each point of a special row. Point
 * i is in lane floor(i / columns) of column i mod columns. In special row 0 (angle 0), each octave
 * of points (2-3, 4-7 ...) is its own mirror in reverse order. In special row 1 (angle 1/2), the
 * whole row is.
 */
function fillSpecialRow(views: TableViews, { lanes, columns, independentLanes }: Shape, special: number): void {
	// Kernels with independent lanes do not use these tables.
	if (independentLanes) return;
	const count = columns * lanes;
	for (let point = 0; point < count; point++) {
		const octave = 2 ** Math.floor(Math.log2(point));
		const mirrorInOctave = point < 2 ? point : 3 * octave - 1 - point;
		const mirror = special === 1 ? count - 1 - point : mirrorInOctave;
		const lane = Math.floor(point / columns);
		const vector = special * columns + (point % columns);
		const mirrorDoubles = (mirror % columns) * 2 * lanes + Math.floor(mirror / columns);
		views.specialMirrors[vector * lanes + lane] = mirrorDoubles * Float64Array.BYTES_PER_ELEMENT;
		// In special row 0, point k has the angle r(k). In special row 1 it is r(k) + 1 / (2 count),
		// which is r(count + k).
		const [cos, sin] = root(radicalInverse(special * count + point) * 2 * count, 2 * count);
		views.specialWeights[vector * 2 * lanes + lane] = (1 + cos) / 4;
		views.specialWeights[(vector * 2 + 1) * lanes + lane] = sin / 4;
	}
}

/**
 * Returns the binary digits of an integer, reversed, as a fraction: 0, 1/2, 1/4, 3/4, 1/8 ... (the
 * van der Corput sequence).
 */
function radicalInverse(integer: number): number {
	return integer === 0 ? 0 : ((integer % 2) + radicalInverse(Math.floor(integer / 2))) / 2;
}

/**
 * Returns the cosine and sine of 2 pi numerator / denominator for integers. The angle is first
 * reduced to an eighth of a circle in integers, where both functions are accurate almost to the
 * last bit.
 */
export function root(numerator: number, denominator: number): Root {
	const reduced = ((numerator % denominator) + denominator) % denominator;
	const quadrant = Math.round((4 * reduced) / denominator);
	const rest = ((4 * reduced - quadrant * denominator) / denominator) * (Math.PI / 2);
	const c = Math.cos(rest);
	const s = Math.sin(rest);
	if (quadrant % 4 === 0) return [c, s];
	if (quadrant % 4 === 1) return [-s, c];
	if (quadrant % 4 === 2) return [-c, -s];
	return [s, -c];
}
