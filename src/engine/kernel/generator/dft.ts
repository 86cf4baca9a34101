// Emits the building blocks of the kernel's FFT: discrete Fourier transforms (DFTs) of a few
// complex vectors in registers. Their number of points, T, is 4, 8, odd, or twice an odd number.
// The outputs are called bins, and come in the order of binOrder(T).
//
// The FFT is organised as a reduction of polynomials. A node is a polynomial modulo y^n - zeta.
// With w = zeta^(1/4), a stage of radix 4 splits it into its remainders modulo y^(n/4) - w, + w, -
// iw and + iw. To do so, it multiplies the four quarters of the coefficients by 1 and the twiddles
// w, w^2, w^3, and then does DFTs of 4 points. Stages of other radices work in the same way.
import { binOrder } from "../points.ts";
import { add, addScaled, butterfly, butterflyTimesI, mapParts, mul, mulConjugate, scaled } from "./complex.ts";
import { at, BYTES_PER_DOUBLE, type Complex, type Emitter, range, type Vector } from "./emitter.ts";
import { exactRoot } from "./exact-root.ts";

export type Direction = "forward" | "inverse";

/**
 * One butterfly of a stage. Forward: multiplies the inputs by 1 and the twiddles w, w^2 ..., and
 * does a DFT. Inverse: undoes this, except for a factor T. Without twiddles, w is 1.
 */
export function transformNode(
	e: Emitter,
	direction: Direction,
	node: readonly Complex[],
	twiddles: readonly Complex[] = [],
): Complex[] {
	const twiddled = (values: readonly Complex[], product: typeof mul): Complex[] =>
		values.map((z, k) => {
			const power = twiddles[k - 1];
			return power === undefined ? z : product(e, power, z);
		});
	return direction === "forward" ? forward(e, twiddled(node, mul)) : twiddled(inverse(e, node), mulConjugate);
}

/** The same for inputs in memory, which the results replace. */
export function transformAt(
	e: Emitter,
	direction: Direction,
	addresses: readonly string[],
	twiddles: readonly Complex[],
): void {
	const values = addresses.map((address) => e.loadComplex(address));
	const transform = (): void =>
		transformNode(e, direction, values, twiddles).forEach((z, k) => e.storeComplex(at(addresses, k), z));
	// Four points fit the registers anyway.
	if (values.length > 4 && e.native) e.withEarlyStores(transform);
	else transform();
}

/**
 * Two radix-4 stages for the 16 complex vectors at the addresses. These nearly fit the registers of
 * AVX-512, which saves half of the loads and stores. A butterfly of the inner stage works on a
 * quarter of them, and one of the outer stage across the quarters.
 */
export function transformSixteen(
	e: Emitter,
	direction: Direction,
	addresses: readonly string[],
	outerTwiddles: readonly Complex[],
	innerTwiddlesOf: (quarter: number) => readonly Complex[],
): void {
	const outer = { indexOf: (i: number, k: number) => i + 4 * k, twiddlesOf: () => outerTwiddles };
	const inner = { indexOf: (i: number, k: number) => 4 * i + k, twiddlesOf: innerTwiddlesOf };
	const [first, second] = direction === "forward" ? [outer, inner] : [inner, outer];
	const between = range(4).map((i) => {
		const values = range(4).map((k) => e.loadComplex(at(addresses, first.indexOf(i, k))));
		return transformNode(e, direction, values, first.twiddlesOf(i));
	});
	for (const i of range(4)) {
		const values = between.map((results) => at(results, i));
		for (const [k, z] of transformNode(e, direction, values, second.twiddlesOf(i)).entries())
			e.storeComplex(at(addresses, second.indexOf(i, k)), z);
	}
}

/** The DFT: bin q is the sum of a[k] * exp(2 pi i k q / T) over all k. */
export function forward(e: Emitter, a: readonly Complex[]): Complex[] {
	return a.length === 4 || a.length === 8 ? forwardFromPairs(e, butterflies(e, a)) : inBinOrder(dft(e, a));
}

function inBinOrder(bins: readonly Complex[]): Complex[] {
	return binOrder(bins.length).map((bin) => at(bins, bin));
}

/** The sum and the difference of two points. */
type Pair = readonly [sum: Complex, difference: Complex];

/** If T is 4, 8 or odd, the DFT begins with butterflies of these points. */
function pairsOf(points: number): (readonly [number, number])[] {
	return range(Math.floor(points / 2)).map((k) => (points % 2 === 0 ? [k, k + points / 2] : [k + 1, points - k - 1]));
}

function butterflies(e: Emitter, a: readonly Complex[]): Pair[] {
	return pairsOf(a.length).map(([k, l]) => butterfly(e, at(a, k), at(a, l)));
}

/** The rest of such a DFT. `unpaired` is point 0 if T is odd. */
function forwardFromPairs(e: Emitter, pairs: readonly Pair[], unpaired?: Complex): Complex[] {
	if (unpaired !== undefined) return inBinOrder(oddDft(e, unpaired, pairs));
	return pairs.length === 2 ? forward4(e, pairs) : forward8(e, pairs);
}

/** The inverse of forward(), multiplied by T. */
export function inverse(e: Emitter, bins: readonly Complex[]): Complex[] {
	const points = bins.length;
	if (points === 4) return inverse4(e, bins);
	if (points === 8) return inverse8(e, bins);
	// The inverse DFT is the forward one with its outputs k and T - k swapped.
	const order = binOrder(points);
	const swapped = dftOf(e, points, (bin) => at(bins, order.indexOf(bin)));
	return range(points).map((k) => at(swapped, (points - k) % points));
}

/**
 * The most columns of its table that inverseAndForward() interleaves. It was slower with 3 and
 * with 7.
 */
const MAX_INTERLEAVED_COLUMNS = 5;
/** Operations between the starts of two pairs of points that inverseAndForward() interleaves. */
const PAIR_LAG = 8;

/**
 * Does inverse(), then `convert` for each point, then forward(), and passes each result to `store`.
 *
 * If T = f g with coprime factors, each transform arranges its points in a table of f rows and g
 * columns (primeFactorDft()). The inverse transforms the rows and then the columns; the forward one
 * here takes the columns first. The columns of both tables have the same points: for T = 6 these
 * are 0 and 3, 1 and 4, 2 and 5. So each column goes through inverse, convert and forward at once,
 * and fewer values have to leave the registers. For other T, pairs of points do that.
 */
export function inverseAndForward(
	e: Emitter,
	bins: readonly Complex[],
	convert: (value: Complex, point: number) => Complex,
	store: (value: Complex, index: number) => void,
): void {
	const points = bins.length;
	const f = coprimeFactor(points);
	if (points === 9) return inverseAndForward9(e, bins, convert, store);
	if (f === undefined) {
		const values = inverse(e, bins);
		const converted = (k: number) => () => convert(at(values, k), k);
		const unpaired = points % 2 === 0 ? undefined : converted(0)();
		const pairSteps = pairsOf(points).map((pair) => () => {
			const [a, b] = e.interleave(pair.map(converted)) as [Complex, Complex];
			return butterfly(e, a, b);
		});
		// Each pair needs the registers of two interleaved functions.
		const pairs = e.avx512
			? e.interleave(pairSteps, PAIR_LAG)
			: [pairSteps.slice(0, 2), pairSteps.slice(2)].flatMap((steps) => e.interleave(steps, PAIR_LAG));
		return forwardFromPairs(e, pairs, unpaired).forEach(store);
	}
	const g = points / f;
	const order = binOrder(points);
	const rows = range(f).map((i) => dftOf(e, g, (j) => at(bins, order.indexOf((g * i + f * j) % points))));
	// Column i of the forward table has the points k = f i + g j modulo T, for all j. In the inverse
	// table, k is in column (T - k) mod g.
	const inverseColumn = (i: number) => (points - f * i) % g;
	const columnSteps = range(g).map((column) => () => {
		const values = dftOf(e, f, (i) => at(at(rows, i), column));
		const forwardColumn = range(g).findIndex((i) => inverseColumn(i) === column);
		const columnPoints = range(f).map((j) => (f * forwardColumn + g * j) % points);
		return dft(e, e.interleave(columnPoints.map((k) => () => convert(at(values, (points - k) % f), k))));
	});
	const batches = Math.ceil(g / MAX_INTERLEAVED_COLUMNS);
	const batchSize = Math.ceil(g / batches);
	const columns = range(batches).flatMap((i) => e.interleave(columnSteps.slice(i * batchSize, (i + 1) * batchSize)));
	// The forward DFTs of the rows. Row j yields the bins that are j modulo f.
	for (const j of range(f)) {
		const row = dftOf(e, g, (i) => at(at(columns, inverseColumn(i)), j));
		for (const [index, bin] of order.entries()) if (bin % f === j) store(at(row, bin % g), index);
	}
}

/**
 * The same for T = 9, as two stages of radix 3. The columns have the points 0 3 6, 1 4 7 and 2 5 8.
 * The inverse DFT is the forward one with the real and imaginary parts swapped.
 */
function inverseAndForward9(
	e: Emitter,
	bins: readonly Complex[],
	convert: (value: Complex, point: number) => Complex,
	store: (value: Complex, index: number) => void,
): void {
	const order = binOrder(9);
	const binAt = (bin: number): Complex => swapParts(at(bins, order.indexOf(bin)));
	const rows = range(3).map((i) => twistedDft3(e, 0, (j) => binAt(i + 3 * j)));
	const columnSteps = range(3).map((j) => () => {
		const values = twistedDft3(e, j, (i) => at(at(rows, i), j));
		const converted = e.interleave(values.map((z, i) => () => convert(swapParts(z), j + 3 * i)));
		return twistedDft3(e, 0, (i) => at(converted, i));
	});
	const columns = e.interleave(columnSteps);
	for (const i of range(3))
		twistedDft3(e, i, (j) => at(at(columns, j), i)).forEach((z, j) => store(z, order.indexOf(i + 3 * j)));
}

/**
 * The DFT of a[0], a[1] w and a[2] w^2, where w = exp(2 pi i ninths / 9). A factor cos t + i sin t
 * is cos t (1 + i tan t), and the cosines are folded into later operations.
 */
function twistedDft3(e: Emitter, ninths: number, input: (k: number) => Complex): Complex[] {
	const a = range(3).map(input);
	const rotated = (k: number): Complex => {
		const [cos, sin] = exactRoot(k * ninths, 9);
		const tangent = e.constant(sin / cos);
		const { re, im } = at(a, k);
		return { re: e.subProduct(re, tangent, im), im: e.addProduct(im, tangent, re) };
	};
	const [cos] = exactRoot(ninths, 9);
	const ratio = exactRoot(2 * ninths, 9)[0] / cos;
	const [sum, difference] =
		ninths === 0
			? butterfly(e, at(a, 1), at(a, 2))
			: butterfly(e, rotated(1), scaled(e, e.constant(ratio), rotated(2)));
	const first = ninths === 0 ? add(e, at(a, 0), sum) : addScaled(e, at(a, 0), e.constant(cos), sum);
	const even = addScaled(e, at(a, 0), e.constant(-cos / 2), sum);
	// even + i odd and even - i odd, where odd is the scaled difference.
	const [plus, minus] = butterfly(e, even, scaled(e, e.constant(cos * exactRoot(1, 3)[1]), swapParts(difference)));
	return [first, { re: minus.re, im: plus.im }, { re: plus.re, im: minus.im }];
}

function swapParts({ re, im }: Complex): Complex {
	return { re: im, im: re };
}

/**
 * The DFT for T = 2, an odd T, or twice an odd T, with the bins in their natural order 0, 1, 2 ...
 */
function dft(e: Emitter, a: readonly Complex[]): Complex[] {
	if (a.length === 2) return butterfly(e, at(a, 0), at(a, 1));
	if (a.length === 9) return squareDft(3, a, (twist, input) => twistedDft3(e, twist, input));
	if (a.length === 25)
		return squareDft(5, a, (twist, input) => dftOf(e, 5, (k) => timesRoot(e, input(k), k * twist, 25)));
	const factor = coprimeFactor(a.length);
	return factor === undefined ? oddDft(e, at(a, 0), butterflies(e, a)) : primeFactorDft(e, a, factor);
}

/**
 * The DFT of r^2 points, as two stages of radix r. `stage` is a DFT of r points whose input k is
 * first multiplied by exp(2 pi i k twist / r^2).
 */
function squareDft(
	r: number,
	a: readonly Complex[],
	stage: (twist: number, input: (k: number) => Complex) => Complex[],
): Complex[] {
	const columns = range(r).map((j) => stage(0, (i) => at(a, j + r * i)));
	const rows = range(r).map((i) => stage(i, (j) => at(at(columns, j), i)));
	return range(r * r).map((bin) => at(at(rows, bin % r), Math.floor(bin / r)));
}

/** z exp(2 pi i numerator / denominator) */
function timesRoot(e: Emitter, z: Complex, numerator: number, denominator: number): Complex {
	if (numerator === 0) return z;
	const [cos, sin] = exactRoot(numerator, denominator);
	return mul(e, { re: e.constant(cos), im: e.constant(sin) }, z);
}

/** The DFT of input(0) ... input(count - 1). */
function dftOf(e: Emitter, count: number, input: (k: number) => Complex): Complex[] {
	return dft(e, range(count).map(input));
}

/** Returns f = 2 or 3 if T = f g, where g > 1 is coprime to f. */
function coprimeFactor(points: number): number | undefined {
	return [2, 3].find((factor) => points % factor === 0 && points > factor && (points / factor) % factor !== 0);
}

/**
 * The prime-factor algorithm (I. J. Good 1958): writes a[(g i + f j) mod T] into row i and column j
 * of a table, and transforms rows, then columns.
 */
function primeFactorDft(e: Emitter, a: readonly Complex[], f: number): Complex[] {
	const points = a.length;
	const g = points / f;
	const rows = range(f).map((i) => dftOf(e, g, (j) => at(a, (g * i + f * j) % points)));
	const columns = range(g).map((j) => dftOf(e, f, (i) => at(at(rows, i), j)));
	return range(points).map((bin) => at(at(columns, bin % g), bin % f));
}

/**
 * Computes a DFT with an odd T from its definition. With the angles t = 2 pi k q / T for 0 < k <
 * T/2, bins q and T - q are even + i odd and even - i odd:
 *     even = a[0] + sum of cos t * (a[k] + a[T - k])     odd = sum of sin t * (a[k] - a[T - k])
 */
function oddDft(e: Emitter, first: Complex, pairs: readonly Pair[]): Complex[] {
	const half = pairs.length;
	const points = 2 * half + 1;
	const ks = range(half).map((i) => i + 1);
	const sums = pairs.map(([sum]) => sum);
	const differences = pairs.map(([, difference]) => difference);
	const cosines = ks.map((k) => e.constant(exactRoot(k, points)[0]));
	const sines = ks.map((k) => e.constant(exactRoot(k, points)[1]));
	const bins: Complex[] = [sums.reduce((total, sum) => add(e, total, sum), first)];
	for (const q of ks) {
		let even = first;
		let odd: Complex | undefined;
		for (const k of ks) {
			const angle = (k * q) % points;
			if (angle === 0) {
				even = add(e, even, at(sums, k - 1));
				continue;
			}
			// An angle above half a circle has the cosine of T - angle, and minus its sine.
			const index = Math.min(angle, points - angle) - 1;
			const sine = at(sines, index);
			const d = at(differences, k - 1);
			even = addScaled(e, even, at(cosines, index), at(sums, k - 1));
			if (odd === undefined) odd = points === 3 ? timesSine60(e, sine, d) : mapParts(d, (part) => e.mul(sine, part));
			else if (angle > half) odd = { re: e.subProduct(odd.re, sine, d.re), im: e.subProduct(odd.im, sine, d.im) };
			else odd = addScaled(e, odd, sine, d);
		}
		if (odd === undefined) throw new RangeError("a DFT needs more than one point");
		[bins[q], bins[points - q]] = butterflyTimesI(e, even, odd);
	}
	return bins;
}

/**
 * The bins are in the order 0 2 1 3. Here and below, s02 is the sum of the values 0 and 2, d02
 * their difference, and so on.
 */
function forward4(e: Emitter, pairs: readonly Pair[]): Complex[] {
	const [[s02, d02], [s13, d13]] = pairs as [Pair, Pair];
	return [...butterfly(e, s02, s13), ...butterflyTimesI(e, d02, d13)];
}

function inverse4(e: Emitter, y: readonly Complex[]): Complex[] {
	const [s01, d01] = butterfly(e, at(y, 0), at(y, 1));
	const [s23, d23] = butterfly(e, at(y, 2), at(y, 3));
	const [a0, a2] = butterfly(e, s01, s23);
	const [a3, a1] = butterflyTimesI(e, d01, d23);
	return [a0, a1, a2, a3];
}

/**
 * The bins are in the order 0 4 2 6 1 5 3 7. The odd ones are the DFT of the differences dk, each
 * multiplied by exp(2 pi i k / 8).
 */
function forward8(e: Emitter, pairs: readonly Pair[]): Complex[] {
	const sums = pairs.map(([sum]) => sum);
	const even = forward(e, sums);
	const [d0, d1, d2, d3] = pairs.map(([, difference]) => difference) as [Complex, Complex, Complex, Complex];
	const sqrtHalf = e.constant(Math.SQRT1_2);
	// The rest is a DFT of 4 points. With u = d1 + i d3 and v = d1 - i d3, the sum of its points 1
	// and 3 is sqrtHalf (1 + i) u, and i times their difference is -sqrtHalf (1 - i) v.
	const [s02, d02] = butterflyTimesI(e, d0, d2);
	const [u, v] = butterflyTimesI(e, d1, d3);
	const s13 = scaled(e, sqrtHalf, { re: e.sub(u.re, u.im), im: e.add(u.re, u.im) });
	const negated = scaled(e, sqrtHalf, { re: e.add(v.re, v.im), im: e.sub(v.im, v.re) });
	return [...even, ...butterfly(e, s02, s13), ...butterfly(e, d02, negated).toReversed()];
}

function inverse8(e: Emitter, y: readonly Complex[]): Complex[] {
	const [s0, s1, s2, s3] = inverse4(e, y.slice(0, 4)) as [Complex, Complex, Complex, Complex];
	const sqrtHalf = e.constant(Math.SQRT1_2);
	const [m0, m1, m2, m3] = inverse4(e, y.slice(4)) as [Complex, Complex, Complex, Complex];
	const [a0, a4] = butterfly(e, s0, m0);
	// These are m1 exp(-2 pi i / 8), and -m3 exp(-2 pi i 3 / 8).
	const [a1, a5] = butterfly(e, s1, scaled(e, sqrtHalf, { re: e.add(m1.re, m1.im), im: e.sub(m1.im, m1.re) }));
	const [a6, a2] = butterflyTimesI(e, s2, m2);
	const [a7, a3] = butterfly(e, s3, scaled(e, sqrtHalf, { re: e.sub(m3.re, m3.im), im: e.add(m3.re, m3.im) }));
	return [a0, a1, a2, a3, a4, a5, a6, a7];
}

/** The difference between sqrt(3)/2 and the nearest double. */
const SINE_60_ERROR = 5.0175421109034514e-17;

/**
 * The rounding error of sqrt(3)/2 is large, and with two stages of radix 3, a squaring would
 * contain it four times with the same sign. So it is corrected.
 */
function timesSine60(e: Emitter, sine: Vector, d: Complex): Complex {
	const rest = e.constant(SINE_60_ERROR);
	return { re: e.addProduct(e.mul(rest, d.re), sine, d.re), im: e.addProduct(e.mul(rest, d.im), sine, d.im) };
}

/** The twiddle factors w, w^2, w^3. */
export type Twiddles = readonly [Complex, Complex, Complex];

/** Size of the twiddles of a node in bytes, if they are the same in all lanes. */
export const TWIDDLES_BYTES = 6 * BYTES_PER_DOUBLE;

/** Loads twiddles that differ from lane to lane. */
export function loadTwiddles(e: Emitter, pointer: string): Twiddles {
	return [e.loadComplex(pointer), e.loadComplex(pointer, 2 * e.lanes), e.loadComplex(pointer, 4 * e.lanes)];
}

/**
 * Returns the twiddles of a node in the row pass. Each is the product of a factor for the node, at
 * the pointer `roots`, and one for the row (f1 to f3).
 */
export function nodeTwiddles(e: Emitter, roots: string, [f1, f2, f3]: Twiddles): Twiddles {
	const root = (power: number): Complex => e.broadcastComplex(roots, 2 * (power - 1));
	return [mul(e, root(1), f1), mul(e, root(2), f2), mul(e, root(3), f3)];
}

/**
 * transformNode() for the mirror of the node with these twiddles. Its roots are the conjugates, in
 * reverse order. Swapping the real and imaginary parts before and after conjugates the transform.
 */
export function transformMirrorNode(
	e: Emitter,
	direction: Direction,
	node: readonly Complex[],
	twiddles: Twiddles,
): Complex[] {
	const swapped = (values: readonly Complex[]): Complex[] => values.map(swapParts);
	return direction === "forward"
		? swapped(transformNode(e, direction, swapped(node), twiddles)).toReversed()
		: swapped(transformNode(e, direction, swapped(node.toReversed()), twiddles));
}
