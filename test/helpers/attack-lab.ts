// A node and its attackers, each on its own virtual host in a separate network, because a node
// connects to addresses that attackers name. The attackers are small programs, given as text, which
// report to the test in lines of JSON.
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { NodeState } from "../../src/status/node-state.ts";
import { QUICK, CLI, type DaemonProcess } from "./daemon-process.ts";
import type { TestBed } from "./test-bed.ts";
import { HttpClient, NetworkLab } from "./network-lab.ts";
import { until } from "./until.ts";

export const PORT = 5_001;
const HTTP = 9_001;

export class AttackLab {
	readonly #lab: NetworkLab;
	readonly #hostsFile: string;
	readonly #bed: Pick<TestBed, "folder" | "run">;
	readonly #clients = new Map<string, HttpClient>();

	/** Hosts have the addresses 10.77.0.1 and so on, in this order. */
	static async open(bed: Pick<TestBed, "folder" | "run">, hosts: readonly string[]): Promise<AttackLab> {
		const hostsFile = join(bed.folder(), "hosts");
		return new AttackLab(await NetworkLab.open(hosts, hostsFile), hostsFile, bed);
	}

	private constructor(lab: NetworkLab, hostsFile: string, bed: Pick<TestBed, "folder" | "run">) {
		this.#lab = lab;
		this.#hostsFile = hostsFile;
		this.#bed = bed;
	}

	/** Starts a node with short intervals on this host, which all other hosts can reach. */
	async node(
		host: string,
		args: readonly string[] = [],
		program: readonly string[] = [process.execPath, CLI],
	): Promise<DaemonProcess> {
		const fixed = [
			"--host",
			"0.0.0.0",
			"--port",
			`${PORT}`,
			"--http",
			`${HTTP}`,
			"--data-dir",
			this.#bed.folder(),
			"--workers",
			"0",
			...QUICK,
		];
		const defaults = fixed.flatMap((name, index) =>
			index % 2 === 0 && !args.includes(name) ? [name, fixed[index + 1]!] : [],
		);
		const inside = [...this.#lab.on(host), ...program] as [string, ...string[]];
		return this.#bed.run([...defaults, ...args], { tied: false, program: inside }).listening();
	}

	/** Runs a JavaScript program on this host. It reports to the test with report(object). */
	program(host: string, source: string): Program {
		const [file, ...args] = this.#lab.on(host);
		return new Program(
			spawn(file, [...args, process.execPath, "-e", `${PRELUDE}${source}`], { stdio: ["pipe", "pipe", "inherit"] }),
		);
	}

	run(host: string, command: readonly string[]): void {
		const [file, ...args] = this.#lab.on(host);
		const { status, stderr } = spawnSync(file, [...args, ...command], { encoding: "utf8" });
		if (status !== 0) throw new Error(`${command.join(" ")}: ${stderr}`);
	}

	/** Defines the address of a host name, on all hosts. */
	name(name: string, address: string): void {
		appendFileSync(this.#hostsFile, `${address} ${name}\n`);
	}

	/** Gives the host `count` more addresses in the network. */
	addresses(host: string, count: number, from = 100): string[] {
		const all = Array.from({ length: count }, (_, index) => `10.77.0.${from + index}`);
		for (const address of all) this.run(host, ["ip", "address", "add", `${address}/24`, "dev", "eth0"]);
		return all;
	}

	state(host: string): Promise<NodeState> {
		return this.#client(host).json(`http://127.0.0.1:${HTTP}/state`);
	}

	#client(host: string): HttpClient {
		let client = this.#clients.get(host);
		if (client === undefined) this.#clients.set(host, (client = new HttpClient(this.#lab.on(host))));
		return client;
	}

	close(): Promise<void> {
		return this.#lab.close();
	}
}

export class Program {
	readonly reports: Readonly<Record<string, unknown>>[] = [];
	readonly #process: ChildProcess;

	constructor(started: ChildProcess) {
		this.#process = started;
		createInterface({ input: started.stdout! }).on("line", (line) => this.reports.push(JSON.parse(line)));
	}

	end(): void {
		this.#process.stdin!.end();
	}

	until(what: string, condition: () => boolean, timeoutMs?: number): Promise<true> {
		return until(
			what,
			() => condition() || (this.#process.exitCode !== null && Promise.reject(new Error("it ended"))),
			timeoutMs,
		);
	}
}

/** The beginning of every program. It ends when the test closes its input. */
const PRELUDE = `const net = require("node:net");
process.stdin.resume().on("end", () => process.exit());
const report = (what) => console.log(JSON.stringify(what));
const message = (msg_type, id, fields) => JSON.stringify({ msg_type, msg_id: message.next++, msg_forwarder: id, msg_originator: id, ttl: 0, data: null, ...fields }) + "\\n";
message.next = Date.now();
`;
