// The "Overview" view, which the dashboard shows first if its node belongs to a club (a group that shares a search). It
// has the club's progress and members, and this node's tests and results. status/describe/overview.ts decides
// what it says.
import { primeBanners } from "../../status/describe/prime-banners.ts";
import type { OverviewTable, Tone } from "../../status/describe/overview-parts.ts";
import { overviewOf } from "../../status/describe/overview.ts";
import type { ShownState } from "../../status/reading.ts";
import { nowSeconds } from "../common/format.ts";
import { Mersenne, TableHead } from "../common/ui.tsx";

/** The banners for newly claimed primes, which are shown above every view. */
export function PrimeBanners({ state }: { readonly state: ShownState }) {
	return (
		<>
			{primeBanners(state).map(({ title, exponent, text }) => (
				<p key={exponent} class="hunt-prime">
					<strong>
						{title}: <Mersenne exponent={exponent} />
					</strong>{" "}
					{text}
				</p>
			))}
		</>
	);
}

export function Hunt({ state, isCurrent }: { readonly state: ShownState; readonly isCurrent: boolean }) {
	const overview = overviewOf(state, isCurrent ? nowSeconds() : null);
	const { club } = overview;
	return (
		<section class="hunt" aria-labelledby="hunt-title">
			<h1 id="hunt-title">{club.title}</h1>
			<section aria-label="Progress">
				{club.share !== null && <Bar share={club.share} tone={isCurrent ? "good" : "idle"} />}
				<dl class="hunt-facts">
					{club.facts.map(({ label, text, detail }) => (
						<div key={label}>
							<dt class="small">{label}</dt>
							<dd>{text}</dd>
							{detail !== undefined && <dd class="small">{detail}</dd>}
						</div>
					))}
				</dl>
				<Notes notes={club.notes} />
			</section>
			{overview.warnings.map((warning) => (
				<p key={warning} class="hunt-warning">
					{warning}
				</p>
			))}
			<Notes notes={overview.missingPeers} />
			<Table {...overview.members} />
			{overview.reserved.rows.length > 0 && <Table {...overview.reserved} />}
			<h2 class="hunt-node">
				<Dot tone={overview.tone} />
				{overview.headline}
			</h2>
			<div class="hunt-columns">
				{overview.tests.rows.length > 0 && <Tests {...overview.tests} />}
				{overview.results.rows.length > 0 && <Table {...overview.results} />}
			</div>
		</section>
	);
}

function Bar({ share, tone }: { readonly share: number; readonly tone: Tone | undefined }) {
	return (
		<span class="hunt-bar" data-tone={tone}>
			<span style={{ width: `${100 * share}%` }} />
		</span>
	);
}

function Notes({ notes }: Pick<OverviewTable, "notes">) {
	return (
		<>
			{notes.map((note) => (
				<p key={note} class="small hunt-note">
					{note}
				</p>
			))}
		</>
	);
}

function Dot({ tone }: { readonly tone: Tone }) {
	return <span class="hunt-dot" data-tone={tone} />;
}

function Tests({ title, columns, rows, notes }: OverviewTable) {
	return (
		<section aria-label={title}>
			<h2>{title}</h2>
			{rows.map(({ cells: [number, stage, end], share = 0, tone }, index) => (
				<div key={index} class="hunt-test">
					<b>{number}</b>
					<span>{stage}</span>
					<Bar share={share} tone={tone} />
					<span class="soft">{`${columns[2]}: ${end}`}</span>
				</div>
			))}
			<Notes notes={notes} />
		</section>
	);
}

function Table({ title, columns, rows, notes }: OverviewTable) {
	return (
		<section aria-label={title}>
			<h2>{title}</h2>
			<table>
				<TableHead names={columns} />
				<tbody>
					{rows.map(({ cells: [first, ...others], tone }, index) => (
						<tr key={index}>
							<th scope="row">
								{tone !== undefined && <Dot tone={tone} />}
								<bdi>{first}</bdi>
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
			<Notes notes={notes} />
		</section>
	);
}
