// The real environment for the judge's test scenarios: wall-clock time, TCP on 127.0.0.1, and the user's node as a
// child process.
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { describeExit, OUTPUT_TAIL_CHARACTERS } from "../../cluster/node-process.ts";
import { canConnect, explainUnreachable, type ProgramSettings, startProgram } from "../classroom/program-process.ts";
import type { Connection, NodeUnderTest, TrialDependencies } from "./dependencies.ts";

const HOST = "127.0.0.1";
/** How long a node may take to exit after SIGTERM before it is killed. */
const STOP_TIMEOUT_MS = 1_000;

/**
 * Creates a trial's real environment. `command` starts the node, `folder` replaces {folder} in it, and `signal` aborts
 * the trial.
 */
export function onThisMachine(command: readonly string[], folder: string, signal: AbortSignal): TrialDependencies {
	return {
		now: () => performance.now(),
		sleep: (ms) => sleep(ms, undefined, { signal }),
		pollIntervalMs: 10,
		connect: async (port) => {
			const socket = connect({ port, host: HOST });
			await once(socket, "connect");
			return connectionOf(socket);
		},
		listen: async (port, onConnection) => {
			const server = createServer((socket) => onConnection(connectionOf(socket)));
			await once(server.listen(port, HOST), "listening");
			return () => {
				server.close();
			};
		},
		start: (port, peers) => {
			signal.throwIfAborted();
			return new ChildUnderTest(command, { port, peers, folder });
		},
		canConnect,
		explainUnreachable,
	};
}

function connectionOf(socket: Socket): Connection {
	socket.setNoDelay(true).on("error", () => {});
	return {
		read: (onBytes, onEnd) => {
			socket.on("data", onBytes).on("end", onEnd).on("close", onEnd);
		},
		write: (bytes) => {
			socket.write(bytes);
		},
		close: () => {
			socket.destroy();
		},
	};
}

class ChildUnderTest implements NodeUnderTest {
	readonly #child: ChildProcess;
	readonly #exited: Promise<void>;
	ending: string | null = null;
	isCrashed: boolean | null = null;
	stdout = "";
	stderr = "";

	constructor(command: readonly string[], settings: ProgramSettings) {
		this.#child = startProgram(command, settings);
		for (const stream of ["stdout", "stderr"] as const) {
			this.#child[stream]!.setEncoding("utf8").on("data", (text: string) => {
				this[stream] = (this[stream] + text).slice(-OUTPUT_TAIL_CHARACTERS);
			});
		}
		this.#exited = new Promise((resolve) => {
			const onExit = (ending: string): void => {
				this.ending ??= ending;
				resolve();
			};
			this.#child.once("error", (error) => onExit(`could not be started: ${error.message}`));
			this.#child.once("exit", (code, signal) => onExit(describeExit(code, signal)));
		});
	}

	async stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
		if (this.isCrashed !== null) return;

		this.isCrashed = this.ending !== null;
		if (!this.isCrashed) this.#child.kill(signal);
		await Promise.race([this.#exited, sleep(STOP_TIMEOUT_MS)]);
		this.#child.kill("SIGKILL");
		this.#child.stdout!.destroy();
		this.#child.stderr!.destroy();
		await this.#exited;
	}
}
