// The queue of work orders (tests, factor searches and proof checks) that a compute process has received from its
// parent and not finished yet. Each can be aborted separately.
import type { WorkOrder } from "./messages.ts";

export interface Task<Order extends WorkOrder = WorkOrder> {
	readonly id: number;
	readonly order: Order;
	readonly abort: AbortController;
	/**
	 * "grouping": factoring found nothing, and this small test now waits for others to run side by side with it (see
	 * lane-groups.ts).
	 */
	state: "waiting" | "grouping" | "running";
	/** The length of the Fourier transform that the test needs. It is set on entering the state "grouping". */
	transformLength: number;
	/** Set if the test is being repeated because a check of its group has failed. */
	hasFailedCheck?: true;
}

export class Tasks {
	readonly #tasks = new Map<number, Task>();
	#closed = false;

	add(id: number, order: WorkOrder): void {
		this.#tasks.set(id, { id, order, abort: new AbortController(), state: "waiting", transformLength: 0 });
	}

	/** Returns the tasks in this state, in the order of their arrival. After close() there are none. */
	inState(state: Task["state"]): readonly Task[] {
		return this.#closed ? [] : [...this.#tasks.values()].filter((task) => task.state === state);
	}

	remove({ id }: Task): void {
		this.#tasks.delete(id);
	}

	/**
	 * Aborts a task. Returns "dropped" if the task was not running, "aborting" if it will end soon, and undefined if it
	 * has already ended.
	 */
	abort(id: number): "dropped" | "aborting" | undefined {
		const task = this.#tasks.get(id);
		if (task === undefined) return undefined;

		task.abort.abort();
		if (task.state === "running") return "aborting";

		this.#tasks.delete(id);
		return "dropped";
	}

	/** Aborts the running tasks and lets no further ones start. */
	close(): void {
		this.#closed = true;
		for (const { abort } of this.#tasks.values()) abort.abort();
	}
}
