// Formats results.csv, the teacher's spreadsheet of a class: one row per student, with the levels and rules passed and
// the primes found. class-files.ts saves it.
import { countRequired, isFinishedList, REQUIRED_RULES } from "../exercise/rules.ts";
import { formatCsv } from "./csv.ts";
import type { StudentRecord } from "./student-record.ts";

const COLUMNS = ["name", "node", "level passed", "levels passed at", "next rule", "primes found"];
const SCORE_COLUMNS = ["finished", "required rules", "bonus rules"];

export function formatResults(records: readonly StudentRecord[], separator: string): string {
	const hasRules = records.some(({ rules }) => rules.length > 0);
	const rows = records.map(({ id, name, level, next, passed, rules, best, furthest, score, primes }) => {
		const times = passed.map((at) => new Date(at * 1_000).toISOString());
		const row = [name, id, level, times.join(" "), next, primes.map((exponent) => `2^${exponent} - 1`).join(", ")];
		const bestResult = formatRules(best) || `level ${passed.length}`;
		return [
			...row,
			...(hasRules ? [formatRules(rules)] : []),
			bestResult,
			score || "",
			...(hasRules ? scoreCells(furthest) : []),
		];
	});

	const header = [...COLUMNS, ...(hasRules ? ["rules passed"] : []), "best result", "challenge score"];
	return formatCsv([[...header, ...(hasRules ? SCORE_COLUMNS : [])], ...rows], separator);
}

/** The score as the student sees it, with the bonus rules apart. Empty for a student who does not use the browser. */
function scoreCells(rules: readonly boolean[]): (string | number)[] {
	if (rules.length === 0) return SCORE_COLUMNS.map(() => "");

	const required = countRequired(rules);
	const bonus = rules.filter(Boolean).length - required;
	return [isFinishedList(rules) ? "yes" : "no", `${required} of ${REQUIRED_RULES.length}`, bonus];
}

/** Formats the passed rules as "7 of 9", because a spreadsheet would read 7/9 as a date. */
function formatRules(rules: readonly boolean[]): string {
	return rules.length === 0 ? "" : `${rules.filter(Boolean).length} of ${rules.length}`;
}
