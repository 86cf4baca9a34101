// Units and formats that the frozen tables cannot hold, because the values differ in each run, or
// arrive in a stream. Each is compared with another value of the same run.
import { readFileSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { EventSourceParserStream } from "eventsource-parser/stream";
import { afterEach, expect, it } from "vitest";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

/** Testing it takes far longer than the wait for a status file. */
const LONG_EXPONENT = 3_021_377;

it("the metric of processor time counts seconds", async () => {
	const startedAt = performance.now();
	const node = await bed.node(["--workers", "1", "--from", "44497", "--to", "44497"]);
	await node.logged("range settled");

	const used = await until("the node has counted its work", async () => {
		const text = await (await fetch(`${node.url}/metrics`)).text();
		return Number(/^gimps_node_compute_cpu_seconds_total\{.*\} (.+)$/m.exec(text)?.[1]) || false;
	});
	const available = (cpus().length * (performance.now() - startedAt)) / 1_000;
	expect(used).toBeLessThanOrEqual(available);
	// No processor could start a process and do these 89,000 squarings in less, so a larger unit would fail here.
	expect(used).toBeGreaterThan(0.02);
});

it("/events sends the object of /state, and an array of the entries of /message_log", async () => {
	const node = await bed.node(["--ping-every", "100", "--stale-after", "600"]);
	await bed.peer(node, 9);

	const [firstEntry] = (await (await fetch(`${node.url}/message_log`)).json()) as unknown[];
	const { body } = await fetch(`${node.url}/events`);
	const events = body!.pipeThrough(new TextDecoderStream()).pipeThrough(new EventSourceParserStream());
	const received = new Map<string | undefined, object>();
	for await (const { event, data } of events) {
		received.set(event, JSON.parse(data));
		if (received.size === 2) break;
	}

	expect([...received.keys()]).toEqual(["state", "message"]);
	expect(Object.keys(received.get("state")!)).toEqual(Object.keys(await node.state()));
	expect(received.get("message")).toEqual(expect.arrayContaining([firstEntry]));
});

it("the status file has a running test's progress in percent, and the time to go in seconds", async () => {
	const folder = bed.folder();
	writeFileSync(join(folder, "worktodo.txt"), `Test=${LONG_EXPONENT}\n`);
	bed.run(["work", "--nice", "0", "--dir", folder]);

	const { percent, iteration, iterations, msPerIteration, secondsToGo } = await until("the test has begun", () => {
		const [worker] = JSON.parse(readFileSync(join(folder, "gimps-data/status.json"), "utf8")).workers;
		return worker.kind === "LL" && worker.iteration > 0 && worker.msPerIteration > 0 && worker;
	});
	expect(percent).toBeCloseTo((100 * iteration) / iterations, 8);
	expect(secondsToGo).toBeCloseTo(((iterations - iteration) * msPerIteration) / 1_000, 0);
});
