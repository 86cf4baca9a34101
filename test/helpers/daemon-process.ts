// Runs gimps-node as a real process for tests, with access to its output, its HTTP API and signals.
// By default the process never outlives the test, even if the test is killed.
import { spawn, type ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { finished } from "node:stream/promises";
import { fileURLToPath } from "node:url";
import pino from "pino";
import type { NodeState } from "../../src/status/node-state.ts";
import { TIMEOUT_MS, until } from "./until.ts";

export const ROOT = fileURLToPath(new URL("../../", import.meta.url));
/** The built program, which test/setup/build.ts updates first. */
export const CLI = `${ROOT}dist/cli/main.js`;

/** The variables for a quick start: the cache that test/setup/compile-cache.ts fills, and no check for a stale build. */
export const QUICK_START = {
	NODE_COMPILE_CACHE: `${ROOT}node_modules/.cache/node`,
	NODE_COMPILE_CACHE_READONLY: "1",
	GIMPS_TEST_BUILT_CLONE: ROOT,
};

/**
 * Options for short intervals. The timeout for silent peers stays long, because a busy machine may
 * suspend a process for some seconds.
 */
export const QUICK = ["--generate-every", "0.3", "--ping-every", "0.2", "--evict-every", "0.4"] as const;

/**
 * Options for a search that never ends. At the default priority it would starve while other tests
 * run; unthrottled, it would slow them down.
 */
export const STEADY_SEARCH = ["--nice", "0", "--throttle", "25"] as const;

/** The arguments for a cluster of two nodes that do not search. */
export function idleClusterArgs(basePort: number, folder: string): string[] {
	return [...`cluster --nodes 2 --base-port ${basePort} --http 0 --workers 0`.split(" "), "--data-dir", folder];
}

/** A line of the log, as parseLogLine() returns it. */
export interface LogLine {
	readonly level: "trace" | "debug" | "info" | "warn" | "error" | "fatal";
	/** In Unix milliseconds. */
	readonly time: number;
	readonly node: number;
	readonly msg: string;
	readonly [field: string]: unknown;
}

/**
 * Parses a line in either JSON format, so that a check of its level or time works with both. Throws if it has no level
 * of pino's, because a search for errors would then find nothing.
 */
export function parseLogLine(text: string): LogLine {
	const line = JSON.parse(text);
	const level = pino.levels.labels[line.level] ?? line.level;
	if (!(level in pino.levels.values)) throw new Error(`this line has no level: ${text}`);
	return { ...line, level, time: new Date(line.time).getTime() };
}

export interface Ended {
	readonly code: number | null;
	readonly signal: NodeJS.Signals | null;
}

export interface ProcessOptions {
	/**
	 * Further environment variables. Those that are options of a node are removed from the test's own
	 * environment.
	 */
	readonly env?: Readonly<Record<string, string | undefined>>;
	/**
	 * Whether the process is tied to the test by an IPC channel, and so ends with it. Otherwise it
	 * runs in its own session, like a command in a terminal.
	 */
	readonly tied?: boolean;
	/** Its working directory. */
	readonly cwd?: string;
	/** Whether the test writes to its stdin. */
	readonly hasStdin?: boolean;
	/** Another program, with its first arguments, instead of gimps-node. */
	readonly program?: readonly [string, ...string[]];
}

export class DaemonProcess {
	readonly child: ChildProcess;
	readonly ended: Promise<Ended>;
	/** The output so far. */
	stdout = "";
	stderr = "";
	/** Tests poll the log often, so each line is parsed only once. */
	#parsed = { length: 0, log: [] as LogLine[] };
	/** Set once the process has ended and all its output has been read. */
	#ending: Ended | undefined;

	constructor(
		args: readonly string[],
		{ env = {}, cwd, tied = true, hasStdin = false, program = seededProgram() }: ProcessOptions = {},
	) {
		const [file, ...first] = program;
		this.child = spawn(file, [...first, ...args], {
			stdio: [hasStdin ? "pipe" : "ignore", "pipe", "pipe", ...(tied ? ["ipc" as const] : [])],
			env: { ...plainEnvironment(), ...env },
			cwd,
			detached: !tied,
		});
		this.child.stdout!.setEncoding("utf8").on("data", (text: string) => (this.stdout += text));
		this.child.stderr!.setEncoding("utf8").on("data", (text: string) => (this.stderr += text));

		// `ended` also waits until the whole output has been read. The event "close" cannot be used: it
		// does not fire after disconnect().
		const read = [this.child.stdout!, this.child.stderr!].map((stream) => finished(stream).catch(() => undefined));
		const exit = new Promise<Ended>((resolve, reject) => {
			this.child.once("error", reject).once("exit", (code, signal) => resolve({ code, signal }));
		});
		this.ended = Promise.all([exit, ...read]).then(([ended]) => (this.#ending = ended));
	}

	get pid(): number {
		return this.child.pid!;
	}

	get hasEnded(): boolean {
		return this.child.exitCode !== null || this.child.signalCode !== null;
	}

	/** The complete lines of its log. Throws if one is not JSON. */
	get log(): LogLine[] {
		const text = this.stdout.slice(this.#parsed.length);
		const lines = text.split("\n");
		const length = this.stdout.length - lines.pop()!.length;
		this.#parsed = { length, log: this.#parsed.log.concat(lines.map(parseLogLine)) };
		return [...this.#parsed.log];
	}

	/** Waits for the first log line with this text and these fields. Rejects with its stderr if it ends without one. */
	logged(msg: string, fields: Readonly<Record<string, unknown>> = {}): Promise<LogLine> {
		const matches = (line: LogLine): boolean =>
			line.msg === msg && Object.entries(fields).every(([name, value]) => line[name] === value);
		const whyAborted = (): string | undefined => {
			// Output can arrive between the check and this call.
			if (this.#ending === undefined || this.log.some(matches)) return undefined;
			return `it ended with ${this.#ending.code ?? this.#ending.signal}; stderr: ${this.stderr}`;
		};
		const what = `the log contains "${msg}" ${JSON.stringify(fields)}`;
		return until(what, () => this.log.find(matches), TIMEOUT_MS, whyAborted);
	}

	/** Waits for this text on stderr. Rejects with its stderr if it ends without it. */
	async printed(text: string): Promise<this> {
		await until(`stderr contains "${text}"`, () => {
			if (this.stderr.includes(text) || this.child.stderr!.readableEnded) return true;
			throw new Error(`stderr: ${this.stderr}`);
		});
		if (!this.stderr.includes(text)) throw new Error(`it ended without printing "${text}": ${this.stderr}`);
		return this;
	}

	/** Resolves when the node listens. Rejects with its stderr if it has ended. */
	async listening(): Promise<this> {
		await Promise.race([
			this.logged("listening"),
			this.ended.then(({ code }) => {
				throw new Error(`the node ended with ${code}: ${this.stderr}`);
			}),
		]);
		return this;
	}

	/** The URL of its HTTP server. */
	get url(): string {
		const url = this.log.find((line) => line.msg === "listening")?.["http"];
		if (typeof url !== "string") throw new Error("the node has no HTTP server");
		return url;
	}

	/** Sends a request to its HTTP server, with the password that it has stored, if any. */
	fetch(path: string, { method = "GET", headers = {} } = {}): Promise<Response> {
		const file = this.log.find(({ msg }) => msg === "password stored")?.["file"];
		const login = typeof file === "string" && {
			authorization: `Basic ${btoa(`me:${readFileSync(file, "utf8").trim()}`)}`,
		};
		// The node could close an idle connection just as it is reused, above all if its clock jumps.
		const all = { connection: "close", ...login, ...headers };
		return fetch(this.url + path, { method, headers: all, signal: AbortSignal.timeout(30_000) });
	}

	async state(): Promise<NodeState> {
		return (await (await this.fetch("/state")).json()) as NodeState;
	}

	async peers(): Promise<number[]> {
		return Object.keys((await this.state()).peers)
			.map(Number)
			.sort((a, b) => a - b);
	}

	post(method: "sleep" | "wake_up" | "reset", headers: Readonly<Record<string, string>> = {}): Promise<Response> {
		return this.fetch(`/${method}`, { method: "POST", headers });
	}

	/** Sends the signal and waits for the end. On Windows, where any signal kills, it closes the channel. */
	async end(signal: NodeJS.Signals): Promise<Ended> {
		if (process.platform === "win32" && signal !== "SIGKILL" && this.child.connected) this.child.disconnect();
		else this.child.kill(signal);
		return this.ended;
	}
}

/** gimps-node, with random choices that follow from the test's seed. */
export function seededProgram(): [string, ...string[]] {
	const preload = new URL(`seed-random.js?${Math.floor(Math.random() * 2 ** 31)}`, import.meta.url);
	return [process.execPath, `--import=${preload.href}`, CLI];
}

/**
 * Removes variables of the test runner and the shell that would affect the node. At the
 * default priority, which is the lowest, a computation would stand still while other tests run.
 */
function plainEnvironment(): NodeJS.ProcessEnv {
	const kept = Object.entries(process.env).filter(([name]) => !/^(_$|GIMPS_NODE_|NODE_|VITEST|npm_)/.test(name));
	return { ...Object.fromEntries(kept), ...QUICK_START, GIMPS_NODE_NICE: "0" };
}
