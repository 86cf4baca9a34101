// Generates docs/reference/metrics.md.
import { it } from "vitest";
import { GAUGES } from "../../../src/http/metrics.ts";
import { COUNTERS } from "../../../src/status/counters.ts";
import { code, expectPage, table } from "./page.ts";

const HEADER = ["metric", "label", "meaning"];
const rowOf = (name: string, help: string, label?: string): string[] => [code(`gimps_node_${name}`), code(label), help];

it("the reference has every metric", async () => {
	await expectPage("metrics", [
		"# Metrics",
		"A node with `--http PORT` serves `GET /metrics` [for Prometheus](../running/monitoring.md). Every metric also has the labels `node` and `name`. Once a counter's label has 64 distinct values, new ones are counted as `other`. The usual `process_` and `nodejs_` metrics describe the daemon, excluding its compute processes.",
		"## Gauges",
		table(
			HEADER,
			GAUGES.map(([name, help, , label]) => rowOf(name, help, label)),
		),
		"## Counters",
		"Counters reset to 0 when the process restarts.",
		table(
			HEADER,
			Object.values(COUNTERS).map(([name, help, label]) => rowOf(name, help, label)),
		),
	]);
});
