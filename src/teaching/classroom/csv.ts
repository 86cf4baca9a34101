// Formats a table as CSV (RFC 4180) for a spreadsheet. Its texts come from students, so none may become a formula ("CSV
// injection").

/** Marks a CSV file as UTF-8. Without it, Excel reads the file in the system's legacy code page and garbles accents. */
const BYTE_ORDER_MARK = "\uFEFF";
/**
 * Matches just before a character that starts a formula, wherever a cell may begin. A spreadsheet that expects another
 * separator ignores our quotes, and starts a new cell at that separator in the middle of a text.
 */
const FORMULA_START = /(?<=^|[,;\t\r\n])(?=[\s"]*[=+\-@\uFF1D\uFF0B\uFF0D\uFF20])/g;

export function formatCsv(table: readonly (readonly (string | number)[])[], separator = ","): string {
	const text = table.map((row) => `${row.map(formatCell).join(separator)}\r\n`).join("");
	// Plain ASCII needs no mark, which some scripts would take for a part of the first heading.
	return /\P{ASCII}/u.test(text) ? BYTE_ORDER_MARK + text : text;
}

function formatCell(value: string | number): string {
	const text = String(value).replaceAll(FORMULA_START, "'");
	return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
