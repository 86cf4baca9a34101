// Lays out a hunter's overview (http/overview.ts) for the terminal.
import stringWidth from "string-width";
import { sanitize } from "../../common/printable-name.ts";
import { overviewOf, type OverviewTable } from "../../http/overview.ts";
import type { ShownState } from "../../http/reading.ts";
import { pad } from "./screen.ts";

export function overviewLines(state: ShownState): string[] {
	const { headline, range, counts, notes, primes, warnings, tests, results, members, reserved } = overviewOf(
		state,
		Date.now() / 1_000,
	);
	const top = [
		headline,
		...primes.map(({ exponent, text }) => `*** Prime found: 2^${exponent} - 1 *** ${text}`),
		...warnings.map(asWarning),
		`${range}: ${counts.map(({ count, label }) => `${count} ${label}`).join(", ")}`,
		...notes,
	];
	return [...top.map(sanitize), ...[tests, results, members, reserved].flatMap(tableLines)];
}

/** The part of the overview that also matters when tests are short. */
export function briefOverviewLines(state: ShownState): string[] {
	const { headline, warnings, members } = overviewOf(state, Date.now() / 1_000);
	const activity = state.hunt?.paused == null ? [] : [headline];
	return [
		...[...activity, ...warnings.map(asWarning)].map(sanitize),
		...(members.rows.length > 1 ? tableLines(members) : []),
	];
}

const asWarning = (text: string): string => `Warning: ${text}`;

function tableLines({ title, columns, rows }: OverviewTable): string[] {
	if (rows.length === 0) return ["", `${title}: none`];
	const cells = [columns, ...rows.map((row) => row.cells)].map((row) => row.map(sanitize));
	const widths = columns.map((_, column) => Math.max(...cells.map((row) => stringWidth(row[column]!))));
	return [
		"",
		title,
		...cells.map((row) =>
			row
				.map((cell, column) => `  ${pad(cell, widths[column]!)}`)
				.join("")
				.trimEnd(),
		),
	];
}
