// Support for `gimps-node cluster --respond FILE`, the student assignment: writes the starter code, chooses the nodes'
// options, and shows the feedback on the student's file in the terminal.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { sanitize } from "../../common/printable-name.ts";
import { UsageError } from "../../options/reading.ts";
import { atExit } from "../../platform/at-exit.ts";
import { type Assignment, isUnreported, writeStarter } from "../../teaching/assignment.ts";
import type { ClusterOutput } from "../../cluster/cluster.ts";
import { describeCheck } from "../../teaching/exercise/report-words.ts";
import { isFinished } from "../../teaching/exercise/rules.ts";
import type { StarterKind } from "../../teaching/exercise/starters.ts";
import { type Report, verdictOf } from "../../teaching/grading/report.ts";
import type { AssignmentView } from "../terminal/cluster-picture.ts";
import type { LiveAssignment } from "../terminal/live-view.ts";
import { adviceLines, type HintRequest, ruleSummary } from "../terminal/report-lines.ts";
import { wrap } from "../terminal/text-width.ts";
import { createPaint, type Paint } from "../terminal/style.ts";

const HINT_KEY = "h";

/**
 * Writes the starter code if needed, and returns extra options for the nodes. The nodes get a temporary data folder: if
 * they resumed an earlier run, the next prime would take minutes to find, leaving nothing to gossip about.
 */
export function prepareAssignment(
	file: string,
	starter: StarterKind,
): Readonly<Record<"respond" | "search" | "data-dir", string>> {
	if (!/\.(py|[cm]?[jt]s)$/i.test(file)) {
		throw new UsageError(`--respond ${file} must end in .py, .ts or .js, as in --respond respond.py`);
	}
	if (writeStarter(file, starter)) process.stderr.write(`wrote starter code to ${file}: open it in your editor\n`);
	const folder = mkdtempSync(join(tmpdir(), "gimps-node-assignment-"));
	atExit(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
	return { respond: file, search: "alone", "data-dir": folder };
}

/** Prints each report on the student's file, each new error and each new headline, once. Used without a live view. */
export function printAssignment(assignment: Assignment, { report: print }: Pick<ClusterOutput, "report">): void {
	const { isGuided } = assignment;
	const paint = createPaint(false);
	print(`${sanitize(assignment.file)}: ${describeCheck(assignment.file)}...`);

	assignment.onReport = (report) => {
		const hints = { count: hintsUnasked(report, isGuided), howToAsk: "open the dashboard", hidesAnswer: !isGuided };
		print([ruleSummary(report, paint), ...adviceLines(report, paint, hints)].join("\n"));
	};
	assignment.onError = (error) => print(errorLine(error));
	assignment.onHeadline = ({ title, caption }) => print(sanitize(`${title} ${caption} ${assignment.traffic}`));
}

/** Connects the assignment to the live view. The hints that the student has asked for stay until the problem changes. */
export function liveAssignment(assignment: Assignment, paint: Paint): LiveAssignment {
	const { isGuided } = assignment;
	let asked = { problem: "", count: 0 };
	const hintCount = (): number => {
		const { report } = assignment;
		if (report === null) return 0;
		return asked.problem === problemOf(report) ? asked.count : hintsUnasked(report, isGuided);
	};

	return {
		render: (columns) => {
			const hints = { count: hintCount(), howToAsk: `press ${HINT_KEY}`, hidesAnswer: !isGuided };
			return viewOfAssignment(assignment, hints, paint, columns);
		},
		onKey: (key) => {
			const { report } = assignment;
			if (key.toLowerCase() !== HINT_KEY || report === null) return;
			asked = { problem: problemOf(report), count: hintCount() + 1 };
		},
		result: () => {
			const { file, report } = assignment;
			return report === null ? "" : `${sanitize(file)}: ${verdictOf(report)}`;
		},
	};
}

/** Renders the assignment for the live view. */
export function viewOfAssignment(
	{ file, report, errors, headline, traffic }: Pick<Assignment, "file" | "report" | "errors" | "headline" | "traffic">,
	hints: HintRequest,
	paint: Paint,
	columns: number,
): AssignmentView {
	const checked =
		report === null
			? [paint.bold(`${sanitize(file)}: ${describeCheck(file)}...`)]
			: [ruleSummary(report, paint), ...adviceLines(report, paint, hints, columns)];
	const errorLines = errors
		.filter((error) => isUnreported(error, report))
		.flatMap((error) => wrap(paint.tone.error(errorLine(error)), columns));

	const isUnfinished = report !== null && !isFinished(report.statuses);
	return { file, headline, traffic, lines: [...checked, ...errorLines], isUnfinished };
}

function problemOf({ title, hints }: Report): string {
	return `${title} ${hints[0]}`;
}

/** How many hints a student sees without asking: one with the guided starter, until the required rules pass. */
function hintsUnasked({ statuses }: Report, isGuided: boolean): number {
	return isGuided && !isFinished(statuses) ? 1 : 0;
}

function errorLine({ at, reason, nodes, is_at_load: isAtLoad }: Assignment["errors"][number]): string {
	const who = `${nodes.length === 1 ? "node" : "nodes"} ${nodes.join(", ")}`;
	return sanitize(`${at}: ${reason} (${isAtLoad ? "not loaded by" : "in"} ${who})`);
}
