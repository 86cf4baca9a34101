// `gimps-node judge FILE...`: grades files that have a function `respond`, with the checker of the
// exercise's page. The exit code is 0 if all of them are finished, and 1 otherwise.
import { statSync } from "node:fs";
import stringWidth from "string-width";
import { sanitize } from "../common/printable-name.ts";
import { UsageError } from "../daemon/config/reading.ts";
import { CommandError } from "../platform/shutdown.ts";
import { isFinished, REQUIRED_RULES } from "../teaching/exercise/rules.ts";
import { readDownload, readSubmissionFile } from "../teaching/grading/disk-submissions.ts";
import { BONUS_COUNT, countHeld, formatReportsAsCsv, remarkOf, type Report } from "../teaching/grading/report.ts";
import { type ClassWork, describeClass } from "../teaching/grading/download.ts";
import { isZip } from "../teaching/grading/file-source.ts";
import type { Layout } from "../teaching/grading/layouts.ts";
import { GradingError } from "../teaching/grading/supervise.ts";
import { Grader } from "../teaching/grading/grader.ts";
import { NODE_COMMAND_HINT } from "./command.ts";
import { adviceLines, ruleLines } from "./terminal/report-lines.ts";
import { pad } from "./terminal/screen.ts";
import type { Paint } from "./terminal/style.ts";

const NO_SANDBOX =
	"This command is no sandbox: the files run with your rights. Grade other people's files in the page: gimps-node page gossip.html, then open gossip.html#grade";

export async function judgeFiles(
	paths: readonly string[],
	format: "text" | "csv" | "json",
	layout: Layout,
	paint: Paint,
): Promise<void> {
	const found = await readAll(paths, layout);
	const { submissions, studentCount: students, notes } = found;
	process.stderr.write(`${NO_SANDBOX}\n`);
	for (const line of describeClass(found)) process.stderr.write(`${sanitize(line)}\n`);
	const isDetailed = format === "text" && submissions.length === 1;
	const showsProgress = process.stderr.isTTY && submissions.length > 1;
	const grader = new Grader();
	const reports: Report[] = [];
	try {
		for (const submission of submissions) {
			if (showsProgress) process.stderr.write(`\r${reports.length} of ${submissions.length} `);
			const report = await grader.grade(submission);
			reports.push(isDetailed ? await grader.withHints(submission, report) : report);
		}
	} catch (error) {
		throw error instanceof GradingError ? new CommandError(error.message) : error;
	} finally {
		if (showsProgress) process.stderr.write("\r\u001B[K");
		await grader.close();
	}
	const passed = reports.every(({ statuses }) => isFinished(statuses));
	if (format === "csv") process.stdout.write(formatReportsAsCsv(reports));
	else if (format === "json") {
		process.stdout.write(`${JSON.stringify({ passed, files: reports.map(toJson), students, notes })}\n`);
	} else {
		const [first] = reports as [Report];
		const lines = isDetailed
			? [...ruleLines(first, paint), "", ...adviceLines(first, paint, Infinity)]
			: tableOf(reports, paint);
		if (isDetailed && first.notice) lines.push("", sanitize(first.notice));
		process.stdout.write(`${lines.join("\n")}\n`);
	}
	process.exitCode = passed ? 0 : 1;
}

async function readAll(paths: readonly string[], layout: Layout): Promise<ClassWork> {
	const all: ClassWork[] = [];
	for (const path of paths) {
		const stats = statSync(path, { throwIfNoEntry: false });
		if (stats === undefined) {
			throw new UsageError(`judge: there is no file ${path}. For a whole program, ${NODE_COMMAND_HINT}`);
		}
		if (stats.isDirectory() || isZip(path)) all.push(await readDownload(path, layout));
		else all.push({ studentCount: 1, submissions: [await readSubmissionFile(path)], notes: [] });
	}
	const studentCount = all.reduce((sum, each) => sum + each.studentCount, 0);
	if (studentCount === 0) {
		throw new UsageError(`judge: ${paths.join(", ")} has no files: give a folder with .py, .ts or .js files`);
	}
	return {
		studentCount,
		submissions: all.flatMap((each) => each.submissions),
		notes: all.flatMap((each) => each.notes),
	};
}

function toJson(report: Report): object {
	const { file, statuses, isError, title, line, details } = report;
	const { required, bonus } = countHeld(report);
	return {
		file,
		finished: isFinished(statuses),
		rules_held: required,
		bonus_held: bonus,
		rules: statuses,
		error: isError ? { message: title, line } : null,
		remark: remarkOf(report),
		details,
	};
}

function tableOf(reports: readonly Report[], paint: Paint): string[] {
	const fileColumns = Math.max(4, ...reports.map(({ file }) => stringWidth(sanitize(file))));
	const rows = reports.map((report) => {
		const { required, bonus } = countHeld(report);
		const verdict = isFinished(report.statuses) ? paint.green("yes     ") : paint.tone.error("no      ");
		const counts = [`${required} of ${REQUIRED_RULES.length}`, `${bonus} of ${BONUS_COUNT}`];
		return [pad(sanitize(report.file), fileColumns), verdict, ...counts, sanitize(remarkOf(report))]
			.join("  ")
			.trimEnd();
	});
	const finished = reports.filter(({ statuses }) => isFinished(statuses)).length;
	const head = paint.bold(`${pad("file", fileColumns)}  finished  rules   bonus   remark`);
	return [head, ...rows, "", `${finished} of ${reports.length} finished`];
}
