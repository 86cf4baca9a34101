// The messages per second that the assignment shows.
import { expect, test } from "vitest";
import type { ClusterConfig } from "../../src/options/options.ts";
import type { NodeState } from "../../src/status/node-state.ts";
import { Traffic } from "../../src/teaching/traffic.ts";

test.each([{ reset: 200 }, { started: 200 }])("a storm is forgotten when the node starts over with %j", (restart) => {
	const traffic = new Traffic({ nodes: 1, "ping-every": 5_000, "generate-every": 10_000 } as ClusterConfig);
	const measure = (messages_sent: number, fields = {}): string =>
		traffic.measure([{ id: 1, started: 100, counters: { messages_sent }, ...fields } as unknown as NodeState], []);

	for (let second = 0; second < 10; second++) measure(500 * second);
	expect(measure(5_000)).toContain("second: 500 (");
	measure(5_400, restart);
	expect(measure(5_415, restart)).toContain("second: 15 (");
});
