// Recognizing and explaining errors of the file system.
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { explainFileError, isDiskFull } from "../../src/platform/file-error.ts";

const unknownError = (errno: number): Error =>
	Object.assign(new Error("unknown error"), { code: "UNKNOWN", errno, syscall: "write" });

test("a used-up quota counts as a full disk, although Node has no code for it", ({ skip }) => {
	skip(process.platform === "win32", "needs Unix");
	const path = join(tmpdir(), "gimps-over-quota");
	const error = unknownError(-constants.errno.EDQUOT);
	expect(isDiskFull(error)).toBe(true);
	expect(explainFileError(error, path)).toBe(`the disk with ${path} is full: make room on it`);
	expect(isDiskFull(unknownError(-constants.errno.ESTALE))).toBe(false);
});

test.for([
	["results.csv.17.tmp", "results.csv", "results.csv"],
	["results.csv.new", "results.csv", "results.csv"],
	["save", "save.old", "save"],
] as const)("a refused rename of %s to %s names %s", ([path, dest, named]) => {
	const error = Object.assign(new Error("not permitted"), { code: "EPERM", syscall: "rename", path, dest });
	expect(explainFileError(error).split(":")[0]).toBe(`permission denied for ${named}`);
});
