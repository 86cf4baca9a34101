// `gimps-node judge FILE...`: grades files that have a function `respond`, with the checker of the exercise page. The
// exit code is 0 if every file passes all required rules, and 1 otherwise. After Ctrl-C it still reports the students
// who have been graded.
import { existsSync, statSync } from "node:fs";
import { availableParallelism, totalmem } from "node:os";
import { basename, dirname } from "node:path";
import { sanitize } from "../../common/printable-name.ts";
import { UsageError } from "../../options/reading.ts";
import { CommandError, INTERRUPTED_EXIT_CODE, untilInterrupted } from "../../platform/shutdown.ts";
import { isFinished } from "../../teaching/exercise/rules.ts";
import { asDownload, readDownload, readSubmissionFile } from "../../teaching/grading/disk-submissions.ts";
import {
	type ClassWork,
	describeClass,
	type Download,
	DownloadError,
	readClass,
	refuseUnknownFile,
} from "../../teaching/grading/download.ts";
import { feedbackText } from "../../teaching/grading/feedback-text.ts";
import { parsePlatformName, PLATFORMS } from "../../teaching/grading/file-names.ts";
import { isZip } from "../../teaching/grading/file-source.ts";
import { describeChoices, type Grade, gradeClass } from "../../teaching/grading/grade-class.ts";
import { Grader } from "../../teaching/grading/grader.ts";
import type { Layout } from "../../teaching/grading/layouts.ts";
import { countHeld, formatRowsAsCsv, remarkOf, type Report, type Row } from "../../teaching/grading/report.ts";
import type { Work } from "../../teaching/grading/student-work.ts";
import { GradingError } from "../../teaching/grading/supervise.ts";
import { readTemplate, type Template } from "../../teaching/grading/template.ts";
import { NODE_COMMAND_HINT } from "../command.ts";
import { prepareFeedbackFolder, withoutFeedback, writeFeedback } from "./feedback-folder.ts";
import { gradesTable } from "../terminal/grades-table.ts";
import { adviceLines, ruleLines } from "../terminal/report-lines.ts";
import type { Paint } from "../terminal/style.ts";

interface Options {
	readonly format: "text" | "csv" | "json";
	readonly layout: Layout;
	/** The folder that receives a feedback file for each student. */
	readonly feedback: string | undefined;
	/** The file, folder or zip that the students started from. */
	readonly template: string | undefined;
	/** How many hints to print for a single file. */
	readonly hints: number;
}

const NO_SANDBOX =
	"Files are not sandboxed: they can use the network. For other people's files, use the grading page: run gimps-node page gossip.html, then open gossip.html#grade";
/** The memory that one grader needs in the worst case, when a submission reaches its memory limit. */
const GRADER_BYTES = 900 * 2 ** 20;

export async function judgeFiles(paths: readonly string[], options: Options, paint: Paint): Promise<void> {
	const { format, feedback } = options;
	const found = await readAll(paths, options);
	const feedbackFolder = feedback === undefined ? "" : prepareFeedbackFolder(feedback);
	printNotes([NO_SANDBOX, ...describeClass(found)]);

	const isDetailed = format === "text" && found.works.length === 1;
	await untilInterrupted(async (signal) => {
		const rows = await gradeAll(found.works, signal);
		const passed = rows.every(({ statuses }) => isFinished(statuses));
		const choices = describeChoices(rows);
		printNotes(choices);

		if (format === "csv") {
			process.stdout.write(formatRowsAsCsv(rows));
		} else if (format === "json") {
			const [students, notes] = [found.studentCount, [...found.notes, ...choices]];
			process.stdout.write(`${JSON.stringify({ passed, files: rows.map(toJson), students, notes })}\n`);
		} else {
			const columns = process.stdout.isTTY ? process.stdout.columns || undefined : undefined;
			const lines = isDetailed ? detailsOf(rows[0]!, options.hints, paint, columns) : gradesTable(rows, paint, columns);
			process.stdout.write(`${lines.join("\n")}\n`);
		}

		// Write no feedback after an interruption: an incomplete folder could be handed out by mistake.
		if (feedback !== undefined && !signal.aborted) printNotes(await writeFeedback(feedbackFolder, feedback, rows));
		process.exitCode = passed ? 0 : 1;
		if (!signal.aborted) return;

		process.stderr.write('Stopped. The remaining students are marked "Not graded".\n');
		process.exitCode = INTERRUPTED_EXIT_CODE;
	});
}

function printNotes(notes: readonly string[]): void {
	for (const note of notes) process.stderr.write(`${sanitize(note)}\n`);
}

/** Reads the submissions. An unreadable path gets an error row, and is fatal only if no path can be read. */
async function readAll(
	paths: readonly string[],
	{ layout, feedback, template: templatePath }: Options,
): Promise<ClassWork> {
	const template = templatePath === undefined ? undefined : await openTemplate(templatePath);
	const all: Download[] = [];
	const errors: DownloadError[] = [];
	const parent = platformFolderOf(paths, layout);
	for (const path of parent === undefined ? paths : [parent]) {
		all.at(-1)?.files.release();
		try {
			all.push(await (parent === undefined ? readPath(path) : readDownload(parent, namesOf(paths))));
		} catch (error) {
			if (!(error instanceof DownloadError)) throw error;
			errors.push(error);
			all.push(asDownload({ file: error.path, reason: `It could not be read: ${error.problem}.` }));
		}
	}

	if (errors.length === all.length) throw new CommandError(`judge: ${sanitize(errors[0]!.message)}`);
	const found = await readClass(feedback === undefined ? all : withoutFeedback(all, feedback), layout, template);
	if (found.studentCount === 0) {
		throw new UsageError(`judge: ${paths.join(", ")} contains no files: pass a folder with .py, .ts or .js files`);
	}

	return found;
}

/**
 * Returns the folder of these paths if they are a learning platform's files, and one student has several, as with
 * `download/*`. Only together do they give each student one row.
 */
function platformFolderOf(paths: readonly string[], layout: Layout): string | undefined {
	const folders = new Set(paths.map((path) => dirname(path)));
	if (folders.size > 1 || layout === "files" || !paths.every((path) => existsSync(path))) return undefined;

	const students = [...namesOf(paths)].flatMap((name) => parsePlatformName(name, PLATFORMS)?.student ?? []);
	return new Set(students).size < students.length ? [...folders][0] : undefined;
}

function namesOf(paths: readonly string[]): Set<string> {
	return new Set(paths.map((path) => basename(path)));
}

async function openTemplate(path: string): Promise<Template> {
	if (!existsSync(path)) {
		throw new UsageError(
			`--template: ${path} does not exist: pass the file, folder or zip that you gave to the students`,
		);
	}
	try {
		return await readTemplate(await readPath(path));
	} catch (error) {
		if (!(error instanceof DownloadError || error instanceof GradingError)) throw error;
		throw new UsageError(`--template: ${sanitize(error.message)}`);
	}
}

async function readPath(path: string): Promise<Download> {
	const stats = statSync(path, { throwIfNoEntry: false });
	if (stats === undefined) {
		throw new UsageError(`judge: ${path} does not exist. To test a complete node, ${NODE_COMMAND_HINT}`);
	}
	if (stats.isDirectory() || isZip(path)) return readDownload(path);
	refuseUnknownFile(path);
	return asDownload(await readSubmissionFile(path));
}

async function gradeAll(works: readonly Work[], signal: AbortSignal): Promise<Row[]> {
	const graders = Array.from({ length: countGraders() }, () => new Grader());
	const gradeBy =
		(grader: Grader): Grade =>
		(submission) =>
			grader.grade(submission);

	const showsProgress = process.stderr.isTTY && works.length > 1;
	const onProgress = (rows: readonly Row[]): void => {
		if (showsProgress) process.stderr.write(`\rGrading: ${rows.length} of ${works.length} `);
	};

	try {
		onProgress([]);
		return await gradeClass(works, { graders: graders.map(gradeBy), signal, onProgress });
	} catch (error) {
		throw error instanceof GradingError ? new CommandError(error.message) : error;
	} finally {
		if (showsProgress) process.stderr.write("\r\u001B[K");
		await Promise.all(graders.map((grader) => grader.close()));
	}
}

/** How many graders to run in parallel: one per core, limited by the memory of this machine or container. */
function countGraders(): number {
	const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
	return Math.max(1, Math.min(availableParallelism(), Math.floor(memoryBytes / GRADER_BYTES)));
}

function toJson(row: Row): object {
	const { statuses, isError, title, line, details, student, others } = row;
	return {
		...scoreToJson(row),
		rules: statuses,
		error: isError ? { message: title, line } : null,
		remark: remarkOf(row),
		details,
		student: student.name,
		other_solutions: others.map(scoreToJson),
		feedback: feedbackText(row),
		student_id: student.id,
		email: student.email,
		partners: student.partners,
	};
}

function scoreToJson(report: Report): object {
	const { required, bonus } = countHeld(report);
	return {
		file: report.file,
		finished: isFinished(report.statuses),
		rules_held: report.isGraded ? required : null,
		bonus_held: report.isGraded ? bonus : null,
		not_graded: report.isGraded ? null : report.title,
	};
}

function detailsOf(row: Row, hintCount: number, paint: Paint, columns: number | undefined): string[] {
	const hints = { count: hintCount, howToAsk: `add --hints ${hintCount + 1}` };
	const lines = [...ruleLines(row, paint), "", ...adviceLines(row, paint, hints, columns)];
	return row.notice === "" ? lines : [...lines, "", sanitize(row.notice)];
}
