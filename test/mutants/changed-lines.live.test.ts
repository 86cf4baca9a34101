/** @module-tag long */
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { changesSince } from "./changed-lines.ts";

it("selects committed, uncommitted and untracked lines, and no others", () => {
	const cwd = temporaryFolder();
	const git = (...args: string[]) =>
		execFileSync("git", ["-c", "user.name=test", "-c", "user.email=", "-c", "commit.gpgsign=false", ...args], { cwd });
	const write = (file: string, lines: string) => writeFileSync(join(cwd, file), lines.replaceAll(/./g, "$&\n"));
	mkdirSync(join(cwd, "src"));
	git("init", "-q");

	for (const lines of ["abcdefg", "aXcdefg"]) {
		write("src/old.ts", lines);
		git("add", ".");
		git("commit", "-m", lines);
	}

	write("src/old.ts", "aXceYZg");
	write("src/new.ts", "a");

	const isChanged = changesSince("HEAD~1", cwd);
	expect([1, 2, 3, 4, 5, 6, 7].filter((line) => isChanged("src/old.ts", line, line))).toEqual([2, 5, 6]);
	expect([isChanged("src/old.ts", 1, 3), isChanged("src/new.ts", 1, 1)]).toEqual([true, true]);
	expect(() => changesSince("no-such-commit", cwd)).toThrow("no-such-commit");
});
