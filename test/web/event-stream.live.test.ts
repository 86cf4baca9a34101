// The dashboard's event stream notices a connection that has died silently, and only such a connection. The sockets are
// real, and the timers are simulated.
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { openStream } from "../../src/web/model/event-stream.ts";

async function connect() {
	const responses: ServerResponse[] = [];
	const server = createServer((_, response) => responses.push(response)).listen(0, "127.0.0.1");
	await once(server, "listening");
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });

	const updates: object[] = [];
	const close = openStream(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, (each) => updates.push(each));
	onTestFinished(() => {
		close();
		vi.useRealTimers();
		server.close().closeAllConnections();
	});

	const until = async (isMet: () => boolean): Promise<void> => {
		while (!isMet()) await sleep(5);
	};
	const next = async () => (await until(() => updates.length > 0), updates.shift());

	/** Waits for the request with this index, and answers it. */
	const accept = async (index: number): Promise<ServerResponse> => {
		await until(() => responses.length > index);
		responses[index]!.writeHead(200, { "content-type": "text/event-stream" }).write("retry: 1000\n\n");
		expect(await next()).toEqual({ isLost: false });
		return responses[index]!;
	};
	return { responses, until, next, accept, stream: await accept(0) };
}

test("heartbeats keep a quiet stream open, even if they are read after an overdue timer", async () => {
	const { stream, next, responses } = await connect();
	for (let beat = 0; beat < 5; beat++) {
		stream.write("event: heartbeat\ndata: null\n\n");
		vi.advanceTimersToNextTimer();
		expect(await next()).toEqual({ isLost: false });
	}
	expect(responses).toHaveLength(1);
});

test("a silent stream is reported and reopened, even if the next connection is dead too", async () => {
	const { next, until, responses, accept } = await connect();
	vi.advanceTimersByTime(15_000);
	expect(await next()).toMatchObject({ isLost: true });

	vi.advanceTimersByTime(1_000);
	await until(() => responses.length === 2);
	vi.advanceTimersByTime(2_000);
	expect(await next()).toMatchObject({ isLost: true });

	vi.advanceTimersByTime(1_000);
	(await accept(2)).write("event: state\ndata: 1\n\n");
	expect(await next()).toEqual({ event: "state", data: "1" });
});
