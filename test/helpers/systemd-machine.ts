// A container in which a real systemd is the first process, with logind, polkit and the journal. It
// has the users root and member, the command gimps-node, and no network but loopback.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync } from "node:fs";
import { basename, join } from "node:path";
import { text } from "node:stream/consumers";
import { cgroupOf, removeCgroup } from "./cgroups.ts";
import { temporaryFolder } from "./clean-up.ts";
import { labSkipReason } from "./network-lab.ts";
import { descendants } from "./process-tree.ts";
import { TIMEOUT_MS, until } from "./until.ts";

const PROGRAM = join(import.meta.dirname, "../..");
const BOOT_SCRIPT = join(import.meta.dirname, "systemd-machine.sh");
const NEEDED_FILES = [
	"/usr/lib/systemd/systemd",
	"/usr/bin/dbus-daemon",
	"/usr/lib/polkit-1/polkitd",
	"/usr/share/pam-configs/systemd",
];
const NAMESPACES = ["--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup"];
/** Moves the shell into the control group in its first argument, and runs the other arguments. */
const IN_CGROUP = ["-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"'];

/** The reason if this computer cannot run such a container, otherwise undefined. */
export function systemdSkipReason(): string | undefined {
	const missing = NEEDED_FILES.find((file) => !existsSync(file));
	if (missing !== undefined) return `there is no ${missing} (Debian: systemd, dbus, polkitd, libpam-systemd)`;
	return labSkipReason() ?? (cgroupOf(process.pid) === undefined ? "no cgroup2 is mounted for writing" : undefined);
}

export class SystemdMachine {
	readonly root: string = temporaryFolder();
	readonly #cgroup = join(cgroupOf(process.pid)!, basename(this.root));
	#holder: ChildProcess | undefined;
	/** The id of its systemd, as seen from outside. */
	init = 0;

	async boot(): Promise<void> {
		mkdirSync(this.#cgroup);

		// The container ends with this process, even if that is killed.
		const unshare = ["setpriv", "--pdeathsig=KILL", "unshare", ...NAMESPACES, "--fork", "--kill-child"];
		const script = ["sh", BOOT_SCRIPT, this.root, PROGRAM, process.execPath];
		const holder = spawn("sh", [...IN_CGROUP, this.#cgroup, ...unshare, ...script], {
			stdio: ["ignore", "pipe", "inherit"],
		});
		this.#holder = holder;

		// Before that output, a command would still see the real computer's files.
		let isMounted = false;
		holder.stdout.on("data", () => (isMounted = true));

		const failure = (): string | undefined => (this.#isUp ? undefined : "the container has ended");
		await until("the container has its own files", () => isMounted, TIMEOUT_MS, failure);
		this.init = descendants(holder.pid!)[0]!;

		const hasBooted = async (): Promise<boolean> =>
			/^(running|degraded)/.test((await this.run("root", "systemctl is-system-running --wait")).out);
		await until("systemd has booted", hasBooted, TIMEOUT_MS, failure);
	}

	/** Runs a shell script in the user's home folder; member logs in for it. `out` includes stderr. */
	async run(user: "root" | "member", script: string): Promise<{ code: number | null; out: string }> {
		const enter = [
			"nsenter",
			`--target=${this.init}`,
			...NAMESPACES,
			"env",
			"-i",
			"HOME=/root",
			"NODE_COMPILE_CACHE=/var/node-cache",
			"PATH=/opt/bin:/usr/bin:/usr/sbin",
		];
		const login = user === "root" ? [] : ["runuser", "-u", user, "--"];
		const shell = ["sh", "-ec", `exec 2>&1; cd; ${script}`];
		const child = spawn("sh", [...IN_CGROUP, join(this.#cgroup, "init.scope"), ...enter, ...login, ...shell]);
		const [out, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
		return { code: child.exitCode, out: out + errors };
	}

	/** Stops all units in order, and boots again. Nobody is logged in afterwards. */
	async reboot(): Promise<void> {
		await this.run("root", "systemctl start --no-block exit.target");
		await this.#ended();
		await this.boot();
	}

	async close(): Promise<void> {
		this.#holder?.kill("SIGKILL");
		await this.#ended();
	}

	get #isUp(): boolean {
		return this.#holder?.exitCode === null && this.#holder.signalCode === null;
	}

	async #ended(): Promise<void> {
		await until("the container has ended", () => !this.#isUp);
		await until("its control groups are empty", () => removeCgroup(this.#cgroup));
	}
}
