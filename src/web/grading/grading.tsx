// The page on which a lecturer grades a folder of submissions (gossip.html#grade). The files are
// read in the browser and run in its sandbox (sandbox.ts); nothing is uploaded.
import { useEffect, useRef, useState } from "preact/hooks";
import { isFinished, REQUIRED_RULES } from "../../teaching/exercise/rules.ts";
import { BONUS_COUNT, countHeld, formatReportsAsCsv, remarkOf, type Report } from "../../teaching/grading/report.ts";
import { describeClass } from "../../teaching/grading/download.ts";
import { type Layout, LAYOUTS } from "../../teaching/grading/layouts.ts";
import { GradingError } from "../../teaching/grading/supervise.ts";
import { plural } from "../common/format.ts";
import { TableHead } from "../common/ui.tsx";
import { readChosenFiles } from "./chosen-files.ts";
import { gradeInSandbox } from "./sandbox.ts";
import "./grading.css";

interface Choice {
	readonly files: readonly File[] | null;
	readonly layout: Layout;
}

interface Progress {
	readonly reports: readonly Report[];
	readonly total: number;
	/** How many students were found, and what was assumed. */
	readonly notes: readonly string[];
	/** Why grading has stopped; "" if it has not. */
	readonly error: string;
}

export function Grading() {
	const [progress, setProgress] = useState<Progress | null>(null);
	/** Choosing other files, or leaving the page, ends the run before. */
	const latestRun = useRef(0);
	useEffect(() => () => void latestRun.current++, []);
	const [choice, setChoice] = useState<Choice>({ files: null, layout: "auto" });
	const grade = async ({ files, layout }: Choice): Promise<void> => {
		setChoice({ files, layout });
		if (files === null) return;
		const run = ++latestRun.current;
		setProgress(null);
		const found = await readChosenFiles(files, layout);
		const { submissions } = found;
		const notes = describeClass(found);
		const reports: Report[] = [];
		const show = (error = ""): void => {
			if (run === latestRun.current) setProgress({ reports: [...reports], total: submissions.length, notes, error });
		};
		show(submissions.length === 0 ? "There are no files in this folder" : "");
		try {
			for (const submission of submissions) {
				if (run !== latestRun.current) return;
				reports.push(await gradeInSandbox(submission));
				show();
			}
		} catch (error) {
			if (!(error instanceof GradingError)) throw error;
			show(error.message);
		}
	};
	const onFiles = ({ currentTarget: input }: { readonly currentTarget: HTMLInputElement }): void => {
		void grade({ ...choice, files: [...input.files!] });
		// The same folder can then be chosen again.
		input.value = "";
	};
	const isBusy = progress !== null && progress.error === "" && progress.reports.length < progress.total;
	return (
		<main class="grading" aria-busy={isBusy}>
			<a href="#exercise">Exercise</a>
			<h1>Grade submissions</h1>
			<p>
				Choose the download of your learning platform, or a folder with one file or one folder for each student, in
				Python, TypeScript or JavaScript. The browser leaves out folders that are completely empty. Nothing is uploaded.
				Each submission runs on its own, without access to your files or the network.
			</p>
			<p class="wrap">
				<label>
					A folder <input type="file" {...{ webkitdirectory: true }} onChange={onFiles} />
				</label>
				<label>
					or a zip or single files <input type="file" multiple onChange={onFiles} />
				</label>
				<label>
					Layout{" "}
					<select
						value={choice.layout}
						onChange={({ currentTarget }) => void grade({ ...choice, layout: currentTarget.value as Layout })}
					>
						{Object.entries(LAYOUTS).map(([layout, text]) => (
							<option key={layout} value={layout}>
								{text}
							</option>
						))}
					</select>
				</label>
			</p>
			{progress === null && choice.files !== null && <p role="status">Reading the files</p>}
			{progress !== null && <Results {...progress} isBusy={isBusy} />}
			<p class="soft">A submission is finished if these rules of the original exercise hold. The rest is a bonus.</p>
			<ol class="soft">
				{REQUIRED_RULES.map(({ id, text }) => (
					<li key={id}>{text}</li>
				))}
			</ol>
		</main>
	);
}

function Results({ reports, total, notes, error, isBusy }: Progress & { readonly isBusy: boolean }) {
	const finished = reports.filter(({ statuses }) => isFinished(statuses)).length;
	const isComplete = reports.length === total && total > 0;
	// Half of a surrogate pair, which an error text may have, cannot be part of a URL.
	const csv = isComplete ? formatReportsAsCsv(reports).replaceAll(/\p{Cs}/gu, "?") : "";
	return (
		<>
			<p class="wrap">
				<b role="status">
					{isComplete
						? `${finished} of ${plural(total, "submission")} finished`
						: `${reports.length} of ${total} graded`}
				</b>
				{isBusy && <progress value={reports.length} max={total} aria-label="Graded submissions" />}
				{isComplete && (
					<a href={`data:text/csv;charset=utf-8,${encodeURIComponent(csv)}`} download="grades.csv">
						Download the table as CSV
					</a>
				)}
			</p>
			{error !== "" && (
				<p class="bad" role="alert">
					{error}.
				</p>
			)}
			<ul class="notes">
				{notes.map((note) => (
					<li key={note}>{note}</li>
				))}
			</ul>
			<table>
				<TableHead names={["File", "Finished", "Rules", "Bonus", "Remark"]} />
				<tbody>
					{reports.map((report) => (
						<ReportRow key={report.file} report={report} />
					))}
				</tbody>
			</table>
		</>
	);
}

function ReportRow({ report }: { readonly report: Report }) {
	const { file, statuses, details } = report;
	const { required, bonus } = countHeld(report);
	const remark = remarkOf(report);
	const hasDetails = remark !== "" && details.length > 0;
	return (
		<tr>
			<th scope="row">{file}</th>
			<td data-label="finished:" class={isFinished(statuses) ? "finished" : "bad"}>
				{isFinished(statuses) ? "yes" : "no"}
			</td>
			<td data-label="rules:">{`${required} of ${REQUIRED_RULES.length}`}</td>
			<td data-label="bonus:">{`${bonus} of ${BONUS_COUNT}`}</td>
			<td class="remark">
				{hasDetails ? (
					<details>
						<summary>{remark}</summary>
						{details.map(({ label, text }) => (
							<p key={label}>
								<span class="soft">{label}:</span> {text}
							</p>
						))}
					</details>
				) : (
					remark
				)}
			</td>
		</tr>
	);
}
