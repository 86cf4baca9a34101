// Formats a table as CSV (RFC 4180) for a spreadsheet. Cells contain text from students, so they are escaped to keep a
// spreadsheet from running them as formulas ("CSV injection").

/** Marks a CSV file as UTF-8. Without it, Excel reads the file in the system's legacy code page and garbles accents. */
const BYTE_ORDER_MARK = "\uFEFF";
/**
 * Matches the position before a character that starts a formula, such as "=", at the start of a cell or after any
 * possible separator. The latter matters because a spreadsheet that expects a different separator ignores our quotes
 * and splits the cell there.
 */
const FORMULA_START = /(?<=^|[,;\t\r\n])(?=[\s"]*[=+\-@\uFF1D\uFF0B\uFF0D\uFF20])/g;

export function formatCsv(table: readonly (readonly (string | number)[])[], separator = ","): string {
	const text = table.map((row) => `${row.map(formatCell).join(separator)}\r\n`).join("");
	// Add the byte-order mark only to non-ASCII text, since some scripts mistake it for part of the first heading.
	return /\P{ASCII}/u.test(text) ? BYTE_ORDER_MARK + text : text;
}

function formatCell(value: string | number): string {
	const text = String(value).replaceAll(FORMULA_START, "'");
	return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
