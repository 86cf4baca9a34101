// Emits the column pass, the half of a squaring that completes the inverse FFT, carries from word
// to word, and begins the next FFT. The data is a matrix of complex vectors (../kernel.ts). Its
// rows are divided into T bands, and each band into F chunks. The pass takes one group of
// neighbouring columns at a time, few enough to stay in the cache, and does this:
//
//   columnInverse()   the inverse radix-4 stages within each chunk, then the inverse stages of odd radix within each band
//   turnColumns()     the "turn" from inverse to forward: inverse DFT across the T bands, carry into the next column, forward DFT (turn.ts)
//   columnForward()   the odd stages, then the radix-4 stages
//
// Threads take segments, which are ranges of groups. The carries into a segment's first column are
// known only when the previous segment is done. So turnSegment() does only the inverse half for
// that column (closeColumns()), and finishSegment() later adds the carries and does the rest
// (openColumns()).
//
// In the emitted AssemblyScript, g is a group, s a segment, and `buffer` the address of a group.
// g_NAME is the field NAME of FIELDS in ../kernel.ts; g_points is T. turn.ts emits turnShort() and
// all functions named ...Columns, and explains their parameters.
import { columnWeightDoubles, FLAG_BYTES, maxLengthWithWeightTable, NARROW_GROUP_BYTES } from "../kernel.ts";
import { COPRIME_STAGES, MAX_ODD_RADIX_OF_LANES, POLYNOMIAL_RADICES, TWIDDLED_RADICES } from "../points.ts";
import { carryForFirstColumn } from "./carry.ts";
import { type Direction, transformAt, transformSixteen, TWIDDLES_BYTES } from "./dft.ts";
import { BYTES_PER_DOUBLE, type Complex, type Emitter, PREFETCH_ITERATIONS, range } from "./emitter.ts";

export function emitColumnPass(e: Emitter): void {
	for (const direction of ["forward", "inverse"] as const) {
		for (const radix of [4, ...(e.independentLanes ? TWIDDLED_RADICES : POLYNOMIAL_RADICES)])
			emitStage(e, direction, radix);
		emitOddStages(e, direction);
		if (e.avx512) emitDoubleStage(e, direction);
	}
	emitCarries(e);
	emitGroups(e);
	emitSegments(e);
}

/**
 * Emits a group's addresses in the tables, its stages, and the functions with which the host writes
 * and reads a group.
 */
function emitGroups(e: Emitter): void {
	// With AVX-512, the two stages with the smallest nodes are done together. The first has n nodes.
	// They also prefetch the bands of a narrow group that the turn leaves: the third quarter of its
	// rows during the forward stages of the group before, and the last during its own inverse stages.
	const doubleStage = (direction: Direction): string => `
			const roots = columnRootsOf(n, k); const innerRoots = columnRootsOf(4 * n, k);
			const step: usize = width == ${NARROW_GROUP_BYTES} ? stride : 0;
			const row: i32 = ((g_points + 1) >> 1) * bandRows() + ((k * chunkRows${direction === "forward" ? "" : " + g_rows"}) >> 2);
			${stageName(direction, 16)}(chunk, n, stride, width, roots, innerRoots, buffer + row * step + ${direction === "forward" ? NARROW_GROUP_BYTES : 0}, step);`;
	const oddStage = (direction: Direction): string =>
		`if (g_oddRadix > 1) ${direction}OddStages(buffer + first * chunkRows * stride, chunkRows, width, first - band);`;
	e.line(`
function bandRows(): i32 { return g_oddRadix << (2 * g_columnStages); }
/** The distance between corresponding rows of two successive bands. */
function getBandStride(): usize { return bandRows() * g_pitch; }
function groupAddress(g: i32): usize { return g_main + g * g_groupColumns * ${e.complexBytes}; }
function firstGroup(s: i32): i32 { return g_groups * s / g_segments; }
function columnWeightsOf(g: i32): usize { return g_columnWeights + g * g_groupColumns * ${columnWeightDoubles(e) * BYTES_PER_DOUBLE}; }
function columnFlagBytes(): usize { return g_points * ${FLAG_BYTES}; }
function flagStride(): usize { return g_groupColumns * columnFlagBytes(); }
function flagsOf(g: i32): usize { return g_flags + g * bandRows() * flagStride(); }
/** The twiddles of chunk k in the stage with n nodes (sub-FFTs) per chunk. They follow those of the earlier 1 + 4 + ... + n / 4 = (n - 1) / 3 nodes, which the mask computes. */
function columnRootsOf(n: i32, k: i32): usize { return g_columnRoots + (g_chunks * ((n - 1) & 0x55555555) + k * n) * ${TWIDDLES_BYTES}; }

/** For each band, the radix-4 stages of its chunks, and then its odd stages. These loops avoid divisions, which are slow. */
function columnInverse(buffer: usize): void {
	const stride = g_pitch; const width: usize = g_groupColumns * ${e.complexBytes};
	const chunkRows: i32 = 1 << (2 * g_columnStages);
	for (let band: i32 = 0; band < g_points; band++) {
		const first: i32 = band * g_oddRadix;
		if (chunkRows > 1) for (let k: i32 = first; k < first + g_oddRadix; k++) {
			const chunk = buffer + k * chunkRows * stride;
			let n: i32 = chunkRows >> 2; let rows: i32 = 1;
			${e.avx512 ? `if (n > 1) { n = n >> 2; ${doubleStage("inverse")} n = n >> 2; rows = 16; }` : ""}
			for (; n > 0; n = n >> 2) {
				columnInverseStage4(chunk, n, rows, stride, width, columnRootsOf(n, k));
				rows = rows * 4;
			}
		}
		${oddStage("inverse")}
	}
}
function columnForward(buffer: usize): void {
	const stride = g_pitch; const width: usize = g_groupColumns * ${e.complexBytes};
	const chunkRows: i32 = 1 << (2 * g_columnStages);
	for (let band: i32 = 0; band < g_points; band++) {
		const first: i32 = band * g_oddRadix;
		${oddStage("forward")}
		if (chunkRows > 1) for (let k: i32 = first; k < first + g_oddRadix; k++) {
			const chunk = buffer + k * chunkRows * stride;
			let n: i32 = 1;
			for (let rows: i32 = chunkRows >> 2; rows > ${e.avx512 ? "(chunkRows > 4 ? 4 : 0)" : 0}; rows = rows >> 2) {
				columnForwardStage4(chunk, n, rows, stride, width, columnRootsOf(n, k));
				n = n * 4;
			}
			${e.avx512 ? `if (chunkRows > 4) { ${doubleStage("forward")} }` : ""}
		}
	}
}

export function loadGroup(g: i32): void {
	const buffer = groupAddress(g);
	loadColumns(buffer, g_groupColumns, g_pitch, getBandStride(), 0, columnWeightsOf(g), flagsOf(g), flagStride());
	columnForward(buffer);
}
export function readGroup(g: i32): void {
	const buffer = groupAddress(g);
	columnInverse(buffer);
	readColumns(buffer, g_groupColumns, g_pitch, getBandStride(), 0, columnWeightsOf(g), flagsOf(g), flagStride());
}`);
}

/**
 * Emits columnPass() and its two phases. If checkAll is 1, they use the variant of the carry that
 * measures the round-off error of all words.
 */
function emitSegments(e: Emitter): void {
	const columnBytes = columnWeightDoubles(e) * BYTES_PER_DOUBLE;
	const longestShort = e.native ? maxLengthWithWeightTable(e) : 0;
	// In machine code, short transforms with only T rows and one group have a faster function.
	const shortPass = `
	if (checkAll == 0 && g_rows == g_points && g_groups == 1 && g_words <= ${longestShort}) {
		subtractTwo(0, g_main, g_pitch, g_pitch);
		turnShort();
		return;
	}`;
	// The suffix "All" selects the variants for checkAll.
	const turnGroup = (all: "All" | ""): string => `
			if (deferredColumns != 0) closeColumns${all}(buffer, 1, stride, bandStride, carries, weights, flags, flagStride());
			turnColumns${all}(
				buffer + deferredColumns * ${e.complexBytes}, g_groupColumns - deferredColumns, stride, bandStride, carries,
				weights + deferredColumns * ${columnBytes}, flags + deferredColumns * columnFlagBytes(), flagStride());`;
	e.line(`
/** Processes segment s, except for the forward stages of its first group. */
function turnSegment(s: i32, checkAll: i32): void {
	const carries = g_carries + s * g_rows * ${e.vectorBytes};
	const first = firstGroup(s); const end = firstGroup(s + 1);
	for (let g: i32 = first; g < end; g++) {
		const buffer = groupAddress(g);
		const stride = g_pitch; const bandStride = getBandStride(); const weights = columnWeightsOf(g); const flags = flagsOf(g);
		columnInverse(buffer);
		// The "- 2" of a Lucas-Lehmer step, if it falls into this group (minus-two.ts).
		subtractTwo(g, buffer, stride, bandStride);
		// The forward half of the segment's first column is left to finishSegment().
		const deferredColumns: i32 = g == first ? 1 : 0;
		if (checkAll != 0) {${turnGroup("All")}
		} else {${turnGroup("")}
		}
		if (deferredColumns == 0) columnForward(buffer);
	}
}
/** Completes the first group of segment s. All segments must have been processed before. */
function finishSegment(s: i32): void {
	const arrayBytes: usize = g_rows * ${e.vectorBytes};
	let carries: usize = g_carries + (s - 1) * arrayBytes;
	if (s == 0) {
		// The carries from the end of each lane continue at the start of the next one. The rotated copy goes into a spare array.
		carries = g_carries + g_segments * arrayBytes;
		rotateCarries(g_carries + (g_segments - 1) * arrayBytes, carries);
	}
	const g = firstGroup(s); const buffer = groupAddress(g);
	openColumns(buffer, 1, g_pitch, getBandStride(), carries, columnWeightsOf(g), flagsOf(g), flagStride());
	columnForward(buffer);
}
function columnPass(checkAll: i32): void {${longestShort > 0 ? shortPass : ""}
	for (let s: i32 = 0; s < g_segments; s++) turnSegment(s, checkAll);
	for (let s: i32 = 0; s < g_segments; s++) finishSegment(s);
}`);
}

/**
 * Emits rotateCarries(), which moves the carries out of the last column to where the next words
 * are: to the next lane of the row, from the last lane to the next row in g_carryOrder, and from
 * the last row to the first. If each lane holds a separate residue, they stay in their lane.
 */
function emitCarries(e: Emitter): void {
	e.block("function rotateCarries(carries: usize, rotated: usize): void", () => {
		const offsetOf = (position: string): string => `load<i32>(g_carryOrder + ${position} * 4) * ${e.vectorBytes}`;
		e.line(`let previous: usize = carries + ${offsetOf("(g_rows - 1)")};`);
		e.block("for (let i: i32 = 0; i < g_rows; i++)", () => {
			e.line(`const offset: usize = ${offsetOf("i")}; const from = carries + offset; const to = rotated + offset;`);
			if (e.independentLanes) e.store("to", e.load("previous"));
			else if (e.native) e.store("to", e.shiftLanes(e.load("from"), e.load("previous")));
			else {
				// WebAssembly shifts the lanes one double at a time.
				const last = (e.lanes - 1) * BYTES_PER_DOUBLE;
				e.line(`store<f64>(to, load<f64>(previous, ${last}));`);
				for (let offset = 0; offset < last; offset += BYTES_PER_DOUBLE)
					e.line(`store<f64>(to, load<f64>(from, ${offset}), ${offset + BYTES_PER_DOUBLE});`);
			}
			e.store("to", carryForFirstColumn(e, e.load("to")));
			e.line("previous = from;");
		});
	});
}

/**
 * Emits the stages that split the band at `node` into F chunks of `rows` rows each. `root` is the
 * index of the band's twiddles, if it has any. Stages without twiddles can be done in any order.
 */
function emitOddStages(e: Emitter, direction: Direction): void {
	const stages = [...COPRIME_STAGES].filter(([oddRadix]) => !e.independentLanes || oddRadix <= MAX_ODD_RADIX_OF_LANES);
	for (const radix of new Set(stages.flatMap(([, radices]) => radices))) emitStage(e, direction, radix, false);
	const cases = stages.map(([oddRadix, radices]) => {
		const calls = radices.map((radix, i) => {
			const nodes = radices.slice(0, i).reduce((product, each) => product * each, 1);
			return `${stageName(direction, radix, false)}(node, ${nodes}, rows * ${oddRadix / nodes / radix}, g_pitch, width, 0);`;
		});
		return `case ${oddRadix}: ${calls.join(" ")} break;`;
	});
	const roots = `g_oddRoots + root * ${2 * BYTES_PER_DOUBLE}`;
	e.line(`
function ${direction}OddStages(node: usize, rows: i32, width: usize, root: i32): void {
	if (g_hasOddTwiddles != 0) { ${stageCall(direction, TWIDDLED_RADICES, "g_oddRadix", `node, 1, rows, g_pitch, width, ${roots}`)} }
	else switch (g_oddRadix) { ${cases.join("\n")} }
}`);
}

/**
 * Emits one stage of the FFT along the columns, in place. A node, the input of one sub-FFT, has
 * radix * rows rows that are `stride` bytes apart. The stage processes `width` bytes of each row of
 * `nodes` successive nodes. `roots` points to the twiddles, if there are any: w ... w^(radix - 1)
 * for each node.
 */
function emitStage(e: Emitter, direction: Direction, radix: number, hasTwiddles = true): void {
	const parameters = "node: usize, nodes: i32, rows: i32, stride: usize, width: usize, roots: usize";
	const twiddleCount = hasTwiddles ? radix - 1 : 0;
	// Short transforms use the odd stages with twiddles, and would be a tenth slower with prefetches.
	const prefetches = e.native && !e.independentLanes && (radix === 4 || !hasTwiddles);
	e.block(`function ${stageName(direction, radix, hasTwiddles)}(${parameters}): void`, () => {
		e.line("const part: usize = rows * stride;");
		const addressesFrom = e.stridedAddresses("part", radix);
		// Rows without a gap between them are processed as one.
		e.line("if (width == stride) { width = part; rows = 1; }");
		// Machine code prefetches further on in a wide row, and otherwise the next row or node.
		if (prefetches)
			e.line(
				`const ahead: usize = width > ${NARROW_GROUP_BYTES} ? ${PREFETCH_ITERATIONS * e.complexBytes} : rows > 1 ? stride : ${radix} * part;`,
			);
		const prefetch = (): void => {
			e.line("const later: usize = z + ahead;");
			e.prefetchAhead(addressesFrom("later"), 0);
		};
		e.withHoistedConstants(() =>
			e.block("for (let n: i32 = 0; n < nodes; n++)", () => {
				const twiddles = range(twiddleCount).map((k) => e.broadcastComplex("roots", 2 * k));
				e.line("let row: usize = node;");
				e.block("for (let r: i32 = 0; r < rows; r++)", () => {
					e.line("const end: usize = row + width;");
					e.block(`for (let z: usize = row; z < end; z += ${e.complexBytes})`, () =>
						e.withPrefetches(prefetches ? prefetch : undefined, () =>
							transformAt(e, direction, addressesFrom("z"), twiddles),
						),
					);
					e.line("row += stride;");
				});
				e.line(`node += ${radix} * part; roots += ${twiddleCount * 2 * BYTES_PER_DOUBLE};`);
			}),
		);
	});
}

/**
 * Emits two radix-4 stages as one, for nodes of 16 rows. `innerRoots` has the twiddles for the four
 * quarters of each node. For each column of a node, it prefetches NARROW_GROUP_BYTES at `next`,
 * which then advances by `step`.
 */
function emitDoubleStage(e: Emitter, direction: Direction): void {
	const parameters =
		"node: usize, nodes: i32, stride: usize, width: usize, roots: usize, innerRoots: usize, next: usize, step: usize";
	const twiddlesAt = (pointer: string, node: number): Complex[] =>
		range(3).map((k) => e.broadcastComplex(pointer, (node * TWIDDLES_BYTES) / BYTES_PER_DOUBLE + 2 * k));
	e.block(`function ${stageName(direction, 16)}(${parameters}): void`, () => {
		const addressesFrom = e.stridedAddresses("stride", 4);
		e.block("for (let n: i32 = 0; n < nodes; n++)", () => {
			e.line("const end: usize = node + width;");
			e.block(`for (let z: usize = node; z < end; z += ${e.complexBytes})`, () => {
				e.line(
					"const z1: usize = z + 4 * stride; const z2: usize = z + 8 * stride; const z3: usize = z1 + 8 * stride;",
				);
				const addresses = ["z", "z1", "z2", "z3"].flatMap(addressesFrom);
				e.withPrefetches(
					() => e.prefetch("next", 0, NARROW_GROUP_BYTES),
					() => transformSixteen(e, direction, addresses, twiddlesAt("roots", 0), (i) => twiddlesAt("innerRoots", i)),
				);
				e.line("next += step;");
			});
			e.line(`node += 16 * stride; roots += ${TWIDDLES_BYTES}; innerRoots += ${4 * TWIDDLES_BYTES};`);
		});
	});
}

/**
 * Returns a statement that calls the stage for the emitted variable `radix`. It does nothing if
 * that is 1, and otherwise it must be one of `radices`.
 */
export function stageCall(direction: Direction, radices: readonly number[], radix: string, args: string): string {
	const cases = radices.map((each) => `case ${each}: ${stageName(direction, each)}(${args}); break;`);
	return `switch (${radix}) { ${cases.join(" ")} }`;
}

function stageName(direction: Direction, radix: number, hasTwiddles = true): string {
	return `column${direction === "forward" ? "Forward" : "Inverse"}${hasTwiddles ? "Stage" : "Dft"}${radix}`;
}
