// Emits the column pass, the half of a squaring that completes the inverse FFT, carries from word
// to word, and begins the next FFT. The data is a matrix of complex vectors (../kernel.ts). Its
// rows are divided into T bands, and each band into F chunks. The pass takes one group of
// neighbouring columns at a time, few enough to stay in the cache, and does this:
//
//   columnInverse()   the inverse radix-4 stages within each chunk, then the inverse stage of odd radix F within each band
//   turnColumns()     the "turn" from inverse to forward: inverse DFT across the T bands, carry into the next column, forward DFT (turn.ts)
//   columnForward()   the odd stage, then the radix-4 stages
//
// Threads take segments, which are ranges of groups. The carries into a segment's first column are
// known only when the previous segment is done. So turnSegment() does only the inverse half for
// that column (closeColumns()), and finishSegment() later adds the carries and does the rest
// (openColumns()).
//
// In the emitted AssemblyScript, g is a group, s a segment, and `buffer` the address of a group.
// g_NAME is the field NAME of FIELDS in ../kernel.ts; g_points is T. turn.ts emits turnShort() and
// all functions named ...Columns, and explains their parameters.
import { columnWeightDoubles, FLAG_BYTES, maxLengthWithWeightTable } from "../kernel.ts";
import { ODD_RADICES, POLYNOMIAL_RADICES } from "../points.ts";
import { carryForFirstColumn } from "./carry.ts";
import { type Direction, transformAt, transformNode, TWIDDLES_BYTES } from "./dft.ts";
import { at, BYTES_PER_DOUBLE, type Complex, type Emitter, range } from "./emitter.ts";

export function emitColumnPass(e: Emitter): void {
	for (const direction of ["forward", "inverse"] as const) {
		for (const radix of [4, ...(e.independentLanes ? ODD_RADICES : POLYNOMIAL_RADICES)]) emitStage(e, direction, radix);
		emitOddStage(e, direction);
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
	const doubleStage = (direction: Direction): string => `
			const roots = columnRootsOf(n, k); const innerRoots = columnRootsOf(4 * n, k);
			${stageName(direction, 16)}(chunk, n, stride, width, roots, innerRoots);`;
	e.line(`
/** The distance between corresponding rows of two successive bands. */
function getBandStride(): usize { return g_rows / g_points * g_pitch; }
function groupAddress(g: i32): usize { return g_main + g * g_groupColumns * ${e.complexBytes}; }
function firstGroup(s: i32): i32 { return g_groups * s / g_segments; }
function columnWeightsOf(g: i32): usize { return g_columnWeights + g * g_groupColumns * ${columnWeightDoubles(e) * BYTES_PER_DOUBLE}; }
function columnFlagBytes(): usize { return g_points * ${FLAG_BYTES}; }
function flagStride(): usize { return g_groupColumns * columnFlagBytes(); }
function flagsOf(g: i32): usize { return g_flags + g * (g_rows / g_points) * flagStride(); }
/** The twiddles of chunk k in the stage with n nodes (sub-FFTs) per chunk. They follow those of the earlier 1 + 4 + ... + n / 4 = (n - 1) / 3 nodes. */
function columnRootsOf(n: i32, k: i32): usize { return g_columnRoots + (g_chunks * ((n - 1) / 3) + k * n) * ${TWIDDLES_BYTES}; }

/** The radix-4 stages of each chunk, and the odd stage of each band as soon as its F chunks are complete. */
function columnInverse(buffer: usize): void {
	const stride = g_pitch; const width: usize = g_groupColumns * ${e.complexBytes};
	if (g_columnStages > 0) for (let k: i32 = 0; k < g_chunks; k++) {
		const chunk = buffer + k * (g_rows / g_chunks) * stride;
		let n: i32 = 1 << (2 * (g_columnStages - 1)); let rows: i32 = 1;
		${e.avx512 ? `if (n > 1) { n = n / 4; ${doubleStage("inverse")} n = n / 4; rows = 16; }` : ""}
		for (; n > 0; n = n / 4) {
			columnInverseStage4(chunk, n, rows, stride, width, columnRootsOf(n, k));
			rows = rows * 4;
		}
		if (g_oddRadix > 1 && k % g_oddRadix == g_oddRadix - 1) oddInverseStage(k / g_oddRadix, buffer, stride, width);
	} else if (g_oddRadix > 1) for (let k: i32 = 0; k < g_points; k++) oddInverseStage(k, buffer, stride, width);
}
function columnForward(buffer: usize): void {
	const stride = g_pitch; const width: usize = g_groupColumns * ${e.complexBytes};
	if (g_columnStages > 0) for (let k: i32 = 0; k < g_chunks; k++) {
		if (g_oddRadix > 1 && k % g_oddRadix == 0) oddForwardStage(k / g_oddRadix, buffer, stride, width);
		const chunk = buffer + k * (g_rows / g_chunks) * stride;
		const last: i32 = 1 << (2 * (g_columnStages - 1));
		let n: i32 = 1; let rows: i32 = last;
		for (; rows > ${e.avx512 ? "(last > 1 ? 4 : 0)" : 0}; n = n * 4) {
			columnForwardStage4(chunk, n, rows, stride, width, columnRootsOf(n, k));
			rows = rows / 4;
		}
		${e.avx512 ? `if (last > 1) { ${doubleStage("forward")} }` : ""}
	} else if (g_oddRadix > 1) for (let k: i32 = 0; k < g_points; k++) oddForwardStage(k, buffer, stride, width);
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
		rotateCarries(g_carries + (g_segments - 1) * arrayBytes, carries, g_rows);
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
 * are: to the next lane of the row, from the last lane to the next row, and from the last row to
 * the first. If each lane holds a separate residue, they move to the same lane of the next row.
 */
function emitCarries(e: Emitter): void {
	e.block("function rotateCarries(from: usize, to: usize, rows: i32): void", () => {
		e.line(`let previous: usize = from + (rows - 1) * ${e.vectorBytes};`);
		e.block("for (let r: i32 = 0; r < rows; r++)", () => {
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
			e.line(`previous = from; from += ${e.vectorBytes}; to += ${e.vectorBytes};`);
		});
	});
}

/**
 * Emits one stage of the FFT along the columns, in place. A node, the input of one sub-FFT, has
 * radix * rows rows that are `stride` bytes apart. The stage processes `width` bytes of each row of
 * `nodes` successive nodes. `roots` points to the twiddles, w ... w^(radix - 1) for each node.
 */
function emitStage(e: Emitter, direction: Direction, radix: number): void {
	const name = stageName(direction, radix);
	e.block(
		`function ${name}(node: usize, nodes: i32, rows: i32, stride: usize, width: usize, roots: usize): void`,
		() => {
			e.line("const part: usize = rows * stride;");
			const addressesFrom = e.stridedAddresses("part", radix);
			// Rows without a gap between them are processed as one.
			e.line("if (width == stride) { width = part; rows = 1; }");
			e.block("for (let n: i32 = 0; n < nodes; n++)", () => {
				const twiddles = range(radix - 1).map((k) => e.broadcastComplex("roots", 2 * k));
				e.line("let row: usize = node;");
				e.block("for (let r: i32 = 0; r < rows; r++)", () => {
					e.line("const end: usize = row + width;");
					e.block(`for (let z: usize = row; z < end; z += ${e.complexBytes})`, () =>
						transformAt(e, direction, addressesFrom("z"), twiddles),
					);
					e.line("row += stride;");
				});
				e.line(`node += ${radix} * part; roots += ${(radix - 1) * 2 * BYTES_PER_DOUBLE};`);
			});
		},
	);
}

/**
 * Emits two radix-4 stages as one, for nodes of 16 rows. Their 16 complex vectors nearly fit the
 * registers of AVX-512, which saves half of the loads and stores. `innerRoots` has the twiddles for
 * the four quarters of each node.
 */
function emitDoubleStage(e: Emitter, direction: Direction): void {
	const parameters = "node: usize, nodes: i32, stride: usize, width: usize, roots: usize, innerRoots: usize";
	const twiddlesAt = (pointer: string, node: number): Complex[] =>
		range(3).map((k) => e.broadcastComplex(pointer, (node * TWIDDLES_BYTES) / BYTES_PER_DOUBLE + 2 * k));
	const transposed = <T>(table: readonly (readonly T[])[]): T[][] =>
		range(4).map((j) => table.map((row) => at(row, j)));
	e.block(`function ${stageName(direction, 16)}(${parameters}): void`, () => {
		const addressesFrom = e.stridedAddresses("stride", 4);
		e.block("for (let n: i32 = 0; n < nodes; n++)", () => {
			e.line("const end: usize = node + width;");
			e.block(`for (let z: usize = node; z < end; z += ${e.complexBytes})`, () => {
				e.line(
					"const z1: usize = z + 4 * stride; const z2: usize = z + 8 * stride; const z3: usize = z1 + 8 * stride;",
				);
				// A butterfly of the inner stage works on a quarter, one of the outer stage across them.
				const quarters = ["z", "z1", "z2", "z3"].map(addressesFrom);
				const outerTwiddles = twiddlesAt("roots", 0);
				const outer = { addresses: transposed(quarters), twiddlesOf: () => outerTwiddles };
				const inner = { addresses: quarters, twiddlesOf: (i: number) => twiddlesAt("innerRoots", i) };
				const [first, second] = direction === "forward" ? [outer, inner] : [inner, outer];
				const between = first.addresses.map((addresses, i) => {
					const values = addresses.map((address) => e.loadComplex(address));
					return transformNode(e, direction, values, first.twiddlesOf(i));
				});
				for (const [i, values] of transposed(between).entries()) {
					const results = transformNode(e, direction, values, second.twiddlesOf(i));
					results.forEach((z, k) => e.storeComplex(at(at(second.addresses, i), k), z));
				}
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

function stageName(direction: Direction, radix: number): string {
	return `column${direction === "forward" ? "Forward" : "Inverse"}Stage${radix}`;
}

/** Emits the odd stage for band k. */
function emitOddStage(e: Emitter, direction: Direction): void {
	e.line(`
function ${direction === "forward" ? "oddForwardStage" : "oddInverseStage"}(k: i32, buffer: usize, stride: usize, width: usize): void {
	const node = buffer + k * (g_rows / g_points) * stride;
	const rows = g_rows / g_chunks;
	const roots = g_oddRoots + k * (g_oddRadix - 1) * ${2 * BYTES_PER_DOUBLE};
	${stageCall(direction, ODD_RADICES, "g_oddRadix", "node, 1, rows, stride, width, roots")}
}`);
}
