// What the files of all commands share: defineCommand(), which turns a table of options into a command for yargs, and
// common arguments and error texts. yargs only splits the command line into strings; options/reading.ts parses
// them.
import type { ArgumentsCamelCase, Argv, CommandModule, Options as YargsOption } from "yargs";
import { type Config, environmentName, type Options, parseOption, readConfig, UsageError } from "../options/reading.ts";
import { path } from "../options/values.ts";
import { CommandError } from "../platform/shutdown.ts";
import { shellWord } from "../common/shell-word.ts";

export interface Command {
	readonly addTo: (yargs: Argv, timerScale?: number) => Argv;
	readonly options: Options;
	readonly completions: Completions;
	/** What the command does, for the list in the help. */
	readonly summary: string;
	readonly examples: readonly Example[];
}

/** What Tab offers after each option that a `builder` adds and that takes a value. An empty list offers files. */
type Completions = Readonly<Record<string, readonly string[]>>;

/** A command line, in which $0 stands for gimps-node, and what it does. */
type Example = [line: string, meaning: string];

/** How many examples --help shows. The reference documentation lists all of them. */
const EXAMPLES_IN_HELP = 2;

interface Definition<Table extends Options, Args> extends Pick<CommandModule, "command" | "describe"> {
	/** Adds positional arguments, and options that exist only on the command line. */
	readonly builder?: (yargs: Argv) => Argv<Args>;
	readonly completions?: Completions;
	/** Example command lines, most useful first. */
	readonly examples?: readonly Example[];
	/** Runs the command. `config` holds the parsed and validated options, and `argv` the raw arguments from yargs. */
	readonly handler: (config: Config<Table>, argv: ArgumentsCamelCase<Args>) => void | Promise<void>;
}

export const NO_OPTIONS = {};

export function defineCommand<Table extends Options, Args = object>(
	options: Table,
	definition: Definition<Table, Args>,
): Command {
	const { builder = (yargs) => yargs as Argv<Args>, handler, examples = [], completions = {}, ...help } = definition;
	const [usage = ""] = [help.command].flat();
	const [name = ""] = usage.split(" ");
	const build = (yargs: Argv): Argv<Args> =>
		addOptions(builder(yargs), options)
			// Turn off line wrapping for a faster start, because yargs formats a command's help text even when it does not
			// print it.
			.middleware(() => {
				yargs.wrap(null);
			})
			.example(examples.slice(0, EXAMPLES_IN_HELP))
			.epilogue(`For details, see docs/reference/commands.md#${name}`);

	const addTo = (yargs: Argv, timerScale = 1): Argv => {
		const run = async (argv: ArgumentsCamelCase<Args>): Promise<void> =>
			handler({ ...readConfig(options, argv, process.env, {}, warn), timerScale }, argv);
		return yargs.command({ ...help, builder: build, handler: run });
	};
	return { addTo, options, completions, summary: help.describe || "", examples };
}

function warn(line: string): void {
	process.stderr.write(`${line}\n`);
}

function addOptions<T>(yargs: Argv<T>, table: Options): Argv<T> {
	for (const [name, option] of Object.entries(table)) yargs.option(name, toYargsOption(option));
	const [first] = Object.keys(table);
	return first === undefined
		? yargs
		: yargs.epilogue(`Most options can also be set in the environment, as in ${environmentName(first)}.`);
}

function toYargsOption({ help, group, fallback, isFlag, bareValue }: Options[string]): YargsOption {
	// Add a space after each comma, so that a long default list can wrap in the help.
	const common = { group, describe: fallback ? `${help} (default ${fallback.replaceAll(",", ", ")})` : help };
	if (isFlag) return { ...common, type: "boolean" };
	if (bareValue === undefined) return { ...common, type: "string", requiresArg: true };
	return { ...common, type: "string", coerce: (text: unknown) => (text === "" ? bareValue : text) };
}

/** A boolean option that exists only on the command line, for a command's builder. */
export function switchOption(describe: string) {
	return { type: "boolean", default: false, describe } as const;
}

export function withFile<T>(yargs: Argv<T>, describe: string) {
	return yargs.positional("file", { type: "string", coerce: parseFileArgument, demandOption: true, describe });
}

export function parseFileArgument(text: string): string {
	return parseOption(path, { source: "file", text });
}

/**
 * How a user might start a node of their own. The quotes are for PowerShell, which would treat {port} as a block of
 * code.
 */
export const EXAMPLE_COMMAND = 'python3 node.py "{port}" "{peers}"';
/**
 * Tells the user where to put their node's command. It mentions quotes because PowerShell drops a bare -- when it calls
 * npm's wrapper script.
 */
export const NODE_COMMAND_HINT = `put the command that starts your node after --, as in judge -- ${EXAMPLE_COMMAND} (in PowerShell put "--" in quotes)`;

/** Returns the arguments after --, which are the command line of the user's own node. */
export function nodeCommand(argv: Readonly<Record<string, unknown>>): readonly string[] {
	const command = Array.isArray(argv["--"]) ? argv["--"].map(String) : [];
	// PowerShell turns an unquoted {port} into -encodedCommand.
	if (command.includes("-encodedCommand")) {
		throw new UsageError(`PowerShell replaced the braces: put them in quotes, as in -- ${EXAMPLE_COMMAND}`);
	}
	return command;
}

/**
 * Returns an option as the user has to type it: "--http 8081", or "npm start -- --http 8081" if the program was started
 * by `npm start`. The npm form repeats the user's other options, which may be the remedy for an earlier error.
 */
export function asTyped(option: string): string {
	if (!isNpmScript("assignment") && !isNpmStart()) return option;
	const [name] = option.split(" ");
	const typed: string[] = JSON.parse(process.env["GIMPS_START_ARGUMENTS"] ?? "[]");
	const others = typed.filter((word, index) => word.split("=")[0] !== name && typed[index - 1] !== name);
	return [isNpmStart() ? "npm start --" : "npm run assignment --", option, ...others.map(shellWord)].join(" ");
}

export function isNpmStart(): boolean {
	return isNpmScript("start");
}

function isNpmScript(name: string): boolean {
	return process.env["npm_lifecycle_event"] === name && process.env["npm_package_name"] === "gimps-node";
}

/**
 * Returns a handler for catch() that turns the error of a busy or forbidden port into a message with this remedy, and
 * rethrows other errors.
 */
export function explainBusyPort(remedy: string): (error: NodeJS.ErrnoException & { readonly port?: number }) => never {
	return (error) => {
		if (error.code === "EADDRINUSE") throw new CommandError(`port ${error.port} is in use: ${remedy}`);
		// Ports below 1024 need root on Linux, and Windows reserves some for Hyper-V.
		const isForbidden = error.code === "EACCES" && error.syscall === "listen";
		throw isForbidden ? new CommandError(`the system does not allow port ${error.port}: ${remedy}`) : error;
	};
}

/** The remedy if the port of one of a cluster's nodes is in use. */
export function suggestBasePort(busyPort: number): string {
	const port = busyPort < 60_000 ? Math.max(busyPort + 1_000, 2_001) : busyPort - 1_000;
	return `choose another first port with ${asTyped(`--base-port ${port}`)}`;
}
