// Reads a folder or a zip archive into the rows of the table, for the command and for the page alike.
import { FilesWithArchives } from "./archives.ts";
import type { FileSource } from "./file-source.ts";
import { readTree } from "./folder-tree.ts";
import type { Layout } from "./layouts.ts";
import { readWork } from "./student-work.ts";
import { findStudents } from "./students.ts";
import type { Submission, Unreadable } from "./submissions.ts";

export interface ClassWork {
	readonly studentCount: number;
	readonly submissions: readonly (Submission | Unreadable)[];
	/** What was assumed. */
	readonly notes: readonly string[];
}

/** The path of a folder ends with a slash, or is "". The names of the submissions begin with it. */
export async function readClass(path: string, source: FileSource, layout: Layout): Promise<ClassWork> {
	const files = new FilesWithArchives(source, path);
	const { students, notes } = findStudents(await readTree(path, files), layout);
	const works = [];
	for (const student of students) works.push(await readWork(student, files.read, layout === "files"));
	const { compare } = new Intl.Collator("en", { numeric: true });
	return {
		studentCount: students.length,
		submissions: works.flatMap((work) => work.submissions).toSorted((a, b) => compare(a.file, b.file)),
		notes: [...notes, ...works.flatMap((work) => work.notes)],
	};
}

/** The sentences that a lecturer should read before the grades. */
export function describeClass({ studentCount, notes }: ClassWork): string[] {
	return [`Found ${studentCount} ${studentCount === 1 ? "student" : "students"}.`, ...notes];
}
