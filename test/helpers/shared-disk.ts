// Hosts that share a folder, each with a name, a loopback network and a FUSE mount of its own. So
// locks, caches and notices of changes are local to each, as on many clusters. Needs root on Linux.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { CLI, type ProcessOptions } from "./daemon-process.ts";
import { descendants } from "./process-tree.ts";
import { diskSkipReason } from "./small-disk.ts";

/** Debian installs the library in /usr/lib/MACHINE/faketime. */
export const FAKETIME = (existsSync("/usr/lib") ? readdirSync("/usr/lib") : [])
	.map((name) => `/usr/lib/${name}/faketime/libfaketime.so.1`)
	.find((path) => existsSync(path));

/** The reason if this machine cannot have such hosts, otherwise undefined. */
export function sharedDiskSkipReason(): string | undefined {
	if (spawnSync("bindfs", ["--version"]).error !== undefined) return "there is no bindfs";
	if (!existsSync("/dev/fuse")) return "there is no FUSE";
	return FAKETIME === undefined ? "there is no libfaketime (faketime)" : diskSkipReason();
}

export class SharedDisk {
	readonly #folder: string;
	readonly #holders: ChildProcess[] = [];

	constructor(folder: string) {
		this.#folder = folder;
	}

	/** Returns the options that run gimps-node on a new host. `clock` is its offset, such as "+2h". */
	async host(name: string, clock = "+0"): Promise<ProcessOptions> {
		const mount = `bindfs ${this.#folder} ${this.#folder}`;
		const script = `echo ${name} > /proc/sys/kernel/hostname; ip link set lo up; ${mount}; echo open; exec cat`;
		const namespaces = ["--mount", "--uts", "--net"];

		// bindfs ends with the namespace of process ids.
		const holder = spawn("unshare", [...namespaces, "--pid", "--fork", "--kill-child", "sh", "-ec", script], {
			stdio: ["pipe", "pipe", "inherit"],
		});
		this.#holders.push(holder);
		await once(holder.stdout, "data");

		const init = String(descendants(holder.pid!)[0]);
		return {
			program: ["nsenter", "--target", init, ...namespaces, "--", process.execPath, CLI],
			env: clock === "+0" ? {} : { LD_PRELOAD: FAKETIME!, FAKETIME: clock, FAKETIME_DONT_FAKE_MONOTONIC: "1" },
		};
	}

	async close(): Promise<void> {
		for (const holder of this.#holders.splice(0)) {
			holder.stdin!.end();
			await once(holder, "exit");
		}
	}
}
