// The password of the page, with real processes.
import { once } from "node:events";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import { CLUSTER_COMMANDS, NODE_ENDPOINTS } from "../../src/http/contract.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";
import { eventsUntil, request } from "./http.ts";

const PASSWORD = "sesame: \u00F6ffne dich";
const env = { GIMPS_NODE_HTTP_PASSWORD: PASSWORD };
const RIGHT = basic(PASSWORD);

const bed = new TestBed();
afterEach(() => bed.close());

function basic(password: string): Record<string, string> {
	return { authorization: `Basic ${Buffer.from(`me:${password}`).toString("base64")}` };
}

function fileOption(content: string | Buffer): string[] {
	const file = join(bed.folder(), "password.txt");
	writeFileSync(file, content);
	return ["--http-password-file", file];
}

async function statusOf(url: string, headers: Record<string, string> = {}, method = "GET"): Promise<number> {
	const response = await fetch(url, { method, headers });
	await response.body?.cancel();
	return response.status;
}

async function run(args: readonly string[], variables: Record<string, string> = {}) {
	const command = bed.run(args, { env: variables, cwd: bed.folder() });
	const { code } = await command.ended;
	return { code, output: command.stdout + command.stderr };
}

async function startPage(args: readonly (string | number)[], cwd = bed.folder()) {
	const command = bed.run([...args.map(String), "--http", "0"], { env, cwd });
	const port = await until("it prints its address", () => /^dashboard: \S+:(\d+)$/m.exec(command.stderr)?.[1]);
	return { command, url: `http://127.0.0.1:${port}` };
}

/** Those of the source's tables, and those of the manual. */
function allRoutes(id: number): string[] {
	const manual = readFileSync(new URL("../../docs/reference/http.md", import.meta.url), "utf8");
	const documented = [...manual.matchAll(/`(?:GET |POST )?\/([\w/]*)`/g)].map(([, path]) => path!);
	const ofNodes = Object.keys(NODE_ENDPOINTS).flatMap((name) => [name, `${id}/${name}`]);
	const ofCluster = Object.keys(CLUSTER_COMMANDS).map((name) => `cluster/${name}`);
	const others = ["gossip.html", "healthz/state", "state?/healthz"];
	return [...new Set([...documented, ...ofNodes, ...ofCluster, ...others])].filter((path) => path !== "healthz");
}

test("all routes of a cluster and of its nodes need the password, but visitors do not", async () => {
	const [id, visitors, folder] = [await freePorts(), await freePorts(), bed.folder()];
	const options = ["--nodes", 1, "--workers", 0, "--base-port", id, "--visitors", visitors, "--log-level", "trace"];
	const { command, url } = await startPage(["cluster", ...options], folder);
	await until("the node answers", async () => (await statusOf(`${url}/${id}/state`, RIGHT)) === 200);
	const [node] = JSON.parse((await request(`${url}/nodes`, "GET", RIGHT)).body) as [{ url: string }];
	for (const root of [url, node.url]) {
		for (const route of allRoutes(id)) {
			for (const method of ["GET", "POST"]) {
				expect(await statusOf(`${root}/${route}`, {}, method), route).toBe(401);
				expect(await statusOf(`${root}/${route}`, basic(""), method), route).toBe(401);
			}
		}
		expect(await statusOf(`${root}/healthz`)).toBe(200);
		expect(await statusOf(`${root}/${id}/metrics`, RIGHT)).toBe(200);
	}
	await expect(once(new WebSocket(`${node.url}/connect`), "open")).rejects.toThrow("401");

	expect(await statusOf(`http://127.0.0.1:${visitors}/network`)).toBe(200);
	const visitor = new WebSocket(`ws://127.0.0.1:${visitors}/connect/${id}`);
	await once(visitor, "open");
	visitor.terminate();
	await command.end("SIGTERM");
	const log = readFileSync(join(folder, `gimps-data/node-${id}.log`), "utf8");
	expect(command.stdout + command.stderr + log).not.toContain("sesame");
});

test("a class and a member of a club take the password from the variable", async () => {
	const [id, port] = [await freePorts(3), await freePorts()];
	const { url } = await startPage(["class", "--base-port", id, "--port", port, "--visitors", "off"]);
	await until("a node answers", async () => (await statusOf(`${url}/${id}/state`, RIGHT)) === 200);
	expect(await statusOf(`${url}/cluster`)).toBe(401);

	const [invitation, own] = [join(bed.folder(), "club.txt"), String(await freePorts())];
	await run(["invite", invitation, "--from", "1000", "--peers", `127.0.0.1:${own}`]);
	const member = await bed.node(["join", invitation, "--port", own, "--host", "127.0.0.1"], { env });
	expect(await statusOf(`${member.url}/state`)).toBe(401);
});

test("status, dashboard and --http-peers send the password", async () => {
	const node = await bed.node(fileOption(Buffer.from(`\uFEFF${PASSWORD} \r\n`, "utf16le")));
	expect(await run(["status", node.url], env)).toMatchObject({ code: 0 });
	expect(await run(["status", node.url])).toEqual({ code: 1, output: expect.stringContaining("requires a password") });

	const wrong = await run(["status", node.url, ...fileOption("other")], env);
	expect(wrong).toEqual({ code: 1, output: expect.stringContaining("rejected the password") });

	const pages = [
		await startPage(["dashboard", "--nodes", node.url]),
		await bed.node(["--http-peers", node.url], { env }),
	];
	for (const { url } of pages) {
		expect(await statusOf(`${url}/${node.port}/state`)).toBe(401);
		expect(await statusOf(`${url}/${node.port}/wake_up`, RIGHT, "POST")).toBe(200);
		await eventsUntil(
			`${url}/nodes/events`,
			({ event, data }) => event === "state" && JSON.parse(data).state.id === node.port,
			RIGHT,
		);
	}
});

test("status finds a cluster on any port, and a wrong password leaves a line with its address", async () => {
	const [id, cwd] = [await freePorts(), bed.folder()];
	const { command, url } = await startPage(["cluster", "--nodes", 1, "--workers", 0, "--base-port", id], cwd);
	await until("the node answers", async () => (await statusOf(`${url}/${id}/state`, RIGHT)) === 200);
	for (const args of [[], ["--node", String(id)], ["--data-dir", "gimps-data"]]) {
		const status = bed.run(["status", "--json", ...args], { env, cwd });
		expect(await status.ended, status.stderr).toMatchObject({ code: 0 });
		expect(JSON.parse(status.stdout)).toMatchObject({ id });
	}

	const [node] = JSON.parse((await request(`${url}/nodes`, "GET", RIGHT)).body) as [{ url: string }];
	for (const root of [url, node.url]) await statusOf(`${root}/state`, basic("guess"));
	await until("the dashboard reports it", () => command.stderr.includes("wrong password from 127.0.0.1"));
	await until("the node logs it", () => /"host":"127.0.0.1".*"msg":"wrong password"/.test(command.stdout));
	await command.end("SIGTERM");
	expect(readdirSync(join(cwd, "gimps-data"))).not.toContain(`cluster-${id}.json`);
});

test("a redirect does not take the password to another server", async () => {
	const serve = async (listener: RequestListener): Promise<string> => {
		const server = createServer(listener).listen(0, "127.0.0.1");
		onTestFinished(() => server.close().closeAllConnections());
		await once(server, "listening");
		return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	};

	const received = new Set<string | undefined>();
	const location = await serve(({ headers }, response) => {
		received.add(headers.authorization);
		response.end();
	});
	const given = await serve((_, response) => response.writeHead(302, { location }).end());
	await run(["status", given], env);
	await statusOf(`${(await startPage(["dashboard", "--nodes", given])).url}/nodes`, RIGHT);
	expect([...received]).toEqual([undefined]);
});

test.each(["", " \r\n", "sesame\nsesame"])(
	"the password %j is refused in one line that does not show it",
	async (text) => {
		const args = ["--http", "0", "--workers", "0", "--port", String(await freePorts())];
		for (const result of [
			await run([...args, ...fileOption(text)]),
			await run(args, { GIMPS_NODE_HTTP_PASSWORD: text }),
		]) {
			expect(result).toEqual({ code: 2, output: expect.stringMatching(/^.* is (empty|not one line)[^"\n]*\n$/) });
			expect(result.output).not.toContain("sesame");
		}
	},
);

test.each([
	{ GIMPS_NODE_HTTP_PASSWORD: '""' },
	{ GIMPS_NODE_HTTP_PASSWORD_FILE: "" },
	{ GIMPS_NODE_HTTP_PASWORD: "x" },
])("%j does not leave the page open", async (variables) => {
	const args = ["--http", "0", "--workers", "0", "--port", String(await freePorts())];
	expect(await run(args, variables)).toMatchObject({ code: 2 });
});

test("a service is not installed with the password of the variable", async () => {
	const home = bed.folder();
	const result = await run(["--http", "0", "--service"], { ...env, HOME: home });
	expect(result).toEqual({ code: 2, output: expect.stringContaining("pass --http-password-file") });
	expect(readdirSync(home)).toEqual([]);
});
