// The sending side of server-sent events (HTML standard, section 9.2), used by GET /events and GET /nodes/events. A
// client that stops reading is disconnected, so that it cannot fill our memory. Browsers reconnect automatically.
import type { ServerResponse } from "node:http";
import type { Writable } from "node:stream";
import { NO_STORE, type HttpResponse, text } from "./http.ts";

/** Clients are asked to wait this long before they reconnect. */
const RECONNECT_DELAY_MS = 1_000;
/** How often a heartbeat is sent to show the client that the connection still works. */
const HEARTBEAT_INTERVAL_MS = 5_000;

/** Makes a proxy such as nginx pass on each event immediately. */
export const UNBUFFERED = { "x-accel-buffering": "no" } as const;

interface EventStreamOptions {
	/**
	 * Events that arrive within this time of the last write are queued and written together: many small chunks cost a
	 * browser far more than a few large ones.
	 */
	readonly minWriteIntervalMs: number;
	/** The client is disconnected when it has more than this many unread bytes. */
	readonly maxUnreadBytes: number;
	/** Whether heartbeats are events. By default they are comments, which EventSource hides from a page. */
	readonly hasHeartbeatEvents?: boolean;
}

interface SendOptions {
	/** The event's id. A client that reconnects sends the last id that it received, in the header Last-Event-ID. */
	readonly id?: string | undefined;
	/**
	 * A name for coalescing events. If an event that was sent with the same name is still queued, the new event replaces
	 * it.
	 */
	readonly replaces?: string;
	/** Whether to write the event immediately, because a user is waiting for it. */
	readonly isUrgent?: boolean;
}

/** A route that answers with an event stream, to a limited number of clients at a time. */
export class EventRoute {
	readonly #path: string;
	readonly #maxClients: number;
	#clients = 0;

	constructor(path: string, maxClients: number) {
		this.#path = path;
		this.#maxClients = maxClients;
	}

	/**
	 * Returns the streaming response for a new client, or 503 if there are too many. `subscribe` starts to send events to
	 * the new client. It returns the function that stops this, which is called when the connection ends.
	 */
	respond(options: EventStreamOptions, subscribe: (stream: EventStream) => () => void): HttpResponse {
		if (this.#clients >= this.#maxClients) return text(`too many clients are reading ${this.#path}\n`, 503);
		const body = (response: ServerResponse): void => {
			if (response.destroyed || response.req.method === "HEAD") {
				response.end();
				return;
			}
			this.#clients++;
			response.once("close", () => this.#clients--);
			response.once("close", subscribe(new EventStream(response, options)));
		};
		return { headers: { "content-type": "text/event-stream; charset=utf-8", ...NO_STORE, ...UNBUFFERED }, body };
	}
}

/** The stream of events to one client. */
export class EventStream {
	readonly #output: Writable;
	readonly #options: EventStreamOptions;
	/** The text of the next write, by the `replaces` name of each event. Events without one get a serial number. */
	readonly #queue = new Map<string | number, string>();
	#nextSerial = 0;
	#writeTimer: NodeJS.Timeout | undefined;
	#lastWriteAt = Number.NEGATIVE_INFINITY;

	constructor(output: Writable, options: EventStreamOptions) {
		this.#output = output;
		this.#options = options;

		const beat = options.hasHeartbeatEvents === true ? "event: heartbeat\ndata: null\n\n" : ": still here\n\n";
		const heartbeat = setInterval(() => output.write(beat), HEARTBEAT_INTERVAL_MS);
		output.once("close", () => {
			clearInterval(heartbeat);
			clearTimeout(this.#writeTimer);
		});
		output.write(`retry: ${RECONNECT_DELAY_MS}\n\n`);
	}

	send(event: string, value: unknown, { id, replaces, isUrgent = false }: SendOptions = {}): void {
		if (this.#output.destroyed) return;

		const key = replaces ?? this.#nextSerial++;
		const idLine = id === undefined ? "" : `id: ${id}\n`;
		this.#queue.delete(key);
		this.#queue.set(key, `${idLine}event: ${event}\ndata: ${JSON.stringify(value)}\n\n`);
		if (this.#writeTimer !== undefined && !isUrgent) return;

		clearTimeout(this.#writeTimer);
		const waitMs = isUrgent ? 0 : this.#lastWriteAt + this.#options.minWriteIntervalMs - performance.now();
		this.#writeTimer = setTimeout(() => this.#write(), Math.max(0, waitMs));
	}

	#write(): void {
		this.#writeTimer = undefined;
		this.#lastWriteAt = performance.now();
		// Check the backlog before writing, so that it includes only data that the client has had time to read.
		if (this.#output.writableLength > this.#options.maxUnreadBytes) {
			this.#output.destroy();
			return;
		}
		this.#output.write([...this.#queue.values()].join(""));
		this.#queue.clear();
	}
}
