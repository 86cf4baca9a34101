// The main module of a helper thread for multithreaded FFT squaring (team.ts). It waits for commands from the thread
// that owns the Transform, and does its part of each.
import { workerData } from "node:worker_threads";
import { readCommand } from "./commands.ts";
import { KernelInstance } from "./instance.ts";
import { runSlotItem } from "./slot-tasks.ts";
import { STATE, takeItems, type ThreadData } from "./team.ts";

const { code, memory, fields, state, commandBuffer } = workerData as ThreadData;
const kernel = new KernelInstance(code, memory, fields);
Atomics.add(state, STATE.ready, 1);
Atomics.notify(state, STATE.ready);
for (let serial = 0; ; serial++) {
	Atomics.wait(state, STATE.serial, serial);
	if (Atomics.load(state, STATE.stop) !== 0) break;
	const command = readCommand(commandBuffer);
	if (command.kind === "iterate") {
		// The kernel divides squarings and multiplications among the threads, and synchronizes them by itself.
		kernel.iterate(command);
	} else {
		takeItems(state, (item) => runSlotItem(kernel, command, item));
		Atomics.sub(state, STATE.busy, 1);
		Atomics.notify(state, STATE.busy);
	}
}
