// Cutting and reconnecting the links of a cluster, without any processes.
import { expect, test } from "vitest";
import { Cluster } from "../../src/cluster/cluster.ts";
import { CLUSTER_OPTIONS } from "../../src/options/options.ts";
import { readConfig } from "../../src/options/reading.ts";

test("reconnecting a node with itself leaves its cut links alone", () => {
	const slots = Array.from({ length: 64 }, (_, index) => ({ port: 5001 + index, http: 10_000 + index }));
	const cluster = new Cluster(readConfig(CLUSTER_OPTIONS, { nodes: 3, "base-port": 5001 }, {}), slots);
	cluster.cut(5001, 5002);
	expect(cluster.mend(5001, 5001)).toBe(false);
	expect(cluster.state().cut).toEqual([[5001, 5002]]);
	expect(cluster.mend(5002, 5001)).toBe(true);
	expect(cluster.state().cut).toEqual([]);
});
