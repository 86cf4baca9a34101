// Installs a service with the operating system's service manager, and implements the `remove-service` command.
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, sep } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { parseOption, UsageError } from "../../options/reading.ts";
import { oneOf } from "../../options/values.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { waitUntil } from "../../platform/wait-until.ts";
import { defineCommand, NO_OPTIONS } from "../command.ts";
import { isUnfitForXml, OWNER_ONLY, SERVICE_KINDS, type ServiceManager, SIGNATURE } from "./manager.ts";
import { managerOf } from "./managers.ts";
import { findMissingData } from "./own-data.ts";
import { isAlive, readReport, type Report } from "./report.ts";
import type { Service } from "./types.ts";
import { neededVariables, storeVariables, variablesFileOf } from "./variables.ts";

const FIRST_REPORT_SECONDS = 60;
/** How long to wait for a service to start. A first start with --cores benchmarks the machine, which takes minutes. */
const START_SECONDS = 600;
/** Stable symlinks to Node. A service uses them because Homebrew deletes the real path when it upgrades Node. */
const NODE_LINKS = ["/opt/homebrew/bin/node", "/usr/local/bin/node"];

/**
 * Installs and starts a service, replacing any earlier one of the same kind. Throws CommandError unless the new one
 * reports its start. `argumentsFor` gives the command's arguments for a service with that report file.
 */
export async function installService(service: Service, argumentsFor: (reportFile: string) => string[]): Promise<void> {
	const { kind, folder, hasCards = false } = service;
	const manager = managerOf(kind);
	const { definitionFile, reportFile } = manager;
	const [workingFolder, script] = [process.cwd(), realpathSync(process.argv[1]!)];
	if (isUnfitForXml(workingFolder)) {
		throw new CommandError("this folder's name contains a control character: install the service from another folder");
	}
	const command = [nodePath(), script, ...argumentsFor(reportFile)] as const;
	const searched = (process.env["PATH"] ?? "").split(delimiter).filter((path) => !isUnfitForXml(path));
	const definition = manager.definitionOf({ command, workingFolder, searchPath: searched.join(delimiter) });
	await manager.prepare?.();
	const earlier = readReport(reportFile);
	if (existsSync(definitionFile)) await remove(manager);
	if (earlier !== undefined) printWhatIsLeftBehind(service, earlier);

	for (const file of [definitionFile, reportFile]) mkdirSync(dirname(file), { recursive: true });
	rmSync(reportFile, { force: true });
	const variables = neededVariables(process.env, { hasCards });
	storeVariables(variablesFileOf(reportFile), variables);
	const names = Object.keys(variables).join(", ");
	if (names !== "") print(`Copied these variables to ${variablesFileOf(reportFile)}: ${names}.`);
	// Make the definition file private if it contains a command for alerts, which may include a secret token.
	const mode = command.some((argument) => /^--on-(prime|warning)=/.test(argument)) ? OWNER_ONLY : 0o644;
	writeAtomicallySync(definitionFile, Buffer.from(definition, manager.encoding), { mode });
	print(`Wrote ${definitionFile}:\n\n${definition.trim()}\n\nWaiting for the service to start.`);
	manager.register();

	const report = await waitForStart(reportFile);
	const isRunning = report?.state === "running" && isAlive(report);
	if (!isRunning && report?.state !== "ended") {
		const problem = report?.error ?? `it has not reported that it started: check its log (${manager.log})`;
		throw new CommandError(
			`the service is installed but is not working: ${problem}; then rerun this command, or run gimps-node remove-service ${kind}`,
		);
	}
	const state = isRunning ? `is running as process ${report.pid}` : "started and has already exited";
	print(`The service ${state}. ${manager.describeStart()}\nLog: ${manager.log}`);
	if (folder !== undefined) print(`Data: ${folder}`);
	const temporary = [folder, workingFolder, script].find((path) => path !== undefined && isTemporary(path));
	if (temporary !== undefined) print(`It needs ${temporary}, which is in a temporary folder and may be deleted.`);
}

function printWhatIsLeftBehind({ kind, folder }: Service, earlier: Report): void {
	if (earlier.folder !== undefined && earlier.folder !== folder) {
		return print(`The new service uses ${folder}, so it will not resume the tests in ${earlier.folder}.`);
	}
	const missing = findMissingData(kind, earlier);
	if (missing !== undefined) print(`The service is starting from scratch because ${missing}.`);
}

/** Whether the path may vanish: the system empties its temporary folder, and npx replaces the packages in its cache. */
function isTemporary(path: string): boolean {
	return `${path}${sep}`.startsWith(`${tmpdir()}${sep}`) || path.split(sep).includes("_npx");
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
	describe: "Stop and remove a service installed with --service",
	builder: (yargs) =>
		yargs.positional("kind", {
			type: "string",
			describe: "node, work or dht; needed only if you have several services",
		}),
	examples: [["$0 remove-service", "remove the service, and keep its data"]],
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
	for (const file of [reportFile, variablesFileOf(reportFile)]) rmSync(file, { force: true });
	print(`Removed ${definitionFile}.${report?.folder === undefined ? "" : ` The data remains in ${report.folder}.`}`);
}

function print(text: string): void {
	process.stdout.write(`${text}\n`);
}
