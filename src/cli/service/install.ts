// Installs a service with the manager of this system, and removes it (the command remove-service).
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { parseOption, UsageError } from "../../config/reading.ts";
import { oneOf } from "../../config/values.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { waitUntil } from "../../platform/wait-until.ts";
import { defineCommand, NO_OPTIONS } from "../command.ts";
import { launchdService } from "./launchd.ts";
import { SERVICE_KINDS, type ServiceKind, type ServiceManager, SIGNATURE } from "./manager.ts";
import { isAlive, readReport, type Report } from "./report.ts";
import { systemdService } from "./systemd.ts";
import { scheduledTask } from "./task-scheduler.ts";

/** The hidden option by which a command knows that it is the service. Its value is the report's file. */
export const REPORT_OPTION = "service-report";
const FIRST_REPORT_SECONDS = 60;
/** A first start with --cores measures the machine, which can take minutes. */
const START_SECONDS = 600;
/** Homebrew deletes the file behind these links when it upgrades Node. */
const NODE_LINKS = ["/opt/homebrew/bin/node", "/usr/local/bin/node"];

export function managerOf(kind: ServiceKind): ServiceManager {
	if (process.platform === "win32") return scheduledTask(kind);
	return process.platform === "darwin" ? launchdService(kind) : systemdService(kind);
}

/** Where this user's service keeps its data. A user without a home folder has no service. */
export function folderOfService(kind: ServiceKind): string | undefined {
	return attempt(() => readReport(managerOf(kind).reportFile)?.folder, undefined);
}

/** Replaces an earlier service of this kind. Throws CommandError unless the new one reports its start. */
export async function installService(kind: ServiceKind, args: readonly string[], folder?: string): Promise<void> {
	const manager = managerOf(kind);
	const { definitionFile, reportFile } = manager;
	const workingFolder = process.cwd();
	if (/\p{Cc}/u.test(workingFolder)) {
		throw new CommandError("the name of this folder has a control character: install the service from another");
	}
	await manager.prepare?.();
	const earlierFolder = folderOfService(kind);
	if (existsSync(definitionFile)) await remove(manager);
	if (earlierFolder !== undefined && earlierFolder !== folder) {
		print(`The new service uses ${folder}, so it does not continue the tests in ${earlierFolder}.`);
	}

	const command = [nodePath(), realpathSync(process.argv[1]!), ...args, `--${REPORT_OPTION}=${reportFile}`] as const;
	const definition = manager.definitionOf({ command, workingFolder, searchPath: process.env["PATH"] ?? "" });
	for (const file of [definitionFile, reportFile]) mkdirSync(dirname(file), { recursive: true });
	rmSync(reportFile, { force: true });
	writeAtomicallySync(definitionFile, Buffer.from(definition, manager.encoding), { mode: 0o644 });
	print(`Wrote ${definitionFile}:\n\n${definition.trim()}\n\nWaiting for the service to start.`);
	manager.register();

	const report = await waitForStart(reportFile);
	const isRunning = report?.state === "running" && isAlive(report);
	if (!isRunning && report?.state !== "ended") {
		const problem = report?.error ?? `it has not reported a start: look for the cause in its log (${manager.log})`;
		throw new CommandError(
			`the service is installed, but does not work: ${problem}; then repeat this command, or run gimps-node remove-service ${kind}`,
		);
	}
	const state = isRunning ? `is running, as process ${report.pid}` : "has started, and has already ended";
	print(`The service ${state}. ${manager.describeStart()}\nIts log: ${manager.log}`);
	if (folder !== undefined) print(`Its data: ${folder}`);
}

async function waitForStart(reportFile: string): Promise<Report | undefined> {
	await waitUntil(() => existsSync(reportFile), FIRST_REPORT_SECONDS);
	await waitUntil(() => {
		const report = readReport(reportFile);
		return report?.state !== "starting" || !isAlive(report);
	}, START_SECONDS);
	return readReport(reportFile);
}

function nodePath(): string {
	return NODE_LINKS.find((link) => attempt(() => realpathSync(link), "") === process.execPath) ?? process.execPath;
}

export const removeServiceCommand = defineCommand(NO_OPTIONS, {
	command: "remove-service [kind]",
	describe: "Stop and remove what --service has installed",
	builder: (yargs) =>
		yargs
			.positional("kind", { type: "string", describe: "node, work or dht; needed only if you have several services" })
			.example("$0 remove-service", "remove the service, and keep its data"),
	handler: async (_, { kind: text }) => {
		const kinds = text === undefined ? SERVICE_KINDS : [parseOption(oneOf(SERVICE_KINDS), { source: "kind", text })];
		const installed = kinds.filter((kind) => existsSync(managerOf(kind).definitionFile));
		if (installed.length > 1) throw new UsageError(`you have several services: add ${installed.join(" or ")}`);
		if (installed[0] === undefined) {
			const folder = dirname(managerOf("node").definitionFile);
			throw new CommandError(`there is no such service in ${folder}: run this as the user who installed it`);
		}
		await remove(managerOf(installed[0]));
	},
});

async function remove(manager: ServiceManager): Promise<void> {
	const { definitionFile, encoding, reportFile } = manager;
	if (!readFileSync(definitionFile, encoding).includes(SIGNATURE)) {
		throw new CommandError(`${definitionFile} was not written by this program: stop and remove that service yourself`);
	}
	const report = readReport(reportFile);
	if (report?.state === "running" && isAlive(report)) print("Waiting for the service to save its work and stop.");
	await manager.remove();
	rmSync(reportFile, { force: true });
	print(`Removed ${definitionFile}.${report?.folder === undefined ? "" : ` The data stays in ${report.folder}.`}`);
}

function print(text: string): void {
	process.stdout.write(`${text}\n`);
}
