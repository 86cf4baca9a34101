// Subscribes the dashboard to the server-sent events of GET /nodes/events. If possible, all tabs of a browser share one
// stream, which a SharedWorker holds (event-stream-worker.ts): a browser opens only six HTTP/1.1 connections to a host,
// so with one stream per tab the seventh tab would not load. The stream is read with fetch(), because EventSource hides
// the server's heartbeats, which are comments, and so cannot tell a quiet connection from a dead one.
/* oxlint-disable unicorn/require-post-message-target-origin -- a port takes no origin */
import { createParser } from "eventsource-parser";
import { SilenceTimer } from "../../http/silence-timer.ts";
import { serverUrl } from "../common/server-url.ts";

/**
 * An update from the server's event stream: either an event with its JSON text, or the connection's status.
 * `isRefused` means that the server answered, but not with a stream.
 */
type StreamUpdate =
	| { readonly event: string; readonly data: string }
	| { readonly isLost: boolean; readonly isRefused?: boolean };

type Listener = (update: StreamUpdate) => void;

/** The server sends a heartbeat every 5 s, so a connection counts as dead after three missed ones. */
const MAX_SILENCE_MS = 15_000;
/**
 * After a silence, the browser's idle connections to the server are probably dead too, and it tries them first. So that
 * they are used up quickly, this many attempts wait only briefly for an answer.
 */
const QUICK_ATTEMPTS = { count: 6, limitMs: 2_000 };
const RETRY_DELAY_MS = 1_000;
/** A working SharedWorker passes on a heartbeat or a failure at least every MAX_SILENCE_MS. */
const MAX_WORKER_SILENCE_MS = MAX_SILENCE_MS + 5_000;

/** Opens the stream, and reopens it whenever it ends or falls silent. Returns the function that closes it. */
export function openStream(url: string, onUpdate: Listener): () => void {
	let isClosed = false;
	let connection: AbortController;
	let quickAttempts = 0;
	// Deliver each update in a microtask, so that an error in the listener is not mistaken for a failed connection.
	const deliver: Listener = (update) => queueMicrotask(() => isClosed || onUpdate(update));
	const connect = async (): Promise<void> => {
		if (isClosed) return;
		connection = new AbortController();
		let isOpen = false;
		let isRefused = false;
		const silence = new SilenceTimer(quickAttempts-- > 0 ? QUICK_ATTEMPTS.limitMs : MAX_SILENCE_MS, () => {
			if (isOpen) quickAttempts = QUICK_ATTEMPTS.count;
			connection.abort();
		});
		try {
			const headers = { accept: "text/event-stream" };
			const response = await fetch(url, { headers, cache: "no-store", signal: connection.signal });
			isOpen = response.ok && response.headers.get("content-type")?.startsWith(headers.accept) === true;
			isRefused = !isOpen;
			if (isOpen) await readEvents(response, silence, deliver);
		} catch {
			// A failed connection is treated like one that has ended.
		}
		silence.stop();
		connection.abort();
		deliver({ isLost: true, isRefused });
		setTimeout(() => void connect(), RETRY_DELAY_MS);
	};
	void connect();
	return () => {
		isClosed = true;
		connection.abort();
	};
}

/** Delivers the events of a response until it ends. Its start and each heartbeat confirm the connection. */
async function readEvents(response: Response, silence: SilenceTimer, deliver: Listener): Promise<void> {
	const confirm = (): void => deliver({ isLost: false });
	const parser = createParser({
		onEvent: ({ event = "message", data }) => deliver({ event, data }),
		onComment: confirm,
	});
	const reader = response.body!.getReader();
	const decoder = new TextDecoder();
	confirm();
	for (;;) {
		silence.restart(MAX_SILENCE_MS);
		const { done, value } = await reader.read();
		if (done) return;
		parser.feed(decoder.decode(value, { stream: true }));
	}
}

/**
 * Calls back with each event, and with the status of the connection. The tabs share a stream if the browser has
 * SharedWorker. If that worker fails or falls silent, the tab opens a stream of its own.
 */
export function followServer(onUpdate: Listener): void {
	const url = serverUrl("nodes/events");
	if (typeof SharedWorker === "undefined") return void openStream(url, onUpdate);
	const worker = new SharedWorker(new URL("./event-stream-worker.ts", import.meta.url), { type: "module" });
	const listening = new AbortController();
	const { signal } = listening;
	const leaveWorker = (): void => {
		listening.abort();
		silence.stop();
		worker.port.postMessage(null);
		openStream(url, onUpdate);
	};
	const silence = new SilenceTimer(MAX_WORKER_SILENCE_MS, () => {
		onUpdate({ isLost: true });
		leaveWorker();
	});
	const subscribe = (): void => {
		silence.restart();
		worker.port.postMessage(url);
	};
	const onMessage = ({ data }: MessageEvent<StreamUpdate>): void => {
		silence.restart();
		onUpdate(data);
	};
	worker.addEventListener("error", leaveWorker, { signal });
	worker.port.addEventListener("message", onMessage, { signal });
	worker.port.start();
	subscribe();
	addEventListener("pagehide", () => worker.port.postMessage(null), { signal });
	// Subscribe again if the browser restores the page from its back/forward cache.
	addEventListener("pageshow", ({ persisted }) => persisted && subscribe(), { signal });
}
