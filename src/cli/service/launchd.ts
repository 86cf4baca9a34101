// Runs a service on macOS as a launchd agent, which is active while its user is logged in to the desktop.
import { rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { waitUntil } from "../../platform/wait-until.ts";
import { encodeArgument } from "./encoded-argument.ts";
import {
	escapeXml,
	isUnfitForXml,
	type Program,
	runTool,
	type ServiceKind,
	type ServiceManager,
	SIGNATURE,
	STOP_TIMEOUT_SECONDS,
} from "./manager.ts";

export function launchdService(kind: ServiceKind): ServiceManager {
	const label = `org.gimps-node.${kind}`;
	const domain = `gui/${process.getuid?.()}`;
	const target = `${domain}/${label}`;
	const library = join(homedir(), "Library");
	const definitionFile = join(library, "LaunchAgents", `${label}.plist`);
	const log = join(library, "Logs", `gimps-${kind}.log`);
	return {
		definitionFile,
		encoding: "utf8",
		reportFile: join(library, "Application Support/gimps-node", `${kind}-service.json`),
		log,
		howToRestart: `run launchctl kickstart -k ${target}`,
		definitionOf: (program) => propertyListOf(label, program, log),
		prepare() {
			if (isLoaded(domain)) return;
			throw new CommandError("launchd is not running agents for this user: log in to the desktop, and do not use sudo");
		},
		register() {
			// Enable the agent first, because launchd remembers that a label was disabled even after its file is gone.
			runTool("launchctl", ["enable", target]);
			runTool("launchctl", ["bootstrap", domain, definitionFile]);
		},
		async remove() {
			// `bootout` fails harmlessly if the agent is not loaded. It may also return while the agent is still saving,
			// hence the wait.
			attempt(() => runTool("launchctl", ["bootout", target]), "");
			if (!(await waitUntil(() => !isLoaded(target), STOP_TIMEOUT_SECONDS))) {
				throw new CommandError(`the service did not stop: launchctl print ${target} shows its state`);
			}
			rmSync(definitionFile);
		},
		describeStart: () => "It starts when you log in.",
	};
}

function isLoaded(target: string): boolean {
	return attempt(() => runTool("launchctl", ["print", target]), null) !== null;
}

function stringOf(text: string): string {
	return `<string>${escapeXml(text)}</string>`;
}

function argumentOf(text: string): string {
	return stringOf(isUnfitForXml(text) ? encodeArgument(text) : text);
}

function propertyListOf(label: string, { command, workingFolder, searchPath }: Program, log: string): string {
	return `<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN" "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
<!-- ${SIGNATURE}. To remove it: gimps-node remove-service -->
<plist version="1.0">
<dict>
	<key>Label</key>${stringOf(label)}
	<key>ProgramArguments</key>
	<array>
		${command.map(argumentOf).join("\n\t\t")}
	</array>
	<key>WorkingDirectory</key>${stringOf(workingFolder)}
	<key>EnvironmentVariables</key><dict><key>PATH</key>${stringOf(searchPath)}</dict>
	<!-- Without this, macOS throttles the processor time and the disk access of a service. -->
	<key>ProcessType</key><string>Interactive</string>
	<key>RunAtLoad</key><true/>
	<key>KeepAlive</key><dict><key>SuccessfulExit</key><false/></dict>
	<key>ExitTimeOut</key><integer>${STOP_TIMEOUT_SECONDS}</integer>
	<key>StandardOutPath</key>${stringOf(log)}
	<key>StandardErrorPath</key>${stringOf(log)}
</dict>
</plist>
`;
}
