// A Wine machine on which tests run Windows programs. It has one user, whose folder name contains a
// space and an umlaut. Everything that was started there ends with close(), or with this process.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { descendants } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";

const HOME = "users/Jörg Müller";
/** On a busy machine a program can take a minute to start under Wine. */
const START_TIMEOUT_MS = 180_000;
/** How many characters of a console's output are kept for error messages. */
const LAST_OUTPUT = 2_000;
const NODE = "C:\\Program Files\\nodejs\\node.exe";

/** The first process of a console writes its process id to this file. */
const PID_WRITER_SOURCE = `
const { FIRST_PID_IN: file } = process.env;
delete process.env.FIRST_PID_IN;
if (file) require("node:fs").writeFileSync(file, String(process.pid));
`;

export interface RunResult {
	readonly status: number | null;
	readonly stdout: string;
	readonly stderr: string;
}

interface RunOptions {
	/** The working folder, relative to the user's folder. */
	readonly folder?: string;
	readonly env?: Readonly<Record<string, string>>;
	/**
	 * The output is written to files with this name and the endings .out and .err in the user's
	 * folder, and can be read while the program runs.
	 */
	readonly output?: string;
}

export class WindowsMachine {
	readonly #root: string;
	readonly #holder: ChildProcess;
	#runs = 0;

	/**
	 * root: the folder that make-machine.sh has created. Everything in the user's folder is deleted,
	 * except for the files in `kept`.
	 */
	static async open(root: string, kept: readonly string[]): Promise<WindowsMachine> {
		const holder = spawn(
			"unshare",
			["--mount", "--pid", "--fork", "--kill-child", `--mount-proc=${root}/proc`, "sh", "-c", "echo; exec cat"],
			{
				stdio: ["pipe", "pipe", "inherit"],
			},
		);
		await once(holder.stdout, "data");

		const machine = new WindowsMachine(root, holder);
		const drive = join(root, "root/.wine/drive_c");
		const others = kept.flatMap((name) => ["!", "-name", name]);
		mkdirSync(machine.path(), { recursive: true });
		spawnSync("find", [machine.path(), "-mindepth", "1", "-maxdepth", "1", ...others, "-exec", "rm", "-rf", "{}", "+"]);

		for (const name of ["launch.cjs", "close-window.mjs", "scanner.mjs"]) {
			copyFileSync(fileURLToPath(new URL(name, import.meta.url)), join(drive, name));
		}

		writeFileSync(join(drive, "note.cjs"), PID_WRITER_SOURCE);
		return machine;
	}

	private constructor(root: string, holder: ChildProcess) {
		this.#root = root;
		this.#holder = holder;
	}

	/** Returns the Linux path of a file in the user's folder. */
	path(...names: string[]): string {
		return join(this.#root, "root/.wine/drive_c", HOME, ...names);
	}

	/** Returns the same path for use in linux(). */
	insidePath(...names: string[]): string {
		return join("/root/.wine/drive_c", HOME, ...names);
	}

	/** Returns the Windows path of a file in the user's folder. */
	windowsPath(...names: string[]): string {
		return ["C:", ...HOME.split("/"), ...names].join("\\");
	}

	/** Runs Node with these arguments until it ends. */
	async run(args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
		const name = options.output ?? `output-${this.#runs++}`;
		const child = this.#spawn(["wine", NODE, "C:\\launch.cjs", this.windowsPath(name), ...args], options, [
			"ignore",
			"ignore",
			"ignore",
		]);
		const [status] = (await once(child, "exit")) as [number | null];
		const read = (end: string): string => readFileSync(this.path(`${name}.${end}`), "utf8");
		return { status, stdout: read("out"), stderr: read("err") };
	}

	/** Runs Node with these arguments in a console window. */
	openConsole(args: readonly string[], options: RunOptions = {}): Console {
		const pidFile = `console-${this.#runs++}`;
		const env = { ...options.env, NODE_OPTIONS: "--require=C:\\note.cjs", FIRST_PID_IN: this.windowsPath(pidFile) };
		const child = this.#spawn(["wine", NODE, ...args], { ...options, env }, ["pipe", "pipe", "inherit"], true);
		return new Console(this, child, this.path(pidFile));
	}

	/** Runs a Linux command inside the machine. Throws if it fails. */
	linux(...command: string[]): void {
		const [file, ...args] = this.#commandInside(command, {});
		const done = spawnSync(file!, args, { encoding: "utf8" });
		if (done.status !== 0) throw new Error(`failed: ${command.join(" ")}\n${done.stderr}`);
	}

	async close(): Promise<void> {
		if (this.#holder.exitCode !== null || this.#holder.signalCode !== null) return;

		const ended = once(this.#holder, "exit");
		this.#holder.stdin!.end();
		await ended;
		rmSync(join(this.#root, "tmp"), { recursive: true, force: true });
		mkdirSync(join(this.#root, "tmp"), { mode: 0o1777 });
	}

	#commandInside(command: readonly string[], { folder = "", env = {} }: RunOptions): string[] {
		const variables = {
			PATH: "/usr/bin:/bin",
			HOME: "/root",
			LANG: "C.UTF-8",
			WINEDEBUG: "-all",
			WINEPATH: "C:\\Program Files\\nodejs",
			...env,
		};
		const init = String(descendants(this.#holder.pid!)[0]);
		const set = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
		return [
			"nsenter",
			"--target",
			init,
			"--mount",
			"--pid",
			"--",
			"chroot",
			this.#root,
			"/usr/bin/env",
			"-i",
			"-C",
			this.insidePath(folder),
			...set,
			...command,
		];
	}

	#spawn(
		command: readonly string[],
		options: RunOptions,
		stdio: ("ignore" | "inherit" | "pipe")[],
		onTerminal = false,
	): ChildProcess {
		const [file, ...args] = this.#commandInside(command, options);
		if (!onTerminal) return spawn(file!, args, { stdio });
		const quoted = [file!, ...args].map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(" ");
		// The terminal must exist as long as a process can write to it.
		return spawn("script", ["--quiet", "--flush", "--command", `${quoted}; sleep 10`, "/dev/null"], { stdio });
	}
}

/**
 * A console window with all its processes. The first one may end before those that it has started.
 */
export class Console {
	readonly #machine: WindowsMachine;
	readonly #terminal: ChildProcess;
	readonly #pidFile: string;
	#lastOutput = "";

	constructor(machine: WindowsMachine, terminal: ChildProcess, pidFile: string) {
		this.#machine = machine;
		this.#terminal = terminal;
		this.#pidFile = pidFile;
		terminal
			.stdout!.setEncoding("utf8")
			.on("data", (text: string) => (this.#lastOutput = (this.#lastOutput + text).slice(-LAST_OUTPUT)));
	}

	/** Like until(), but fails as soon as the program has ended, with its last lines. */
	until<T>(what: string, condition: () => T | false | undefined | Promise<T | false | undefined>): Promise<T> {
		const hasEnded = (): boolean => this.#terminal.exitCode !== null || this.#terminal.signalCode !== null;
		return until(what, condition, START_TIMEOUT_MS, () =>
			hasEnded() ? `the program has ended:\n${this.#lastOutput}` : undefined,
		);
	}

	pressCtrlC(): void {
		this.#terminal.stdin!.write("\u0003");
	}

	/**
	 * Closes the console. Returns how many of its processes were killed because they did not end
	 * within five seconds.
	 */
	async closeWindow(): Promise<number> {
		const pid = await until("its first process is there", () => readFileSync(this.#pidFile, "utf8") || undefined);
		const { status, stdout, stderr } = await this.#machine.run(["C:\\close-window.mjs", pid]);
		if (status !== 0) throw new Error(stderr);
		return (JSON.parse(stdout) as unknown[]).length;
	}
}
