// Checks, on Linux, whether this process has the address space for one more thread. V8 reserves address space for the
// heap of each thread, and aborts the whole process if that exceeds the system's limit (`ulimit -v`).
import { readFileSync } from "node:fs";

/** Address space for one thread, as measured with Node 24 and Node 26. */
const THREAD_MIB = Number.parseInt(process.versions.node, 10) < 26 ? 620 : 880;

export function hasRoomForThread(): boolean {
	if (process.platform !== "linux") return true;
	const [limits, status] = ["limits", "status"].map((file) => readFileSync(`/proc/self/${file}`, "utf8"));
	const limitBytes = Number(/^Max address space +(\d+)/m.exec(limits!)?.[1] ?? Number.POSITIVE_INFINITY);
	const usedKib = Number(/^VmSize:\s*(\d+)/m.exec(status!)?.[1]);
	return limitBytes / 2 ** 20 - usedKib / 2 ** 10 > THREAD_MIB;
}
