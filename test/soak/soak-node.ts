// A daemon of the soak test, in a separate process. Its resources are measured from inside
// (probe.ts), by the operating system, and in its folder.
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { SeenFinds } from "../../src/status/observations.ts";
import type { NodeState } from "../../src/status/node-state.ts";
import { DaemonProcess, ROOT } from "../helpers/daemon-process.ts";
import { descendants } from "../helpers/process-tree.ts";
import type { ProbeReport } from "./probe.ts";

const PROBE = fileURLToPath(new URL("probe.ts", import.meta.url));
/**
 * The built program. Running the sources directly would need more memory, because Node removes the
 * types.
 */
const CLI = `${ROOT}dist/cli/main.js`;
const DATABASE_FILE = "ledger.sqlite";
const WAL_FILE = "ledger.sqlite-wal";

export interface Sample extends ProbeReport {
	/** Seconds since the start. */
	readonly at: number;
	/** The memory of the process and of its compute processes, in bytes. */
	readonly memory: number;
	readonly computeMemory: number;
	readonly descriptors: number;
	readonly threads: number;
	/**
	 * The sizes of the database, its write-ahead log and all other files in bytes, and the number of
	 * files.
	 */
	readonly database: number;
	readonly wal: number;
	readonly otherFiles: number;
	readonly files: number;
	/** The number of stored results. */
	readonly records: number;
	/** The number of messages that the node keeps for GET /finds. */
	readonly keptMessages: number;
}

export class SoakNode {
	readonly port: number;
	readonly #args: readonly string[];
	readonly #folder: string;
	process: DaemonProcess;

	constructor(port: number, folder: string, args: readonly string[]) {
		this.port = port;
		this.#folder = join(folder, `node-${port}`);
		this.#args = ["--port", String(port), "--data-dir", folder, "--http", "0", ...args];
		this.process = this.#start();
	}

	/** Kills the process without giving it a chance to clean up. */
	async kill(): Promise<void> {
		await this.process.end("SIGKILL");
	}

	restart(): void {
		this.process = this.#start();
	}

	async sample(at: number): Promise<Sample> {
		const { pid } = this.process;
		const report = await this.#probe();
		const computeMemory = descendants(pid).reduce((sum, child) => sum + privateBytes(child), 0);
		const system = {
			memory: privateBytes(pid),
			computeMemory,
			descriptors: readdirSync(`/proc/${pid}/fd`).length,
			threads: readdirSync(`/proc/${pid}/task`).length,
		};

		const { records } = (await this.#get<NodeState>("/state")).search;
		const { finds, rumours } = await this.#get<SeenFinds>("/finds");
		const keptMessages = [...finds, ...rumours].reduce((sum, { messages }) => sum + messages.length, 0);
		return { at, ...report, ...system, ...this.#files(), records, keptMessages };
	}

	#start(): DaemonProcess {
		return new DaemonProcess(this.#args, {
			program: [process.execPath, "--expose-gc", "--import", PROBE, CLI] as never,
		});
	}

	async #probe(): Promise<ProbeReport> {
		const { child, ended } = this.process;
		const answer = new Promise<ProbeReport>((resolve) => {
			const listen = (message: unknown): void => {
				// The daemon also sends other messages to its parent.
				if (!isProbeReport(message)) return;
				child.off("message", listen);
				resolve(message);
			};
			child.on("message", listen);
		});
		child.kill("SIGUSR2");
		const end = ended.then(({ code, signal }): never => {
			throw new Error(`node ${this.port} ended with ${code ?? signal}: ${this.process.stderr}`);
		});
		return Promise.race([answer, end]);
	}

	/**
	 * Opens a new connection for each request, because the node could close an idle one just when it
	 * is used again.
	 */
	async #get<Answer>(path: string): Promise<Answer> {
		for (;;) {
			const answer = await fetch(`${this.process.url}${path}`, { headers: { connection: "close" } }).catch(
				() => undefined,
			);
			// If the node is suspended for longer than its timeout for requests, it refuses them or hangs
			// up.
			if (answer?.ok) return (await answer.json()) as Answer;
			// This throws if the node has ended.
			await this.#probe();
		}
	}

	#files(): Pick<Sample, "database" | "wal" | "otherFiles" | "files"> {
		let [database, wal, otherFiles, files] = [0, 0, 0, 0];
		for (const file of readdirSync(this.#folder, { recursive: true, withFileTypes: true })) {
			// Files of saved tests may be deleted while they are counted.
			const size = file.isFile()
				? (statSync(join(file.parentPath, file.name), { throwIfNoEntry: false })?.size ?? 0)
				: 0;
			if (file.isFile()) files++;
			if (file.name === DATABASE_FILE) database += size;
			else if (file.name === WAL_FILE) wal += size;
			else otherFiles += size;
		}
		return { database, wal, otherFiles, files };
	}
}

/**
 * Returns the private memory of a process, including swapped memory. Mapped code is not counted,
 * because the system loads and drops it at any time.
 */
function privateBytes(pid: number): number {
	const file = `/proc/${pid}/status`;
	const status = existsSync(file) ? readFileSync(file, "utf8") : "";
	const kibibytes = [...status.matchAll(/^(?:RssAnon|VmSwap):\s+(\d+) kB$/gm)].reduce(
		(sum, [, count]) => sum + Number(count),
		0,
	);
	return kibibytes * 1_024;
}

function isProbeReport(message: unknown): message is ProbeReport {
	return typeof message === "object" && message !== null && "heap" in message;
}
