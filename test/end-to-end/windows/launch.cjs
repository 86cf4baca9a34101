// Runs on Windows: launch.cjs FILE ARGS...: runs Node with its output in FILE.out and FILE.err,
// because Node cannot use the pipes that Wine inherits from Linux.
const { openSync } = require("node:fs");
const { spawn } = require("node:child_process");

const [file, ...args] = process.argv.slice(2);
const child = spawn(process.execPath, args, {
	stdio: ["ignore", openSync(`${file}.out`, "w"), openSync(`${file}.err`, "w")],
});
child.on("exit", (code) => process.exit(code ?? 1));
