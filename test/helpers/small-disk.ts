// A disk of a few megabytes that a test can fill, empty and make read-only: a tmpfs in a separate
// mount namespace. close() removes it, however the test has ended. Needs root on Linux.
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { descendants } from "./process-tree.ts";

/** The reason if this machine cannot have such a disk, otherwise undefined. */
export function diskSkipReason(): string | undefined {
	if (process.platform !== "linux") return "mount namespaces need Linux";
	if (process.getuid?.() !== 0) return "only root may mount";
	for (const tool of ["unshare", "nsenter"]) {
		if (spawnSync(tool, ["--version"]).error !== undefined) return `there is no ${tool} (util-linux)`;
	}
	const tried = spawnSync("unshare", ["--mount", "mount", "-t", "tmpfs", "none", "/mnt"]);
	return tried.status === 0 ? undefined : `mounting is not allowed here: ${String(tried.stderr).trim()}`;
}

export class SmallDisk {
	readonly #holder: ChildProcess;
	/** The process that keeps the namespace open. */
	readonly #init: number;
	/** The path of the disk for programs in the namespace. */
	readonly folder: string;

	/** Mounts the disk over this folder, which must exist. */
	static async open(folder: string, kibibytes: number): Promise<SmallDisk> {
		const script = `mount -t tmpfs -o size=${kibibytes}k disk ${folder} && echo open && exec cat`;
		const holder = spawn("unshare", ["--mount", "--fork", "--kill-child", "sh", "-ec", script], {
			stdio: ["pipe", "pipe", "inherit"],
		});
		await once(holder.stdout, "data");
		return new SmallDisk(holder, folder);
	}

	private constructor(holder: ChildProcess, folder: string) {
		this.#holder = holder;
		this.#init = descendants(holder.pid!)[0]!;
		this.folder = folder;
	}

	/** Returns the command that runs another one with the disk mounted. */
	get program(): [string, ...string[]] {
		return ["nsenter", "--target", String(this.#init), "--mount", "--"];
	}

	/** The path of the disk for this process. */
	get folderFromOutside(): string {
		return `/proc/${this.#init}/root${this.folder}`;
	}

	/** Fills the disk completely. */
	fill(): void {
		// This always ends with "no space left".
		this.#run(`cat /dev/zero > ${join(this.folder, "filler")} 2>/dev/null || true`);
	}

	empty(): void {
		this.#run(`rm ${join(this.folder, "filler")}`);
	}

	/** Makes the disk read-only. Open files stay writable. */
	setReadOnly(): void {
		// A mount cannot become read-only while a file is open for writing through it, so it is prepared out of reach.
		this.#run(`aside=$(mktemp -d)
			mount --bind ${this.folder} "$aside"
			mount -o remount,bind,ro "$aside"
			mount --move "$aside" ${this.folder}
			rmdir "$aside"`);
	}

	/** The unmount is lazy, because a node may be reading a file through the read-only mount. */
	setWritable(): void {
		this.#run(`umount --lazy ${this.folder}`);
	}

	remove(file: string): void {
		this.#run(`rm ${join(this.folder, file)}*`);
	}

	/** Copies the contents of the disk to a new folder outside the namespace. */
	copyTo(folder: string): void {
		this.#run(`cp -r ${this.folder} ${folder}`);
	}

	/** Can be called repeatedly. No process may use the disk any more. */
	async close(): Promise<void> {
		if (this.#holder.exitCode !== null || this.#holder.signalCode !== null) return;
		const ended = once(this.#holder, "exit");
		this.#holder.stdin!.end();
		await ended;
	}

	#run(script: string): void {
		const [file, ...args] = [...this.program, "sh", "-ec", script];
		const done = spawnSync(file, args, { encoding: "utf8" });
		if (done.status !== 0) throw new Error(`failed: ${script}\n${done.stderr}`);
	}
}
