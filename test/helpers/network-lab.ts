// A virtual network of hosts on this machine: network namespaces that are connected by a bridge.
// The network of the machine is not changed. Everything in it ends with the process that opened it,
// also if that is killed.
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { descendants } from "./process-tree.ts";

/** The reason if this machine cannot have such a network, otherwise undefined. */
export function labSkipReason(): string | undefined {
	if (process.platform !== "linux") return "network namespaces need Linux";
	if (process.getuid?.() !== 0) return "only root may create network namespaces";
	for (const tool of ["ip", "unshare", "nsenter"]) {
		if (spawnSync(tool, ["--version"]).error !== undefined) return `there is no ${tool} here (iproute2, util-linux)`;
	}
	const tried = spawnSync("unshare", [
		"--net",
		"--mount",
		"--pid",
		"--fork",
		"--mount-proc",
		"ip",
		"link",
		"add",
		"type",
		"bridge",
	]);
	return tried.status === 0 ? undefined : `namespaces are not allowed here: ${String(tried.stderr).trim()}`;
}

export class NetworkLab {
	readonly #holder: ChildProcess;
	/**
	 * The process that holds the namespaces. It is the init process of all others inside. This is its
	 * id on the outside.
	 */
	readonly #init: number;
	readonly #hosts: readonly string[];

	/**
	 * Hosts can connect to each other by these names. Their hosts file is written to the given path.
	 */
	static async open(hosts: readonly string[], hostsFile: string): Promise<NetworkLab> {
		const entries = hosts.map((host, index) => `10.77.0.${index + 1} ${host}\n`);
		writeFileSync(hostsFile, `127.0.0.1 localhost\n${entries.join("")}`);

		// This process ends when its stdin is closed, and with it all processes in its namespace.
		const flags = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
		const holder = spawn("unshare", [...flags, "sh", "-c", "echo open; exec cat"], {
			stdio: ["pipe", "pipe", "inherit"],
		});
		await once(holder.stdout, "data");

		const lab = new NetworkLab(holder, hosts);
		try {
			lab.#build(hostsFile);
		} catch (error) {
			await lab.close();
			throw error;
		}

		return lab;
	}

	private constructor(holder: ChildProcess, hosts: readonly string[]) {
		this.#holder = holder;
		this.#init = descendants(holder.pid!)[0]!;
		this.#hosts = hosts;
	}

	/** Returns the command that runs another one on a host. */
	on(host: string): [string, ...string[]] {
		return [...this.#inside(), "ip", "netns", "exec", host];
	}

	/**
	 * Like on(), but the other command shares only the host's network. It receives signals as usual,
	 * and does not end with the lab.
	 */
	onNetworkOf(host: string): [string, ...string[]] {
		return ["nsenter", `--net=/proc/${this.#init}/root/run/netns/${host}`, "--"];
	}

	/**
	 * Disconnects the host from the network, as if its cable was unplugged: its connections are not
	 * closed, but become silent.
	 */
	cut(host: string): void {
		this.run(`ip link set port${this.#hosts.indexOf(host)} down`);
	}

	heal(host: string): void {
		this.run(`ip link set port${this.#hosts.indexOf(host)} up`);
	}

	/**
	 * Runs a shell script in which all hosts are available as namespaces, and the bridge between them
	 * is called lab.
	 */
	run(script: string): void {
		const [file, ...args] = [...this.#inside(), "sh", "-ec", script];
		const done = spawnSync(file, args, { encoding: "utf8" });
		if (done.status !== 0) throw new Error(`failed: ${script}\n${done.stderr}`);
	}

	/** Can be called repeatedly. */
	async close(): Promise<void> {
		if (this.#holder.exitCode !== null || this.#holder.signalCode !== null) return;
		const ended = once(this.#holder, "exit");
		this.#holder.stdin!.end();
		await ended;
	}

	#build(hostsFile: string): void {
		this.run(`mount -t tmpfs lab /run && mkdir /run/netns && mount --bind ${hostsFile} /etc/hosts`);
		this.run("ip link add lab type bridge && ip link set lab up");
		for (const [index, host] of this.#hosts.entries()) {
			this.run(`ip netns add ${host}
				ip link add port${index} type veth peer name eth0 netns ${host}
				ip link set port${index} master lab up
				ip -n ${host} address add 10.77.0.${index + 1}/24 dev eth0
				ip -n ${host} link set lo up
				ip -n ${host} link set eth0 up`);
		}
	}

	#inside(): [string, ...string[]] {
		return ["nsenter", "--target", String(this.#init), "--net", "--mount", "--pid", "--"];
	}
}

/** Sends HTTP requests from one host, one at a time. */
export class HttpClient {
	readonly #process: ChildProcess;
	readonly #answers: AsyncIterator<string>;

	constructor(program: readonly [string, ...string[]]) {
		const [file, ...args] = program;
		this.#process = spawn(file, [...args, process.execPath, "-e", CLIENT_SOURCE], {
			stdio: ["pipe", "pipe", "inherit"],
		});
		this.#answers = createInterface({ input: this.#process.stdout! })[Symbol.asyncIterator]();
	}

	async json<T>(url: string): Promise<T> {
		this.#process.stdin!.write(`${url}\n`);
		const { value } = await this.#answers.next();
		return JSON.parse(String(value));
	}
}

const CLIENT_SOURCE = `require("node:readline").createInterface({ input: process.stdin }).on("line", (url) =>
	fetch(url, { signal: AbortSignal.timeout(5000) }).then((answer) => answer.text()).then(console.log, (error) => console.log(String(error))))`;
