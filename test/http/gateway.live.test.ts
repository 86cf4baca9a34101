// A dashboard for several nodes: it forwards requests to them, and merges their events.
import { once } from "node:events";
import { appendFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { Find } from "../../src/status/merge-finds.ts";
import { type Dashboard, startClusterHttp, startNodeHttp } from "../../src/http/serve.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { freePorts } from "../helpers/ports.ts";
import { request, eventsUntil } from "./http.ts";
import { FakeCluster } from "./fake-cluster.ts";
import { pingEntry, FakeNode } from "./fake-node.ts";

let fakes: FakeNode[];
let servers: Dashboard[];
let dashboard: Dashboard;

/**
 * The ports come from freePorts(), outside the range that the system assigns, so that a test can
 * restart a node on the same port.
 */
const serveFakeNode = (fake: FakeNode, port: number) =>
	startNodeHttp({ host: "127.0.0.1", port, view: fake, control: fake });

beforeEach(async () => {
	fakes = [5001, 5002].map((id) => new FakeNode(id));
	servers = await Promise.all(fakes.map(async (fake) => serveFakeNode(fake, await freePorts())));
	dashboard = await startClusterHttp({
		host: "127.0.0.1",
		port: 0,
		nodes: [
			{ port: 5001, url: servers[0]?.url ?? "" },
			// The id of this node is not given, so the dashboard has to ask for it.
			{ url: `${servers[1]?.url}/` },
		],
	});
});

afterEach(async () => {
	await dashboard.close();
	await Promise.all(servers.map((http) => http.close()));
});

describe("/PORT/ENDPOINT", () => {
	test("forwards the endpoints of each node, even if its id was not configured", async () => {
		expect(JSON.parse((await request(`${dashboard.url}/5001/state`)).body)).toEqual(fakes[0]?.state());
		expect(JSON.parse((await request(`${dashboard.url}/5002/state`)).body)).toEqual(fakes[1]?.state());
		expect(await request(`${dashboard.url}/5002/sleep`, "POST")).toMatchObject({ status: 200, body: "OK" });
		expect(fakes[1]?.commands).toEqual(["sleep"]);
		expect((await request(`${dashboard.url}/5001/metrics`)).body).toContain("gimps_node_awake");
	});

	test("streams a node's events", async () => {
		fakes[0]?.log(pingEntry(1, 5002, 5001));
		const events = await eventsUntil(`${dashboard.url}/5001/events`, ({ event }) => event === "message");
		expect(events.map(({ event }) => event)).toEqual(["state", "message"]);
	});

	test("ends the stream of a node that dies", async () => {
		const response = await fetch(`${dashboard.url}/5001/events`);
		// Without this header nginx would buffer the events.
		expect(response.headers.get("x-accel-buffering")).toBe("no");

		let text = "";
		const ended = response.body!.pipeThrough(new TextDecoderStream()).pipeTo(
			new WritableStream({
				write: (chunk) => {
					text += chunk;
				},
			}),
		);
		await expect.poll(() => text).toContain("event: state");

		await servers[0]?.close();
		await ended;
	});

	test("refuses other nodes, endpoints and HTTP methods", async () => {
		expect((await request(`${dashboard.url}/5003/state`)).status).toBe(404);
		expect((await request(`${dashboard.url}/5001/nodes`)).status).toBe(404);
		expect((await request(`${dashboard.url}/5001/__proto__`)).status).toBe(404);
		expect((await request(`${dashboard.url}/5001/sleep`)).status).toBe(405);
		expect((await request(`${dashboard.url}/5001/state`, "POST")).status).toBe(405);
		expect((await request(`${dashboard.url}/../package.json`)).status).toBe(404);
		expect(await request(`${dashboard.url}/nodes`, "POST")).toMatchObject({
			status: 404,
			body: expect.stringMatching(/POST \/nodes.*GET \/nodes/),
		});
	});

	test("does not forward a command by GET, which every website can send", async () => {
		const requested: string[] = [];
		const foreign = createServer(({ url = "" }, response) => {
			requested.push(url);
			response.end("OK");
		}).listen(0, "127.0.0.1");
		await once(foreign, "listening");

		const { port } = foreign.address() as AddressInfo;
		const other = await startClusterHttp({
			host: "127.0.0.1",
			port: 0,
			nodes: [{ port: 5009, url: `http://127.0.0.1:${port}` }],
		});
		expect(await request(`${other.url}/5009/reset`)).toMatchObject({ status: 405, headers: { allow: "POST" } });
		expect((await request(`${other.url}/5009/reset`, "POST")).status).toBe(200);
		expect(requested.filter((url) => url === "/reset")).toHaveLength(1);

		await other.close();
		foreign.close();
	});

	test("answers HEAD as the node itself does", async () => {
		for (const url of [dashboard.url, servers[0]?.url]) {
			expect(await request(`${url}/5001/healthz`, "HEAD")).toMatchObject({ status: 200, body: "" });
			expect((await request(`${url}/5001/sleep`, "HEAD")).status).toBe(405);
		}
	});

	test("lists the commands for a cluster if one is unknown", async () => {
		const control = new FakeCluster([5001]);
		const other = await startClusterHttp({ host: "127.0.0.1", port: 0, nodes: [], cluster: control });
		servers.push(other);

		for (const [method, path] of [
			["GET", "kill/5001"],
			["POST", "kill/Cole"],
			["POST", "delay/-1"],
		] as const) {
			const answer = await request(`${other.url}/cluster/${path}`, method);
			expect(answer).toMatchObject({ status: 404, body: expect.stringMatching(/POST requests: .*\/kill\/NODE/) });
		}

		expect(control.commands).toEqual([]);
		expect((await request(`${other.url}/cluster/kill/5001`, "POST")).status).toBe(200);
	});

	test("a stopped node answers 502 with a line of JSON", async () => {
		await servers[0]?.close();
		const answer = await request(`${dashboard.url}/5001/state`);
		expect(answer.status).toBe(502);
		expect(JSON.parse(answer.body).error).toMatch(/^node 5001 is not responding: .*ECONNREFUSED/);
	});

	test("refuses requests from other websites", async () => {
		expect((await request(`${dashboard.url}/5001/sleep`, "POST", { origin: "http://evil.example" })).status).toBe(403);
		expect((await request(`${dashboard.url}/nodes/events`, "GET", { host: "evil.example" })).status).toBe(403);
		expect(fakes[0]?.commands).toEqual([]);
	});
});

describe("/nodes/events", () => {
	test("merges all nodes into one stream", async () => {
		for (const [index, fake] of fakes.entries()) fake.log(pingEntry(index, 5003, fake.current.id));
		const events = await eventsUntil(
			`${dashboard.url}/nodes/events`,
			(_, all) => all.filter(({ event }) => event === "message").length === 2,
		);
		expect(events[0]).toMatchObject({ event: "nodes" });
		expect(JSON.parse(events[0]?.data ?? "")).toMatchObject([{ node: 0, id: 5001 }, { node: 1 }]);

		const states = events.filter(({ event }) => event === "state").map(({ data }) => JSON.parse(data));
		expect(new Map(states.map(({ node, state }) => [node, state.id]))).toEqual(
			new Map([
				[0, 5001],
				[1, 5002],
			]),
		);

		const messages = events.filter(({ event }) => event === "message").map(({ data }) => JSON.parse(data));
		expect(new Map(messages.map(({ node, sequence, entries }) => [node, [sequence, entries[0].msg_id]]))).toEqual(
			new Map([
				[0, [1, 0]],
				[1, [1, 1]],
			]),
		);
	});

	test("reports that a node has stopped, and that it is back", async () => {
		const [fake] = fakes;
		if (fake === undefined) throw new Error("no fake");

		let step = 0;
		const port = Number(new URL(servers[0]?.url ?? "").port);
		const events = await eventsUntil(`${dashboard.url}/nodes/events`, ({ event, data }) => {
			const { node, reachable } = JSON.parse(data);
			if (event === "state" && node === 0 && step === 0) {
				step = 1;
				void servers[0]?.close();
			} else if (event === "reach" && node === 0 && !reachable && step === 1) {
				step = 2;
				void serveFakeNode(fake, port).then((http) => servers.push(http));
			}
			return event === "state" && node === 0 && step === 2;
		});
		const reachEvents = events.filter(({ event }) => event === "reach").map(({ data }) => JSON.parse(data));
		expect(reachEvents.filter(({ node }) => node === 0).map(({ reachable }) => reachable)).toEqual(
			expect.arrayContaining([true, false, true]),
		);
	});

	test("passes on the remedy that a node names when it refuses a request", async () => {
		const port = await freePorts();
		const node = createServer((_, response) =>
			response.writeHead(403).end(`start it with --http-allow lab1\n${"x".repeat(9_000)}`),
		);
		await new Promise<void>((resolve) => node.listen(port, "127.0.0.1", resolve));

		const other = await startClusterHttp({ host: "127.0.0.1", port: 0, nodes: [{ url: `http://127.0.0.1:${port}` }] });
		servers.push(other);

		const events = await eventsUntil(`${other.url}/nodes/events`, ({ event }) => event === "reach");
		expect(JSON.parse(events.at(-1)?.data ?? "").reason).toMatch(
			/^it answered 403 start it with --http-allow lab1\nx{1,400}$/,
		);
		node.close();
	});

	test("does not show a second node with the same id, because commands for it would reach the first", async () => {
		const pair = await startClusterHttp({
			host: "127.0.0.1",
			port: 0,
			nodes: [{ url: servers[0]?.url ?? "" }, { url: servers[0]?.url ?? "" }],
		});
		servers.push(pair);
		// Either node may answer first.
		const events = await eventsUntil(
			`${pair.url}/nodes/events`,
			(_, all) =>
				all.some(({ event }) => event === "state") &&
				all.some(({ event, data }) => event === "reach" && data.includes("same id")),
		);
		expect(events.filter(({ event }) => event === "state")).toHaveLength(1);
	});

	test("on the page of a single node contains this node and the given peers", async () => {
		const [first] = fakes;
		if (first === undefined) throw new Error("no fake");

		const own = await startNodeHttp({
			host: "127.0.0.1",
			port: 0,
			view: first,
			control: first,
			peerUrls: [servers[1]?.url ?? ""],
		});
		servers.push(own);

		const events = await eventsUntil(
			`${own.url}/nodes/events`,
			(_, all) => all.filter(({ event }) => event === "state").length === 2,
		);
		expect(
			new Set(events.filter(({ event }) => event === "state").map(({ data }) => JSON.parse(data).state.id)),
		).toEqual(new Set([5001, 5002]));
		expect(JSON.parse((await request(`${own.url}/5002/state`)).body).id).toBe(5002);
	});

	test("still has the records of primes after the nodes have ended, and after a restart of the dashboard", async () => {
		const folder = temporaryFolder();
		const nodes = [{ port: 5001, url: servers[0]?.url ?? "" }];
		const open = () => startClusterHttp({ host: "127.0.0.1", port: 0, nodes, findsFile: join(folder, "finds.jsonl") });
		const finds = async (server: Dashboard): Promise<Find[]> =>
			JSON.parse((await request(`${server.url}/nodes/finds`)).body);
		const message = { ...pingEntry(7, 5001, 5002, false), msg_type: "PRIME", ttl: 2, data: 521 };
		fakes[0]?.log(message);
		fakes[0]?.set({ discoveries: [{ exponent: 521, finder: 5001, timestamp: 100 }] });

		const first = await open();
		await expect.poll(() => finds(first)).toHaveLength(1);

		const stored = await finds(first);
		expect(stored).toMatchObject([
			{
				exponent: 521,
				finder: 5001,
				found: 100,
				hops: [{ from: 5001, to: 5002, sent: message.timestamp }],
				agreed: { 5001: 100 },
			},
		]);

		await servers[0]?.close();
		await first.close();

		// Lines that are incomplete or were changed are skipped.
		await appendFile(
			join(folder, "finds.jsonl"),
			'{"exponent":607,"finder":5001,"found":1,"agreed":null}\n{"exponent":607,',
		);

		const second = await open();
		await expect.poll(() => finds(second)).toEqual(stored);

		const events = await eventsUntil(`${second.url}/nodes/events`, ({ event }) => event === "find");
		expect(JSON.parse(events.at(-1)?.data ?? "")).toEqual(stored[0]);
		await second.close();

		// Another cluster in the same folder shows only its own primes.
		const others = [{ port: 5002, url: servers[1]?.url ?? "" }];
		const third = await startClusterHttp({
			host: "127.0.0.1",
			port: 0,
			nodes: others,
			findsFile: join(folder, "finds.jsonl"),
		});
		await eventsUntil(`${third.url}/nodes/events`, ({ event }) => event === "state");
		expect(await finds(third)).toEqual([]);
		await third.close();
	});

	test("corrects the times of a node whose clock is wrong", async () => {
		const fake = fakes[0]!;
		const wrongNow = () => Date.now() / 1_000 - 3_600;
		const rightFinds = fake.finds.bind(fake);
		fake.finds = (after) => ({ ...rightFinds(after), now: wrongNow() });

		// One prime was found before the clock was set back, and one after that.
		const times = [Date.now() / 1_000 - 60, wrongNow()];
		fake.set({
			discoveries: times.map((timestamp, index) => ({ exponent: [521, 607][index]!, finder: 5001, timestamp })),
		});

		const isFind = ({ event }: { readonly event: string }): boolean => event === "find";
		const events = await eventsUntil(`${dashboard.url}/nodes/events`, (_, all) => all.filter(isFind).length === 2);
		const ages = events.filter(isFind).map(({ data }) => Date.now() / 1_000 - JSON.parse(data).found);
		for (const age of ages) expect(Math.abs(age)).toBeLessThan(600);

		// A state that was sent before the clock was measured has no correction, so this waits for a
		// new one.
		fake.set({ name: "renamed" });

		const stateEvents = await eventsUntil(
			`${dashboard.url}/nodes/events`,
			({ event, data }) => event === "state" && JSON.parse(data).state.name === "renamed",
		);
		expect(Math.round(JSON.parse(stateEvents.at(-1)?.data ?? "").behind / 600)).toBe(6);
	});

	test("closes its streams from the nodes when its readers have gone", async () => {
		// In total these are more readers than a node accepts at the same time.
		for (let round = 0; round < 3; round++) {
			await Promise.all(
				Array.from({ length: 24 }, () =>
					eventsUntil(`${dashboard.url}/nodes/events`, ({ event }) => event === "state"),
				),
			);
		}
		await expect.poll(() => eventsUntil(`${dashboard.url}/nodes/events`, () => true)).toHaveLength(1);
		await expect.poll(() => fakes.map(({ listeners }) => listeners)).toEqual([0, 0]);
	});
});
