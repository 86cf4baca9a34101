// Emits the sums of products of residues that stage 2 of P-1 factoring needs for its recurrence
// (../../factoring/stage-two-recurrence.ts). Each residue is stored in a slot as its complete FFT.
// That is linear, so the products are added point by point, and only their sum is transformed back
// and carried. The time goes into reading the slots. So one call computes several sums, vector by
// vector, and all but the first find their slots in the cache.
//
// In the emitted AssemblyScript, g_NAME is the field NAME of FIELDS (../kernel.ts), and `entry`
// moves through the list g_sums (END_OF_LIST). The other files of this folder emit the functions
// that are not defined here.
import { END_OF_LIST, OPERATION, SUM_PHASE } from "../kernel.ts";
import { add, mul, sub } from "./complex.ts";
import { type Complex, type Emitter, range } from "./emitter.ts";
import { mirrorDifference, pointProduct } from "./point-product.ts";

/**
 * The slots are prefetched one after another, in pieces of this size. The memory is much slower if
 * it has to deliver from all of them in turns.
 */
const PIECE_BYTES = 1024;

export function emitSums(e: Emitter): void {
	// Kernels with a separate residue in each lane compute no sums, but must have the same exports.
	if (e.independentLanes) return e.line("export function sumPhase(phase: i32, part: i32): void {}");
	emitPieceSums(e);
	emitSpecialSums(e);
	e.line(`
/** \`next\` points to the pair of rows that follows. */
function sumRowPair(r: i32, mirror: i32, next: usize): void {
	computeWeights(g_scratch, g_columns >> 2, g_rowRoots, rowTwiddlesOf(r) + (g_rowStages - 1) * ${e.rowTwiddlesBytes});
	const rowBytes: usize = g_columns * ${e.complexBytes}; const bytes: usize = min(rowBytes, ${PIECE_BYTES});
	for (let at: usize = 0; at < rowBytes; at += bytes) {
		const p: usize = g_slots + r * g_pitch + at; const m: usize = g_slots + mirror * g_pitch + rowBytes - at;
		const nextP: usize = at + bytes < rowBytes ? p + bytes : g_slots + load<i32>(next) * g_pitch;
		const nextM: usize = at + bytes < rowBytes ? m - bytes : g_slots + load<i32>(next, 4) * g_pitch + rowBytes;
		sumPieces(p, m, g_scratch + at, bytes, nextP, nextM - bytes - nextP);
	}
}
export function sumPhase(phase: i32, part: i32): void {
	if (phase == ${SUM_PHASE.turn}) {
		// With this operation, the column pass neither subtracts 2 nor multiplies by 3.
		locateTwo(${OPERATION.square});
		const checkAll = prepareCarry(${OPERATION.square}, 0);
		turnSegment(part, checkAll);
		return;
	}
	if (phase == ${SUM_PHASE.finish}) { finishSegment(part); return; }
	if (part == 0) for (let s: i32 = 0; s < g_specialRows; s++) {
		const p = g_main + specialRow(s) * g_pitch;
		if (phase == ${SUM_PHASE.add}) { sumSpecialRow(s); inverseRow(p, specialRow(s), g_rowStages, 0, p); }
		else forwardRow(p, specialRow(s), g_rowStages, 0, p);
	}
	const end: i32 = (part + 1) * g_pairCount / g_segments;
	for (let i: i32 = part * g_pairCount / g_segments; i < end; i++) {
		const r = load<i32>(g_pairs + i * 8); const mirror = load<i32>(g_pairs + i * 8, 4);
		const p = g_main + r * g_pitch; const m = g_main + mirror * g_pitch; const next = g_pairs + min(i + 1, g_pairCount - 1) * 8;
		if (phase == ${SUM_PHASE.add}) {
			sumRowPair(r, mirror, next);
			inverseRow(p, r, g_rowStages, 0, p);
			inverseRow(m, mirror, g_rowStages, 1, m);
		} else {
			forwardRow(p, r, g_rowStages, 0, g_main + load<i32>(next) * g_pitch);
			forwardRow(m, mirror, g_rowStages, 1, g_main + load<i32>(next, 4) * g_pitch);
		}
	}
}`);
}

/** Emits a loop through a list whose items have these slots. Each name gets its slot's offset. */
function forEachItem(e: Emitter, names: readonly string[], emit: () => void): void {
	e.block(`for (; load<i32>(entry) != ${END_OF_LIST}; entry += ${4 * names.length})`, () => {
		e.line(...names.map((name, i) => `const ${name}: usize = load<i32>(entry, ${4 * i}) * g_slotBytes;`));
		emit();
	});
	e.line("entry += 4;");
}

/** Emits a loop through the sums, in which `to` is the offset of the slot for the result. */
function forEachSum(e: Emitter, emit: () => void): void {
	e.line("let entry: usize = g_sums;");
	e.block(`while (load<i32>(entry) != ${END_OF_LIST})`, () => {
		e.line("const to: usize = load<i32>(entry) * g_slotBytes; entry += 4;");
		emit();
	});
}

/** A condition for the emitted code: whether the current product a (b + c) has a c. */
const HAS_THIRD_SLOT = "load<i32>(entry, 8) >= 0";

/**
 * Returns functions that prefetch the piece at `next` in slot 0, and its mirror piece, from all
 * slots of the first sum: one for the next vector, and one for all that remain.
 */
function prefetcher(e: Emitter): { step: () => void; finish: () => void } {
	if (!e.native) return { step() {}, finish() {} };
	e.line("let later: usize = g_sums + 4; let lists: i32 = 3; let at: usize = 0; let pieceEnd: usize = 0;");
	const prefetch = (): void => {
		e.prefetch("at", 0, e.complexBytes);
		e.prefetch("at + toMirror", 0, e.complexBytes);
		e.line(`at += ${e.complexBytes};`);
	};
	const takeSlot = `
		const slot = load<i32>(later); later += 4;
		if (slot >= 0) { at = next + slot * g_slotBytes; pieceEnd = at + bytes; } else if (slot == ${END_OF_LIST}) lists--;`;
	return {
		step() {
			e.block("if (at < pieceEnd)", prefetch);
			e.line(`else if (lists > 0) { ${takeSlot} }`);
		},
		finish: () =>
			e.block("while (lists > 0)", () => {
				e.block("while (at < pieceEnd)", prefetch);
				e.line(takeSlot);
			}),
	};
}

/**
 * Emits sumPieces(), which computes all sums for the vectors that start at p in slot 0, and for
 * their mirror vectors, which end at m. The three products in the formula of point-product.ts are
 * added up separately, so that the weight is needed only once.
 */
function emitPieceSums(e: Emitter): void {
	// AVX-512 has enough registers for two vectors at a time.
	const vectors = range(e.avx512 ? 2 : 1);
	const stride = vectors.length * e.complexBytes;
	const placesOf = (slot: string, vector: number) => {
		const pointer = (sum: string): string => (e.native ? sum : e.pointer(sum));
		return {
			point: [pointer(`p + ${slot}`), 2 * e.lanes * vector],
			mirror: [pointer(`m + ${slot}`), 2 * e.lanes * (vectors.length - 1 - vector)],
		} as const;
	};
	const loadPair = (slot: string, vector: number) => {
		const { point, mirror } = placesOf(slot, vector);
		return { point: e.loadComplex(...point), mirror: e.loadComplex(...mirror) };
	};
	const assign = (variable: Complex, { re, im }: Complex): void => {
		e.assign(variable.re, re);
		e.assign(variable.im, im);
	};
	const accumulate = ({ re, im }: Complex, w: Complex, z: Complex): void => {
		e.assign(re, e.addProduct(re, w.re, z.re));
		e.assign(im, e.addProduct(im, w.re, z.im));
		e.assign(re, e.subProduct(re, w.im, z.im));
		e.assign(im, e.addProduct(im, w.im, z.re));
	};
	const parameters = "p: usize, m: usize, weights: usize, bytes: usize, next: usize, toMirror: usize";
	e.block(`function sumPieces(${parameters}): void`, () => {
		const zero = e.constant(0);
		const newSum = (): Complex => ({ re: e.variable(zero), im: e.variable(zero) });
		const prefetch = prefetcher(e);
		e.block(`for (const end: usize = weights + bytes; weights < end; weights += ${stride})`, () => {
			e.line(`m -= ${stride};`);
			forEachSum(e, () => {
				const sums = vectors.map(() => ({ points: newSum(), mirrors: newSum(), differences: newSum() }));
				const addProduct = (hasThirdSlot: boolean): void =>
					sums.forEach(({ points, mirrors, differences }, vector) => {
						const b = loadPair("b", vector);
						const c = hasThirdSlot ? loadPair("c", vector) : undefined;
						const factor = c ? { point: add(e, b.point, c.point), mirror: add(e, b.mirror, c.mirror) } : b;
						const a = loadPair("a", vector);
						accumulate(points, a.point, factor.point);
						accumulate(mirrors, a.mirror, factor.mirror);
						accumulate(differences, mirrorDifference(e, a), mirrorDifference(e, factor));
					});
				forEachItem(e, ["a", "b", "c"], () => {
					prefetch.step();
					e.block(`if (${HAS_THIRD_SLOT})`, () => addProduct(true));
					e.block("else", () => addProduct(false));
				});
				sums.forEach(({ points, mirrors, differences }, vector) => {
					const d = mul(e, e.loadComplex("weights", 2 * e.lanes * vector), differences);
					assign(points, sub(e, points, d));
					assign(mirrors, { re: e.sub(mirrors.re, d.re), im: e.add(mirrors.im, d.im) });
				});
				for (const combine of [add, sub])
					forEachItem(e, ["a"], () =>
						sums.forEach(({ points, mirrors }, vector) => {
							const { point, mirror } = loadPair("a", vector);
							assign(points, combine(e, points, point));
							assign(mirrors, combine(e, mirrors, mirror));
						}),
					);
				sums.forEach(({ points, mirrors }, vector) => {
					const { point, mirror } = placesOf("to", vector);
					e.storeComplex(point[0], points, point[1]);
					e.storeComplex(mirror[0], mirrors, mirror[1]);
				});
			});
			e.line(`p += ${stride};`);
		});
		prefetch.finish();
	});
}

/**
 * Emits sumSpecialRow(), which does the same for a row that contains its own mirror points
 * (special-rows.ts). Spare rows hold the sum, b + c, and the mirror points of both factors.
 */
function emitSpecialSums(e: Emitter): void {
	const load = (row: string): Complex => e.loadComplex(e.pointer(`${row} + at`));
	const fill = (row: string, valueOf: () => Complex): void =>
		e.block(`for (let at: usize = 0; at < bytes; at += ${e.complexBytes})`, () =>
			e.storeComplex(e.pointer(`${row} + at`), valueOf()),
		);
	e.block("function sumSpecialRow(s: i32): void", () => {
		e.line(`
			const bytes: usize = g_columns * ${e.complexBytes}; const p: usize = g_slots + specialRow(s) * g_pitch; const weights: usize = g_specialWeights + s * bytes;
			const sum: usize = g_polynomialArea; const both = sum + bytes; const mirrors = both + bytes; const mirrors2 = mirrors + bytes;`);
		forEachSum(e, () => {
			fill("sum", () => ({ re: e.constant(0), im: e.constant(0) }));
			forEachItem(e, ["a", "b", "c"], () => {
				e.line(`const factor: usize = ${HAS_THIRD_SLOT} ? both : p + b;`);
				e.block("if (factor == both)", () => fill("both", () => add(e, load("p + b"), load("p + c"))));
				e.line("gatherMirror(p + a, s, mirrors); gatherMirror(factor, s, mirrors2);");
				fill("sum", () => {
					const first = { point: load("p + a"), mirror: load("mirrors") };
					const second = { point: load("factor"), mirror: load("mirrors2") };
					return add(e, load("sum"), pointProduct(e, first, second, load("weights")).point);
				});
			});
			for (const combine of [add, sub])
				forEachItem(e, ["a"], () => fill("sum", () => combine(e, load("sum"), load("p + a"))));
			fill("p + to", () => load("sum"));
		});
	});
}
