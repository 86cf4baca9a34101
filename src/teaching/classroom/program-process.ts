// Starts a user's node, which may be written in any language, as a child process. Used by the cluster, the class and
// the judge. The program may be a shell script or a build tool that starts further processes, so signals go to its
// whole process group.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { connect, Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { signalGroup } from "../../platform/process-group.ts";
import { startProblem } from "./start-problem.ts";
import { PASSWORD_VARIABLE } from "../../options/password.ts";

const POLL_INTERVAL_MS = 50;
const IS_WINDOWS = process.platform === "win32";
/**
 * A path that is spawned in place of an invalid command, so that the failure always arrives as an "error" event. For
 * some invalid commands spawn() would throw instead.
 */
const NOT_A_PROGRAM = "/";

/**
 * The values of the placeholders in a program's command: the port to listen on, the ports to connect to, and a folder
 * for its data.
 */
export interface ProgramSettings {
	readonly port: number;
	readonly peers: readonly number[];
	readonly folder: string;
}

/**
 * Runs the command with {port}, {peers} and {folder} replaced, and with PORT and PEERS in the environment. The returned
 * child's kill() signals the whole process group. Except on Windows, the group is also killed when the program exits or
 * this process dies. If the program cannot be started, the child emits an "error" whose message gives the cause and the
 * remedy.
 */
export function startProgram(command: readonly string[], { port, peers, folder }: ProgramSettings) {
	const values = { port: String(port), peers: peers.join(","), folder };
	const [file, ...args] = command.map((word) =>
		word.replaceAll(/\{(port|peers|folder)\}/g, (_, name: keyof typeof values) => values[name]),
	);
	const problem = startProblem(file!);
	const child = spawn(problem === undefined ? file! : NOT_A_PROGRAM, args, {
		stdio: ["ignore", "pipe", "pipe"],
		// Makes the program the leader of a new process group.
		detached: !IS_WINDOWS,
		// PYTHONUNBUFFERED stops Python from buffering its output, which would be lost when the program is killed.
		env: {
			...process.env,
			[PASSWORD_VARIABLE]: undefined,
			PYTHONUNBUFFERED: "1",
			PORT: values.port,
			PEERS: values.peers,
		},
	});
	child.once("error", (error) => {
		error.message = problem ?? `${error.message}: check that ${file} is installed and built for this system`;
	});

	child.kill = (signal) => signalGroup(child, signal as NodeJS.Signals);
	child.once("exit", () => child.kill("SIGKILL"));
	if (child.pid !== undefined && !IS_WINDOWS) startWatchdog(child);
	return child;
}

/**
 * Starts a shell that blocks on a pipe from this process. If this process dies, even by SIGKILL, the pipe closes and
 * the shell kills the child's group.
 */
function startWatchdog(child: ChildProcess): void {
	const shell = spawn("sh", ["-c", `read -r _; kill -9 -${child.pid}`], {
		stdio: ["pipe", "ignore", "ignore"],
		detached: true,
	});
	shell.on("error", () => {}).unref();
	if (shell.stdin instanceof Socket) shell.stdin.unref();
	child.once("exit", () => shell.kill("SIGKILL"));
}

/** Resolves with true once the program accepts connections on the port, or with false if it exits before that. */
export async function waitUntilListening(child: ChildProcess, port: number): Promise<boolean> {
	while (child.pid !== undefined && child.exitCode === null && child.signalCode === null) {
		if (await canConnect(port)) return true;
		await sleep(POLL_INTERVAL_MS);
	}
	return false;
}

/**
 * Returns a hint for the user whose node cannot be reached on this port. `when` goes into the sentence, for example
 * "yet" or "after 20 s".
 */
export async function explainUnreachable(port: number, when: string): Promise<string> {
	if (await canConnect(port, "::1")) return `the node listens on port ${port} of ::1 only: make it listen on 127.0.0.1`;
	return `nothing is listening on port ${port} ${when}; your node must use the port passed as {port} or in the PORT environment variable`;
}

export async function canConnect(port: number, host = "127.0.0.1"): Promise<boolean> {
	const socket = connect({ port, host }).on("error", () => {});
	const connected: unknown = await once(socket, "connect").catch(() => null);
	socket.end();
	return connected !== null;
}
