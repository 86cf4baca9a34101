// Prepares a clone, and then runs a command in it:
//   node src/build/setup.js [--cluster-first | --only=FOLDER,...] [NAME=VALUE...] [COMMAND ARGS...]
// It fetches a Node that is new enough, and runs build.ts with it, which explains the two options.
// Must work on Node 20.19, without any packages.
import { spawn } from "node:child_process";
import { readFileSync, realpathSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { currentNode, passSignal, passSignals, ROOT, SetupError } from "../../bin/runtime.js";

const PARENT_CHECK_INTERVAL_MS = 500;

process.chdir(ROOT);
if (isInstallInClone()) process.exit();

const parent = process.ppid;
const argv = process.argv.slice(2);
const buildOptions = argv[0]?.startsWith("--") ? argv.splice(0, 1) : [];
let node;
try {
	node = currentNode(report);
} catch (error) {
	if (!(error instanceof SetupError)) throw error;
	die(error.message);
}
process.env.PATH = [dirname(node), join(ROOT, "node_modules", ".bin"), process.env.PATH].join(delimiter);
if (await build()) runCommand(applyEnvDefaults(argv));
else process.exitCode = 1;

/**
 * Whether `npm install` runs this in a clone, as the `prepare` script. The build can then wait for
 * the first command that needs it. If npm installs the program from a git URL, it runs `prepare` as
 * well, but was started in another folder; that package must be built now.
 */
function isInstallInClone() {
	const { npm_lifecycle_event: event, INIT_CWD: startedIn } = process.env;
	return event === "prepare" && startedIn !== undefined && realpathSync(startedIn) === realpathSync(ROOT);
}

/** Resolves with whether the command can start. The build ends with this process, at the latest. */
function build() {
	const builder = spawn(node, ["src/build/build.ts", ...buildOptions], { stdio: ["ignore", 2, 2, "ipc"] });
	return new Promise((resolve) => {
		builder.on("message", () => resolve(true));
		builder.on("exit", (code) => resolve(code === 0));
	});
}

/**
 * Sets each leading NAME=VALUE in the environment, unless the variable is already set. Returns the
 * remaining words, which are the command.
 */
function applyEnvDefaults([first = "", ...words]) {
	const [, name, value] = /^([A-Z_]+)=(.*)$/.exec(first) ?? [];
	if (name === undefined) return first === "" ? [] : [first, ...words];
	process.env[name] ??= value;
	return applyEnvDefaults(words);
}

/** Runs a command. Signals are forwarded to it, and this process exits with its exit code. */
function runCommand([command, ...args]) {
	if (command === undefined) return;
	const script = command === "node" ? [] : [command === "gimps-node" ? "bin/gimps-node.js" : scriptOf(command)];
	// Vitest would write colour codes to files and pipes, too. The programs under test ignore an empty value.
	if (command === "vitest" && !process.stdout.isTTY) process.env.NO_COLOR ??= "";
	// On Windows, passSignal() asks the child to exit by closing this channel.
	const channel = process.platform === "win32" ? ["ipc"] : [];
	const child = spawn(node, [...script, ...args], { stdio: ["inherit", "inherit", "inherit", ...channel] });
	passSignals(child);
	// If npm receives a signal, only the shell between npm and this process ends. This process then
	// has another parent, and asks the command to end.
	const isOrphan = () => process.env.npm_lifecycle_event !== undefined && process.ppid !== parent;
	setInterval(() => isOrphan() && passSignal(child, "SIGHUP"), PARENT_CHECK_INTERVAL_MS).unref();
	child.on("error", (error) => die(`cannot run ${command}: ${error.message}`));
	child.on("exit", (code) => process.exit(code ?? 1));
}

/**
 * Returns the script of a command that an installed package provides, such as tsc of the package
 * typescript.
 */
function scriptOf(command) {
	const { packages } = JSON.parse(readFileSync("node_modules/.package-lock.json", "utf8"));
	const found = Object.entries(packages).find(([, { bin }]) => bin?.[command] !== undefined);
	if (found === undefined) {
		die(`there is no command ${command} here: give node, gimps-node, or one of the installed packages`);
	}
	const [folder, { bin }] = found;
	return join(folder, bin[command]);
}

function report(line) {
	process.stderr.write(`gimps-node set-up: ${line}\n`);
}

function die(line) {
	report(line);
	process.exit(1);
}
