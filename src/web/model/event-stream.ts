// Subscribes the dashboard to the server-sent events of GET /nodes/events. If possible, all tabs of a browser share one
// stream, which a SharedWorker holds (event-stream-worker.ts): a browser opens only six HTTP/1.1 connections to a host,
// so with one stream per tab the seventh tab would not load.
/* oxlint-disable unicorn/require-post-message-target-origin -- a port takes no origin */
import { serverUrl } from "../common/server-url.ts";

/**
 * An update from the server's event stream: either an event with its JSON text, or a change in the connection's status.
 * `isRefused` means that the server answered, but not with a stream.
 */
type StreamUpdate =
	| { readonly event: string; readonly data: string }
	| { readonly isLost: boolean; readonly isRefused?: boolean };

const EVENTS = ["nodes", "cluster", "find", "rumour", "pace", "reach", "state", "message"];
/**
 * The delay before a refused stream is reopened. EventSource reconnects by itself, except after a response that is not
 * a stream.
 */
const RETRY_DELAY_MS = 2_000;

/** Opens the stream, and reopens it whenever it ends. Returns the function that closes it. */
export function openStream(url: string, onUpdate: (update: StreamUpdate) => void): () => void {
	let source: EventSource;
	let timer: ReturnType<typeof setTimeout> | undefined;
	const open = (): void => {
		source = new EventSource(url);
		source.addEventListener("open", () => onUpdate({ isLost: false }));
		source.addEventListener("error", () => {
			const isRefused = source.readyState === EventSource.CLOSED;
			onUpdate({ isLost: true, isRefused });
			if (isRefused) timer = setTimeout(open, RETRY_DELAY_MS);
		});
		for (const event of EVENTS) {
			source.addEventListener(event, ({ data }: MessageEvent<string>) => onUpdate({ event, data }));
		}
	};
	open();
	return () => {
		clearTimeout(timer);
		source.close();
	};
}

/**
 * Calls back with each event, and when the connection is lost or restored. The tabs share a stream if the browser has
 * SharedWorker.
 */
export function followServer(onUpdate: (update: StreamUpdate) => void): void {
	const url = serverUrl("nodes/events");
	if (typeof SharedWorker === "undefined") return void openStream(url, onUpdate);
	const worker = new SharedWorker(new URL("./event-stream-worker.ts", import.meta.url), { type: "module" });
	worker.addEventListener("error", () => openStream(url, onUpdate), { once: true });
	worker.port.addEventListener("message", ({ data }: MessageEvent<StreamUpdate>) => onUpdate(data));
	worker.port.start();
	worker.port.postMessage(url);
	addEventListener("pagehide", () => worker.port.postMessage(null));
	// Subscribe again if the browser restores the page from its back/forward cache.
	addEventListener("pageshow", ({ persisted }) => persisted && worker.port.postMessage(url));
}
