// Makes and restores backups with the commands that docs/running/backups.md shows.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { ROOT } from "./daemon-process.ts";

/** `home` is the user's home folder, which gets the backup. */
export function backUp(nodeFolder: string, home: string): void {
	run(commandsOf("Backups"), nodeFolder, home);
}

export function restoreBackup(nodeFolder: string, home: string): void {
	run(commandsOf("Restoring").replaceAll("node-5001", basename(nodeFolder)), join(nodeFolder, "..", ".."), home);
}

function commandsOf(heading: string): string {
	const guide = readFileSync(join(ROOT, "docs", "running", "backups.md"), "utf8");
	return guide.split(`## ${heading}\n`)[1]!.split("```")[1]!;
}

function run(commands: string, cwd: string, home: string): void {
	execFileSync("bash", ["-c", commands], { cwd, env: { PATH: process.env["PATH"], HOME: home }, stdio: "pipe" });
}
