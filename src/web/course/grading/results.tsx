// The grades of a class as the grading page shows them: whether the grading is still running, the table, and the
// downloads. Each row expands to show the student's feedback.
import { isFinished, REQUIRED_RULES } from "../../../teaching/exercise/rules.ts";
import { feedbackFiles, zipFiles } from "../../../teaching/grading/feedback-files.ts";
import { feedbackText, labelOf, TICKS } from "../../../teaching/grading/feedback-text.ts";
import { countOutcomes } from "../../../teaching/grading/grade-class.ts";
import { formatIdentity } from "../../../teaching/grading/identity.ts";
import { formatRowsAsCsv, remarkOf, type Row, scoreCells } from "../../../teaching/grading/report.ts";
import { plural } from "../../common/format.ts";
import { TableHead } from "../../common/ui.tsx";

export interface Progress {
	readonly stage: "reading" | "grading" | "done" | "stopped" | "failed";
	readonly rows: readonly Row[];
	readonly total: number;
	/** Notes for the lecturer: the number of students found, and the assumptions made about their files. */
	readonly notes: readonly string[];
	/** Why the grading has failed. */
	readonly error: string;
}

const STATUS_WORDS = { holds: "passes", fails: "fails", waits: "was not checked", absent: "" };
/** How long a download's blob URL stays valid. By then the browser has started to save the file. */
const DOWNLOAD_START_MS = 60_000;

export function Results({ onStop, ...progress }: Progress & { readonly onStop: () => void }) {
	const { stage, rows, total, notes, error } = progress;
	return (
		<>
			{stage === "failed" ? (
				<p class="bad" role="alert">
					{error}. {rows.length > 0 && <Downloads rows={rows} />}
				</p>
			) : (
				<p class="wrap">
					<b role="status">{describeProgress(progress)}</b>
					{stage === "grading" && <progress value={rows.length} max={total} aria-label="Graded submissions" />}
					{stage === "grading" && <button onClick={onStop}>Stop</button>}
					{(stage === "done" || stage === "stopped") && <Downloads rows={rows} />}
				</p>
			)}
			<ul class="notes">
				{notes.map((note) => (
					<li key={note}>{note}</li>
				))}
			</ul>
			{rows.length > 0 && (
				<table>
					<TableHead names={["Student", "File", "Finished", "Rules", "Bonus", "Remark"]} />
					<tbody>
						{rows.map((row) => (
							<StudentRow key={row.file} row={row} />
						))}
					</tbody>
				</table>
			)}
		</>
	);
}

function describeProgress({ stage, rows, total }: Progress): string {
	if (stage === "reading") return "Reading the files\u2026";
	if (stage === "grading") return `Grading\u2026 ${total - rows.length} of ${plural(total, "submission")} to go`;
	const { finished, notGraded } = countOutcomes(rows);
	const outcome = `All ${REQUIRED_RULES.length} rules pass in ${finished} of ${plural(total, "submission")}`;
	return `${stage === "done" ? "Done" : "Stopped"}. ${outcome}${notGraded === 0 ? "" : `; ${notGraded} not graded`}.`;
}

function Downloads({ rows }: { readonly rows: readonly Row[] }) {
	// Replace lone surrogates, which an error message may contain, because they cannot be encoded in a URL.
	const csv = formatRowsAsCsv(rows).replaceAll(/\p{Cs}/gu, "?");
	return (
		<>
			<a class="download" href={`data:text/csv;charset=utf-8,${encodeURIComponent(csv)}`} download="grades.csv">
				Download the table as CSV
			</a>
			<button class="download" onClick={() => void saveFeedback(rows)}>
				Download the feedback text for each student
			</button>
		</>
	);
}

async function saveFeedback(rows: readonly Row[]): Promise<void> {
	const zip = await zipFiles(await feedbackFiles(rows));
	const href = URL.createObjectURL(new Blob([zip], { type: "application/zip" }));
	Object.assign(document.createElement("a"), { href, download: "feedback.zip" }).click();
	setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_START_MS);
}

function StudentRow({ row }: { readonly row: Row }) {
	const [finished, rules, bonus] = scoreCells(row);
	return (
		<tr class={row.isGraded ? "" : "not-graded"}>
			<th scope="row">{formatIdentity(row.student)}</th>
			<td class="file" title={row.file}>
				{row.name}
			</td>
			<td data-label="finished:" class={isFinished(row.statuses) ? "finished" : "bad"}>
				{finished}
			</td>
			<td data-label="rules:">
				{rules}
				{row.isGraded && <Ticks row={row} />}
			</td>
			<td data-label="bonus:">{bonus}</td>
			<td class="remark">
				<details>
					<summary>{remarkOf(row) || <span class="soft">Feedback</span>}</summary>
					<pre>{feedbackText(row)}</pre>
				</details>
			</td>
		</tr>
	);
}

function Ticks({ row: { statuses } }: { readonly row: Row }) {
	return (
		<span class="ticks">
			{REQUIRED_RULES.map((rule) => {
				const status = statuses[rule.id];
				const label = `${labelOf(rule)} ${rule.text} This rule ${STATUS_WORDS[status]}.`;
				return (
					<span key={rule.id} class={`tick-${status}`} role="img" aria-label={label} title={label}>
						{TICKS[status]}
					</span>
				);
			})}
		</span>
	);
}
