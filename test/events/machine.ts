// One computer in the test of ordinary events, with a host name, a clock and a small disk of its
// own, and in a club also an address. It runs one program: a node, or `gimps-node work`. The test
// knows that program only through its commands, its HTTP routes, its output and its files.
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, readFileSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { attempt } from "../../src/common/attempt.ts";
import type { NodeState } from "../../src/status/node-state.ts";
import { QUICK_START, DaemonProcess, type LogLine, parseLogLine } from "../helpers/daemon-process.ts";
import { descendants } from "../helpers/process-tree.ts";
import { FAKETIME } from "../helpers/shared-disk.ts";
import type { Site } from "./site.ts";

export type Role = "searcher" | "relay" | "work";

export interface Answer {
	readonly code: number | null;
	readonly stdout: string;
	readonly stderr: string;
}

/** The firewall tells the programs on one network stack apart by their group ids, which start here. */
export const FIRST_GROUP = 7_000;

export class Machine {
	readonly number: number;
	readonly name: string;
	readonly role: Role;
	readonly port: number;
	readonly home: string;
	/** Where the disk is mounted. The program reaches it through the link `disk`. */
	readonly mountPoint: string;
	readonly disk: string;
	readonly dataDir: string;
	/** The folder that the program locks. */
	readonly folder: string;
	/** The names of the events that have involved this machine. They justify certain warnings. */
	readonly history = new Set<string>();
	address = "127.0.0.1";
	/** The value of --hours for its next start. */
	hours: string | undefined;
	/** Set after `leave`. */
	mayExit = false;
	/** A clock that can be set slows a program down, so only those get one that need it. */
	hasOwnClock = false;
	readonly #site: Site;
	readonly #logFile: string;
	#enter: readonly string[] = [];
	#process: ChildProcess | undefined;
	/** The length of the output before the latest start. */
	#earlierOutput = 0;

	constructor(site: Site, number: number, name: string, role: Role) {
		this.#site = site;
		this.number = number;
		this.name = name;
		this.role = role;
		this.port = site.isClub ? 5_001 : 5_000 + number;

		this.home = join(site.top, name);
		this.mountPoint = join(this.home, "mounted");
		this.disk = join(this.home, "disk");
		this.dataDir = join(this.disk, "gimps-data");
		this.folder = role === "work" ? this.dataDir : join(this.dataDir, `node-${this.port}`);
		this.#logFile = join(this.home, "output");
	}

	async build(): Promise<void> {
		mkdirSync(this.mountPoint, { recursive: true });
		execFileSync("mount", ["-t", "tmpfs", "-o", "size=24m", "disk", this.mountPoint]);
		symlinkSync("mounted", this.disk);
		writeFileSync(this.#logFile, "");
		this.setClock("+0");

		const holder = spawn("unshare", [this.#site.isClub ? "-un" : "-u", "sh", "-c", "echo; exec cat"]);
		await once(holder.stdout, "data");
		this.#enter = ["--target", String(holder.pid), "--uts", "--net"];
		this.setHostName(this.name.toLowerCase());
		if (!this.#site.isClub) return;

		const port = `port${this.number}`;
		shell(`ip link add ${port} type veth peer name eth0 netns ${holder.pid}; ip link set ${port} master lan up`);
		this.shell("ip link set lo up; ip link set eth0 up");
		this.setAddress(1);
	}

	shell(script: string): void {
		execFileSync("nsenter", [...this.#enter, "sh", "-ec", script]);
	}

	setHostName(name: string): void {
		this.shell(`echo ${name} > /proc/sys/kernel/hostname`);
	}

	setAddress(lastByte: number): void {
		this.address = `10.9.${this.number}.${lastByte}`;
		this.shell(`ip address flush dev eth0; ip address add ${this.address}/16 dev eth0`);
	}

	/** `offset` is in libfaketime's notation, such as "-2h". */
	setClock(offset: string): void {
		writeFileSync(join(this.home, "clock.new"), `${offset}\n`);
		renameSync(join(this.home, "clock.new"), join(this.home, "clock"));
	}

	get isRunning(): boolean {
		return this.#process !== undefined;
	}

	/** Resolves when the program runs. `output` is a descriptor to use in place of its log file. */
	async start(output?: number): Promise<void> {
		this.#earlierOutput = this.output.length;
		const log = openSync(this.#logFile, "a");
		const child = spawn("nsenter", [...this.#enter, ...this.#site.program, ...this.#site.argumentsOf(this)], {
			cwd: this.home,
			env: this.#environment,
			gid: FIRST_GROUP + this.number,
			stdio: ["ignore", output ?? log, output ?? log],
		});

		closeSync(log);
		this.#process = child;
		child.on("exit", (code, signal) => {
			if (this.#process !== child) return;
			this.#process = undefined;
			if (code === 0 && this.mayExit) return;
			this.#site.fault(`${this.name} ended by itself with ${code ?? signal}: ${this.output.slice(-400)}`);
		});
		await this.#site.expect(`${this.name} starts`, async () => !this.isRunning || this.#hasStarted(child));
	}

	/** With `includesChildren`, the compute processes get the signal too. */
	async stop(signal: "SIGTERM" | "SIGKILL" = "SIGTERM", includesChildren = false): Promise<void> {
		const child = this.#process;
		if (child === undefined) return;

		if (includesChildren) this.signalAll(signal);
		else child.kill(signal);
		this.#process = undefined;

		const outcome = (): number | string | null => child.exitCode ?? child.signalCode;
		const expected = signal === "SIGKILL" ? [signal, 0] : [this.role === "work" ? 130 : 0];
		if (!(await this.#site.expect(`${this.name} ends on ${signal}`, () => outcome() !== null))) child.kill("SIGKILL");
		else if (!expected.includes(outcome()!)) this.#site.fault(`${this.name} exits with ${outcome()} on ${signal}`);
	}

	signalAll(signal: NodeJS.Signals): void {
		const pid = this.#process?.pid;
		for (const each of pid === undefined ? [] : [pid, ...descendants(pid)]) {
			attempt(() => process.kill(each, signal), false);
		}
	}

	async run(...words: readonly string[]): Promise<Answer> {
		const command = new DaemonProcess(words, {
			program: ["nsenter", ...this.#enter, ...this.#site.program],
			cwd: this.home,
			env: this.#environment,
		});
		const { code } = await command.ended;
		const { stdout, stderr } = command;
		if (stderr.includes("\n    at ")) this.#site.fault(`${words.join(" ")} crashes on ${this.name}: ${stderr}`);
		return { code, stdout, stderr };
	}

	/** Runs a command that addresses this machine's program. */
	async command(...words: readonly string[]): Promise<Answer> {
		const answer = await this.run(
			...words,
			...(this.role === "work" ? ["--dir", this.disk] : ["--data-dir", this.dataDir]),
		);
		const said = answer.stderr.trim().replaceAll("\n", " | ");
		if (said !== "") this.#site.note(`  ${this.name}: ${words.join(" ")} -> ${answer.code}: ${said}`);
		return answer;
	}

	get httpPort(): number {
		return 8_080 + this.number;
	}

	/** Undefined if the node does not answer. */
	async state(): Promise<NodeState | undefined> {
		const request = { headers: { connection: "close" }, signal: AbortSignal.timeout(10_000) };
		try {
			const response = await fetch(`http://${this.address}:${this.httpPort}/state`, request);
			return response.ok ? ((await response.json()) as NodeState) : undefined;
		} catch {
			return undefined;
		}
	}

	/** What all runs have written to the log file. */
	get output(): string {
		return readFileSync(this.#logFile, "utf8");
	}

	get log(): LogLine[] {
		return jsonLines(this.output, parseLogLine);
	}

	get logOfThisRun(): LogLine[] {
		return jsonLines(this.output.slice(this.#earlierOutput), parseLogLine);
	}

	hasLogged(msg: string): boolean {
		return this.logOfThisRun.some((line) => line.msg === msg);
	}

	/** Reads the node's database. */
	query<Row>(sql: string): Row[] {
		using database = new DatabaseSync(join(this.folder, "ledger.sqlite"), { readOnly: true, timeout: 5_000 });
		return database.prepare(sql).all() as Row[];
	}

	async #hasStarted({ pid }: ChildProcess): Promise<boolean> {
		if (this.role !== "work") return (await this.state()) !== undefined;
		return JSON.parse(readFileSync(join(this.home, "status.json"), "utf8")).pid === pid;
	}

	get #environment(): Record<string, string | undefined> {
		// RESOLV_MULTI makes the resolver return all addresses that the hosts file has for a name.
		const common = { ...QUICK_START, PATH: process.env["PATH"], HOME: this.home, TERM: "xterm", RESOLV_MULTI: "on" };
		if (!this.hasOwnClock) return common;
		return {
			...common,
			LD_PRELOAD: FAKETIME!.replace("libfaketime", "libfaketimeMT"),
			FAKETIME_TIMESTAMP_FILE: join(this.home, "clock"),
			FAKETIME_CACHE_DURATION: "1",
			FAKETIME_DONT_FAKE_MONOTONIC: "1",
			FAKETIME_FORCE_MONOTONIC_FIX: "0",
			NO_FAKE_STAT: "1",
		};
	}
}

export function shell(script: string): void {
	execFileSync("sh", ["-ec", script]);
}

/** Skips the lines that are not JSON objects. */
export function jsonLines<Line>(text: string, parse: (line: string) => Line = JSON.parse): Line[] {
	return text.split("\n").flatMap((line) => (/^\{.*\}$/.test(line) ? [parse(line)] : []));
}
