// The main module of a helper thread (team.ts). It waits for commands from the thread that owns the
// Transform, and does its part of each.
import { workerData } from "node:worker_threads";
import { createKernel } from "./instance.ts";
import { runPolynomialItem } from "./polynomials.ts";
import { STATE, takeItems, type ThreadData } from "./team.ts";

const { code, memory, fields, state, command } = workerData as ThreadData;
const kernel = createKernel(code, memory, fields);
Atomics.add(state, STATE.ready, 1);
Atomics.notify(state, STATE.ready);
for (let serial = 0; ; serial++) {
	Atomics.wait(state, STATE.serial, serial);
	if (Atomics.load(state, STATE.stop) !== 0) break;
	const [operation = 0, count = 0, multiplier = 0, subtrahend = 0] = command;
	// Negative operations are work items for polynomials. The others are squarings and products,
	// which the kernel itself divides among the threads.
	if (operation < 0) {
		takeItems(state, (item) =>
			runPolynomialItem(kernel, fields, memory.buffer as SharedArrayBuffer, [operation, count, 0, 0], item),
		);
		Atomics.sub(state, STATE.busy, 1);
		Atomics.notify(state, STATE.busy);
	} else {
		kernel.setField("multiplier", multiplier);
		kernel.setField("subtrahend", subtrahend);
		kernel.functions.iterateTogether(count, operation);
	}
}
