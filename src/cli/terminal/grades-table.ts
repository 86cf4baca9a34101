// The table that `gimps-node judge` prints for a class: a row for each student, and the totals.
import { sanitize } from "../../common/printable-name.ts";
import { isFinished } from "../../teaching/exercise/rules.ts";
import { countOutcomes } from "../../teaching/grading/grade-class.ts";
import { formatIdentity } from "../../teaching/grading/identity.ts";
import { remarkOf, type Row, scoreCells } from "../../teaching/grading/report.ts";
import { pad, stringWidth, wrap } from "./text-width.ts";
import type { Paint } from "./style.ts";

const SCORES_HEADING = "finished  rules   bonus ";

/**
 * Renders a class's grades as table lines. If a row would not fit into `columns`, the scores come first, and each
 * remark goes below its file.
 */
export function gradesTable(rows: readonly Row[], paint: Paint, columns = Infinity): string[] {
	const wide = wideTable(rows, paint);
	const table = wide.every((line) => stringWidth(line) <= columns) ? wide : narrowTable(rows, paint, columns);
	const { finished, notGraded } = countOutcomes(rows);
	const total = `${finished} of ${rows.length} finished`;
	return [...table, "", notGraded === 0 ? total : `${total}, ${notGraded} not graded`];
}

function wideTable(rows: readonly Row[], paint: Paint): string[] {
	const fileColumns = Math.max("file".length, ...rows.map(({ file }) => stringWidth(sanitize(file))));
	const studentColumns = Math.max("student".length, ...rows.map((row) => stringWidth(studentOf(row))));
	const lineOf = (row: Row): string =>
		[
			pad(sanitize(row.file), fileColumns),
			scoresOf(row, paint),
			pad(studentOf(row), studentColumns),
			sanitize(remarkOf(row)),
		]
			.join("  ")
			.trimEnd();
	return [
		paint.bold(`${pad("file", fileColumns)}  ${SCORES_HEADING}  ${pad("student", studentColumns)}  remark`),
		...rows.map(lineOf),
	];
}

function narrowTable(rows: readonly Row[], paint: Paint, columns: number): string[] {
	const indent = " ".repeat(SCORES_HEADING.length + 2);
	const linesOf = (row: Row): string[] => {
		const remark = sanitize(remarkOf(row));
		return [
			...wrap(paint.bold(studentOf(row)), columns, `${scoresOf(row, paint)}  `),
			...wrap(sanitize(row.file), columns, indent),
			...(remark === "" ? [] : wrap(remark, columns, indent)),
		];
	};
	return [paint.bold(`${SCORES_HEADING}  student, file and remark`), ...rows.flatMap(linesOf)];
}

function studentOf({ student }: Row): string {
	return sanitize(formatIdentity(student));
}

function scoresOf(row: Row, paint: Paint): string {
	const [finished, rules, bonus] = scoreCells(row);
	const colour = isFinished(row.statuses) ? paint.green : paint.tone.error;
	return [colour(pad(finished, 8)), pad(rules, 6), pad(bonus, 6)].join("  ");
}
