// What the page shows when its server refuses it, in a real browser.
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { Password } from "../../src/common/password.ts";
import { startNodeHttp } from "../../src/http/serve.ts";
import { FakeNode } from "../http/fake-node.ts";
import { freePorts } from "../helpers/ports.ts";
import { launch, noBrowser, openPage } from "./browser.ts";
import { skipFor } from "../helpers/skip.ts";

describe("a refused page", skipFor(noBrowser), () => {
	let browser: Browser;
	beforeAll(async () => {
		browser = await launch();
	});
	afterAll(() => browser.close());

	async function serve(port: number, options: object) {
		const node = new FakeNode(5001);
		const server = await startNodeHttp({ host: "127.0.0.1", port, view: node, control: node, ...options });
		onTestFinished(() => server.close());
		return server;
	}

	test("behind a proxy names the option that it lacks, and works with it", async () => {
		const port = await freePorts();
		// Like nginx by default, this replaces the Host header.
		const proxy = createServer((incoming, response) => {
			const { url: path, method } = incoming;
			const headers = { ...incoming.headers, host: `127.0.0.1:${port}` };
			const forwarded = request({ host: "127.0.0.1", port, path, method, headers, agent: false }, (answer) => {
				answer.on("error", () => response.destroy()).pipe(response.writeHead(answer.statusCode!, answer.headers));
			});
			incoming.pipe(forwarded.on("error", () => response.destroy()));
		}).listen(0, "127.0.0.1");
		onTestFinished(() => proxy.close().closeAllConnections());
		await once(proxy, "listening");
		const first = await serve(port, {});
		const { page } = await openPage(browser, `http://primes.localhost:${(proxy.address() as AddressInfo).port}/#nodes`);
		await page.getByRole("button", { name: "Sleep" }).click();
		expect(await page.getByRole("alert").textContent()).toContain("--http-allow primes.localhost");

		await first.close();
		await serve(port, { allowedHosts: ["primes.localhost"] });
		await page.reload();
		await page.getByRole("button", { name: "Sleep" }).click();
		await page.getByRole("button", { name: "Wake up" }).waitFor();
	});

	test("asks for the new password after it has changed", async () => {
		const port = await freePorts();
		const first = await serve(port, { password: new Password("old") });

		const httpCredentials = { username: "me", password: "old" };
		const { page } = await openPage(browser, `${first.url}/#nodes`, { httpCredentials });
		await page.getByRole("button", { name: "Sleep" }).waitFor();
		await first.close();
		await serve(port, { password: new Password("new") });
		await expect.poll(() => page.getByRole("status").first().textContent()).toContain("the password has changed");
	});
});
