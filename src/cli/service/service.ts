// The option --service of the commands run, join, work and dht. With it, a command installs itself with its other
// options (install.ts). When the system then starts it, it runs as the service (start.ts).
import { resolve } from "node:path";
import type { Argv } from "yargs";
import { environmentName, gatherOptions, readSecrets, UsageError } from "../../options/reading.ts";
import { switchOption } from "../command.ts";
import type { Run, Service } from "./types.ts";

/** A hidden option that tells a command that it is running as a service. Its value is the report file's path. */
const REPORT_OPTION = "service-report";

type CommandLine = Readonly<Record<string, unknown>>;

export function withServiceOption<T>(yargs: Argv<T>) {
	return yargs
		.option("service", switchOption("install this command as a service, which starts at boot or login"))
		.option(REPORT_OPTION, { type: "string", hidden: true });
}

/**
 * Runs the command, or installs it with --service. Validate the options first, so that invalid ones never replace a
 * working service.
 */
export async function runOrInstall(given: Service, argv: CommandLine, run: Run): Promise<void> {
	const reportFile = argv[REPORT_OPTION];
	if (argv["service"] !== true && typeof reportFile !== "string") return run(() => {});

	const files = [argv["config"], argv["network-key"], argv["http-password-file"]].flatMap((file) =>
		typeof file === "string" ? resolve(file) : [],
	);
	const service = { ...given, files, ...(given.folder !== undefined && { folder: resolve(given.folder) }) };
	if (typeof reportFile === "string") {
		const { runAsService } = await import("./start.ts");
		return runAsService(service, reportFile, run);
	}

	const [secret] = Object.keys(readSecrets(service.options, argv, process.env));
	if (secret !== undefined) {
		const { variable } = service.options[secret]!.secret!;
		throw new UsageError(`a service does not store ${variable}: put it in a file, and pass --${secret} FILE`);
	}

	const { installService } = await import("./install.ts");
	const args = [...service.command, ...givenOptions(service, argv)];
	return installService(service, (file) => [...args, `--${REPORT_OPTION}=${file}`]);
}

/**
 * The options to put into the service definition. A service does not inherit the environment, so options from there
 * become arguments. Options from --config do not, so that edits to that file take effect at the next start.
 */
function givenOptions({ options, omitted = [] }: Service, argv: CommandLine): string[] {
	return [...gatherOptions(options, argv, process.env)]
		.filter(([name, { source }]) => source === `--${name}` || source === environmentName(name))
		.filter(([name]) => !omitted.includes(name))
		.flatMap(([name, { text }]) => {
			const repeated = argv[name];
			return (Array.isArray(repeated) ? repeated : [text]).map((value) => `--${name}=${value}`);
		});
}
