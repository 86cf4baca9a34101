// Grades a class, several students at a time, for both the CLI and the grading page. A student's row has the best of
// their solutions. The order of the rows does not depend on which student finishes first.
import { isFinished, REQUIRED_RULES } from "../exercise/rules.ts";
import { countHeld, failureReport, notGradedReport, type Report, type Row } from "./report.ts";
import type { Solution, Work } from "./student-work.ts";
import type { Submission, Unreadable } from "./submissions.ts";

/** Grades one submission. Calls must not overlap. Rejects with a GradingError. */
export type Grade = (submission: Submission | Unreadable) => Promise<Report>;

interface Dependencies {
	/** The pool of graders. Its size determines how many students are graded concurrently. */
	readonly graders: readonly Grade[];
	/** Stops grading immediately. Students without a result then count as not graded. */
	readonly signal: AbortSignal;
	/** Called after each student with the rows graded so far, in their final order. */
	readonly onProgress: (rows: readonly Row[]) => void;
}

type Result = Solution & { readonly report: Report };

const INTERRUPTED = "Grading was interrupted.";
const UNCHANGED = "The file is unchanged from the template, so it earns no points.";

export async function gradeClass(
	works: readonly Work[],
	{ graders, signal, onProgress }: Dependencies,
): Promise<Row[]> {
	const rows: (Row | undefined)[] = works.map(() => undefined);
	// All graders take their next student from this one iterator.
	const waiting = works.entries();
	let hasFailed = false;
	const gradeWaiting = async (grade: Grade): Promise<void> => {
		for (const [index, work] of waiting) {
			const results: Result[] = [];
			for (const solution of work.solutions) {
				if (signal.aborted || hasFailed) return;
				const { submission, isUnchanged } = solution;
				const report = isUnchanged ? failureReport(submission.file, UNCHANGED) : await grade(submission);
				results.push({ ...solution, report });
			}

			if (signal.aborted || hasFailed) return;
			rows[index] = rowOf(work, results);
			onProgress(rows.filter((row) => row !== undefined));
		}
	};

	const aborted = new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
	try {
		await Promise.race([Promise.all(graders.map(gradeWaiting)), aborted]);
	} catch (error) {
		hasFailed = true;
		throw error;
	}

	return works.map((work, index) => rows[index] ?? interruptedRow(work));
}

function rowOf({ student, passedOver, problems, doubts = [] }: Work, results: readonly Result[]): Row {
	const [best, ...rest] = results.toSorted((a, b) => compareScores(b.report, a.report)) as [Result, ...Result[]];
	const others = rest.filter(({ isMeant }) => isMeant).map(({ report, name }) => ({ ...report, name }));
	const sentences = [...(best.report.isGraded ? (best.caveats ?? []) : []), ...problems];
	if (!isFinished(best.report.statuses)) sentences.push(...doubts);
	if (others.length > 0) sentences.push(`Also handed in: ${others.map(describeScore).join(", ")}.`);
	if (passedOver.length > 0) sentences.push(`Passed over: ${passedOver.join(", ")}.`);
	return { ...best.report, student, name: best.name, others, notice: sentences.join(" ") };
}

function interruptedRow({ student, solutions }: Work): Row {
	const { submission, name } = solutions[0]!;
	const cause = "reason" in submission ? submission.reason : INTERRUPTED;
	return { ...notGradedReport(submission.file, cause), student, name, others: [], notice: "" };
}

/**
 * Compares two reports by score. A solution that could not be graded ranks above one that scored 0, since it might be
 * correct.
 */
function compareScores(a: Report, b: Report): number {
	const [heldByA, heldByB] = [countHeld(a), countHeld(b)];
	return (
		heldByA.required - heldByB.required || heldByA.bonus - heldByB.bonus || Number(b.isGraded) - Number(a.isGraded)
	);
}

function describeScore(report: Report): string {
	if (!report.isGraded) return `${report.file} (not graded: ${report.title.replace(/\.$/, "")})`;
	const { required, bonus } = countHeld(report);
	return `${report.file} (${required} of ${REQUIRED_RULES.length}${bonus === 0 ? "" : `, bonus ${bonus}`})`;
}

/** Returns a note for each student who handed in solutions with different scores, saying which one was counted. */
export function describeChoices(rows: readonly Row[]): string[] {
	return rows.flatMap((row) => {
		const worse = row.others.filter((other) => compareScores(row, other) !== 0);
		if (worse.length === 0) return [];
		return `Assumed that the solution is ${describeScore(row)}, and not ${worse.map(describeScore).join(", ")}.`;
	});
}

export function countOutcomes(rows: readonly Row[]): { readonly finished: number; readonly notGraded: number } {
	return {
		finished: rows.filter((row) => isFinished(row.statuses)).length,
		notGraded: rows.filter(({ isGraded }) => !isGraded).length,
	};
}
