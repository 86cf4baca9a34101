// The `pause` and `resume` commands, for nodes and for `gimps-node work`. Running processes get the request directly.
// For `work` and for queued jobs, a marker file also applies it at the next start.
import { join } from "node:path";
import { type Answer, hasChannel, say } from "../../control/channel.ts";
import { hasMarker, pauseLines, setMarker } from "../../control/markers.ts";
import { parseOption } from "../../options/reading.ts";
import { duration } from "../../options/values.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { formatTime } from "../../status/describe/overview-parts.ts";
import { isInUse } from "../../storage/idle-folders.ts";
import { type Command, defineCommand } from "../command.ts";
import { deliver } from "../lasting-requests.ts";
import { ask, describeNoNode, LOCAL_NODE_OPTIONS, select, textOfAnswers } from "../local-nodes.ts";
import { checkFolder, currentStatus } from "../work/folder-report.ts";
import { DATA_DIR } from "../../control/work-files.ts";
import { WORK_OPTIONS } from "../work/options.ts";

export const pauseCommand = define("pause", "Pause a node or a work folder until you resume it");
export const resumeCommand = define("resume", "Resume a paused node or work folder");

function define(command: "pause" | "resume", describe: string): Command {
	const options = { dir: { ...WORK_OPTIONS.dir, help: "folder with worktodo.txt" }, ...LOCAL_NODE_OPTIONS };
	return defineCommand(options, {
		command,
		describe,
		builder: (yargs) =>
			command === "resume"
				? yargs
				: yargs.option("for", {
						type: "string",
						requiresArg: true,
						describe: "end the pause after this time, such as 30m, 2h or 1d",
					}),
		examples: [
			[`$0 ${command}`, "for the node or the work that was started in this folder"],
			[`$0 ${command} --node 5002`, "only for the node that was started with --port 5002"],
			[`$0 ${command} --dir ~/gimps`, "for gimps-node work --dir ~/gimps"],
		],
		handler: async (config, argv) => {
			const { dir } = config;
			checkFolder(dir);
			const span = argv["for"]?.toString();
			const forMs = span === undefined ? undefined : parseOption(duration, { source: "--for", text: span });

			const isNodeNamed = argv["data-dir"] !== undefined || config.node !== null;
			const choice = isNodeNamed || dir === "." ? config : { ...config, "data-dir": join(dir, DATA_DIR) };
			const selection = await select(choice);
			const answers = await deliver(selection, { command, forMs }, { includesWork: argv["data-dir"] === undefined });
			const hasNodes = answers.length > 0;
			if (isNodeNamed && !hasNodes) throw new CommandError(describeNoNode(selection));

			const hasWork = !isNodeNamed && selection.hasWork;
			if (!hasNodes && !hasWork) answers.push(say(describeNoNode(selection)));
			if (!hasNodes || hasWork) answers.push(await commandWork(command, dir, forMs));

			const text = textOfAnswers(selection, answers);
			const refusal = isNodeNamed
				? undefined
				: setMarker(join(dir, DATA_DIR), "paused", command === "pause", pauseLines(forMs));

			// If nothing is running, the `paused` marker file is the command's only effect, so failing to set it is an error.
			const isAnswered = hasNodes || isInUse(join(dir, DATA_DIR));
			if (refusal !== undefined && !isAnswered) throw new CommandError(refusal);
			process.stderr.write(text);
		},
	});
}

/**
 * Pauses or resumes `gimps-node work`. The answer is never a refusal, because an unresponsive process finds the
 * `paused` marker file later.
 */
async function commandWork(command: "pause" | "resume", dir: string, forMs?: number): Promise<Answer> {
	const dataDir = join(dir, DATA_DIR);
	const subject = `the GIMPS work in ${dir}`;
	if (hasChannel(dataDir) && isInUse(dataDir)) {
		const { lines, isRefused = false } = await ask(dataDir, { command, forMs }, subject);
		return say(...lines, ...(isRefused ? [`the request to ${command} is pending`] : []));
	}

	if (currentStatus(dir) !== undefined) {
		return say(`${subject} has been asked to ${command}; check with gimps-node status`);
	}

	if (command === "pause") {
		const end = forMs === undefined ? "for gimps-node resume" : `until ${formatTime((Date.now() + forMs) / 1_000)}`;
		return say(`${subject} is not running; gimps-node work would wait there ${end}`);
	}

	return say(`${subject} is not running, and ${hasMarker(dataDir, "paused") ? "is no longer" : "was not"} paused`);
}
