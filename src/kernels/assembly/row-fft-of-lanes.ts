// Takes the place of row-fft.ts in the kernels that square a separate number in each lane (AssemblyScript). Their rows
// fit the L1 cache and need no stage across the lanes, so the arguments for mixing and prefetching are unused.
import { rowForwardStage, rowInverseStage } from "./row-fft.ts";
import { wholeTwiddlesOf } from "./rows.ts";
import { COMPLEX_BYTES, PROCESSOR } from "./target.ts";

export function forwardRow(data: usize, row: i32, stages: i32, _isMirror: i32, _prefetch: usize): void {
	for (let stage: i32 = 0; stage < stages; stage++) {
		const nodes: i32 = 1 << (2 * stage);
		if (PROCESSOR.hasRadix16 && stage + 3 == g_rowStages) {
			const children = 4 * nodes;
			rowForwardStage16(data, nodes, wholeTwiddlesOf(row, nodes), wholeTwiddlesOf(row, children));
			stage++;
		} else {
			rowForwardStage(data, nodes, quarterBytesIn(stage), wholeTwiddlesOf(row, nodes), 0);
		}
	}
}

export function inverseRow(data: usize, row: i32, stages: i32, _isMirror: i32, _prefetch: usize): void {
	for (let stage: i32 = stages - 1; stage >= 0; stage--) {
		const nodes: i32 = 1 << (2 * stage);
		if (PROCESSOR.hasRadix16 && stage > 0 && stage + 2 == g_rowStages) {
			const parents = nodes >> 2;
			rowInverseStage16(data, parents, wholeTwiddlesOf(row, parents), wholeTwiddlesOf(row, nodes));
			stage--;
		} else {
			rowInverseStage(data, nodes, quarterBytesIn(stage), wholeTwiddlesOf(row, nodes), 0);
		}
	}
}

/** The distance between the inputs of a butterfly. */
function quarterBytesIn(stage: i32): usize {
	return (g_columns >> (2 * stage)) * (COMPLEX_BYTES / 4);
}

/** The two stages before the last one, which split sub-FFTs of 64 vectors (../generator/row-stages.ts). */
declare function rowForwardStage16(data: usize, nodes: i32, outerTwiddles: usize, innerTwiddles: usize): void;
declare const rowInverseStage16: typeof rowForwardStage16;
