// Fills the tables of weights (weights.ts) for AVX-512, where a word's weight has three factors: one for its row, one
// for its column, and one for its lane.
//
// The column pass treats all lanes alike, so the lane's factor can wait for the row pass. There it is part of the
// twiddle factors of the stage across the lanes, and costs nothing. Carry propagation then needs only one weight per
// vector, and one vector multiplication yields the weights of eight bands (ranges of rows).
//
// The product of all three is below 8, so it can be two or four times the true weight: the word "overflows" once or
// twice. Each overflow halves the constant (MAGIC) with which the word is rounded. No lane's overflow count falls when
// the product of the row's and the column's weight grows. So the sum of the eight counts determines each of them, and
// serves as the "flag", the index of the vector of rounding constants. The flag of a splitter (splitters.ts) is that
// sum over two successive words.
import {
	EIGHT_LANE_ROOTS,
	firstSplitter,
	FLAG_BYTES,
	FLAGS,
	laneRootVectors,
	packedBands,
	WEIGHT_PAIR,
} from "../kernel/tables.ts";
import { MAGIC } from "./constants.ts";
import { firstWordOf, rowIndex, rowPositions, vectorIndex } from "./row-order.ts";
import type { Shape } from "./shape.ts";
import { LANE_SPLITTERS_PER_SIZE } from "./splitters.ts";
import type { TableViews } from "./table-views.ts";
import type { WordSizes } from "./word-sizes.ts";

/** 1 and ln 2 in fixed point. */
const ONE = 1n << 100n;
const LN_2 = 878_668_439_483_319_573_618_263_538_048n;

/** Fills the tables for lane weights. The twiddle factors must have been filled in first. */
export function fillForLaneWeights(views: TableViews, shape: Shape, sizes: WordSizes): void {
	const laneLogs = Array.from({ length: shape.lanes }, (_, lane) => sizes.logWeight(firstWordOf(shape, 0, lane)));
	for (const [row, position] of rowPositions(shape).entries()) {
		const firstWord = firstWordOf(shape, position, 0);
		setRowWeight(views, shape, row, sizes.weight(firstWord));
		const runLogs = laneLogs.map((log) => log + sizes.logWeight(firstWord));
		setFlags(views, shape, sizes, row, runLogs);
	}
	weightLaneRoots(views, shape, laneLogs);
}

function setRowWeight({ rowWeights }: TableViews, shape: Shape, row: number, weight: number): void {
	const { lanes, rows, points: bands } = shape;
	const index = rowIndex(shape, row);

	const packed = rowWeights.subarray(rows * WEIGHT_PAIR.length * lanes);
	for (const [field, value] of [weight, 1 / weight].entries()) {
		const start = (index * WEIGHT_PAIR.length + field) * lanes;
		rowWeights.fill(value, start, start + lanes);
		const entry = Math.floor(index / bands) * WEIGHT_PAIR.length + field;
		packed[entry * packedBands(bands, lanes) + (index % bands)] = value;
	}
}

/**
 * Writes one row's flags, and the vectors of rounding constants in `flagTable` that the flags index. `runLogs[lane]` is
 * the row's logWeight() plus the lane's. Dividing such a sum by shape.length gives the number of times that the weight
 * overflows.
 */
function setFlags(views: TableViews, shape: Shape, sizes: WordSizes, row: number, runLogs: readonly number[]): void {
	const { flags, flagTable } = views;
	const { lanes, columns, length } = shape;
	const splitters = flagTable.subarray(firstSplitter(lanes));

	const overflowsAt = (offset: number): number => {
		const log = sizes.logWeight(offset);
		return runLogs.reduce((sum, runLog) => sum + Math.floor((runLog + log) / length), 0);
	};

	const magicAt = (offset: number, lane: number): number =>
		MAGIC / 2 ** Math.floor((runLogs[lane]! + sizes.logWeight(offset)) / length);
	let overflows = overflowsAt(0);
	for (let offset = 0; offset < 2 * columns; offset++) {
		const nextOverflows = overflowsAt(offset + 1);
		const splitter = (sizes.isBig(offset) ? LANE_SPLITTERS_PER_SIZE : 0) + overflows + nextOverflows;
		const entry = vectorIndex(shape, row, Math.floor(offset / 2)) * FLAG_BYTES + (offset % 2);
		flags[entry + FLAGS.overflows] = overflows * lanes;
		flags[entry + FLAGS.splitter] = splitter;

		if (splitters[splitter * lanes] === 0) {
			for (let lane = 0; lane < lanes; lane++) {
				flagTable[overflows * lanes + lane] = magicAt(offset, lane);
				splitters[splitter * lanes + lane] = magicAt(offset + 1, lane) - magicAt(offset, lane) / sizes.base(offset);
			}
		}
		overflows = nextOverflows;
	}
}

/** Folds the lane weights into the twiddle factors (lane-roots.ts): mixing multiplies by them, and unmixing divides. */
function weightLaneRoots({ laneRoots }: TableViews, { lanes, length }: Shape, laneLogs: readonly number[]): void {
	const weights = laneLogs.map((log) => exactPowerOfTwo(log, length));
	const inverses = laneLogs.map((log) => exactPowerOfTwo(-log, length));
	const factorOf = (root: number, lane: number): bigint => {
		if (root === EIGHT_LANE_ROOTS.lowerHalf) return weights[lane % 4]!;
		return root === EIGHT_LANE_ROOTS.upperHalf ? weights[4 + (lane % 4)]! : inverses[lane]!;
	};
	const rootsPerRow = laneRootVectors(lanes);
	for (const [i, value] of laneRoots.entries()) {
		const factor = factorOf(Math.floor(i / (2 * lanes)) % rootsPerRow, i % lanes);
		laneRoots[i] = Number(BigInt(Math.round(value * Number(ONE))) * factor) / Number(ONE * ONE);
	}
}

/**
 * 2^(numerator / denominator) in fixed point, by the power series of exp(). The error of a double would be the same in
 * all rows, and would add up to 3 % to the round-off.
 */
function exactPowerOfTwo(numerator: number, denominator: number): bigint {
	const x = (LN_2 * BigInt(numerator)) / BigInt(denominator);
	let sum = 0n;
	for (let term = ONE, power = 1n; term !== 0n; power++) {
		sum += term;
		term = (term * x) / ONE / power;
	}
	return sum;
}
