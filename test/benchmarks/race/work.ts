// The kinds of work on which programs are raced.
import type { FactorSearch } from "../../../src/engine/engine.ts";
import { isPrime } from "../../../src/engine/limits.ts";
import { largestCheckedExponent, lengthForCheckedTest } from "../../../src/engine/squaring/lengths.ts";
import { physicalCores } from "../../../src/platform/physical-cores.ts";

/** One worker for each exponent. Without `search`, the work is a PRP test. */
export interface Work {
	readonly name: string;
	readonly exponents: readonly number[];
	readonly threads?: number;
	readonly memoryMib?: number;
	readonly search?: FactorSearch;
}

const SQUARING_EXPONENTS = [
	216_103, 2_976_229, 24_036_587, 140_000_041, 150_000_001, 160_000_003, 170_000_009, 175_000_003,
];

const SWEEP = { from: 340_000, to: 60_000_000, steps: 24 };

/** P-1 takes days at this exponent, so a smaller one runs with proportionally less memory. */
const MODELLED_EXPONENT = 149_000_000;
const P_MINUS_1_CASES = [
	{ gib: 4, b2: 1_500_000 },
	{ gib: 13, b2: 3_000_000 },
	{ gib: 56, b2: 10_000_000 },
] as const;

export function listWork(
	kind: string,
	options: { readonly exponents?: string; readonly bits?: string; readonly hasAllCores?: boolean },
): Work[] {
	const exponents = options.exponents?.split(",").map((text) => primeFrom(Number(text)));
	const cores = physicalCores();

	const trial = (exponent: number, bits: number): Work => {
		return {
			name: `trial factoring, M${exponent} to 2^${bits}`,
			exponents: [exponent],
			search: { method: "TF", from: bits - 1, bits },
		};
	};

	const pMinusOne = (exponent: number, { gib, b2 }: (typeof P_MINUS_1_CASES)[number]): Work => {
		const memoryMib = Math.round((gib * 1024 * exponent) / MODELLED_EXPONENT);
		return {
			name: `P-1, M${exponent}, B2 ${b2}, ${memoryMib} MiB (models ${gib} GiB)`,
			exponents: [exponent],
			memoryMib,
			search: { method: "P-1", b1: 50_000, b2 },
		};
	};

	switch (kind) {
		case "tf": {
			const depths = options.bits?.split(",").map(Number) ?? [70, 75, 77, 81];
			const shallow =
				exponents === undefined && options.bits === undefined ? [trial(3_321_937, 57), trial(1_000_000_007, 66)] : [];
			return [
				...shallow,
				...(exponents ?? [160_000_103]).flatMap((exponent) => depths.map((bits) => trial(exponent, bits))),
			];
		}
		case "prp":
			return (exponents ?? SQUARING_EXPONENTS).map((exponent) => ({
				name: `PRP, M${exponent}`,
				exponents: [exponent],
			}));
		case "sweep":
			return listWork(options.hasAllCores ? "workers" : "prp", {
				exponents: options.exponents ?? sweepExponents().join(),
			});
		case "cores":
			return (exponents ?? [160_000_003]).flatMap((exponent) => {
				const neighbours = [exponent];
				while (neighbours.length < cores) neighbours.push(primeFrom(Math.max(...neighbours) + 1));
				return [
					{ name: `PRP, M${exponent}, ${cores} workers`, exponents: neighbours },
					{ name: `PRP, M${exponent}, ${cores} threads`, exponents: [exponent], threads: cores },
				];
			});
		case "workers":
			return listWork("cores", { exponents: options.exponents ?? SQUARING_EXPONENTS.join() }).filter(
				({ threads }) => threads === undefined,
			);
		case "p-1":
			return (exponents ?? [1_000_003]).flatMap((exponent) => P_MINUS_1_CASES.map((each) => pMinusOne(exponent, each)));
		default:
			throw new Error(`--only: ${kind} is not one of tf, prp, sweep, cores, workers and p-1`);
	}
}

/** Over three sizes per doubling. Every third is moved up to just above a change of length, which is our worst case. */
function sweepExponents(): number[] {
	const { from, to, steps } = SWEEP;
	return Array.from({ length: steps + 1 }, (_, step) => {
		const size = Number((from * (to / from) ** (step / steps)).toPrecision(2));
		return step % 3 === 1 ? largestCheckedExponent(lengthForCheckedTest(size, "native-256"), "native-256") + 1 : size;
	});
}

function primeFrom(start: number): number {
	return isPrime(start) ? start : primeFrom(start + 1);
}
