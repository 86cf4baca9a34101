// The Web Worker in which the visitor's function `respond` runs, so that the page can terminate it if the function hangs (function-worker.ts).
// It has two jobs. For the exercise ("try") it runs the function in a small network and through the checks of the judge, the project's conformance tester.
// For the gossip view (the other commands) it simulates the network in which the visitor tries to stop a rumour (a test broadcast).
import { answering } from "../../lab/judge/levels/messages.ts";
import { evicting, learning, meetingItself, returning } from "../../lab/judge/levels/peers.ts";
import { gossiping, handingOver } from "../../lab/judge/levels/primes.ts";
import { judgeFunction } from "../../lab/judge/simulated.ts";
import type { Message, Respond } from "../../protocol/respond.ts";
import { callRespond } from "../../protocol/valid-actions.ts";
import { simulateNetwork } from "./base-network.ts";
import { type LoadedFunction, lineInStack, loadFunction, PYTHON_FILE, type Source } from "./load-function.ts";
import { type Grade, gradeOf, type Verdict, verdictsOf } from "./rules.ts";
import { type ClusterEvent, RumourNetwork, type Settings } from "./rumour-network.ts";
import type { Trace } from "./trace.ts";

export type Command =
	/** From call number `traceFrom` on, the worker reports each message before it passes it to the function. */
	| { readonly type: "try"; readonly source: Source; readonly traceFrom: number | null }
	/** Starts the network for rumours. Without a source its nodes use the built-in function. */
	| { readonly type: "start"; readonly settings: Settings; readonly source: Source | null }
	| { readonly type: "cut"; readonly links: readonly string[] }
	| { readonly type: "rumour"; readonly node: number };

/** The function threw, returned invalid actions, or flooded the network for rumours. Errors with the same line and type of message share one entry. */
export interface FunctionError {
	readonly reason: string;
	readonly line: number | null;
	readonly messageType: string;
	count: number;
}

export interface Result {
	readonly type: "result";
	readonly trace: Trace;
	readonly verdicts: readonly Verdict[];
	readonly grade: Grade;
	readonly errors: readonly FunctionError[];
}

export type Report =
	| Result
	| { readonly type: "heartbeat"; readonly calls: number }
	| { readonly type: "calling"; readonly message: Message }
	/** For a syntax error in JavaScript the line is unknown here; the page has another way to find it. */
	| { readonly type: "load-error"; readonly reason: string; readonly line: number | null; readonly isSyntaxError: boolean }
	/** What has happened in the network for rumours since the last report. */
	| { readonly type: "events"; readonly events: readonly ClusterEvent[]; readonly errors: readonly FunctionError[] };

const HEARTBEAT_INTERVAL_MS = 100;
/** To save time, the wrapper around the function checks only once in this many calls whether a heartbeat is due. */
const CALLS_PER_CLOCK_READ = 32;
/** The judge's scenarios that contain the checks for the exercise's rules (rules.ts). */
const TRIALS = [answering, evicting, learning, returning, meetingItself, gossiping, handingOver];
/** More calls than this for one command, per node and link, mean that the function floods the network. */
const MAX_CALLS_PER_LINK = 100;

const report = (message: Report): void => postMessage(message);
/** How often the function has been called for the current command. */
let calls = 0;
let lastHeartbeatAt = 0;
let rumourNetwork: RumourNetwork | undefined;

// Commands run one after another. An error here is a bug in this page, so it is raised as the worker's "error" event.
let queue = Promise.resolve();
addEventListener("message", ({ data }: MessageEvent<Command>) => {
	queue = queue.then(() => execute(data)).catch((error: unknown) => void setTimeout(() => reportError(error)));
});

async function execute(command: Command): Promise<void> {
	calls = 0;
	lastHeartbeatAt = 0;
	if (command.type === "cut" || command.type === "rumour") sendHeartbeatIfDue();
	if (command.type === "cut") return rumourNetwork?.cut(command.links);
	if (command.type === "rumour") return rumourNetwork?.startRumour(command.node);
	let loaded: LoadedFunction | null;
	try {
		// The first heartbeat starts the page's short timeout, so it waits until the Python interpreter is loaded, which may take seconds.
		loaded = command.source && (await loadFunction(command.source, sendHeartbeatIfDue));
	} catch (error) {
		const { message: reason, stack = "" } = error as Error;
		return report({ type: "load-error", reason, line: lineInStack(stack, PYTHON_FILE), isSyntaxError: error instanceof SyntaxError });
	}
	if (command.type === "try") await tryFunction(loaded!, command.traceFrom);
	else startRumourNetwork(loaded, command.settings);
}

function sendHeartbeatIfDue(): void {
	if (Date.now() - lastHeartbeatAt <= HEARTBEAT_INTERVAL_MS) return;
	lastHeartbeatAt = Date.now();
	report({ type: "heartbeat", calls });
}

async function tryFunction(loaded: LoadedFunction, traceFrom: number | null): Promise<void> {
	const { respond, errors } = catchErrors(loaded, (message) => {
		if (traceFrom !== null && calls >= traceFrom) report({ type: "calling", message });
	});
	const trace = simulateNetwork(respond);
	const outcomes = await judgeFunction(respond, TRIALS);
	report({ type: "result", trace, verdicts: verdictsOf(outcomes), grade: gradeOf(outcomes), errors });
}

function startRumourNetwork(loaded: LoadedFunction | null, settings: Settings): void {
	const stopFlood = (): void => {
		if (calls > MAX_CALLS_PER_LINK * settings.nodes * settings.links)
			throw new Error("it sends too many copies: does it ignore duplicates?");
	};
	const wrapped = loaded && catchErrors(loaded, stopFlood);
	rumourNetwork = new RumourNetwork(settings, {
		respond: wrapped?.respond,
		report: (events) => report({ type: "events", events, errors: wrapped?.errors.splice(0) ?? [] }),
		onStep: sendHeartbeatIfDue,
	});
	rumourNetwork.start();
}

/** Wraps the function so that it never throws: its errors are collected, and the message stays unanswered. The wrapper also sends heartbeats. */
function catchErrors(loaded: LoadedFunction, beforeCall: (message: Message) => void) {
	const errors: FunctionError[] = [];
	const respond: Respond = (state, message) => {
		try {
			calls++;
			beforeCall(message);
			if (calls % CALLS_PER_CLOCK_READ === 0) sendHeartbeatIfDue();
			return callRespond(loaded.respond, state, message);
		} catch (error) {
			const { message: reason = String(error), stack = "" } = error instanceof Error ? error : {};
			const line = lineInStack(stack, loaded.file);
			const known = errors.find((other) => other.line === line && other.messageType === message.msg_type);
			if (known === undefined) errors.push({ reason, line, messageType: message.msg_type, count: 1 });
			else known.count++;
			return [];
		}
	};
	return { respond, errors };
}
