import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { permissionFlags } from "../../../src/teaching/grading/grader.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { CLI, ROOT } from "../../helpers/daemon-process.ts";

test("the grader's process reads the package, but neither the teacher's files nor those beside it in a clone", () => {
	const grades = join(temporaryFolder(), "grades.csv");
	writeFileSync(grades, "");

	const canRead = (file: string): boolean =>
		spawnSync(process.execPath, [...permissionFlags(), "-e", "fs.readFileSync(process.argv[1])", file]).status === 0;
	expect([CLI, grades, `${ROOT}README.md`].map(canRead)).toEqual([true, false, false]);
});
