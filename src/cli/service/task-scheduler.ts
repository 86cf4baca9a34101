// A service on Windows: a task of the Task Scheduler that starts when its user logs on. Only an administrator could
// register one that starts at boot, or that has no window.
import { homedir, hostname, userInfo } from "node:os";
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { rmSync } from "../../platform/retrying-files.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { encodeArgument } from "./encoded-argument.ts";
import {
	escapeXml,
	isUnfitForXml,
	type Program,
	runTool,
	type ServiceKind,
	type ServiceManager,
	SIGNATURE,
} from "./manager.ts";
import { requestStop } from "./report.ts";

/** Matches %NAME% and $(...), which the Task Scheduler expands and offers no way to escape. */
const PLACEHOLDER = /%[^%\\/]+%|\$\(/;

export function scheduledTask(kind: ServiceKind): ServiceManager {
	const { username } = userInfo();
	const folder = join(process.env["LOCALAPPDATA"] ?? join(homedir(), "AppData/Local"), "gimps-node");
	const definitionFile = join(folder, `gimps-${kind}.xml`);
	const reportFile = join(folder, `${kind}-service.json`);

	// The task name includes the username, because all users of a computer share one list of tasks.
	const schtasks = (verb: string, ...args: string[]): string =>
		runTool("schtasks", [verb, "/tn", `gimps-${kind} (${username})`, ...args]);
	return {
		definitionFile,
		encoding: "utf16le",
		reportFile,
		log: "in its window, which must stay open",
		howToRestart: "rerun its command with --service",
		definitionOf: (program) => taskOf(`${process.env["USERDOMAIN"] ?? hostname()}\\${username}`, program),
		register() {
			schtasks("/create", "/xml", definitionFile, "/f");
			schtasks("/run");
		},
		async remove() {
			await requestStop(reportFile);
			// Check that the task still exists, because the user may have deleted it in the Task Scheduler.
			if (attempt(() => schtasks("/query"), null) !== null) {
				attempt(() => schtasks("/end"), "");
				schtasks("/delete", "/f");
			}
			rmSync(definitionFile, { force: true });
		},
		describeStart: () => "It starts when you log on.",
	};
}

/**
 * The task's XML definition. Its settings replace defaults with which Windows would end the task after three days or on
 * battery, and give it a low priority for the disk and the memory. RestartOnFailure covers a launch that fails, for
 * example because a disk is not ready; after a crash the service restarts itself (restarts.ts).
 */
function taskOf(user: string, { command: [executable, ...args], workingFolder }: Program): string {
	const unfit = [executable, workingFolder].find((path) => PLACEHOLDER.test(path));
	if (unfit !== undefined) {
		throw new CommandError(`the Task Scheduler would change the path ${unfit}: rename its folder`);
	}
	const encode = (word: string): string =>
		isUnfitForXml(word) || PLACEHOLDER.test(word) ? encodeArgument(word) : word;
	return `\uFEFF<?xml version="1.0" encoding="UTF-16"?>
<Task version="1.2" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
	<RegistrationInfo>
		<Description>${SIGNATURE}. To remove it: gimps-node remove-service</Description>
	</RegistrationInfo>
	<Triggers>
		<LogonTrigger><UserId>${escapeXml(user)}</UserId></LogonTrigger>
	</Triggers>
	<Principals>
		<Principal id="Author"><UserId>${escapeXml(user)}</UserId><LogonType>InteractiveToken</LogonType></Principal>
	</Principals>
	<Settings>
		<DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries>
		<StopIfGoingOnBatteries>false</StopIfGoingOnBatteries>
		<ExecutionTimeLimit>PT0S</ExecutionTimeLimit>
		<Priority>4</Priority>
		<RestartOnFailure><Interval>PT1M</Interval><Count>255</Count></RestartOnFailure>
	</Settings>
	<Actions Context="Author">
		<Exec>
			<Command>${escapeXml(quote(executable))}</Command>
			<Arguments>${escapeXml(args.map(encode).map(quote).join(" "))}</Arguments>
			<WorkingDirectory>${escapeXml(workingFolder)}</WorkingDirectory>
		</Exec>
	</Actions>
</Task>
`;
}

/**
 * Quotes a Windows command-line argument. By the rules of CommandLineToArgvW, backslashes are special only before a
 * quotation mark.
 */
function quote(word: string): string {
	return `"${word.replaceAll(/(\\*)"/g, '$1$1\\"').replace(/\\+$/, "$&$&")}"`;
}
