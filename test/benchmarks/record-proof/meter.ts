// Measures a process and its folder from outside, one step after another. It needs Linux.
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../../src/common/attempt.ts";
import { peakMemoryMb } from "../../helpers/process-tree.ts";

const TICKS_PER_SECOND = 100;
const DISK_POLL_MS = 250;
/** Written to clear_refs, this lowers a process's peak memory to its current one. */
const RESET_PEAK = "5";

export class Meter {
	readonly #pid: number;
	readonly #folder: string;
	readonly #timer = setInterval(() => this.#measureDisk(), DISK_POLL_MS).unref();
	#startedAt = performance.now();
	#earlierCpuSeconds = 0;
	#diskBytes = 0;

	constructor(pid: number, folder: string) {
		this.#pid = pid;
		this.#folder = folder;
	}

	/** Prints what was used since the last step, and returns the processor time in seconds. */
	endStep(name: string): number {
		this.#measureDisk();
		const cpuSeconds = cpuSecondsOf(this.#pid) - this.#earlierCpuSeconds;
		const time = `${cpuSeconds.toFixed(1)} processor s in ${Math.round((performance.now() - this.#startedAt) / 1_000)} s`;
		console.log(`${name}: ${time}, memory ${peakMemoryMb(this.#pid)} MB, disk ${Math.round(this.#diskBytes / 1e6)} MB`);

		writeFileSync(`/proc/${this.#pid}/clear_refs`, RESET_PEAK);
		this.#startedAt = performance.now();
		this.#earlierCpuSeconds += cpuSeconds;
		this.#diskBytes = 0;
		return cpuSeconds;
	}

	[Symbol.dispose](): void {
		clearInterval(this.#timer);
	}

	#measureDisk(): void {
		const names = attempt(() => readdirSync(this.#folder, { recursive: true, encoding: "utf8" }), []);
		const bytes = names.reduce((sum, name) => sum + attempt(() => statSync(join(this.#folder, name)).size, 0), 0);
		this.#diskBytes = Math.max(this.#diskBytes, bytes);
	}
}

function cpuSecondsOf(pid: number): number {
	const [user, system] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1).split(" ").slice(11);
	return (Number(user) + Number(system)) / TICKS_PER_SECOND;
}
