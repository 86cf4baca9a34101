// Runs AutoPrimeNet (https://github.com/tdulcet/AutoPrimeNet) as a child process of
// `gimps-node work`. It is a Python client of GIMPS's server: it writes new assignments to
// worktodo.txt, and uploads results, proofs and progress. It is started through
// bin/start-autoprimenet.py, which adapts it to this program.
//
// AutoPrimeNet asks for work whenever it starts. So to get work for an idle worker, requestWork()
// makes the child exit, and the loop in start() runs a new one. To spare the server, the child
// ignores such requests until it has run for a minimum time, which doubles, up to an hour, while no
// work arrives.
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { attempt } from "../common/attempt.ts";
import { EngineError } from "../engine/engine.ts";
import { readOutputLines } from "../platform/output-lines.ts";
import { VERSION } from "../platform/version.ts";
import { removeAutoPrimeNetLocks } from "./file-lock.ts";

const WRAPPER = fileURLToPath(new URL("../../bin/start-autoprimenet.py", import.meta.url));
/** The wrapper has registered this machine, but has not requested work yet. */
const EXIT_ONLY_REGISTERED = 3;
const EXIT_WRONG_USAGE = 2;
const UPLOAD_ONLY = "--upload-proofs";

const MIN_BACKOFF_SECONDS = 30;
const MAX_BACKOFF_SECONDS = 3_600;
/** The waits between the attempts of exchange(). */
const RETRY_DELAYS_SECONDS = [10, 30, 60];

/**
 * Errors after which the same request may succeed later. The server's answers 40 (no work) and 43
 * to 48 (it refuses an assignment or a result) are final.
 */
const RETRYABLE_ERROR = /PrimeNet error (?!4[03-8]:)|(Error|Timeout): /;

/** On Windows "python" may only open the Microsoft Store, while "py" is installed. */
const SYSTEM_PYTHONS = process.platform === "win32" ? (["python", "py"] as const) : (["python3"] as const);

interface AutoPrimeNetOptions {
	/** The folder with worktodo.txt. */
	readonly folder: string;
	/** Where a Python virtual environment is created, if one is needed. */
	readonly dataDir: string;
	/** The path of autoprimenet.py; if null, the usual folders are searched. */
	readonly file: string | null;
	/** Command-line options for AutoPrimeNet. Those without a value are left out. */
	readonly flags: Readonly<Record<string, string | null | undefined>>;
	readonly log: (line: string) => void;
}

export class AutoPrimeNet {
	readonly #options: AutoPrimeNetOptions;
	readonly #file: string;
	readonly #python: string;
	#child: ChildProcess | undefined;
	#background: Promise<void> = Promise.resolve();
	#stopped = new AbortController();
	/** Set when the child prints a RETRYABLE_ERROR. */
	#needsRetry = false;
	#backoffSeconds = MIN_BACKOFF_SECONDS;

	private constructor(options: AutoPrimeNetOptions, file: string, python: string) {
		this.#options = options;
		this.#file = file;
		this.#python = python;
	}

	/**
	 * Finds AutoPrimeNet and a Python that runs it. Rejects with EngineError if the user has to
	 * install one of them.
	 */
	static async find(options: AutoPrimeNetOptions): Promise<AutoPrimeNet> {
		const { folder, dataDir, file, log } = options;
		const home = attempt(homedir, ".");
		const folders = [folder, ".", home, join(home, "AutoPrimeNet"), ...(process.env["PATH"] ?? "").split(delimiter)];
		const found = (file === null ? folders.map((dir) => resolve(dir, "autoprimenet.py")) : [file]).find(existsSync);
		if (found === undefined) {
			throw new EngineError(
				`there is no ${file ?? "autoprimenet.py"}: download it from https://github.com/tdulcet/AutoPrimeNet into ${folder}`,
			);
		}
		// Only some versions of AutoPrimeNet need the Python package Requests.
		const probe = readFileSync(found, "utf8").includes("requests") ? "import requests" : "";
		return new AutoPrimeNet(options, found, await findPython(probe, join(dataDir, "python"), log));
	}

	/**
	 * Keeps AutoPrimeNet running until stop() is called. It uploads each result at once, and requests
	 * work from time to time.
	 */
	start(): void {
		this.#stopped = new AbortController();
		const keepRunning = async (): Promise<void> => {
			while (!this.#stopped.signal.aborted) {
				await this.run(this.#backoffSeconds);
				this.#backoffSeconds = Math.min(2 * this.#backoffSeconds, MAX_BACKOFF_SECONDS);
			}
		};
		this.#background = keepRunning();
	}

	/**
	 * Sends all results and fetches work, once. Returns whether that succeeded. Rejects with
	 * EngineError if the options are wrong.
	 */
	exchange(): Promise<boolean> {
		return this.#runUntilDone("--timeout", "0");
	}

	/** Like exchange(), but fetches no work. */
	upload(): Promise<boolean> {
		return this.#runUntilDone(UPLOAD_ONLY);
	}

	async #runUntilDone(...args: readonly string[]): Promise<boolean> {
		this.#stopped = new AbortController();
		const { signal } = this.#stopped;
		const delays = [...RETRY_DELAYS_SECONDS];
		for (;;) {
			this.#needsRetry = false;
			const code = await this.run(0, ...args);
			if (code === 0 && !this.#needsRetry) return true;
			if (signal.aborted) return false;
			if (code === EXIT_ONLY_REGISTERED) continue;
			if (code === EXIT_WRONG_USAGE) throw new EngineError("AutoPrimeNet refuses its options, for the reason above");
			if (delays.length === 0) return false;
			await sleep(1_000 * delays.shift()!, undefined, { signal }).catch(() => {});
		}
	}

	/**
	 * Runs AutoPrimeNet and returns its exit code, if it has one. The child ignores requestWork() for
	 * this many seconds, or always if that is 0.
	 */
	run(seconds = 0, ...extraArgs: readonly string[]): Promise<number | null> {
		const { folder, flags, log } = this.#options;
		const args = Object.entries({ "--workdir": folder, ...flags }).flatMap(([name, value]) =>
			value ? [name, value] : [],
		);
		const env = { ...process.env, PYTHONIOENCODING: "utf-8", PYTHONUNBUFFERED: "1" };
		const child = spawn(this.#python, [WRAPPER, String(seconds), VERSION, this.#file, ...args, ...extraArgs], {
			env,
			windowsHide: true,
		});
		for (const stream of [child.stdout, child.stderr]) {
			readOutputLines(stream, (line) => {
				if (line.includes("Got assignment")) this.#backoffSeconds = MIN_BACKOFF_SECONDS;
				this.#needsRetry ||= RETRYABLE_ERROR.test(line);
				log(line);
			});
		}
		child.stdin.on("error", () => {});
		this.#child = child;
		return new Promise((done) => {
			child.on("error", (error) => {
				log(`cannot start AutoPrimeNet: ${error.message}`);
				this.#stopped.abort();
				done(null);
			});
			child.on("close", (code) => {
				if (code !== 0) removeAutoPrimeNetLocks(folder, extraArgs.includes(UPLOAD_ONLY) ? "export" : "work", log);
				done(code);
			});
		});
	}

	/** The wrapper treats a line on its stdin as a request to exit. */
	requestWork(): void {
		this.#child?.stdin?.write("\n");
	}

	/**
	 * Ends the child by closing its stdin, and waits for the loop of start(). Results that are not
	 * sent by then are sent after the next start.
	 */
	stop(): Promise<void> {
		this.#stopped.abort();
		this.#child?.stdin?.end();
		return this.#background;
	}
}

/**
 * Finds a Python that can run `probe`, a program that is empty or imports the package Requests. If
 * the package is missing, it is installed into a virtual environment, because Debian, Ubuntu and
 * Homebrew do not let pip change the system's Python (PEP 668).
 */
async function findPython(probe: string, environmentDir: string, log: (line: string) => void): Promise<string> {
	const ownPython = join(
		environmentDir,
		...(process.platform === "win32" ? ["Scripts", "python.exe"] : ["bin", "python"]),
	);
	for (const python of [...SYSTEM_PYTHONS, ownPython]) if (await succeeds(python, "-c", probe)) return python;
	for (const python of SYSTEM_PYTHONS) {
		if (!(await succeeds(python, "--version"))) continue;
		log(`installing the Python package Requests for AutoPrimeNet, in ${environmentDir}`);
		const isCreated = await succeeds(python, "-m", "venv", "--clear", environmentDir);
		if (isCreated && (await succeeds(ownPython, "-m", "pip", "install", "--retries", "1", "requests"))) {
			return ownPython;
		}
		throw new EngineError(
			process.platform === "linux"
				? 'AutoPrimeNet needs the Python package Requests: type "sudo apt install python3-requests" (on Debian and Ubuntu; other systems have a similar package), and start again'
				: "AutoPrimeNet needs the Python package Requests, and pip could not install it: check the internet connection, and start again",
		);
	}
	throw new EngineError(
		process.platform === "linux"
			? 'AutoPrimeNet needs Python: type "sudo apt install python3 python3-requests", and start again'
			: "AutoPrimeNet needs Python: install it from https://www.python.org/downloads/, and start again",
	);
}

function succeeds(command: string, ...args: readonly string[]): Promise<boolean> {
	return new Promise((done) => void execFile(command, args, { windowsHide: true }, (error) => done(error === null)));
}
