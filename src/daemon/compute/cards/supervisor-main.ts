// The supervisor process sits between the node and an external program, and ensures that the program does not outlive
// the node. Its standard input closes when the node wants the program to stop, or dies. The supervisor then sends
// SIGINT, on which all the programs save, and later SIGKILL. The signals go to its whole process group, so that they
// also reach a program behind a wrapper script. Until the program has ended, the supervisor holds the lock of the
// working directory.
import { spawn } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { attempt } from "../../../common/attempt.ts";
import { trySetPriority } from "../../../platform/priority.ts";
import { lockWhenFree } from "./supervisor.ts";

/**
 * The program's output is discarded while the node has this many bytes left unread, for example because it is
 * suspended.
 */
const MAX_UNREAD_BYTES = 1_048_576;

const [nice, graceMs, stopFile = "", path = "", ...args] = process.argv.slice(2);
// Lock the test's folder. If another host takes the lock over, exit() kills the external program immediately, so that
// it cannot write a save file there.
const lock = await lockWhenFree(process.cwd(), exit);
trySetPriority(Number(nice));
if (stopFile !== "") rmSync(stopFile, { force: true });
// argv0 omits the path, because mprime would otherwise change to that folder and use its owner's settings.
const child = spawn(path, args, { argv0: basename(path), stdio: ["ignore", "pipe", "pipe"], windowsHide: true });
let isStopping = false;

function signalAll(signal: NodeJS.Signals): void {
	if (process.platform === "win32") child.kill();
	else process.kill(-process.pid, signal);
}

function stop(): void {
	if (isStopping) return;
	isStopping = true;
	if (stopFile !== "") attempt(() => writeFileSync(stopFile, ""), undefined);
	// On Windows every signal kills at once.
	if (stopFile === "" || process.platform !== "win32") signalAll("SIGINT");
	setTimeout(exit, Number(graceMs));
}

function relay(data: Buffer): void {
	if (process.stdout.writableLength < MAX_UNREAD_BYTES) process.stdout.write(data);
}

function exit(): void {
	lock.release();
	signalAll("SIGKILL");
	process.exit();
}

// Relay the program's output and ignore write errors. Writing directly to a dead node's pipe would kill the program
// before it has saved.
process.stdout.on("error", () => {});
for (const stream of [child.stdout, child.stderr]) stream.on("data", relay);
child.on("error", (error) => process.stdout.write(`${error.message}\n`));
child.on("close", (_code, signal) => {
	process.stdout.write(signal === null || isStopping ? "" : `\n(ended by ${signal})\n`, exit);
});
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, stop);
process.stdin.on("close", stop).resume();
