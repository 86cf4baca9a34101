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
