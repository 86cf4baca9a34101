// The entry point of a compute process, a child process that tests and factors numbers for the engine's pool
// (pool/pool.ts). It receives orders over IPC and runs them at a low priority. When the channel to its parent
// closes, it saves its work and exits. Only an EngineError is reported as a failed order; any other error is a bug and
// crashes the process.
import { NORMAL_PRIORITY, suspendWithParent, trySetPriority } from "../../platform/priority.ts";
import { addFence } from "../../platform/write-fence.ts";
import { EngineError } from "../engine.ts";
import { removeOldFiles } from "../saves/remove-saves.ts";
import { testsFolder } from "../saves/saves.ts";
import { findCapabilities } from "./capabilities.ts";
import { codeOfFailure } from "./failures.ts";
import { HEARTBEAT_MS } from "./hangs.ts";
import type { ComputeSettings, Order, Report } from "./messages.ts";
import { createOrderRunner, type OrderRunner } from "./order-runner.ts";
import { IS_WATCHED_BY_PARENT, watchStarvation } from "./starvation.ts";
import { Tasks } from "./tasks.ts";
import { startThrottling } from "./throttle.ts";

const tasks = new Tasks();
let runner: Promise<OrderRunner> | undefined;
/** Set while orders are being worked on. */
let running: Promise<void> | undefined;
let isClosing = false;

suspendWithParent();
process.on("message", onOrder);
process.on("disconnect", close);
// Ignore these signals, which a terminal sends to the whole process group. The parent decides how to react, and this
// process stops when the IPC channel closes.
process.on("SIGINT", () => {});
process.on("SIGHUP", () => {});
// Without a listener, Node starts its debugger on this signal.
if (process.platform !== "win32") process.on("SIGUSR1", () => {});
process.on("SIGTERM", close);
// An explicit exit avoids a crash: at a normal end, Node frees the functions of node:ffi while V8 may still be
// compiling code that calls them.
process.once("beforeExit", () => process.exit());
// If the parent exited while this file was loading, "disconnect" was missed, but its orders still arrive.
if (!process.connected) close();

function onOrder(order: Order): void {
	switch (order.type) {
		case "start":
			send({ type: "started" });
			for (const fence of order.fences) addFence(fence);
			runner = createRunner(order.settings);
			// Avoid an unhandled rejection. runOrders() handles a failed start-up later.
			runner.catch(() => {});
			return;
		case "abort":
			return abort(order.id);
		default: {
			const { id, ...workOrder } = order;
			tasks.add(id, workOrder);
			// Deliberately not caught: a rejection is a bug and must crash the process.
			running ??= runOrders();
		}
	}
}

/**
 * Sets up the process, and only then lowers its priority. At the lowest priority, a start-up of milliseconds would take
 * seconds when many nodes start together.
 */
async function createRunner(settings: ComputeSettings): Promise<OrderRunner> {
	if (settings.dataDir !== null) await removeOldFiles(testsFolder(settings.dataDir));
	const capabilities = await findCapabilities(settings, (line, kind) => send({ type: "log", line, kind }));
	if (!IS_WATCHED_BY_PARENT) watchStarvation(settings, (isStarved) => send({ type: "starvation", isStarved }));
	trySetPriority(settings.nice);

	const slowdown = startThrottling(settings, () => running !== undefined);
	send({ type: "ready", ...capabilities.report });
	return createOrderRunner(settings, capabilities, tasks, send, slowdown);
}

function abort(id: number): void {
	const state = tasks.abort(id);
	if (state === "dropped") send({ type: "aborted", id });
}

async function runOrders(): Promise<void> {
	if (runner === undefined) throw new Error("work was ordered before the start");

	const heartbeat = setInterval(() => send({ type: "heartbeat" }), HEARTBEAT_MS).unref();
	const run = await runner.catch(failOrders);
	await run?.();
	clearInterval(heartbeat);

	running = undefined;
	if (isClosing) disconnect();
}

/**
 * Start-up failed, for example because the chosen kernel cannot be used here. Fails every waiting order with that
 * error.
 */
function failOrders(error: unknown): undefined {
	if (!(error instanceof EngineError)) throw error;
	for (const task of tasks.inState("waiting")) {
		tasks.remove(task);
		send({ type: "failed", id: task.id, reason: error.message, code: codeOfFailure(error) });
	}
	return undefined;
}

function send(report: Report): void {
	// If the channel has closed, the report is not needed: the disconnect event ends this process.
	if (process.connected) process.send?.(report, undefined, undefined, () => {});
}

/**
 * Aborts the running work, which saves its state first. The process exits once the work has stopped and the channel is
 * closed.
 */
function close(): void {
	isClosing = true;
	// Restore normal priority so that saving is quick. The parent usually does this, but it may have been killed.
	trySetPriority(NORMAL_PRIORITY);
	tasks.close();
	if (running === undefined) disconnect();
}

/** Closes the channel to the parent, which is the only thing that keeps an idle process alive. */
function disconnect(): void {
	if (process.connected) process.disconnect?.();
}
