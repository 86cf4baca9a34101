/** @module-tag long */
// The totals of nodes that have stopped, on the page of `gimps-node dashboard` and in `gimps-node status`.
import { randomBytes } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { formatNetworkKey } from "../../src/net/network-key.ts";
import { freePorts } from "../helpers/ports.ts";
import { skipFor } from "../helpers/skip.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { launch, noBrowser, openPage } from "./browser.ts";
import { until } from "../helpers/until.ts";
import { PlainPeer } from "../helpers/plain-peer.ts";

/** Each range has one prime. */
const [LOW, HIGH] = ["--from 4240 --to 4260", "--from 4420 --to 4430"];

describe("stopped nodes", skipFor(noBrowser), () => {
	const bed = new TestBed();
	let browser: Browser;
	beforeAll(async () => {
		browser = await launch();
	});
	afterEach(async () => {
		await Promise.all(browser.contexts().map((context) => context.close()));
		await bed.close();
	});
	afterAll(() => browser.close());

	const run = (cwd: string, line: string, env = {}) => bed.run(line.split(" "), { cwd, env });
	const startNode = (cwd: string, port: number, options: string, env = {}) =>
		run(cwd, `--port ${port} --nice 0 ${options}`, env).listening();
	const startDashboard = (cwd: string, http: number) => run(cwd, `dashboard --http ${http}`).printed("watching for");
	const rangesOn = async (page: Page) =>
		(await page.getByRole("region", { name: "Progress" }).allInnerTexts()).map((text) =>
			/Primes\s(M\d+)[^]*Done\s(\d+)[^]*Left\s(\d+)/.exec(text)?.slice(1).join(" "),
		);

	test("keep the totals of each range, until their folder is deleted", async () => {
		const [cwd, first, http] = [bed.folder(), await freePorts(2), await freePorts()];
		const [low, high] = await Promise.all([startNode(cwd, first, LOW), startNode(cwd, first + 1, HIGH)]);
		const dashboard = await startDashboard(cwd, http);
		const { page, problems } = await openPage(browser, `http://127.0.0.1:${http}/#search`);
		await expect
			.poll(() => rangesOn(page))
			.toEqual([expect.stringMatching(/^M4253 \d+ 0$/), expect.stringMatching(/^M4423 \d+ 0$/)]);
		const totals = await rangesOn(page);

		const expectTotals = async (): Promise<void> => {
			await page.reload();
			await expect.poll(() => rangesOn(page)).toEqual(totals);
			await page.getByText(/largest prime so far is .*4,423.*found by \d+ [A-Z]/).waitFor();

			const status = run(cwd, "status --data-dir gimps-data");
			await status.ended;
			expect(status.stdout).toMatch(/4,?420 to 4,?430, according to .*, which has stopped\nDone .* 1 prime/);
			expect(status.stdout).toMatch(/4,?240 to 4,?260/);
		};
		await high.end("SIGTERM");
		await expectTotals();

		await low.end("SIGTERM");
		await dashboard.end("SIGTERM");
		await startDashboard(cwd, http);
		await expectTotals();
		await page.getByRole("heading", { name: "No node is running" }).waitFor();

		rmSync(join(cwd, "gimps-data"), { recursive: true });
		await page.getByRole("heading", { name: "None of your nodes is running yet" }).waitFor();
		await startNode(cwd, first, "--workers 0");
		await page.getByText("No prime found yet").waitFor();
		expect(problems).toEqual([]);
	});

	test("a killed node keeps its latest prime and its log, and the search keeps its width", async () => {
		const [cwd, port, http] = [bed.folder(), await freePorts(2), await freePorts()];
		const node = await startNode(cwd, port, "--search alone --workers 0");
		await startDashboard(cwd, http);
		const { page } = await openPage(browser, `http://127.0.0.1:${http}/#search`);
		const width = async () => (await page.locator(".search").boundingBox())!.width;
		await page.getByText("No prime found yet").waitFor();
		const emptyWidth = await width();

		const peer = await PlainPeer.dial(port, 9);
		peer.send("PRIME", { msg_id: 1, ttl: 0, data: 107 });
		await page.getByText(/largest prime so far is .*107/).waitFor();
		await node.end("SIGKILL");
		peer.close();
		await page.getByRole("heading", { name: "is stopped" }).waitFor();
		expect(await page.innerText(".search .caption")).toContain("107");
		expect([emptyWidth > 1_000, await width()]).toEqual([true, emptyWidth]);

		// The dashboard stops following its nodes while no page is open.
		await page.context().close();
		const again = await openPage(browser, `http://127.0.0.1:${http}/#nodes`);
		await again.page.locator(".log .row", { hasText: "107" }).first().waitFor();
	});

	test("the chart names the nodes that stopped before the dashboard started", async () => {
		const [cwd, port, http] = [bed.folder(), await freePorts(), await freePorts()];
		const node = await startNode(cwd, port, "--from 3000000 --to 3000500");
		const lastState = () => readFileSync(join(cwd, `gimps-data/node-${port}/last-state.json`), "utf8");
		await until("the node has taken a block", async () => {
			const status = run(cwd, "status --json");
			await status.ended;
			return JSON.parse(status.stdout).search.leases.length > 0;
		});
		await node.end("SIGTERM");
		expect(JSON.parse(lastState()).state.search.leases).not.toEqual([]);

		await startDashboard(cwd, http);
		const { page } = await openPage(browser, `http://127.0.0.1:${http}/#search`);
		expect(await page.getByText(/^taken by/).innerText()).toContain(`taken by ${port} `);
	});

	test("running nodes without links have evicted each other", async () => {
		const [port, http] = [await freePorts(2), await freePorts()];
		const options = `--nodes 2 --base-port ${port} --http ${http} --workers 0 --ping-every 0.5 --stale-after 3`;
		await run(bed.folder(), `cluster ${options}`).printed("dashboard: ");
		const { page } = await openPage(browser, `http://127.0.0.1:${http}/#gossip`);
		await page.getByText("Reached 2 of 2").first().waitFor();

		await fetch(`http://127.0.0.1:${http}/cluster/cut/${port}/${port + 1}`, { method: "POST" });
		await page.getByText("The nodes have evicted each other.").first().waitFor();
	});

	test("a card's error goes when its cause does", async () => {
		const [cwd, port, http] = [bed.folder(), await freePorts(), await freePorts()];
		await startNode(cwd, port, "--workers 0");
		const dashboard = await startDashboard(cwd, http);
		const { page } = await openPage(browser, `http://127.0.0.1:${http}/#nodes`);
		await page.locator(".condition", { hasText: "awake" }).waitFor();

		await dashboard.end("SIGTERM");
		await page.getByText("dashboard server is not responding").waitFor();
		await page.getByRole("button", { name: "Sleep" }).click();
		await page.getByRole("alert").waitFor();
		await startDashboard(cwd, http);
		await page.getByRole("alert").waitFor({ state: "detached" });
	});

	test("a private node whose folder was deleted is shown with its new password", async () => {
		const [cwd, port, http] = [bed.folder(), await freePorts(), await freePorts()];
		writeFileSync(join(cwd, "club.key"), formatNetworkKey(randomBytes(32)), { mode: 0o600 });
		await startDashboard(cwd, http);
		for (let round = 0; round < 2; round++) {
			const node = await startNode(cwd, port, "--workers 0 --network-key club.key");
			const password = readFileSync(join(cwd, `gimps-data/node-${port}/http-password.txt`), "utf8").trim();
			const headers = { authorization: `Basic ${btoa(`me:${password}`)}` };
			await expect.poll(async () => (await fetch(`http://127.0.0.1:${http}/${port}/state`, { headers })).ok).toBe(true);
			expect((await fetch(`http://127.0.0.1:${http}/nodes`)).status).toBe(401);

			await node.end("SIGTERM");
			rmSync(join(cwd, "gimps-data"), { recursive: true });
		}
	});

	test("a dashboard without a password shows nothing of a node that had one", async () => {
		const [cwd, first, http] = [bed.folder(), await freePorts(3), await freePorts()];
		const locked = await startNode(cwd, first, `${LOW} --exit-when-done`, { GIMPS_NODE_HTTP_PASSWORD: "sesame" });
		const open = await startNode(cwd, first + 1, `${HIGH} --exit-when-done`);
		await Promise.all([locked.ended, open.ended]);

		const dashboard = await startDashboard(cwd, http);
		const { page } = await openPage(browser, `http://127.0.0.1:${http}/`);
		await expect.poll(() => rangesOn(page)).toEqual([expect.stringContaining("M4423")]);

		// A cluster's dashboard shows the same, although neither node belongs to it.
		await dashboard.end("SIGTERM");
		await run(cwd, `cluster --nodes 1 --base-port ${first + 2} --http ${http} --nice 0 --from 9680 --to 9690`).printed(
			"dashboard:",
		);
		await expect
			.poll(() => rangesOn(page))
			.toEqual([expect.stringContaining("M4423"), expect.stringContaining("M9689")]);
	});
});
