// The top of the dashboard in `gimps-node cluster --respond FILE`: which rules the student's file follows, the advice
// on the next one, and the errors that the real nodes have had with it.
import { useState } from "preact/hooks";
import { describeCheck, withCheckNote } from "../../teaching/exercise/report-words.ts";
import { classes } from "../common/ui.tsx";
import { network, type ShownAssignment } from "../model/network.ts";
import "./assignment.css";

type Report = NonNullable<ShownAssignment["report"]>;

export function Assignment({ file, report, errors, traffic }: ShownAssignment) {
	return (
		<section class={classes("assignment", report?.finished === true && "finished")} aria-label="Your function">
			<fieldset class="rules">
				<legend>{`${file}: ${report?.verdict ?? describeCheck(file)}`}</legend>
				{report?.rules.map(({ id, text, status, is_bonus: isBonus }, index) => (
					<label key={id} class={status}>
						<input
							type="checkbox"
							checked={status === "holds"}
							aria-readonly="true"
							onClick={(event) => event.preventDefault()}
						/>
						<span>{`${isBonus ? "Bonus:" : `${index + 1}.`} ${withCheckNote(text, status)}`}</span>
					</label>
				))}
			</fieldset>
			<div class="advice">
				{report !== null && <Advice key={report.heading} report={report} />}
				<ul class="errors" aria-label="Errors in the nodes">
					{errors.map(({ at, reason, nodes, is_at_load: isAtLoad }) => (
						<li key={`${at} ${reason}`}>
							<b class="bad">{`${at}: ${reason}`}</b>{" "}
							<span class="soft">
								{`(${isAtLoad ? "not loaded by" : "in"} ${nodes.map((id) => network.nameOf(id)).join(", ")})`}
							</span>
						</li>
					))}
				</ul>
				<p class="traffic">{traffic}</p>
				<p class="small">{`Edit ${file} and save it. If it loads, all nodes restart with the new version.`}</p>
			</div>
		</section>
	);
}

/** The Assignment panel collapsed to one line, which leaves room for the logs. */
export function CollapsedAssignment(assignment: ShownAssignment) {
	const { report } = assignment;
	const isRejected = network.cluster?.assignment?.errors.some((error) => error.is_at_load);
	return (
		<details class="assignment-line">
			<summary class={classes(report?.is_error === true && "bad")}>
				{report?.heading ?? "Checking your file"}
				{isRejected && " (The nodes could not load this version, so the logs are not from it.)"}
				<span class="soft">{` \u00b7 ${assignment.traffic}`}</span>
			</summary>
			<Assignment {...assignment} />
		</details>
	);
}

function Advice({ report: { heading, is_error: isError, details, hints } }: { readonly report: Report }) {
	const [hintCount, setHintCount] = useState(0);
	const hintRows = hints.slice(0, hintCount).map((text, index) => ({ label: `Hint ${index + 1}`, text }));
	return (
		<>
			<h2 class={classes(isError && "bad")} aria-live="polite">
				{heading}
			</h2>
			<dl>
				{[...details, ...hintRows].map(({ label, text }) => [
					<dt>{label}</dt>,
					<dd>{text.split("`").map((part, index) => (index % 2 === 1 ? <code>{part}</code> : part))}</dd>,
				])}
			</dl>
			{hintCount < hints.length && (
				<button onClick={() => setHintCount(hintCount + 1)}>{hintCount === 0 ? "Hint" : "Another hint"}</button>
			)}
		</>
	);
}
