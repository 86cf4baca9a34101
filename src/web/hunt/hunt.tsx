// The view "Overview", on which the page of a node with long tests opens. http/overview.ts decides
// what it says.
import { overviewOf, type OverviewTable, type Tone } from "../../http/overview.ts";
import type { ShownState } from "../../http/reading.ts";
import { nowSeconds } from "../common/format.ts";
import { Mersenne, TableHead } from "../common/ui.tsx";

export function Hunt({ state, isCurrent }: { readonly state: ShownState; readonly isCurrent: boolean }) {
	const overview = overviewOf(state, isCurrent ? nowSeconds() : null);
	return (
		<section class="hunt" aria-labelledby="hunt-title">
			{overview.primes.map(({ exponent, text }) => (
				<p key={exponent} class="hunt-prime">
					<strong>
						Prime found: <Mersenne exponent={exponent} />
					</strong>{" "}
					{text}
				</p>
			))}
			<h1 id="hunt-title">
				<Dot tone={overview.tone} />
				{overview.headline}
			</h1>
			{overview.warnings.map((warning) => (
				<p key={warning} class="hunt-warning">
					{warning}
				</p>
			))}
			<div class="hunt-columns">
				<div>
					<Tests {...overview.tests} />
					<Table {...overview.results} />
				</div>
				<div>
					<Table {...overview.members} />
					<section aria-label="Range">
						<h2>{overview.range}</h2>
						<ul class="hunt-counts">
							{overview.counts.map(({ label, count }) => (
								<li key={label}>
									<b>{count}</b> {label}
								</li>
							))}
						</ul>
						{overview.notes.map((note) => (
							<p key={note} class="small">
								{note}
							</p>
						))}
					</section>
					{overview.reserved.rows.length > 0 && <Table {...overview.reserved} />}
				</div>
			</div>
		</section>
	);
}

function Dot({ tone }: { readonly tone: Tone }) {
	return <span class="hunt-dot" data-tone={tone} />;
}

function Tests({ title, columns, rows }: OverviewTable) {
	return (
		<section aria-label={title}>
			<h2>{title}</h2>
			{rows.length === 0 && <p class="soft">None</p>}
			{rows.map(({ cells: [number, stage, end], share = 0, tone }, index) => (
				<div key={index} class="hunt-test">
					<b>{number}</b>
					<span>{stage}</span>
					<span class="hunt-bar" data-tone={tone}>
						<span style={{ width: `${100 * share}%` }} />
					</span>
					<span class="soft">{`${columns[2]}: ${end}`}</span>
				</div>
			))}
		</section>
	);
}

function Table({ title, columns, rows }: OverviewTable) {
	return (
		<section aria-label={title}>
			<h2>{title}</h2>
			{rows.length === 0 ? (
				<p class="soft">None yet</p>
			) : (
				<table>
					<TableHead names={columns} />
					<tbody>
						{rows.map(({ cells: [first, ...others], tone }, index) => (
							<tr key={index}>
								<th scope="row">
									{tone !== undefined && <Dot tone={tone} />}
									{first}
								</th>
								{others.map((cell, column) => (
									<td key={column} data-column={columns[column + 1]}>
										{cell}
									</td>
								))}
							</tr>
						))}
					</tbody>
				</table>
			)}
		</section>
	);
}
