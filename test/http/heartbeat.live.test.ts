// Only a client that asks for them gets heartbeats as events.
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

test("the dashboard gets an event, and other clients a comment", async ({ bed }) => {
	const url = `${(await bed.node()).url}/nodes/events`;
	const beats = await Promise.all([`${url}?heartbeat`, url].map(firstHeartbeat));
	expect(beats).toEqual(["event: heartbeat\ndata:", ": still here"]);
});
