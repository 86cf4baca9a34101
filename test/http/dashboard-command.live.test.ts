// The command `gimps-node dashboard`, as a real process.
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { type Dashboard, startNodeHttp } from "../../src/http/serve.ts";
import { DaemonProcess, ROOT } from "../helpers/daemon-process.ts";
import { until } from "../helpers/until.ts";
import { FakeNode } from "./fake-node.ts";

describe("gimps-node dashboard", () => {
	let fake: FakeNode;
	let http: Dashboard;

	beforeEach(async () => {
		fake = new FakeNode(5001);
		http = await startNodeHttp({ host: "127.0.0.1", port: 0, view: fake, control: fake });
	});
	afterEach(() => http.close());

	test("shows the given nodes, and exits cleanly on SIGTERM", async () => {
		const dashboard = new DaemonProcess(["dashboard", "--nodes", http.url, "--http", "0"]);
		const url = await until("it prints its address", () => /^dashboard: (\S+)$/m.exec(dashboard.stderr)?.[1]);
		expect(await (await fetch(`${url}/5001/state`)).json()).toEqual(fake.state());
		expect(await dashboard.end("SIGTERM")).toEqual({ code: 0, signal: null });
		expect(dashboard.stdout).toBe("");
	});

	test("connects to nodes on the same machine directly, even if Node uses a proxy", async () => {
		const proxy = { NODE_USE_ENV_PROXY: "1", HTTP_PROXY: "http://127.0.0.1:9", no_proxy: "" };
		const dashboard = new DaemonProcess(["dashboard", "--nodes", http.url, "--http", "0"], {
			env: proxy,
			program: [process.execPath, `${ROOT}bin/gimps-node.js`],
		});
		const url = await until("it prints its address", () => /^dashboard: (\S+)$/m.exec(dashboard.stderr)?.[1]);
		expect(await (await fetch(`${url}/5001/state`)).json()).toEqual(fake.state());
		await dashboard.end("SIGTERM");
	});

	test("prints one line if its port is in use", async () => {
		const dashboard = new DaemonProcess(["dashboard", "--nodes", http.url, "--http", new URL(http.url).port]);
		expect((await dashboard.ended).code).toBe(1);
		expect(dashboard.stderr).toMatch(/^gimps-node: port \d+ is in use[^\n]*\n$/);
	});
});
