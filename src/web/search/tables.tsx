// The tables of the view "Search". Their rows are those of `gimps-node status` (status/describe/), combined for all
// nodes that report to the dashboard.
import { memberTable } from "../../status/describe/club-overview.ts";
import { describeDevices } from "../../status/describe/devices.ts";
import type { OverviewRow, OverviewTable, Tone } from "../../status/describe/overview-parts.ts";
import { resultRow, testRows } from "../../status/describe/overview.ts";
import { LONG_TEST_EXPONENT } from "../../status/describe/running-tests.ts";
import { LATEST_RESULTS } from "../../status/node-state.ts";
import type { ShownState } from "../../status/reading.ts";
import { TableHead } from "../common/ui.tsx";
import { network } from "../model/network.ts";
import type { NodeRecord } from "../model/node-record.ts";
import { activityOf } from "../nodes/node-state.tsx";

/** A node may be another program, and report any number. */
const MAX_WORKERS = 256;

function toneOf(node: NodeRecord, now: number | null): Tone {
	return now !== null && network.conditionOf(node) === "awake" ? "good" : "idle";
}

/** A row for each worker, whether it has a test or not. Only long tests, which don't come and go, can add rows. */
export function workerTable(now: number | null): OverviewTable {
	const rows = network.nodes.flatMap((node): OverviewRow[] => {
		const tests = network.isAwake(node) ? testRows(node.state!, now) : [];
		const workers = network.isAwake(node) ? Math.min(node.state!.search.workers, MAX_WORKERS) : 0;
		const long = tests.filter(({ exponent }) => exponent >= LONG_TEST_EXPONENT);
		const ranked = [...new Set([...long, ...tests])];
		return Array.from({ length: Math.max(1, workers, long.length) }, (_, index) => {
			const row = ranked[index] ?? { cells: ["", "", ""], tone: toneOf(node, now) };
			return { ...row, cells: [node.name, activityOf(node), ...row.cells] };
		});
	});
	const notes = describeDevices(network.awakeStates).map((line) => `${line}.`);
	return { title: "Workers", columns: ["Node", "State", "Number", "Stage", "Finishes"], rows, notes };
}

/** The members as `reporter` knows them. A node that reports to the dashboard knows its own state better. */
export function membersOf(reporter: ShownState, now: number | null): OverviewTable {
	const table = memberTable(reporter, now);
	const rows = table.rows.map((row): OverviewRow => {
		const node = network.nodes.find(({ name }) => name === row.cells[0]);
		if (node === undefined) return row;

		const cells = row.cells.with(1, activityOf(node)).with(table.columns.indexOf("Last contact"), "on this dashboard");
		return { cells, tone: toneOf(node, now) };
	});
	// Each node lists itself first, so with several the order would change with the reporter.
	if (network.nodes.length > 1) rows.sort((a, b) => a.cells[0]!.localeCompare(b.cells[0]!));
	return { ...table, rows };
}

/** The members' totals from a stopped node, without what they were doing at the time. */
export function lastMembersOf(reporter: ShownState): OverviewTable {
	const table = memberTable(reporter, null);
	const totals = (cells: readonly string[]): string[] => cells.toSpliced(1, 1).slice(0, -1);
	return { ...table, columns: totals(table.columns), rows: table.rows.map(({ cells }) => ({ cells: totals(cells) })) };
}

export function resultTable(): OverviewTable {
	const results = [...network.states, ...network.stoppedStates].flatMap(({ label, hunt }) =>
		(hunt?.results ?? []).map((result) => ({ ...result, name: label })),
	);
	const latest = results.toSorted((a, b) => b.timestamp - a.timestamp).slice(0, LATEST_RESULTS);
	const rows = latest.map((result) => ({ cells: [...resultRow(result).cells, result.name] }));
	return { title: "Latest results", columns: ["Number", "Result", "When", "Node"], rows, notes: [] };
}

export function Table({ title, columns, rows, notes }: OverviewTable) {
	if (rows.length === 0) return null;

	const drawRow = ({ cells: [first, ...others], tone, share }: OverviewRow) => (
		<tr>
			<th scope="row">
				{tone !== undefined && <span class={`tone ${tone}`} />}
				<bdi>{first}</bdi>
			</th>
			{others.map((cell, index) => (
				<td data-column={columns[index + 1]} data-empty={cell === "" || undefined}>
					{share !== undefined && columns[index + 1] === "Stage" && <progress value={share} aria-hidden="true" />}
					{cell}
				</td>
			))}
		</tr>
	);
	return (
		<section aria-label={title}>
			<h2>{title}</h2>
			<table>
				<TableHead names={columns} />
				<tbody>{rows.map(drawRow)}</tbody>
			</table>
			<Notes notes={notes} />
		</section>
	);
}

export function Notes({ notes }: Pick<OverviewTable, "notes">) {
	return notes.length === 0 ? null : <p class="small notes">{notes.join(" ")}</p>;
}
