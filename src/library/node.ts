// The entry point `gimps-node`: a whole node inside the caller's process. It is the node of
// `gimps-node run`, without the signals and the terminal. docs/LIBRARY.md has an example.
import "./check-node-version.ts";
import { EventEmitter } from "node:events";
import pino, { type BaseLogger } from "pino";
import { NODE_OPTIONS } from "../config/options.ts";
import { readConfig, toKebabCase, UsageError } from "../config/reading.ts";
import { LOG_LINES, type LogName } from "../daemon/reports/log-lines.ts";
import { runNode } from "../daemon/running-node.ts";
import type { NodeState } from "../http/contract.ts";
import type { Output } from "../node/events.ts";

export { UsageError };
export type NodeStatus = NodeState;

type CamelCase<Name> = Name extends `${infer Head}-${infer Tail}` ? `${Head}${Capitalize<CamelCase<Tail>>}` : Name;
type OptionName = Exclude<keyof typeof NODE_OPTIONS, "log-level" | "log-format">;

/** The options of `gimps-node run` in camel case, with the values that its command line takes. */
export type NodeOptions = {
	readonly [Name in OptionName as CamelCase<Name>]?: string | number | boolean | readonly (string | number)[];
} & {
	/** Gets the node's log lines. Default: none are written. */
	readonly logger?: Pick<BaseLogger, "debug" | "info" | "warn" | "error">;
};

type CoreEvent = Extract<Output, { readonly type: "event" }>;

/** The fields of each event's log line, by the name of the event. */
export type NodeEvents = {
	readonly [Name in LogName]: Name extends CoreEvent["event"]
		? Extract<CoreEvent, { readonly event: Name }>["facts"]
		: Readonly<Record<string, unknown>>;
};

export interface Node extends AsyncDisposable {
	/** A copy of the node's state, as GET /state gives it. */
	status(): NodeStatus;
	/** Returns a function that removes the listener. */
	on<Name extends keyof NodeEvents>(event: Name, listener: (fields: NodeEvents[Name]) => void): () => void;
	once<Name extends keyof NodeEvents>(event: Name): Promise<NodeEvents[Name]>;
	/**
	 * Saves running tests, stores the last results and closes everything. May be called repeatedly.
	 */
	stop(): Promise<void>;
	/**
	 * Resolves when the node has stopped, with the reason. "gave-up": this machine computed too many
	 * wrong results.
	 */
	readonly stopped: Promise<"requested" | "done" | "gave-up">;
}

/**
 * Resolves when the node listens. Rejects with UsageError for bad options, or with the system's
 * error, such as EADDRINUSE.
 */
export async function startNode({ logger, ...options }: NodeOptions = {}): Promise<Node> {
	const given = Object.fromEntries(Object.entries(options).map(([name, value]) => [toKebabCase(name), value]));
	const unknown = Object.keys(options).find((name) => !Object.hasOwn(NODE_OPTIONS, toKebabCase(name)));
	if (unknown !== undefined) throw new UsageError(`${unknown} is not an option of a node`);
	const config = readConfig(NODE_OPTIONS, given, {});

	const events = new EventEmitter();
	const names = new Map(Object.entries(LOG_LINES).map(([name, { level, text }]) => [`${level} ${text}`, name]));
	let id = config.id ?? config.port;
	const logMethod = (args: unknown[], _write: unknown, levelNumber: number): void => {
		const [fields, text] = args as [object, string];
		const level = pino.levels.labels[levelNumber] as "debug" | "info" | "warn" | "error";
		logger?.[level]({ node: id, ...fields }, text);
		const name = names.get(`${level} ${text}`) ?? "";
		// Deferred, so that a listener never runs in the middle of a step of the node.
		if (events.listenerCount(name) > 0) queueMicrotask(() => events.emit(name, fields));
	};
	const log = pino({ level: "debug", hooks: { logMethod } }, { write: () => {} });

	const {
		started,
		stopped,
		status,
		stop: requestStop,
	} = runNode(config, { log, linesLost: () => 0, setNodeId: (own) => void (id = own) });
	await Promise.race([started, stopped]);
	const stop = async (): Promise<void> => {
		requestStop();
		await stopped;
	};
	return {
		status: () => structuredClone(status()),
		on: (event, listener) => {
			events.on(event, listener);
			return () => void events.off(event, listener);
		},
		once: (event) => new Promise((resolve) => void events.once(event, resolve)),
		stop,
		stopped,
		[Symbol.asyncDispose]: stop,
	};
}
