// The SharedWorker that holds the server's event stream for all tabs of the dashboard, and forwards each event to every
// tab. See event-stream.ts.
import { openStream } from "./event-stream.ts";
/*
 * oxlint-disable unicorn/require-post-message-target-origin -- the port of a worker takes no origin
 */

const tabs = new Set<MessagePort>();
let closeStream = (): void => {};

addEventListener("connect", (event) => {
	const [tab] = (event as MessageEvent).ports;
	if (tab === undefined) return;
	// A tab sends the stream's URL when it is opened, and null when it is closed.
	tab.addEventListener("message", ({ data: url }: MessageEvent<string | null>) => {
		if (url === null) {
			tabs.delete(tab);
			if (tabs.size === 0) closeStream();
			return;
		}
		tabs.add(tab);
		// Reopen the stream, because it starts with the complete state, which the new tab needs. The other tabs ignore what
		// they already know.
		closeStream();
		closeStream = openStream(url, (update) => tabs.forEach((port) => port.postMessage(update)));
	});
	tab.start();
});
