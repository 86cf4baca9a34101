// Prepares a clone, and then runs a command in it:
//   node bin/setup.js [NAME=VALUE...] [COMMAND ARGS...]
// It fetches a Node that is new enough, installs the packages of the lock file, and builds the
// program. Steps that are up to date are skipped.
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import {
	existsSync,
	mkdirSync,
	readdirSync,
	readFileSync,
	realpathSync,
	rmSync,
	statSync,
	writeFileSync,
} from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { currentNode, npm, passSignal, passSignals, ROOT, run, SetupError } from "./runtime.js";

const PARENT_CHECK_INTERVAL_MS = 500;

process.chdir(ROOT);
if (isInstallInClone()) process.exit();

let node;
try {
	node = currentNode(report);
	process.env.PATH = [dirname(node), join(ROOT, "node_modules", ".bin"), process.env.PATH].join(delimiter);
	installPackages();
	build("program", ["src", "bin/bundle.js", "package-lock.json"], [node, "bin/bundle.js"]);
	// The kernels take a minute to build, so only the one package that they need is among their
	// inputs.
	const kernelInputs = ["src/engine/kernel", "src/engine/native", "node_modules/assemblyscript/package.json"];
	build("kernels", kernelInputs, [node, "src/engine/kernel/generator/build.ts"]);
	// The package is optional, and the build must notice when it is installed later.
	const pyodide = ["node_modules/pyodide/package.json"].filter((file) => existsSync(file));
	build(
		"python",
		["src/python/gimps_node", "src/python/NOTICE", "bin/pack-python.js", ...pyodide],
		[node, "bin/pack-python.js"],
	);
	build("types", ["src"], [node, "node_modules/typescript/bin/tsc", "-p", "src/library"]);
	const vite = (...config) => [
		node,
		"node_modules/vite/bin/vite.js",
		"build",
		"src/web",
		"--logLevel",
		"warn",
		...config,
	];
	build("page", ["src", "package-lock.json"], vite());
	// The standalone page needs no server: it contains the protocol, and simulates its nodes.
	build("standalone", ["src", "package-lock.json"], vite("--mode", "standalone"));
} catch (error) {
	if (!(error instanceof SetupError)) throw error;
	die(error.message);
}
runCommand(applyEnvDefaults(process.argv.slice(2)));

/**
 * Whether `npm install` runs this in a clone, as the `prepare` script. The build can then wait for
 * the first command that needs it. If npm installs the program from a git URL, it runs `prepare` as
 * well, but was started in another folder; that package must be built now.
 */
function isInstallInClone() {
	const { npm_lifecycle_event: event, INIT_CWD: startedIn } = process.env;
	return event === "prepare" && startedIn !== undefined && realpathSync(startedIn) === realpathSync(ROOT);
}

/**
 * Installs the packages if some are missing, or if the lock file is newer than the record that npm
 * writes after each installation. Packages for the build are missing if NODE_ENV was "production".
 */
function installPackages() {
	const installed = "node_modules/.package-lock.json";
	const { dependencies, devDependencies } = JSON.parse(readFileSync("package.json", "utf8"));
	const isComplete = Object.keys({ ...dependencies, ...devDependencies }).every((name) =>
		existsSync(join("node_modules", name)),
	);
	if (isComplete && existsSync(installed) && statSync(installed).mtimeMs >= statSync("package-lock.json").mtimeMs)
		return;
	report("installing the packages of the lock file");
	npm(node, ["ci", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund"]);
}

/** Runs a step of the build if the contents of its inputs have changed since it last succeeded. */
function build(step, inputs, command) {
	const stamp = `dist/.built-${step}`;
	const hash = digest(inputs);
	if (existsSync(stamp) && readFileSync(stamp, "utf8") === hash) return;
	report(`building ${step}`);
	mkdirSync("dist", { recursive: true });
	rmSync(stamp, { force: true });
	run(command[0], command.slice(1));
	writeFileSync(stamp, hash);
}

/** Returns the SHA-256 hash of the names and contents of all input files. */
function digest(inputs) {
	const hash = createHash("sha256");
	for (const file of inputs.flatMap(filesBelow)) hash.update(file).update("\0").update(readFileSync(file)).update("\0");
	return hash.digest("hex");
}

function filesBelow(path) {
	if (!statSync(path).isDirectory()) return [path];
	return readdirSync(path, { recursive: true, withFileTypes: true })
		.filter((entry) => entry.isFile())
		.map((entry) => join(entry.parentPath, entry.name))
		.sort();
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
	// On Windows, passSignal() asks the child to exit by closing this channel.
	const channel = process.platform === "win32" ? ["ipc"] : [];
	const child = spawn(node, [...script, ...args], { stdio: ["inherit", "inherit", "inherit", ...channel] });
	passSignals(child);
	// If npm receives a signal, only the shell between npm and this process ends. This process then
	// has another parent, and asks the command to end.
	const parent = process.ppid;
	const isOrphan = () => process.env.npm_lifecycle_event !== undefined && process.ppid !== parent;
	setInterval(() => isOrphan() && passSignal(child, "SIGHUP"), PARENT_CHECK_INTERVAL_MS).unref();
	child.on("error", (error) => die(`cannot run ${command}: ${error.message}`));
	child.on("exit", (code) => {
		process.exitCode = code ?? 1;
	});
}

/**
 * Returns the script of a command that an installed package provides, such as tsc of the package
 * typescript.
 */
function scriptOf(command) {
	const { packages } = JSON.parse(readFileSync("node_modules/.package-lock.json", "utf8"));
	const found = Object.entries(packages).find(([, { bin }]) => bin?.[command] !== undefined);
	if (found === undefined)
		die(`there is no command ${command} here: give node, gimps-node, or one of the installed packages`);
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
