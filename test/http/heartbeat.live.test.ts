// The heartbeats of the two event streams.
import { expect } from "vitest";
import { test } from "../helpers/test-with-bed.ts";

async function firstHeartbeat(url: string): Promise<string | undefined> {
	let text = "";
	for await (const chunk of (await fetch(url)).body!.pipeThrough(new TextDecoderStream())) {
		text += chunk;
		const match = /^(: still here|event: heartbeat\ndata:)/m.exec(text);
		if (match !== null) return match[0];
	}
	return undefined;
}

test("/nodes/events sends an event, and /events a comment", async ({ bed }) => {
	const { url } = await bed.node();
	const beats = await Promise.all([`${url}/nodes/events`, `${url}/events`].map(firstHeartbeat));
	expect(beats).toEqual(["event: heartbeat\ndata:", ": still here"]);
});
