// The fallback of gimps-node.js if the program is not built or this Node is too old. In the first
// case it prints an error. In the second it finds or fetches a newer Node, and runs the program
// with it in a child process. Both processes exit together.
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { fetchNode, findNode, passSignals, ROOT, SetupError } from "./runtime.js";

const cli = `${ROOT}dist/cli/main.js`;
try {
	if (!existsSync(cli)) fail("gimps-node is not built yet: run `npm run build` in its folder");
	else runInChild(findNode() ?? fetchNode((line) => process.stderr.write(`gimps-node: ${line}\n`)));
} catch (error) {
	if (!(error instanceof SetupError)) throw error;
	fail(`gimps-node: ${error.message}`);
}

/**
 * Forwards termination signals to the child, and exits the way it does. If this process is killed,
 * the child sees its IPC channel close and exits.
 */
function runInChild(executable) {
	const child = spawn(executable, [cli, ...process.argv.slice(2)], { stdio: ["inherit", "inherit", "inherit", "ipc"] });
	passSignals(child);
	child.on("exit", (code, signal) => {
		if (signal !== null) {
			process.removeAllListeners(signal);
			process.kill(process.pid, signal);
		}
		process.exitCode = code ?? 1;
	});
}

function fail(line) {
	process.stderr.write(`${line}\n`);
	process.exitCode = 1;
}
