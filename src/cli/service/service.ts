// The option --service of the commands run, join, work and dht. With it, a command installs itself
// with its other options (install.ts). When the system then starts it, it reports its state
// (report.ts).
import { resolve } from "node:path";
import type { Argv } from "yargs";
import { environmentName, gatherOptions, type Options } from "../../config/reading.ts";
import { LOWEST_PRIORITY } from "../../platform/priority.ts";
import { switchOption } from "../command.ts";
import { installService, managerOf, REPORT_OPTION } from "./install.ts";
import type { ServiceKind } from "./manager.ts";
import { obeyStopRequests, readReport, type Report, writeReport } from "./report.ts";

export interface Service {
	readonly kind: ServiceKind;
	/** The command's name and its positional arguments. */
	readonly command: readonly string[];
	readonly options: Options;
	/** Where it keeps its data. */
	readonly folder?: string;
	/** The priority of its compute processes, if it has any. */
	readonly nice?: number;
}

/** A command calls this once it has all that it needs to run, and when its node has left. */
export type OnState = (state: "running" | "left") => void;

type CommandLine = Readonly<Record<string, unknown>>;

export function withServiceOption<T>(yargs: Argv<T>) {
	return yargs
		.option("service", switchOption("install this command as a service, which starts at boot or login"))
		.option(REPORT_OPTION, { type: "string", hidden: true });
}

/** Check the options first, so that wrong ones never replace a service that works. */
export async function runOrInstall(
	service: Service,
	argv: CommandLine,
	run: (onState: OnState) => Promise<void>,
): Promise<void> {
	const { kind, command, options } = service;
	const folder = service.folder === undefined ? undefined : resolve(service.folder);
	if (argv["service"] === true) return installService(kind, [...command, ...givenOptions(options, argv)], folder);
	const reportFile = argv[REPORT_OPTION];
	if (typeof reportFile !== "string") return run(() => {});

	if (readReport(reportFile)?.state === "left") {
		process.stderr.write("this node has left the search: to take part again, repeat its command with --service\n");
		return;
	}
	let lastState: Report["state"];
	const report = (state: Report["state"], error?: string): void => {
		lastState = state;
		writeReport(reportFile, { pid: process.pid, state, error, folder });
	};
	report("starting");
	process.on("exit", (code) => {
		if (code === 0 && lastState === "running") report("ended");
	});
	if (process.platform === "win32") obeyStopRequests(reportFile);
	try {
		await run((state) => {
			if (state === "running" && service.nice === LOWEST_PRIORITY) lowerPriority(kind);
			report(state);
		});
	} catch (error) {
		report("failed", (error as Error).message);
		throw error;
	}
}

/**
 * A service does not inherit the environment, so options from there become arguments. Those from
 * --config do not, so that a change to that file takes effect at the next start.
 */
function givenOptions(options: Options, argv: CommandLine): string[] {
	return [...gatherOptions(options, argv, process.env)]
		.filter(([name, { source }]) => source === `--${name}` || source === environmentName(name))
		.flatMap(([name, { text }]) => {
			const repeated = argv[name];
			return (Array.isArray(repeated) ? repeated : [text]).map((value) => `--${name}=${value}`);
		});
}

function lowerPriority(kind: ServiceKind): void {
	try {
		managerOf(kind).lowerPriority?.();
	} catch (error) {
		process.stderr.write(`the service may slow other programs down, because ${(error as Error).message}\n`);
	}
}
