// What the two kinds of node in a browser (node-worker.ts and student-worker.ts) have in common: a clock, the
// connection to the engine that runs the primality tests, and the functions that pass inputs to the node. Each worker
// runs one node, so this module holds that node's driver.
import type { ToEngine } from "../../engine/browser-messages.ts";
import { startNode } from "../../search/core/create-core.ts";
import type { Clock } from "../../peer/driver.ts";
import type { CoreDriver } from "../../search/core/create-driver.ts";
import type { Input } from "../../search/core/events.ts";

/** The longest delay that setTimeout() supports. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;
let timer: ReturnType<typeof setTimeout> | undefined;
let driver: CoreDriver | undefined;

export const clock: Clock = {
	now: () => performance.timeOrigin + performance.now(),
	setTimer: (time, onTimer) => {
		clearTimeout(timer);
		const delayMs = time - clock.now();
		if (delayMs <= MAX_TIMEOUT_MS) timer = setTimeout(onTimer, Math.max(0, delayMs));
	},
	after: (delayMs, callback) => {
		setTimeout(callback, delayMs);
	},
};

/** The port to the engine's worker (engine-worker.ts), once connectEngine() has been called. */
export let engine: MessagePort;

export function connectEngine(port: MessagePort): void {
	engine = port;
	engine.start();
}

export function sendToEngine(message: ToEngine): void {
	engine.postMessage(message, []);
}

/** Starts the node of this worker, and returns its core. */
export function startBrowserNode(...args: Parameters<typeof startNode>) {
	const node = startNode(...args);
	driver = node.driver;
	return node.core;
}

export function feed(input: Input): void {
	driver?.feed(input);
}

/** Passes an input to the node after it has finished the current one. Use it in handlers of the node's outputs. */
export function feedLater(input: Input): void {
	setTimeout(() => feed(input));
}

/**
 * Stub handlers for the connection features that a node in a browser lacks: back-pressure, line limits, link ranking
 * and bans.
 */
export const UNUSED_LINK_HANDLERS = {
	"await-drain": ({ link }: { readonly link: number }) => feedLater({ type: "drained", link }),
	trust: () => {},
	"link-quality": () => {},
	ban: () => {},
};
