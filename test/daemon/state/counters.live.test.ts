/** @module-tag long */
// A row in the table of counters is enough to publish a counter everywhere.
import { expect, it, onTestFinished } from "vitest";
import { readState } from "../../../src/status/reading.ts";
import { COUNTERS } from "../../../src/status/counters.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";

it("every counter reaches /metrics and the state that the dashboard reads", async () => {
	const bed = new TestBed();
	onTestFinished(() => bed.close());

	const port = await freePorts(2);
	const node = bed.run(["--port", `${port}`, "--http", `${port + 1}`, "--to", "4"], { cwd: bed.folder() });
	await node.logged("prime found");

	const get = (path: string) => fetch(`http://127.0.0.1:${port + 1}/${path}`);
	const { counters = {} } = readState(await (await get("state")).json());
	const metrics = await (await get("metrics")).text();
	expect(counters).toMatchObject({ primes_found: 1, faults: 0 });
	expect(Object.keys(counters)).toHaveLength(Object.keys(COUNTERS).length);
	for (const name of Object.keys(counters)) expect(metrics).toContain(`# TYPE gimps_node_${name}_total counter`);
});
