// Writes the status of `gimps-node work` (status-file.ts) in Prometheus' text format, for the textfile collector of
// node_exporter. Every series has the label `folder`, because the collector rejects files that repeat a series.
import { resolve } from "node:path";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import type { WorkStatus } from "./status-file.ts";

type Value = number | Readonly<Record<string, number>>;

/** The help texts must not change, because node_exporter reports an error if two files differ in them. */
export const WORK_METRICS: readonly [
	name: string,
	help: string,
	value: (status: WorkStatus) => Value,
	label?: string,
][] = [
	["running", "1 while work runs, 0 after it has exited.", (status) => Number(status.running)],
	["status_time_seconds", "Unix time at which the file was written.", (status) => Date.parse(status.time) / 1_000],
	["paused", "1 while the work is paused, for any reason.", (status) => Number(status.paused !== null)],
	["computing", "1 while a computation is running.", (status) => Number(status.computing)],
	["warnings", "Current warnings of status, by kind.", (status) => status.warningCounts, "kind"],
	["waiting_for_disk", "Assignments that are waiting for disk space.", (status) => status.waitingForDisk.length],
	["set_aside", "Assignments that have failed or must wait.", (status) => status.setAside.length],
	["results_total", "Results since the start.", (status) => status.results],
	["test_exponent", "Exponent of each busy worker.", perWorker(({ exponent }) => exponent), "worker"],
	[
		"stage_progress_ratio",
		"Progress of each busy worker in its current stage, from 0 to 1.",
		perWorker(({ percent }) => percent && percent / 100),
		"worker",
	],
	[
		"stage_remaining_seconds",
		"Seconds remaining in the current stage of each busy worker.",
		perWorker(({ secondsToGo }) => secondsToGo),
		"worker",
	],
	[
		"card_iteration_seconds",
		"Seconds per squaring of each busy graphics card.",
		({ workers }) =>
			Object.fromEntries(
				workers.flatMap(({ card, msPerIteration = 0 }) => (card ? [[card, msPerIteration / 1_000]] : [])),
			),
		"card",
	],
	["build_info", "1, with the program's version as a label.", (status) => ({ [status.program.version]: 1 }), "version"],
];

/** Replaces the file atomically. Does nothing if `file` is null. */
export function writeMetrics(file: string | null, status: WorkStatus, folder: string): void {
	if (file !== null) writeAtomicallySync(file, metricsText(status, resolve(folder)), { isDurable: false });
}

function metricsText(status: WorkStatus, folder: string): string {
	const escaped = (text: string): string => text.replaceAll(/[\\"]/g, "\\$&").replaceAll("\n", "\\n");
	const folderLabel = `folder="${escaped(folder)}"`;

	const lines = WORK_METRICS.flatMap(([shortName, help, read, label]) => {
		const name = `gimps_work_${shortName}`;
		const value = read(status);
		const samples =
			typeof value === "number"
				? [`${name}{${folderLabel}} ${value}`]
				: Object.entries(value).map(([key, each]) => `${name}{${folderLabel},${label}="${escaped(key)}"} ${each}`);
		return [`# HELP ${name} ${help}`, `# TYPE ${name} ${name.endsWith("_total") ? "counter" : "gauge"}`, ...samples];
	});

	return `${lines.join("\n")}\n`;
}

function perWorker(read: (worker: WorkStatus["workers"][number]) => number | undefined): (status: WorkStatus) => Value {
	return ({ workers }) => {
		const values = workers.map((worker) => [worker.worker, read(worker)]);
		return Object.fromEntries(values.filter(([, value]) => Number.isFinite(value)));
	};
}
