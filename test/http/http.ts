// HTTP requests for tests, with any headers, and a reader for event streams.
import { request as httpRequest } from "node:http";
import { type EventSourceMessage, EventSourceParserStream } from "eventsource-parser/stream";

interface ServerEvent extends EventSourceMessage {
	readonly event: string;
}

export interface HttpAnswer {
	readonly status: number;
	readonly headers: Readonly<Record<string, string | string[] | undefined>>;
	readonly body: string;
}

/** Uses node:http, because fetch() does not allow the headers Host and Origin. */
export function request(url: string, method = "GET", headers: Record<string, string> = {}): Promise<HttpAnswer> {
	return new Promise((resolve, reject) => {
		const sent = httpRequest(url, { method, headers, agent: false }, (response) => {
			let body = "";
			response.setEncoding("utf8");
			response.on("data", (chunk: string) => {
				body += chunk;
			});
			response.on("end", () => resolve({ status: response.statusCode ?? 0, headers: response.headers, body }));
			response.on("error", reject);
		});
		sent.on("error", reject);
		sent.end();
	});
}

/** A stream is read for at most this long. Only failing tests take that much time. */
const TIMEOUT_MS = 100_000;

/** Returns the events of a stream until isLast() returns true for one, and disconnects. */
export async function eventsUntil(
	url: string,
	isLast: (event: ServerEvent, all: readonly ServerEvent[]) => boolean,
	headers: Record<string, string> = {},
): Promise<ServerEvent[]> {
	const disconnect = new AbortController();
	const response = await fetch(url, {
		headers,
		signal: AbortSignal.any([disconnect.signal, AbortSignal.timeout(TIMEOUT_MS)]),
	});
	if (response.body === null) throw new Error("no stream");

	const events: ServerEvent[] = [];
	for await (const parsed of response.body
		.pipeThrough(new TextDecoderStream())
		.pipeThrough(new EventSourceParserStream())) {
		const event = { ...parsed, event: parsed.event ?? "message" };
		events.push(event);
		if (isLast(event, events)) break;
	}

	disconnect.abort();
	return events;
}
