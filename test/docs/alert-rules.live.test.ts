// Runs docs/alert-rules.yml in promtool, on the metrics of a real node and a real `work`. Each case changes some series
// from the tenth minute on, and lists every alert that may fire.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { NODE_WARNING_KINDS, WORK_WARNING_KINDS } from "../../src/status/warning-kinds.ts";
import { ROOT } from "../helpers/daemon-process.ts";
import { skipFor } from "../helpers/skip.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";

const RULES = `${ROOT}docs/alert-rules.yml`;
const MINUTES = 120;
const ONSET = 10;

/** A series' value in a given minute. Null means that it is missing, and undefined that it has its healthy value. */
type Course = (minute: number) => number | null | undefined;
/** Each key is the start of the series that it changes. The first match counts. */
type Changes = Readonly<Record<string, Course>>;

const from = (value: number | null): Course => during(MINUTES, value);
function during(minutes: number, value: number | null): Course {
	return (minute) => (minute >= ONSET && minute < ONSET + minutes ? value : undefined);
}

const nodeWarning = (kind: string): string => `gimps_node_warnings{kind="${kind}"`;
const workWarning = (kind: string): string => `gimps_work_warnings{kind="${kind}"`;
const CLOCK = "gimps_work_status_time_seconds";
const PROGRESS = "gimps_work_stage_progress_ratio";
/** A healthy test of three months. */
const HEALTHY: Changes = { [CLOCK]: (minute) => 60 * minute, [PROGRESS]: (minute) => minute / 130_000 };
const IDLE: Changes = { gimps_work_computing: from(0), [PROGRESS]: from(null) };

const CASES: [name: string, changes: Changes, alert?: string | undefined, scrapeInterval?: string][] = [
	["a long test", {}],
	[
		"a pause",
		{ gimps_node_paused: from(1), gimps_work_paused: from(1), [PROGRESS]: from(0.5), gimps_work_computing: from(0) },
	],
	["a slow resume", { gimps_work_paused: during(29, 1), [PROGRESS]: during(33, 0.5) }],
	["a wait for new work", { gimps_work_computing: during(55, 0), [PROGRESS]: during(55, null) }],
	["very short assignments", { ...IDLE, gimps_work_results_total: (minute) => 50 * minute }],
	["a slow clock", { [CLOCK]: (minute) => 60 * minute - 300 }],
	["a fast clock", { [CLOCK]: (minute) => 60 * minute + 86_400 }],
	["a clock that is set back", { [CLOCK]: (minute) => 60 * minute - (minute < ONSET ? 0 : 3_600) }],
	["a reboot", { up: during(3, 0), gimps_: during(3, null) }],
	["a clean restart of work", { gimps_work_running: during(3, 0), [CLOCK]: during(3, 60 * ONSET) }],
	["a restart", { up: during(3, 0), gimps_node: during(3, null), [CLOCK]: during(3, 60 * ONSET) }],
	["five restarts of work", { gimps_work_running: (minute) => (minute < 20 && minute % 4 === 2 ? 0 : 1) }],
	// With a scrape every minute, the two latest finished ones can be over two minutes old and one minute old.
	["a scrape that is under way at every evaluation", {}, undefined, "125s"],
	["a short isolation", { [nodeWarning("no_peers")]: during(3, 1) }],
	["a short warning", { [nodeWarning("unstable_link")]: during(20, 1) }],
	["a killed node", { up: from(0), gimps_node: from(null) }, "GimpsNodeDown"],
	["an isolated node", { [nodeWarning("no_peers")]: from(1) }, "GimpsNodeNoPeers"],
	["a node's full disk", { [nodeWarning("storage_failing")]: from(1) }, "GimpsNodeCannotStore"],
	["a node's failed save", { [nodeWarning("save_failed")]: from(1) }, "GimpsNodeCannotStore"],
	["a stalled node", { [nodeWarning("stalled")]: from(1) }, "GimpsNodeNoProgress"],
	["a node's hung process", { [nodeWarning("hung")]: from(1) }, "GimpsNodeNoProgress"],
	["a full relay", { [nodeWarning("proof_disk_full")]: from(1) }, "GimpsNodeWarning"],
	["killed work", { [CLOCK]: from(60 * ONSET), [PROGRESS]: from(0.5) }, "GimpsWorkDown"],
	["killed idle work", { ...IDLE, [CLOCK]: from(60 * ONSET) }, "GimpsWorkDown"],
	["killed work with a fast clock", { [CLOCK]: from(86_400), [PROGRESS]: from(0.5) }, "GimpsWorkDown"],
	["work whose machine is off", { gimps_work: from(null) }, "GimpsWorkDown"],
	["work that fails at every restart", { ...IDLE, gimps_work_running: from(0) }, "GimpsWorkDown"],
	[
		"work that fails two minutes after every restart",
		{ gimps_work_running: (minute) => Math.sign(minute % 3) },
		"GimpsWorkDown",
	],
	["idle work", IDLE, "GimpsWorkIdle"],
	[
		"stalled work with a slow clock",
		{ [CLOCK]: (minute) => 60 * minute - 300, [PROGRESS]: from(0.5) },
		"GimpsWorkNoProgress",
	],
	["work's full disk", { ...IDLE, gimps_work_waiting_for_disk: from(1) }, "GimpsWorkCannotStore"],
	["work's unwritable status", { [workWarning("status_unwritable")]: from(1) }, "GimpsWorkCannotStore"],
	["stalled work", { [PROGRESS]: from(0.5) }, "GimpsWorkNoProgress"],
	["work's hung process", { [workWarning("hung")]: from(1) }, "GimpsWorkNoProgress"],
	["a problem with the server", { [workWarning("primenet")]: from(1) }, "GimpsWorkWarning"],
];

const promtool = (args: string[], input = "") => spawnSync("promtool", args, { input, encoding: "utf8" });
const skipReason = promtool(["--version"]).status === 0 ? undefined : "there is no promtool (prometheus)";

describe("the alert rules", skipFor(skipReason), () => {
	const bed = new TestBed();
	const metrics = { node: "", work: "" };
	let setAside: unknown[] = [];
	afterAll(() => bed.close());

	beforeAll(async () => {
		const dir = bed.folder();
		const file = join(bed.folder(), "gimps.prom");
		writeFileSync(
			join(dir, "worktodo.txt"),
			"Test=1257787\nECM2=1,2,1277,-1,50000,5000000,10\n; dropped by the server (expired): Test=N/A,1257827\n",
		);
		bed.run(["work", "--dir", dir, "--metrics", file, "--throttle", "10"]);

		const node = await bed.node();
		metrics.node = await (await fetch(`${node.url}/metrics`)).text();
		await until(
			"work reports its progress",
			() => existsSync(file) && (metrics.work = readFileSync(file, "utf8")).includes(`${PROGRESS}{`),
		);
		const status = bed.run(["status", "--dir", dir, "--json"]);
		await status.ended;
		setAside = JSON.parse(status.stdout).setAside;
		await bed.close();
	});

	test("read as many lines set aside as status lists", () => {
		expect(setAside).toHaveLength(2);
		expect(metrics.work).toMatch(/^gimps_work_set_aside\{.*\} 2$/m);
	});

	test("and Grafana's dashboard name only metrics that exist", () => {
		const text = [RULES, `${ROOT}docs/grafana-dashboard.json`].map((file) => readFileSync(file, "utf8")).join("");
		for (const name of text.match(/gimps_work_\w+/g)!) expect(metrics.work).toContain(`# TYPE ${name} `);
	});

	test("read metrics in which every kind of warning and every known label starts at 0", () => {
		const zeros = (text: string, metric: string) =>
			[...text.matchAll(new RegExp(`^${metric}\\{.*?(?:kind|type|reason)="(.*?)".* 0$`, "gm"))].map(
				([, label]) => label,
			);

		expect(zeros(metrics.node, "gimps_node_warnings")).toEqual(Object.keys(NODE_WARNING_KINDS));
		expect(zeros(metrics.work, "gimps_work_warnings")).toEqual(Object.keys(WORK_WARNING_KINDS));
		expect(zeros(metrics.node, "gimps_node_faults_total")).toContain("not-json");
		expect(zeros(metrics.node, "gimps_node_messages_dropped_total")).toContain("PRIME");
		expect(zeros(metrics.node, "gimps_node_connections_refused_total")).toContain("banned");
		expect(promtool(["check", "metrics"], metrics.work)).toMatchObject({ status: 0, stderr: "" });
	});

	test("each have a case", () => {
		const names = parse(readFileSync(RULES, "utf8")).groups.flatMap(({ rules }) => rules.map(({ alert }) => alert));
		expect(new Set(CASES.flatMap(([, , alert]) => alert ?? []))).toEqual(new Set(names));
	});

	test.for(CASES)("handle %s", ([, changes, alert, interval = "1m"]) => {
		// The job has another name than in the manual, and `folder` goes last, so that `kind` follows the metric's name.
		const lines = `up{} 1\n${metrics.node}${metrics.work.replaceAll(/\{(folder=".*?"),(.*)\}/g, "{$2,$1}")}`;
		const samples = [...lines.matchAll(/^(up|gimps_\w+)\{(.*)\} (\S+)$/gm)].filter(
			([, name]) => !/messages|faults|refused/.test(name!),
		);
		const series = samples.map(([line, name, labels, healthy]) => {
			const courseIn = (table: Changes) => Object.entries(table).find(([start]) => line.startsWith(start))?.[1];
			const values = Array.from({ length: MINUTES }, (_, minute) => {
				const changed = courseIn(changes)?.(minute);
				return changed === null ? "stale" : (changed ?? courseIn(HEALTHY)?.(minute) ?? healthy);
			});
			return { series: `${name}{job="primes",instance="lab1",${labels}}`, values: values.join(" ") };
		});

		const fired = {
			expr: `group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[${MINUTES}m]))`,
			eval_time: `${MINUTES - 1}m`,
			exp_samples: alert === undefined ? [] : [{ labels: `{alertname="${alert}"}`, value: 1 }],
		};
		const file = join(bed.folder(), "test.yml");
		const tests = [{ interval, input_series: series, promql_expr_test: [fired] }];
		writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests }));

		const { stdout, stderr } = promtool(["test", "rules", file]);
		expect(stdout + stderr).toContain("SUCCESS");
	});
});
