// Emits the one stage of the FFT that works across the L lanes of a vector; in all other stages
// each lane is independent. The row pass (row-pass.ts) "mixes" the lanes of a row before its other
// stages, and "unmixes" them after the inverse stages.
//
// A row of n complex vectors is a polynomial modulo y^(L n) - zeta, for some root of unity zeta.
// Its coefficients fill lane 0, then lane 1, and so on. Mixing splits it into its remainders modulo
// y^n - zeta(l), one for each lane l, where the zeta(l) are the L-th roots of zeta. For each vector
// z:
//
//   lane l := z[0] + z[1] zeta(l) + z[2] zeta(l)^2 + ... + z[L - 1] zeta(l)^(L - 1)      With 2 lanes: (z[0] + z[1] zeta(0), z[0] - z[1] zeta(0))
//
// Unmixing is the inverse, times L. Most rows form pairs with conjugate zeta. The second row of a
// pair, the mirror row, has its lanes reversed after mixing, so that conjugate points are in the
// same lane. The emitted pointer `roots` leads to the row's factors for this stage, from
// ../../transform/roots.ts.
import type { Broadcast } from "../description.ts";
import { CONSTANTS } from "../kernel.ts";
import { add, addMul, addScaled, mapParts, mul, sub } from "./complex.ts";
import type { Direction } from "./dft.ts";
import { type Complex, type Emitter, range } from "./emitter.ts";

/**
 * Emits mixLanes() and unmixLanes() for the `columns` vectors at p, and their variants "Mirrored".
 * Where those are the same, the table of roots reverses the lanes. In machine code, these functions
 * also prefetch half a row at `nextRow`.
 */
export function emitLaneMixing(e: Emitter): void {
	if (e.avx512) return emitAvx512Mixing(e);
	const emitAlias = (name: string): void =>
		e.line(`function ${name}Mirrored(${PARAMETERS}): void { ${name}(p, columns, roots, nextRow); }`);
	emitAlias("mixLanes");
	if (e.native) {
		for (const direction of ["forward", "inverse"] as const) emitAvx2Mixing(e, direction);
		return emitAlias("unmixLanes");
	}
	emitPortableMixing(e);
	emitUnmixing(e, "unmixLanes", (lane) => lane);
	emitUnmixing(e, "unmixLanesMirrored", (lane) => e.lanes - 1 - lane);
}

const PARAMETERS = "p: usize, columns: i32, roots: usize, nextRow: usize";

/** Emits the mixing and unmixing of single vectors of one row, in machine code. */
export interface RowMixer {
	/** Mixes the complex vector that is `offset` doubles after the pointer. */
	readonly mix: (pointer: string, offset: number) => Complex;
	readonly unmix: (z: Complex) => Complex;
}

/** Loads the roots of a row from the pointer `roots`, and returns its mixer. */
export type LaneMixer = (roots: string, isMirrored?: boolean) => RowMixer;

/** Loads the constants that all rows share. For machine code only. */
export function laneMixer(e: Emitter): LaneMixer {
	return e.avx512 ? avx512Mixer(e) : avx2Mixer(e);
}

/** Loads the lower (0) or the upper (1) half of a complex vector into both halves. */
function loadHalf(e: Emitter, pointer: string, offset: number, half: number): Complex {
	const start = offset + (half * e.lanes) / 2;
	return { re: e.load(pointer, start, "half"), im: e.load(pointer, start + e.lanes, "half") };
}

/**
 * For WebAssembly: evaluates the formula directly. Each z[j] is a broadcast load, because V8 cannot
 * form 256-bit shuffles that cross the halves of a vector.
 */
function emitPortableMixing(e: Emitter): void {
	const { lanes } = e;
	e.block(`function mixLanes(${PARAMETERS}): void`, () => {
		const powers = range(lanes - 1).map((i) => e.loadComplex("roots", i * 2 * lanes));
		e.block("for (let v: i32 = 0; v < columns; v++)", () => {
			let sum = broadcastLane(e, 0);
			for (const [i, power] of powers.entries()) sum = addMul(e, sum, power, broadcastLane(e, i + 1));
			e.storeComplex("p", sum);
			e.line(`p += ${e.complexBytes};`);
		});
	});
}

/** Loads one lane of the complex vector at p into all lanes. */
function broadcastLane(e: Emitter, lane: number): Complex {
	return { re: e.broadcast("p", lane), im: e.broadcast("p", e.lanes + lane) };
}

/** The loops for AVX2 are unrolled for the shortest row. */
const AVX2_UNROLL_COUNT = 4;
/** Operations between the starts of two interleaved vectors. */
const AVX2_LAG = 8;

function emitAvx2Mixing(e: Emitter, direction: Direction): void {
	e.block(`function ${direction === "forward" ? "mixLanes" : "unmixLanes"}(${PARAMETERS}): void`, () => {
		const { mix, unmix } = avx2Mixer(e)("roots");
		const convert = (offset: number) =>
			direction === "forward" ? mix("p", offset) : unmix(e.loadComplex("p", offset));
		e.block(`for (let v: i32 = 0; v < columns; v += ${AVX2_UNROLL_COUNT})`, () => {
			const bytes = AVX2_UNROLL_COUNT * e.complexBytes;
			e.prefetch("nextRow", 0, bytes / 2);
			const offsets = range(AVX2_UNROLL_COUNT).map((vector) => vector * 2 * e.lanes);
			e.interleave(
				offsets.map((offset) => () => e.storeComplex("p", convert(offset), offset)),
				AVX2_LAG,
			);
			e.line(`p += ${bytes}; nextRow += ${bytes / 2};`);
		});
	});
}

/**
 * With 4 lanes, mixing computes (z[0] + z[2] zeta(l)^2) + zeta(l) (z[1] + z[3] zeta(l)^2). The two
 * lanes in each half of a vector have the same zeta(l)^2, so they compute one bracket each, and
 * then both take both. Unmixing is a butterfly between neighbouring lanes, and one between the
 * halves whose factors include the twiddles and the order of the lanes.
 */
function avx2Mixer(e: Emitter): LaneMixer {
	const signs = e.load("g_constants", CONSTANTS.signs);
	return (roots) => {
		const rootAt = (index: number): Complex => e.loadComplex(roots, index * 2 * e.lanes);
		const [zeta, square, own, other] = [rootAt(0), rootAt(1), rootAt(4), rootAt(5)];
		return {
			mix(pointer, offset) {
				const brackets = addMul(e, loadHalf(e, pointer, offset, 0), square, loadHalf(e, pointer, offset, 1));
				const first = mapParts(brackets, (part) => e.operation("evenLanes", part));
				const second = mapParts(brackets, (part) => e.operation("oddLanes", part));
				return addMul(e, first, zeta, second);
			},
			unmix(z) {
				const neighbours = mapParts(z, (part) => e.operation("swapNeighbours", part));
				const y = addScaled(e, neighbours, signs, z);
				const swapped = mapParts(y, (part) => e.operation("innerHalves", part));
				return addMul(e, mul(e, own, y), other, swapped);
			},
		};
	};
}

/**
 * Unmixes 2 or 4 lanes in WebAssembly. The zeta(l) are zeta(0) times 1, -1, i and -i, so lane j
 * becomes zeta(0)^-j (z[0] + (-1)^j z[1] + (-i)^j z[2] + i^j z[3]). The three vectors of signs hold
 * (-1)^j and the real and imaginary parts of i^j. z[l] is read from lane laneOf(l).
 */
function emitUnmixing(e: Emitter, name: string, laneOf: (lane: number) => number): void {
	const { lanes } = e;
	e.block(`function ${name}(${PARAMETERS}): void`, () => {
		const alternating = e.load("g_constants", CONSTANTS.signs);
		const realSigns = lanes === 4 ? e.load("g_constants", CONSTANTS.signs + lanes) : undefined;
		const imaginarySigns = lanes === 4 ? e.load("g_constants", CONSTANTS.signs + 2 * lanes) : undefined;
		const root = e.loadComplex("roots", (lanes - 1) * 2 * lanes);
		e.block("for (let v: i32 = 0; v < columns; v++)", () => {
			const z0 = broadcastLane(e, laneOf(0));
			let sum = addScaled(e, z0, alternating, broadcastLane(e, laneOf(1)));
			if (realSigns !== undefined && imaginarySigns !== undefined) {
				const z2 = broadcastLane(e, laneOf(2));
				const z3 = broadcastLane(e, laneOf(3));
				const s = add(e, z2, z3);
				const d = sub(e, z2, z3);
				sum = {
					re: e.addProduct(e.addProduct(sum.re, realSigns, s.re), imaginarySigns, d.im),
					im: e.subProduct(e.addProduct(sum.im, realSigns, s.im), imaginarySigns, d.re),
				};
			}
			e.storeComplex("p", mul(e, root, sum));
			e.line(`p += ${e.complexBytes};`);
		});
	});
}

/**
 * The loop for 8 lanes is unrolled for a whole row of 4 vectors, and for 16 vectors of a longer
 * row.
 */
const UNROLL_COUNTS = [4, 16] as const;
/**
 * Operations between the starts of two interleaved vectors. Measured: fewer, or twice as many, are
 * up to 3 % slower.
 */
const LAG = 4;

/**
 * For 8 lanes. Mirror rows need the conjugate transform, which is the same code with the pointers
 * to the real and the imaginary parts swapped. Sharing the code helps it to stay in the processor's
 * cache of decoded instructions.
 */
function emitAvx512Mixing(e: Emitter): void {
	const [few, many] = UNROLL_COUNTS;
	const imaginary = `p + ${e.complexBytes / 2}`;
	for (const direction of ["forward", "inverse"] as const) {
		const name = direction === "forward" ? "mixLanes" : "unmixLanes";
		for (const count of UNROLL_COUNTS) emitUnrolledMixing(e, count, `${name}${count}`, direction);
		const wrapper = (suffix: string, parts: string) => `
function ${name}${suffix}(${PARAMETERS}): void {
	if (columns < ${many}) ${name}${few}(${parts}, columns, roots, nextRow);
	else ${name}${many}(${parts}, columns, roots, nextRow);
}`;
		e.line(wrapper("", `p, ${imaginary}`), wrapper("Mirrored", `${imaginary}, p`));
	}
}

function emitUnrolledMixing(e: Emitter, count: number, name: string, direction: Direction): void {
	e.block(`function ${name}(re: usize, im: usize, columns: i32, roots: usize, nextRow: usize): void`, () => {
		const { mixHalves, unmix } = avx512Mixer(e)("roots");
		const mixVector = (vector: number): void => {
			const offset = vector * 2 * e.lanes;
			const load = (start: number, broadcast: Broadcast): Complex => ({
				re: e.load("re", offset + start, broadcast),
				im: e.load("im", offset + start, broadcast),
			});
			e.prefetch("nextRow", (vector * e.complexBytes) / 2);
			const { re, im } =
				direction === "forward" ? mixHalves(load(0, "half"), load(e.lanes / 2, "half")) : unmix(load(0, false));
			e.store("re", re, offset);
			e.store("im", im, offset);
		};
		e.block(`for (let v: i32 = 0; v < columns; v += ${count})`, () => {
			const vectors = range(count).map((vector) => () => mixVector(vector));
			e.interleave(vectors, LAG);
			const bytes = count * e.complexBytes;
			e.line(`re += ${bytes}; im += ${bytes}; nextRow += ${bytes / 2};`);
		});
	});
}

/**
 * In an FFT of 8 points, lanes 3 and 7 are multiplied by i between the second and the third stage.
 */
const ROTATED_LANES = 0b1000_1000;

/**
 * With 8 lanes, mixing multiplies z[l] by Z[l] = zeta(0)^l, and then does a radix-2 FFT of 8
 * points. Its three stages are exchanges: butterflies between the lanes l and l ^ 4, then l ^ 2,
 * then l ^ 1. The first one includes the multiplication: for l < 4, lane l gets Z[l] z[l] + Z[l +
 * 4] z[l + 4], and lane l + 4 gets the difference times exp(2 pi i l / 8). Unmixing reverses this.
 */
function avx512Mixer(e: Emitter) {
	const neighbourSigns = e.load("g_constants", CONSTANTS.signs);
	const pairSigns = e.load("g_constants", CONSTANTS.signs + e.lanes);
	const rotated = e.constantMask(ROTATED_LANES);

	/**
	 * Emits butterflies between the lanes that the operation swaps. The signs are 1 in the lanes that
	 * get the sums, and -1 in the others.
	 */
	const exchange = (z: Complex, operation: "swapPairs" | "swapNeighbours", rotation?: Direction): Complex => {
		const swapped = mapParts(z, (part) => e.operation(operation, part));
		const result = addScaled(e, swapped, operation === "swapPairs" ? pairSigns : neighbourSigns, z);
		if (rotation === undefined) return result;
		// The differences in ROTATED_LANES are computed again, times i (forward) or -i.
		const [a, b] = rotation === "forward" ? [z, swapped] : [swapped, z];
		return { re: e.where(rotated, result.re, "sub", a.im, b.im), im: e.where(rotated, result.im, "sub", b.re, a.re) };
	};
	/** Emits v a + w b, with the two parts side by side. */
	const combine = (v: Complex, a: Complex, w: Complex, b: Complex): Complex => {
		const product = mapParts(a, (part) => e.mul(v.re, part));
		const first = { re: e.subProduct(product.re, v.im, a.im), im: e.addProduct(product.im, v.im, a.re) };
		const second = addScaled(e, first, w.re, b);
		return { re: e.subProduct(second.re, w.im, b.im), im: e.addProduct(second.im, w.im, b.re) };
	};

	return (roots: string, isMirrored = false) => {
		const rootAt = (index: number): Complex => e.loadComplex(roots, index * 2 * e.lanes);
		const [lower, upper, own, other] = [rootAt(0), rootAt(1), rootAt(2), rootAt(3)];
		// Swapping the real and imaginary parts before and after gives the conjugate transform, which
		// mirror rows need.
		const flip = ({ re, im }: Complex): Complex => (isMirrored ? { re: im, im: re } : { re, im });
		const mixHalves = (a: Complex, b: Complex): Complex =>
			flip(exchange(exchange(combine(lower, flip(a), upper, flip(b)), "swapPairs", "forward"), "swapNeighbours"));
		return {
			/** Mixes a vector, given each of its halves in both halves of a vector. */
			mixHalves,
			mix: (pointer: string, offset: number) =>
				mixHalves(loadHalf(e, pointer, offset, 0), loadHalf(e, pointer, offset, 1)),
			unmix: (vector: Complex): Complex => {
				const z = exchange(exchange(flip(vector), "swapNeighbours", "inverse"), "swapPairs");
				return flip(
					combine(
						own,
						z,
						other,
						mapParts(z, (part) => e.operation("swapHalves", part)),
					),
				);
			},
		};
	};
}
