// A team, as in OpenMP, is the threads that work together on one squaring: the calling thread, which owns the
// Transform, and the helper threads that this class starts (team-thread.ts). All of them have their own kernel for the
// same memory. The helpers sleep until the calling thread gives a command. Commands are passed through shared memory
// and Atomics, so that nobody needs an event loop.
import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import { type Command, createCommandBuffer, type SlotTask, writeCommand } from "./commands.ts";
import type { KernelCode } from "./instance.ts";
import type { ThreadFields } from "./layout.ts";

/** The indices in the shared Int32Array through which the threads coordinate. */
export const STATE = {
	/** The number of commands so far. Helpers wait for it to change. */
	serial: 0,
	/** 1 if the helpers must exit. */
	stop: 1,
	/** How many of the helpers have started. */
	ready: 2,
	/**
	 * Used by share(): the work items from `nextItem` up to `endItem` are still unclaimed, and `busy` counts the helper
	 * threads that have not finished.
	 */
	nextItem: 3,
	endItem: 4,
	busy: 5,
	length: 6,
} as const;

/** A thread that has not started after this time is considered to have failed. */
const START_TIMEOUT_MS = 20_000;

export interface ThreadData {
	readonly code: KernelCode;
	readonly memory: WebAssembly.Memory;
	readonly fields: ThreadFields;
	readonly state: Int32Array;
	/** The latest command. */
	readonly commandBuffer: Float64Array;
}

export class Team {
	readonly #state = new Int32Array(new SharedArrayBuffer(STATE.length * Int32Array.BYTES_PER_ELEMENT));
	readonly #commandBuffer = createCommandBuffer();
	readonly #workers: readonly Worker[];

	constructor(code: KernelCode, memory: WebAssembly.Memory, helperFields: readonly ThreadFields[]) {
		const file = new URL(`./team-thread${extname(import.meta.url)}`, import.meta.url);
		this.#workers = helperFields.map((fields) => {
			const workerData: ThreadData = { code, memory, fields, state: this.#state, commandBuffer: this.#commandBuffer };
			const worker = new Worker(file, { workerData, name: "gimps-node transform" });
			worker.unref();
			return worker;
		});
	}

	/**
	 * Starts an operation on the helper threads. The calling thread must then do the same operation itself. Throws if a
	 * thread does not start.
	 */
	begin(command: Command): void {
		this.#waitUntilReady();
		writeCommand(this.#commandBuffer, command);
		this.#wake();
	}

	/**
	 * Divides the work items from `first` up to `end` (exclusive) among all threads, and returns when they are done. The
	 * calling thread uses runItem().
	 */
	share(task: SlotTask, first: number, end: number, runItem: (item: number) => void): void {
		const state = this.#state;
		// The first item is reserved for this thread.
		state[STATE.nextItem] = first + 1;
		state[STATE.endItem] = end;
		state[STATE.busy] = this.#workers.length;
		this.begin(task);
		runItem(first);
		takeItems(state, runItem);

		for (let busy = Atomics.load(state, STATE.busy); busy > 0; busy = Atomics.load(state, STATE.busy)) {
			Atomics.wait(state, STATE.busy, busy);
		}
	}

	close(): void {
		Atomics.store(this.#state, STATE.stop, 1);
		this.#wake();
		for (const worker of this.#workers) void worker.terminate();
	}

	#waitUntilReady(): void {
		for (
			let ready = Atomics.load(this.#state, STATE.ready);
			ready < this.#workers.length;
			ready = Atomics.load(this.#state, STATE.ready)
		) {
			if (Atomics.wait(this.#state, STATE.ready, ready, START_TIMEOUT_MS) === "timed-out") {
				throw new Error("a helper thread did not start");
			}
		}
	}

	#wake(): void {
		Atomics.add(this.#state, STATE.serial, 1);
		Atomics.notify(this.#state, STATE.serial);
	}
}

/** Takes work items from the shared counter and runs them, until none is left. */
export function takeItems(state: Int32Array, runItem: (item: number) => void): void {
	const take = () => Atomics.add(state, STATE.nextItem, 1);
	for (let item = take(); item < Atomics.load(state, STATE.endItem); item = take()) runItem(item);
}
