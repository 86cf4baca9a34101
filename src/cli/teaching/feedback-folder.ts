// Writes the students' feedback files for `judge --feedback`. Each run gets an empty folder (feedback, feedback-2, and
// so on), so the lecturer's edits are never overwritten, and outdated files are never uploaded with current ones.
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { explainFileError } from "../../platform/file-error.ts";
import { OWNER_ONLY_FOLDER } from "../../platform/private-mode.ts";
import { CommandError } from "../../platform/shutdown.ts";
import type { Download } from "../../teaching/grading/download.ts";
import { describeUpload, feedbackFiles } from "../../teaching/grading/feedback-files.ts";
import { type Entry, isSource, leavesOf } from "../../teaching/grading/folder-tree.ts";
import type { Row } from "../../teaching/grading/report.ts";

/**
 * Returns an empty feedback folder: `wanted`, or else `wanted-2` and so on. Call this before grading, which may take
 * minutes, so that a bad path fails early.
 */
export function prepareFeedbackFolder(wanted: string): string {
	for (let number = 1; ; number++) {
		const folder = number === 1 ? wanted : `${stemOf(wanted)}-${number}`;
		try {
			mkdirSync(folder, { recursive: true, mode: OWNER_ONLY_FOLDER });
			if (readdirSync(folder).length === 0) return folder;
		} catch (error) {
			const isTakenByFile = number > 1 && (error as NodeJS.ErrnoException).code === "EEXIST";
			if (!isTakenByFile) throw new CommandError(`--feedback: ${explainFileError(error, folder)}`);
		}
	}
}

/** Writes a feedback file for each student, and returns the notes to print for the lecturer. */
export async function writeFeedback(folder: string, wanted: string, rows: readonly Row[]): Promise<string[]> {
	const files = await feedbackFiles(rows);
	try {
		for (const [name, content] of files) {
			mkdirSync(dirname(join(folder, name)), { recursive: true });
			writeFileSync(join(folder, name), content);
		}
	} catch (error) {
		throw new CommandError(`--feedback: ${explainFileError(error, folder)}`);
	}

	const kept = `The earlier files in ${wanted} are unchanged. Copy over any edits that you still need.`;
	return [
		`Wrote a feedback file for each student to ${folder}.`,
		...describeUpload(rows),
		...(folder === wanted ? [] : [kept]),
	];
}

/** Removes earlier feedback folders from the submissions, where they would be mistaken for students. */
export function withoutFeedback(downloads: readonly Download[], wanted: string): Download[] {
	const stem = resolve(stemOf(wanted));
	const isFeedback = (entry: Entry): boolean => {
		const path = resolve(entry.path);
		return (path === stem || path.replace(/-\d+$/, "") === stem) && !leavesOf(entry).some(isSource);
	};
	const prune = (entry: Entry): Entry => ({
		...entry,
		children: entry.children?.filter((child) => !isFeedback(child)).map(prune) ?? null,
	});
	return downloads.filter(({ tree }) => !isFeedback(tree)).map((each) => ({ ...each, tree: prune(each.tree) }));
}

/**
 * Returns the base PATH of the numbered feedback folders (PATH-2, PATH-3). If `wanted` is the working directory, PATH
 * is its subfolder "feedback".
 */
function stemOf(wanted: string): string {
	const hasNoName = /^\.{0,2}$/.test(basename(wanted)) || resolve(wanted) === process.cwd();
	return hasNoName ? join(wanted, "feedback") : join(dirname(wanted), basename(wanted));
}
