// Runs a script of this folder in a separate process, and reads its output line by line.
import { type ChildProcessByStdio, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface, type Interface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { fileURLToPath } from "node:url";

export class Child {
	readonly lines: string[] = [];
	readonly #process: ChildProcessByStdio<Writable, Readable, null>;
	readonly #reader: Interface;
	readonly #ended: Promise<unknown>;

	/** `wrapper` is a command, with its arguments, that in turn runs the script, such as prlimit. */
	constructor(script: string, args: readonly string[], wrapper: readonly string[] = []) {
		const [file = "", ...rest] = [
			...wrapper,
			process.execPath,
			fileURLToPath(new URL(script, import.meta.url)),
			...args,
		];
		this.#process = spawn(file, rest, { stdio: ["pipe", "pipe", "inherit"] });
		this.#reader = createInterface({ input: this.#process.stdout });
		this.#reader.on("line", (line) => this.lines.push(line));
		this.#ended = Promise.all([once(this.#process, "exit"), once(this.#reader, "close")]);
	}

	get pid(): number {
		return this.#process.pid ?? 0;
	}

	/** Returns the first line that starts with this text, even if it was printed before. */
	async line(prefix: string): Promise<string> {
		for (;;) {
			const found = this.lines.find((line) => line.startsWith(prefix));
			if (found !== undefined) return found;
			const outcome = await Promise.race([once(this.#reader, "line"), this.#ended.then(() => "ended" as const)]);
			if (outcome === "ended" && !this.lines.some((line) => line.startsWith(prefix))) {
				throw new Error(`ended without "${prefix}"`);
			}
		}
	}

	writeLine(line: string): void {
		this.#process.stdin.write(`${line}\n`);
	}

	/** Resolves when the process has ended and its whole output was read. */
	async kill(): Promise<void> {
		this.#process.kill("SIGKILL");
		await this.#ended;
	}
}
