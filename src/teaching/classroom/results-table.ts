// Formats the results of a class as CSV (RFC 4180) for a spreadsheet. Students choose their names
// and can send any text as a rule, so no text may become a formula ("CSV injection").
import { TEST_BROADCAST_EXPONENT } from "../../http/finds.ts";
import type { ClassData } from "./student-record.ts";

const COLUMNS = ["name", "node", "level passed", "levels passed at", "next rule", "primes found"];
/** Without it, Excel reads the file in the system's legacy code page and garbles accents. */
const BYTE_ORDER_MARK = "\uFEFF";
/**
 * A character that starts a formula, wherever a cell may begin. A spreadsheet that expects another
 * separator ignores our quotes, and starts a new cell at that separator in the middle of a text.
 */
const FORMULA_START = /(?<=^|[,;\t\r\n])(?=[\s"]*[=+\-@\uFF1D\uFF0B\uFF0D\uFF20])/g;

export function formatResults({ records, finds }: ClassData, separator: string): string {
	const hasRules = records.some(({ rules }) => rules.length > 0);
	const rows = records.map(({ id, name, level, next, passed, rules, best, score }) => {
		const times = passed.map((at) => new Date(at * 1_000).toISOString());
		const found = finds.filter(({ finder, exponent }) => finder === id && exponent !== TEST_BROADCAST_EXPONENT);
		const row = [name, id, level, times.join(" "), next, found.map(({ exponent }) => `2^${exponent} - 1`).join(", ")];
		const bestResult = formatRules(best) || `level ${passed.length}`;
		return [...row, ...(hasRules ? [formatRules(rules)] : []), bestResult, score || ""];
	});
	const table = [[...COLUMNS, ...(hasRules ? ["rules passed"] : []), "best result", "challenge score"], ...rows];
	const text = table.map((row) => `${row.map(formatCell).join(separator)}\r\n`).join("");
	// Plain ASCII needs no mark, which some scripts would take for a part of the first heading.
	return /\P{ASCII}/u.test(text) ? BYTE_ORDER_MARK + text : text;
}

/** A spreadsheet would read 7/9 as a date. */
function formatRules(rules: readonly boolean[]): string {
	return rules.length === 0 ? "" : `${rules.filter(Boolean).length} of ${rules.length}`;
}

function formatCell(value: string | number): string {
	const text = String(value).replaceAll(FORMULA_START, "'");
	return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
