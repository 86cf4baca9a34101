// The commands pause and resume. A running node is asked, and answers. For `gimps-node work` they
// create and delete a file, so they also take effect if it is started later.
import { join } from "node:path";
import { hasMarker, setMarker } from "../daemon/control/markers.ts";
import { nodeFoldersIn } from "../storage/idle-folders.ts";
import { type Command, defineCommand } from "./command.ts";
import { askNodes, LOCAL_NODE_OPTIONS, runningNodes, textOfAnswers } from "./local-nodes.ts";
import { checkFolder, currentStatus, isWorkFolder } from "./work/folder-report.ts";
import { DATA_DIR, WORK_OPTIONS } from "./work/options.ts";

export const pauseCommand = define("pause", "Pause a node, or the work in a folder, until resume");
export const resumeCommand = define("resume", "Continue a node, or the work in a folder, after pause");

function define(command: "pause" | "resume", describe: string): Command {
	const options = { dir: { ...WORK_OPTIONS.dir, help: "folder with worktodo.txt" }, ...LOCAL_NODE_OPTIONS };
	return defineCommand(options, {
		command,
		describe,
		builder: (yargs) =>
			yargs
				.example(`$0 ${command}`, "for the node or the work that was started in this folder")
				.example(`$0 ${command} --dir ~/gimps`, "for gimps-node work --dir ~/gimps"),
		handler: async (config, argv) => {
			const { dir } = config;
			checkFolder(dir);
			const isNodeNamed = argv["data-dir"] !== undefined || config.node !== null;
			const choice = isNodeNamed || dir === "." ? config : { ...config, "data-dir": join(dir, DATA_DIR) };
			const isForWork = !isNodeNamed && (isWorkFolder(dir) || nodeFoldersIn(choice["data-dir"]).length === 0);
			if (isForWork) commandWork(command, dir);
			if (!isForWork || runningNodes(choice).length > 0) {
				process.stderr.write(textOfAnswers(await askNodes(choice, { command })));
			}
		},
	});
}

function commandWork(command: "pause" | "resume", dir: string): void {
	const dataDir = join(dir, DATA_DIR);
	const outcome = describeOutcome(command, hasMarker(dataDir, "paused"), currentStatus(dir) !== undefined);
	setMarker(dataDir, "paused", command === "pause");
	process.stderr.write(`the work in ${dir} ${outcome}\n`);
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
