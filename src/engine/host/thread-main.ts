// The main module of a worker thread that calls one function of a module, posts the result and ends (see
// thread-task.ts).
import { parentPort, workerData } from "node:worker_threads";

const { module, name, args }: { readonly module: string; readonly name: string; readonly args: readonly unknown[] } =
	workerData;
const functions: Readonly<Record<string, (...args: readonly unknown[]) => unknown>> = await import(module);
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread, not a window
parentPort?.postMessage(functions[name]?.(...args));
