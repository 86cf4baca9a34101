// The grading page, where a lecturer grades a folder of submissions (gossip.html#grade). The files are read in the
// browser and run in its sandbox (sandbox.ts); nothing is uploaded.
import { REQUIRED_RULES } from "../../../teaching/exercise/rules.ts";
import { describeClass, DownloadError } from "../../../teaching/grading/download.ts";
import { describeUpload } from "../../../teaching/grading/feedback-files.ts";
import { describeChoices, gradeClass } from "../../../teaching/grading/grade-class.ts";
import { type Layout, LAYOUTS } from "../../../teaching/grading/layouts.ts";
import { GradingError } from "../../../teaching/grading/supervise.ts";
import { useRedraw, useWindowEvents } from "../../common/ui.tsx";
import { type ChosenFile, readChosenFiles } from "./chosen-files.ts";
import { type Progress, Results } from "./results.tsx";
import { gradeInSandbox } from "./sandbox.ts";
import "./grading.css";

interface Choice {
	readonly files: readonly ChosenFile[];
	/** The template's files; empty if the lecturer has not chosen a template. */
	readonly template: readonly ChosenFile[];
	readonly layout: Layout;
}

/** The most submissions graded concurrently. All Python workers share the page's process, and each may use 512 MiB. */
const MAX_GRADERS = 4;

// The grading lives outside the component, so that it goes on while the lecturer looks at the exercise.
let choice: Choice = { files: [], template: [], layout: "auto" };
let progress: Progress | null = null;
let latestRun = new AbortController();
let redraw = (): void => {};

function choose(next: Choice): void {
	choice = next;
	redraw();
	if (next.files.length === 0) return;

	latestRun.abort();
	const run = (latestRun = new AbortController());
	void grade(next, run.signal, (shown) => {
		if (run === latestRun) progress = shown;
		redraw();
	});
}

/** Grades the files that are dropped anywhere but on a file input, which takes them itself. */
function onDrag(event: DragEvent): void {
	if (event.target instanceof HTMLInputElement) return;
	event.preventDefault();

	const files = event.type === "drop" ? [...event.dataTransfer!.files] : [];
	if (files.length > 0) choose({ ...choice, files });
}

export function Grading() {
	redraw = useRedraw();
	useWindowEvents(["dragover", "drop"], onDrag);

	const onChosen =
		(field: "files" | "template") =>
		({ currentTarget: input }: { readonly currentTarget: HTMLInputElement }): void => {
			choose({ ...choice, [field]: [...input.files!] });
			// Clear the input, so that the same folder can be chosen again.
			input.value = "";
		};

	return (
		<main class="grading" aria-busy={progress?.stage === "reading" || progress?.stage === "grading"}>
			<a href="#exercise">Exercise</a>
			<h1>Grade submissions</h1>
			<p>
				Choose or drop the zip from your learning platform, or choose a folder with one file or subfolder per student.
				Solutions can be in Python, TypeScript or JavaScript. Nothing is uploaded. Each submission runs in isolation,
				without access to your files or the network.
			</p>
			<p class="wrap">
				<label class="chooser">
					Choose a zip or individual files <input type="file" multiple onChange={onChosen("files")} />
				</label>
				<label class="chooser" title="Browsers skip empty folders.">
					Choose a folder <input type="file" {...{ webkitdirectory: true }} onChange={onChosen("files")} />
				</label>
				<label>
					Layout{" "}
					<select
						value={choice.layout}
						onChange={({ currentTarget }) => choose({ ...choice, layout: currentTarget.value as Layout })}
					>
						{Object.entries(LAYOUTS).map(([layout, text]) => (
							<option key={layout} value={layout}>
								{text}
							</option>
						))}
					</select>
				</label>
				{choice.files.length > 0 && <span class="chosen">Chosen: {describeChoice(choice.files)}</span>}
			</p>
			<p>
				If you gave students a starter or examples, add them as the template (base code). Unchanged copies earn no
				points.
			</p>
			<p class="wrap">
				<label class="chooser">
					Template zip or files <input type="file" multiple onChange={onChosen("template")} />
				</label>
				<label class="chooser">
					Template folder <input type="file" {...{ webkitdirectory: true }} onChange={onChosen("template")} />
				</label>
				{choice.template.length > 0 && (
					<>
						<span class="chosen">Template: {describeChoice(choice.template)}</span>
						<button onClick={() => choose({ ...choice, template: [] })}>Remove the template</button>
					</>
				)}
			</p>
			{progress !== null && <Results {...progress} onStop={() => latestRun.abort()} />}
			<p class="soft">
				A submission is finished when it passes these rules from the original exercise. All other rules are a bonus.
			</p>
			<ol class="soft">
				{REQUIRED_RULES.map(({ id, text }) => (
					<li key={id}>{text}</li>
				))}
			</ol>
		</main>
	);
}

async function grade(
	{ files, layout, template }: Choice,
	signal: AbortSignal,
	show: (progress: Progress) => void,
): Promise<void> {
	let latest: Progress = { stage: "reading", rows: [], total: 0, notes: [], error: "" };
	const update = (changes: Partial<Progress>): void => show((latest = { ...latest, ...changes }));
	update({});

	try {
		const found = await readChosenFiles(files, layout, template);
		if (found.works.length === 0) return update({ stage: "failed", error: "There are no files in this folder" });

		update({ stage: "grading", total: found.works.length, notes: describeClass(found) });
		const count = Math.min(MAX_GRADERS, navigator.hardwareConcurrency || 1);
		const graders = Array.from({ length: count }, () => gradeInSandbox);
		const rows = await gradeClass(found.works, { graders, signal, onProgress: (soFar) => update({ rows: soFar }) });
		const notes = [...latest.notes, ...describeChoices(rows), ...describeUpload(rows)];
		update({ stage: signal.aborted ? "stopped" : "done", rows, notes });
	} catch (error) {
		update({ stage: "failed", error: (error as Error).message });
		if (!(error instanceof GradingError || error instanceof DownloadError)) throw error;
	}
}

function describeChoice(files: readonly ChosenFile[]): string {
	const { name, webkitRelativePath } = files[0]!;
	if (webkitRelativePath) return `${webkitRelativePath.split("/")[0]}/`;
	return files.length === 1 ? name : `${files.length} files`;
}
