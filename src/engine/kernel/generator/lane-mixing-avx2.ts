// Generates the stage of the FFT that works across the 4 lanes of a vector (lane-mixing.ts), for
// AVX2. Each lane has a root of unity r: in order w, -w, i w and -i w, where w depends on the row.
//
// Mixing (a b c d) gives each lane (a + c r^2) + r (b + d r^2). Neighbouring lanes have the same
// r^2, so they compute one bracket each, and then both use both.
//
// Unmixing is the inverse, in two rounds of butterflies:
//
//   between neighbours:   (a b c d)  ->  (a + b,   a - b,           c + d,           c - d)
//   between halves:       (a b c d)  ->  (a + c,   (b - i d) / w,   (a - c) / w^2,   (b + i d) / w^3)
import { CONSTANTS, FOUR_LANE_ROOTS } from "../tables.ts";
import { type Direction, DIRECTIONS } from "./butterflies.ts";
import { addMul, addScaled, mul, shuffle } from "./complex.ts";
import { type Complex, type Emitter, range } from "./emitter.ts";
import { emitMirroredAlias, type LaneMixer, loadHalves, MIXING_FUNCTIONS, MIXING_PARAMETERS } from "./lane-mixer.ts";

/** The loops are unrolled for the shortest row. */
const UNROLLED_VECTORS = 4;
/** Operations between the starts of two interleaved vectors. */
const LAG = 8;

export function avx2Mixer(e: Emitter): LaneMixer {
	const signs = e.load("g_constants", CONSTANTS.neighbourSigns);
	return (roots) => {
		const loadFactor = (index: number): Complex => e.loadComplex(roots, index * e.complexDoubles);
		const root = loadFactor(FOUR_LANE_ROOTS.root);
		const rootSquared = loadFactor(FOUR_LANE_ROOTS.rootSquared);
		const ownFactor = loadFactor(FOUR_LANE_ROOTS.ownHalf);
		const otherFactor = loadFactor(FOUR_LANE_ROOTS.otherHalf);
		return {
			mix(pointer, offset) {
				const [abab, cdcd] = loadHalves(e, pointer, offset);
				const brackets = addMul(e, abab, rootSquared, cdcd);
				return addMul(e, shuffle(e, "evenLanes", brackets), root, shuffle(e, "oddLanes", brackets));
			},
			unmix(z) {
				const firstRound = addScaled(e, shuffle(e, "swapNeighbours", z), signs, z);
				const halvesSwapped = shuffle(e, "innerHalves", firstRound);
				return addMul(e, mul(e, ownFactor, firstRound), otherFactor, halvesSwapped);
			},
		};
	};
}

/** Emits the functions that mix and unmix a whole row. */
export function emitAvx2Mixing(e: Emitter): void {
	for (const direction of DIRECTIONS) {
		emitRowLoop(e, direction);
		emitMirroredAlias(e, MIXING_FUNCTIONS[direction]);
	}
}

function emitRowLoop(e: Emitter, direction: Direction): void {
	const bytes = UNROLLED_VECTORS * e.complexBytes;
	e.function(`${MIXING_FUNCTIONS[direction]}(${MIXING_PARAMETERS})`, () => {
		const { mix, unmix } = avx2Mixer(e)("roots");
		const steps = range(UNROLLED_VECTORS).map((vector) => () => {
			const offset = vector * e.complexDoubles;
			const result = direction === "forward" ? mix("data", offset) : unmix(e.loadComplex("data", offset));
			e.storeComplex("data", result, offset);
		});
		e.block(`for (let column: i32 = 0; column < columns; column += ${UNROLLED_VECTORS})`, () => {
			e.prefetch("nextRow", 0, bytes / 2);
			e.interleave(steps, LAG);
			e.advance({ data: bytes, nextRow: bytes / 2 });
		});
	});
}
