// Generates docs/reference/metrics.md.
import { it } from "vitest";
import { WORK_METRICS } from "../../../src/cli/work/metrics-file.ts";
import { GAUGES } from "../../../src/http/metrics.ts";
import { COUNTERS } from "../../../src/status/counters.ts";
import { NODE_WARNING_KINDS, WORK_WARNING_KINDS } from "../../../src/status/warning-kinds.ts";
import { code, expectPage, table } from "./page.ts";

const HEADER = ["metric", "label", "meaning"];
const rowOf = (name: string, help: string, label?: string): string[] => [code(`gimps_node_${name}`), code(label), help];
const kindsTable = (kinds: Readonly<Record<string, string>>): string =>
	table(
		["kind", "meaning"],
		Object.entries(kinds).map(([kind, meaning]) => [code(kind), meaning]),
	);

it("the reference has every metric", async () => {
	const { shared = [], own = [] } = Object.groupBy(Object.entries(WORK_WARNING_KINDS), (entry) =>
		Object.entries(NODE_WARNING_KINDS).some((other) => other.join() === entry.join()) ? "shared" : "own",
	);
	await expectPage("metrics", [
		"# Metrics",
		"A node with `--http PORT` serves `GET /metrics` [for Prometheus](../running/monitoring.md). Every metric also has the labels `node` and `name`. Once a counter's label has 64 distinct values, new ones are counted as `other`. The usual `process_` and `nodejs_` metrics describe the daemon, excluding its compute processes.",
		"## Gauges",
		table(
			HEADER,
			GAUGES.map(([name, help, , label]) => rowOf(name, help, label)),
		),
		"## Counters",
		"Counters reset to 0 when the process restarts. Each label value starts at 0, except for the error codes of the system and of TLS among the reasons for refused connections.",
		table(
			HEADER,
			Object.values(COUNTERS).map(([name, help, label]) => rowOf(name, help, label)),
		),
		"## Kinds of warnings",
		"`gimps_node_warnings` always has a series for each of these kinds.",
		kindsTable(NODE_WARNING_KINDS),
		"## Metrics of work",
		"`gimps-node work --metrics FILE` writes these [for node_exporter](../running/monitoring.md#monitor-work). Every metric also has the label `folder`, with the absolute path of the work folder. `gimps_work_set_aside` counts all [lines that are set aside](worktodo.md#work-that-is-set-aside).",
		table(
			HEADER,
			WORK_METRICS.map(([name, help, , label]) => [code(`gimps_work_${name}`), code(label), help]),
		),
		`\`gimps_work_warnings\` has the kinds ${shared.map(([kind]) => code(kind)).join(", ")}, and these:`,
		kindsTable(Object.fromEntries(own)),
	]);
});
