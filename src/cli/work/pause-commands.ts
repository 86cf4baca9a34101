// The commands pause and resume. They create and delete a file that `gimps-node work` looks for, so
// they also take effect if it is started later.
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { rmSync } from "../../platform/retrying-files.ts";
import { makeFolder } from "../../storage/data-folder.ts";
import { type Command, defineCommand } from "../command.ts";
import { checkFolder, currentStatus } from "./folder-report.ts";
import { DATA_DIR, WORK_OPTIONS } from "./options.ts";

/**
 * While this file exists in the data folder, the user wants a pause. Unlike a signal, a file works
 * on every platform and survives a restart.
 */
const PAUSED_FILE = "paused";

export function isPausedByUser(dataDir: string): boolean {
	return existsSync(join(dataDir, PAUSED_FILE));
}

export function setPausedByUser(dataDir: string, isPaused: boolean): void {
	if (!isPaused) return rmSync(join(dataDir, PAUSED_FILE), { force: true });
	makeFolder(dataDir);
	writeFileSync(join(dataDir, PAUSED_FILE), "");
}

export const pauseCommand = define("pause", "Save the work in a folder, and pause it until resume");
export const resumeCommand = define("resume", "Continue the work in a folder after pause");

function define(command: "pause" | "resume", describe: string): Command {
	const options = { dir: { ...WORK_OPTIONS.dir, help: "folder with worktodo.txt" } };
	return defineCommand(options, {
		command,
		describe,
		builder: (yargs) => yargs.example(`$0 ${command} --dir ~/gimps`, "for gimps-node work --dir ~/gimps"),
		handler: ({ dir }) => {
			checkFolder(dir);
			const dataDir = join(dir, DATA_DIR);
			const outcome = describeOutcome(command, isPausedByUser(dataDir), currentStatus(dir) !== undefined);
			setPausedByUser(dataDir, command === "pause");
			process.stderr.write(`the work in ${dir} ${outcome}\n`);
		},
	});
}

function describeOutcome(command: "pause" | "resume", wasPaused: boolean, isRunning: boolean): string {
	if (command === "pause") {
		return isRunning
			? "pauses within a second, and stays paused after a restart; gimps-node resume continues it"
			: "is not running (--dir chooses another folder); if it is started, it waits for gimps-node resume";
	}
	if (!wasPaused) return "was not paused";
	return isRunning
		? "continues, unless one of its options pauses it"
		: "is no longer paused, but it is not running: start it with gimps-node work";
}
