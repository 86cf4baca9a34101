// Implements on() and once() for the node that startNode() returns. Listeners receive every event in order, and are
// called asynchronously, never while the node is updating its state. Start-up events are buffered until the caller has
// had a chance to add listeners.
import { EventEmitter } from "node:events";
import { didYouMean } from "../common/closest-match.ts";
import { describeValue } from "../common/describe-value.ts";
import { UsageError } from "../options/reading.ts";
import type { EventBus, EventName, NodeEvents } from "../daemon/logging/events.ts";
import { LOG_LINES } from "../daemon/logging/log-lines.ts";

/**
 * The most events buffered until the caller can listen. Start-up produces a few dozen events, unless peers flood the
 * node meanwhile.
 */
const MAX_HELD_EVENTS = 100_000;

/** The error with which once() rejects if the node stops before the event occurs. */
export class NodeStoppedError extends Error {
	override readonly name = "NodeStoppedError";
}

export class Listeners {
	readonly #emitter = new EventEmitter().setMaxListeners(0);
	/** For each pending once(), the function that rejects it. */
	readonly #waiting = new Set<() => void>();
	#held: [EventName, object][] | null = [];
	#isClosed = false;

	constructor(events: EventBus) {
		events.subscribe((name, fields) => {
			if (this.#held === null) this.#deliver(name, fields);
			else if (this.#held.length < MAX_HELD_EVENTS) this.#held.push([name, fields]);
		});
	}

	on<Name extends EventName>(event: Name, listener: (fields: NodeEvents[Name]) => void): () => void {
		checkEventName(event);
		if (typeof listener !== "function") {
			throw new UsageError(`listener must be a function, not ${describeValue(listener)}`);
		}
		this.#emitter.on(event, listener);
		return () => {
			this.#emitter.off(event, listener);
		};
	}

	once<Name extends EventName>(event: Name): Promise<NodeEvents[Name]> {
		const promise = new EventPromise<NodeEvents[Name]>((resolve, reject) => {
			checkEventName(event);
			const giveUp = (): void => {
				promise.catch(() => {});
				reject(new NodeStoppedError(`the node has stopped, so it will never emit "${event}"`));
			};
			if (this.#isClosed) return queueMicrotask(giveUp);
			this.#waiting.add(giveUp);
			this.#emitter.once(event, (fields) => {
				this.#waiting.delete(giveUp);
				resolve(fields);
			});
		});
		return promise;
	}

	/** Delivers the buffered start-up events, and all later ones as they come. */
	open(): void {
		for (const [name, fields] of this.#held ?? []) this.#deliver(name, fields);
		this.#held = null;
	}

	/** Rejects every pending once(), after the last events have been delivered. */
	close(): void {
		this.open();
		this.#isClosed = true;
		queueMicrotask(() => {
			for (const giveUp of this.#waiting) giveUp();
			this.#waiting.clear();
			this.#emitter.removeAllListeners();
		});
	}

	#deliver(name: EventName, fields: object): void {
		if (this.#emitter.listenerCount(name) > 0) queueMicrotask(() => this.#emitter.emit(name, fields));
	}
}

/**
 * A promise whose NodeStoppedError never counts as an unhandled rejection. A program may leave
 * `node.once("prime-found").then(celebrate)` pending, and stopping the node must not crash it.
 */
class EventPromise<Value> extends Promise<Value> {
	// oxlint-disable-next-line unicorn/no-thenable -- this is a promise
	override then<Result = Value, Fallback = never>(
		onValue?: ((value: Value) => Result | PromiseLike<Result>) | null,
		onError?: ((error: unknown) => Fallback | PromiseLike<Fallback>) | null,
	): Promise<Result | Fallback> {
		const next: Promise<Result | Fallback> = super.then(onValue, (error: unknown) => {
			if (onError) return onError(error);
			if (error instanceof NodeStoppedError) next.catch(() => {});
			throw error;
		});
		return next;
	}

	override finally(onSettled?: (() => void) | null): Promise<Value> {
		return super.finally(onSettled).then((value) => value);
	}
}

function checkEventName(event: unknown): void {
	if (typeof event === "string" && Object.hasOwn(LOG_LINES, event)) return;
	const hint = typeof event === "string" ? didYouMean(event, Object.keys(LOG_LINES)) : "";
	throw new UsageError(`event must be one of the names in docs/reference/logs.md, not ${describeValue(event)}${hint}`);
}
