// Generates the vector code for sums of products of residues, which ../assembly/sums.ts calls. Each
// residue is stored in a numbered slot as its complete FFT, so a sum is computed point by point. The
// time goes into reading the slots. So for each vector the code computes all sums in the list at
// g_sums, and all but the first find their slots in the cache.
//
// The list consists of i32. With | for END_OF_LIST, "slot 9 := s1 (s2 + s3) + s4 s5 + s6 - s7" is
//
//   9   1 2 3   4 5 NO_SLOT |   6 |   7 |     and one more | after the last sum
import { END_OF_LIST } from "../kernel.ts";
import { add, mul, sub } from "./complex.ts";
import { type Complex, type Emitter, range, type Vector } from "./emitter.ts";
import { include } from "./include.ts";
import { mirrorDifference, type PointPair, pointProduct } from "./point-product.ts";

const ENTRY_BYTES = Int32Array.BYTES_PER_ELEMENT;
/** A condition for the generated code: whether the current product a (b + c) has a c. */
const HAS_THIRD_SLOT = `load<i32>(entry, ${2 * ENTRY_BYTES}) >= 0`;

export function emitSums(e: Emitter): void {
	// Kernels with a separate residue in each lane compute no sums, but must have the same exports.
	if (e.independentLanes) return e.line("export function sumPhase(phase: i32, part: i32): void {}");
	emitPieceSums(e);
	emitSpecialSums(e);
	include(e, "sums.ts");
}

/** Emits a loop in which `entry` moves through the list. `to` is the offset of the result's slot. */
function forEachSum(e: Emitter, emit: () => void): void {
	e.pointers({ entry: "g_sums" });
	e.block(`while (load<i32>(entry) != ${END_OF_LIST})`, () => {
		e.pointers({ to: "load<i32>(entry) * g_slotBytes" });
		e.advance({ entry: ENTRY_BYTES });
		emit();
	});
}

/** Emits a loop up to the next END_OF_LIST. The named variables get the offsets of a term's slots. */
function forEachTerm(e: Emitter, slots: readonly string[], emit: () => void): void {
	e.block(`for (; load<i32>(entry) != ${END_OF_LIST}; entry += ${slots.length * ENTRY_BYTES})`, () => {
		slots.forEach((slot, i) => e.pointers({ [slot]: `load<i32>(entry, ${i * ENTRY_BYTES}) * g_slotBytes` }));
		emit();
	});
	e.advance({ entry: ENTRY_BYTES });
}

/**
 * Emits sumPieces(), which works on `bytes` bytes of a row. A product needs each point together with
 * its mirror point, and those come in reverse order. So `data` moves forward and `mirror` backward.
 * Both are addresses in slot 0.
 */
function emitPieceSums(e: Emitter): void {
	const { vectorsPerSum, hasPrefetch } = e.processor;
	const stride = vectorsPerSum * e.complexBytes;
	e.function(
		"sumPieces(data: usize, mirror: usize, weights: usize, bytes: usize, next: usize, toMirror: usize)",
		() => {
			const zero = e.constant(0);
			const prefetch = hasPrefetch ? prefetcher(e) : undefined;
			const emitSum = (): void => {
				const sums = range(vectorsPerSum).map((index) => new VectorSum(e, index, zero));
				forEachTerm(e, ["a", "b", "c"], () => {
					prefetch?.step();
					e.block(`if (${HAS_THIRD_SLOT})`, () => sums.forEach((sum) => sum.addProduct("a", "b", "c")));
					e.block("else", () => sums.forEach((sum) => sum.addProduct("a", "b")));
				});
				for (const sum of sums) sum.finishProducts();
				forEachTerm(e, ["a"], () => sums.forEach((sum) => sum.combine(add, "a")));
				forEachTerm(e, ["a"], () => sums.forEach((sum) => sum.combine(sub, "a")));
				for (const sum of sums) sum.store("to");
			};
			e.block(`for (const end: usize = weights + bytes; weights < end; weights += ${stride})`, () => {
				e.advance({ mirror: -stride });
				forEachSum(e, emitSum);
				e.advance({ data: stride });
			});
			prefetch?.finish();
		},
	);
}

/**
 * The variables that add up one vector of points and its mirror points. The formula in
 * point-product.ts has three products. They are summed separately, so its weight is needed only once.
 */
class VectorSum {
	readonly #e: Emitter;
	readonly #offset: number;
	readonly #mirrorOffset: number;
	readonly #points: Complex;
	readonly #mirrors: Complex;
	readonly #differences: Complex;

	/** `index` counts the vectors of one iteration of the loop. */
	constructor(e: Emitter, index: number, zero: Vector) {
		const newVariable = (): Complex => ({ re: e.variable(zero), im: e.variable(zero) });
		this.#e = e;
		this.#offset = index * e.complexDoubles;
		this.#mirrorOffset = (e.processor.vectorsPerSum - 1 - index) * e.complexDoubles;
		this.#points = newVariable();
		this.#mirrors = newVariable();
		this.#differences = newVariable();
	}

	/** Adds a (b + c), or a b. */
	addProduct(a: string, b: string, c?: string): void {
		const e = this.#e;
		let right = this.#load(b);
		if (c !== undefined) {
			const { point, mirror } = this.#load(c);
			right = { point: add(e, right.point, point), mirror: add(e, right.mirror, mirror) };
		}
		const left = this.#load(a);
		accumulate(e, this.#points, left.point, right.point);
		accumulate(e, this.#mirrors, left.mirror, right.mirror);
		accumulate(e, this.#differences, mirrorDifference(e, left), mirrorDifference(e, right));
	}

	/** Subtracts the formula's D from the points, and its conjugate from the mirror points. */
	finishProducts(): void {
		const e = this.#e;
		const d = mul(e, e.loadComplex("weights", this.#offset), this.#differences);
		assign(e, this.#points, sub(e, this.#points, d));
		assign(e, this.#mirrors, { re: e.sub(this.#mirrors.re, d.re), im: e.add(this.#mirrors.im, d.im) });
	}

	combine(addOrSubtract: typeof add, slot: string): void {
		const { point, mirror } = this.#load(slot);
		assign(this.#e, this.#points, addOrSubtract(this.#e, this.#points, point));
		assign(this.#e, this.#mirrors, addOrSubtract(this.#e, this.#mirrors, mirror));
	}

	store(slot: string): void {
		const [data, mirror] = this.#addressesIn(slot);
		this.#e.storeComplex(data, this.#points, this.#offset);
		this.#e.storeComplex(mirror, this.#mirrors, this.#mirrorOffset);
	}

	#load(slot: string): PointPair {
		const [data, mirror] = this.#addressesIn(slot);
		return { point: this.#e.loadComplex(data, this.#offset), mirror: this.#e.loadComplex(mirror, this.#mirrorOffset) };
	}

	#addressesIn(slot: string): [data: string, mirror: string] {
		return [this.#e.address(`data + ${slot}`), this.#e.address(`mirror + ${slot}`)];
	}
}

function assign(e: Emitter, variable: Complex, value: Complex): void {
	e.assign(variable.re, value.re);
	e.assign(variable.im, value.im);
}

/** Adds w z to a variable. */
function accumulate(e: Emitter, { re, im }: Complex, w: Complex, z: Complex): void {
	e.assign(re, e.addProduct(re, w.re, z.re));
	e.assign(im, e.addProduct(im, w.re, z.im));
	e.assign(re, e.subProduct(re, w.im, z.im));
	e.assign(im, e.addProduct(im, w.im, z.re));
}

/**
 * Prefetches the next call's pieces, at `next` and `next + toMirror`, from each slot in the three
 * lists of the first sum. step() emits the code for one vector, and finish() for all that remain.
 */
function prefetcher(e: Emitter): { step: () => void; finish: () => void } {
	e.pointers({ nextEntry: `g_sums + ${ENTRY_BYTES}` });
	e.line("let listsLeft: i32 = 3;");
	e.pointers({ cursor: "0", pieceEnd: "0" });
	const prefetchVector = (): void => {
		e.prefetch("cursor", 0, e.complexBytes);
		e.prefetch("cursor + toMirror", 0, e.complexBytes);
		e.advance({ cursor: e.complexBytes });
	};
	const goToNextSlot = (): void => {
		e.line("const slot = load<i32>(nextEntry);");
		e.advance({ nextEntry: ENTRY_BYTES });
		e.line("if (slot >= 0) { cursor = next + slot * g_slotBytes; pieceEnd = cursor + bytes; }");
		e.line(`else if (slot == ${END_OF_LIST}) listsLeft--;`);
	};
	return {
		step() {
			e.block("if (cursor < pieceEnd)", prefetchVector);
			e.block("else if (listsLeft > 0)", goToNextSlot);
		},
		finish() {
			e.block("while (listsLeft > 0)", () => {
				e.block("while (cursor < pieceEnd)", prefetchVector);
				goToNextSlot();
			});
		},
	};
}

/**
 * Emits sumSpecialRow(), for a row that contains its own mirror points. It works on whole rows, and
 * copies the mirror points with gatherMirror() of special-rows.ts.
 */
function emitSpecialSums(e: Emitter): void {
	const load = (row: string): Complex => e.loadComplex(e.pointer(`${row} + offset`));
	const fillRow = (row: string, valueOf: () => Complex): void =>
		e.block(`for (let offset: usize = 0; offset < bytes; offset += ${e.complexBytes})`, () =>
			e.storeComplex(e.pointer(`${row} + offset`), valueOf()),
		);
	e.function("sumSpecialRow(special: i32)", () => {
		e.pointers({
			bytes: `g_columns * ${e.complexBytes}`,
			data: "g_slots + specialRow(special) * g_pitch",
			weights: "g_specialWeights + special * bytes",
			// Four spare rows.
			sum: "g_polynomialArea",
			bPlusC: "sum + bytes",
			leftMirrors: "bPlusC + bytes",
			rightMirrors: "leftMirrors + bytes",
		});
		forEachSum(e, () => {
			fillRow("sum", () => ({ re: e.constant(0), im: e.constant(0) }));
			forEachTerm(e, ["a", "b", "c"], () => {
				e.pointers({ right: `${HAS_THIRD_SLOT} ? bPlusC : data + b` });
				e.block("if (right == bPlusC)", () => fillRow("bPlusC", () => add(e, load("data + b"), load("data + c"))));
				e.line("gatherMirror(data + a, special, leftMirrors);", "gatherMirror(right, special, rightMirrors);");
				fillRow("sum", () => {
					const left = { point: load("data + a"), mirror: load("leftMirrors") };
					const right = { point: load("right"), mirror: load("rightMirrors") };
					return add(e, load("sum"), pointProduct(e, left, right, load("weights")).point);
				});
			});
			forEachTerm(e, ["a"], () => fillRow("sum", () => add(e, load("sum"), load("data + a"))));
			forEachTerm(e, ["a"], () => fillRow("sum", () => sub(e, load("sum"), load("data + a"))));
			fillRow("data + to", () => load("sum"));
		});
	});
}
