// npm run benchmark -- tab [FROM TO [CLONE]]: times one Chromium tab that searches a range for a node without workers.
// If CLONE is the folder of another built clone, the two take turns, and the last line is our time relative to its.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeState } from "../../src/status/node-state.ts";
import { DaemonProcess, ROOT } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { until } from "../helpers/until.ts";
import { launch, openPage } from "../web/browser.ts";
import { withInterval } from "./race/interval.ts";

const ROUNDS = 3;
const POLL_INTERVAL_MS = 200;

const [from = "30000", to = "30500", clone] = process.argv.slice(2);
const browser = await launch();
try {
	const results: number[] = [];
	for (let round = 0; round < ROUNDS; round++) {
		const seconds = await timeRange(ROOT);
		results.push(clone === undefined ? seconds : seconds / (await timeRange(clone)));
	}
	console.log(`${withInterval(results)} ${clone === undefined ? "s" : `of the time of ${clone}`}`);
} finally {
	await browser.close();
}

/** Returns the seconds from the loaded page until the node has a result for every exponent. */
async function timeRange(root: string): Promise<number> {
	const folder = await mkdtemp(join(tmpdir(), "gimps-tab-"));
	const [port, http, visitors] = [await freePorts(), await freePorts(), await freePorts()];
	const options = Object.entries({ port, http, visitors, from, to, workers: 0, "data-dir": folder });
	const node = new DaemonProcess(["run", ...options.map(([name, value]) => `--${name}=${value}`)], {
		program: [process.execPath, join(root, "dist/cli/main.js")],
	});

	const search = async () => ((await (await fetch(`http://127.0.0.1:${http}/state`)).json()) as NodeState).search;
	try {
		await until("visitors are served", async () => (await fetch(`http://127.0.0.1:${visitors}/`)).ok);
		const { page } = await openPage(browser, `http://127.0.0.1:${visitors}/?name=Tab`);
		const start = performance.now();
		while ((await search()).frontier !== null) await sleep(POLL_INTERVAL_MS);

		const seconds = (performance.now() - start) / 1_000;
		console.log(`${root}: ${seconds.toFixed(1)} s, ${JSON.stringify((await search()).settled)}`);
		await page.context().close();
		return seconds;
	} finally {
		await node.end("SIGTERM");
		await rm(folder, { recursive: true, force: true });
	}
}
