// The view "Overview", on which the page of a node with long tests opens. http/overview.ts decides
// what it says.
import { overviewOf, type OverviewTable } from "../../http/overview.ts";
import type { ShownState } from "../../http/reading.ts";
import { nowSeconds } from "../common/format.ts";

export function Hunt({ state, isCurrent }: { readonly state: ShownState; readonly isCurrent: boolean }) {
	const { headline, range, primes, warnings, tests, results, members, reserved } = overviewOf(
		state,
		isCurrent ? nowSeconds() : null,
	);
	return (
		<section class="hunt" aria-labelledby="hunt-title">
			{primes.map((prime) => (
				<p key={prime} class="hunt-prime">
					{prime}
				</p>
			))}
			<h1 id="hunt-title">{headline}</h1>
			<p class="soft">{range}</p>
			{warnings.map((warning) => (
				<p key={warning} class="hunt-warning">
					{warning}
				</p>
			))}
			<div class="hunt-tables">
				{[tests, results, members, reserved].map((table) => (
					<Table key={table.title} {...table} />
				))}
			</div>
		</section>
	);
}

function Table({ title, columns, rows }: OverviewTable) {
	return (
		<section aria-label={title}>
			<h2>{title}</h2>
			{rows.length === 0 ? (
				<p class="soft">None</p>
			) : (
				<table>
					<thead>
						<tr>
							{columns.map((column) => (
								<th key={column} scope="col">
									{column}
								</th>
							))}
						</tr>
					</thead>
					<tbody>
						{rows.map((row, index) => (
							<tr key={index}>
								{row.map((cell, column) => (
									<td key={column}>{cell.replace(" %", "\u00a0%")}</td>
								))}
							</tr>
						))}
					</tbody>
				</table>
			)}
		</section>
	);
}
