// Finds the lines of the working tree that are new or changed since a commit.
import { execFileSync } from "node:child_process";

/** Whether any line from `first` to `last` has changed. `file` is relative to the repository. */
export type IsChanged = (file: string, first: number, last: number) => boolean;

/** Includes uncommitted changes and untracked files. Throws if git does not know the commit. */
export function changesSince(commit: string, repository: string): IsChanged {
	const git = (...args: string[]): string[] =>
		execFileSync("git", args, { cwd: repository, encoding: "utf8", stdio: "pipe", maxBuffer: Infinity }).split("\n");
	const untracked = git("ls-files", "--others", "--exclude-standard", "src");
	const hunks = untracked.map((file) => ({ file, start: 1, count: Infinity }));
	let current = "";
	for (const line of git("diff-index", "--unified=0", "--find-renames", commit, "--", "src")) {
		current = /^\+\+\+ b\/(.*)/.exec(line)?.[1] ?? current;
		const [, start, count = "1"] = /^@@ \S+ \+(\d+)(?:,(\d+))?/.exec(line) ?? [];
		if (start !== undefined) hunks.push({ file: current, start: Number(start), count: Number(count) });
	}

	return (file, first, last) =>
		hunks.some((hunk) => hunk.file === file && hunk.start <= last && first < hunk.start + hunk.count);
}
