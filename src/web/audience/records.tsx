// Mersenne primes from the history of the search, with their stories. The projector (room.tsx) and the phones
// (join/phone.tsx) show them as a timeline, on which an audience sees which year its network has caught up with.
import { formatInt } from "../common/format.ts";
import "./records.css";

interface HistoricPrime {
	readonly exponent: number;
	readonly year: number;
	/** The computer or the people that found the prime. */
	readonly by: string;
	/** The story of the discovery in one sentence, without the year. */
	readonly story: string;
}

/** The exponent whose test a phone times, for comparison with the 1952 computer SWAC. */
export const TIMED_EXPONENT = 2_203;

/**
 * Historic Mersenne primes in ascending order. Sources: the PrimePages (t5k.org), MacTutor, and the papers that
 * announced the primes.
 */
export const HISTORY: readonly HistoricPrime[] = [
	{ exponent: 127, year: 1876, by: "by hand", story: "\u00c9douard Lucas proved by hand that it is prime." },
	{ exponent: 521, year: 1952, by: "SWAC", story: "SWAC, a computer in Los Angeles, found it one night in January." },
	{ exponent: 607, year: 1952, by: "SWAC", story: "SWAC found it on the same night as the previous one." },
	{ exponent: 1_279, year: 1952, by: "SWAC", story: "It was the third of five that SWAC found in a year." },
	{ exponent: TIMED_EXPONENT, year: 1952, by: "SWAC", story: "The computer SWAC worked on it for 59 minutes." },
	{ exponent: 2_281, year: 1952, by: "SWAC", story: "SWAC found it two days after the previous one." },
	{ exponent: 3_217, year: 1957, by: "BESK", story: "Hans Riesel found it with BESK, a computer in Sweden." },
	{
		exponent: 4_253,
		year: 1961,
		by: "IBM 7090",
		story: "An IBM 7090 found it overnight, and the same printout had a larger one.",
	},
	{ exponent: 4_423, year: 1961, by: "IBM 7090", story: "An IBM 7090 found it overnight." },
	{ exponent: 9_689, year: 1963, by: "ILLIAC II", story: "It was the first of three that ILLIAC II found." },
	{ exponent: 9_941, year: 1963, by: "ILLIAC II", story: "It was the second of three that ILLIAC II found." },
	{ exponent: 11_213, year: 1963, by: "ILLIAC II", story: "The University of Illinois put it on its postmark." },
	{ exponent: 19_937, year: 1971, by: "IBM 360/91", story: "Bryant Tuckerman found it with an IBM 360/91." },
	{ exponent: 21_701, year: 1978, by: "Cyber 174", story: "Laura Nickel and Curt Noll found it at the age of 18." },
	{ exponent: 23_209, year: 1979, by: "Noll", story: "Curt Noll found it in February." },
	{ exponent: 44_497, year: 1979, by: "Nelson, Slowinski", story: "Harry Nelson and David Slowinski found it." },
	{ exponent: 86_243, year: 1982, by: "Slowinski", story: "David Slowinski found it." },
	{ exponent: 132_049, year: 1983, by: "Slowinski", story: "David Slowinski found it." },
	{ exponent: 216_091, year: 1985, by: "Slowinski", story: "David Slowinski found it." },
];

/** Returns the last entry of HISTORY whose exponent is not larger than this one. */
export function latestRecordReached(exponent: number): HistoricPrime | undefined {
	return HISTORY.findLast((record) => record.exponent <= exponent);
}

/**
 * A timeline of historic primes, one per year. It highlights those up to `largest`, the exponent of the network's
 * largest prime.
 */
export function Records({ largest }: { readonly largest: number }) {
	const years = HISTORY.filter(({ year }, index) => HISTORY[index - 1]?.year !== year);
	return (
		<ol class="records" aria-label="Historical record primes">
			{years.map(({ year, by, exponent }) => (
				<li key={year} class={exponent <= largest ? "reached" : undefined}>
					<b>{year}</b>
					<span>{by}</span>
					<span class="sr-only">{`, 2 to the power of ${formatInt(exponent)}, minus 1: ${exponent <= largest ? "reached" : "not reached yet"}`}</span>
				</li>
			))}
		</ol>
	);
}
