// The feedback panel above the editor. teaching/exercise/feedback.ts decides what it says.
import type { ComponentChild } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { classes } from "../../common/ui.tsx";
import type { Feedback, Offer, Row } from "../../../teaching/exercise/feedback.ts";
import { LANGUAGES } from "../../../teaching/exercise/languages.ts";
import type { Answer } from "../../../teaching/exercise/questions.ts";

const OFFERS = {
	step: "Do this step for me",
	"hard mode": "Start hard mode",
	challenge: "Continue to the challenge",
	retry: "Try again",
};

interface PanelProps {
	readonly feedback: Feedback;
	/**
	 * The success message and next steps, set once the required rules pass. The feedback is then about an optional bonus.
	 */
	readonly finish: { readonly title: string; readonly nextSteps: ComponentChild } | null;
	/** Whether the feedback is about an earlier version of the code. */
	readonly isOutdated: boolean;
	readonly onOffer: (offer: Offer) => void;
	readonly onEdit: (code: string) => void;
	readonly onGoTo: (line: number) => void;
}

export function Panel({ finish, ...props }: PanelProps) {
	const { feedback, isOutdated } = props;
	const [wantsBonus, setWantsBonus] = useState(false);
	// Hide the details of a failing bonus rule until the student asks, so that they don't look like another failure.
	const isCollapsed = finish?.nextSteps != null && feedback.hintLines !== undefined && !wantsBonus;
	const tone = finish === null || feedback.tone === "error" ? feedback.tone : "done";
	return (
		<section class={classes("feedback", tone, isOutdated && "outdated")} aria-label="Feedback">
			<div role="status">
				{finish !== null && (
					<p class="finish">
						<b>{finish.title}</b> Everything below is optional.
					</p>
				)}
				<p id="code-error">{feedback.tone === "error" && feedback.title}</p>
				{feedback.tone !== "error" && <h2>{feedback.title}</h2>}
			</div>
			{isCollapsed ? (
				<p class="buttons wrap">
					<button onClick={() => setWantsBonus(true)}>Try the bonus rule</button>
				</p>
			) : (
				<Details {...props} />
			)}
			{(isCollapsed || feedback.tone === "done") && finish?.nextSteps}
		</section>
	);
}

function Details({ feedback, isOutdated, onOffer, onEdit, onGoTo }: Omit<PanelProps, "finish">) {
	const { title, rows = [], printed = [], advice = "", hints = [], answers = [], shortcut, offer } = feedback;

	// A key for the current problem. Revealed hints and the reply to a wrong answer stay visible until it changes.
	const problem = `${title} ${advice} ${hints[0]}`;
	const [asked, setAsked] = useState({ problem, hintCount: 0, reply: "" });
	const { hintCount, reply } = asked.problem === problem ? asked : { hintCount: 0, reply: "" };
	const hintRows = hints.slice(0, hintCount).map((text, index): Row => ({ label: `Hint ${index + 1}`, text }));
	const list = useRef<HTMLDListElement>(null);
	useLayoutEffect(() => {
		list.current!.scrollTo(0, hintCount === 0 ? 0 : list.current!.scrollHeight);
	}, [hintCount]);

	const answer = ({ text, code, meaning }: Answer): void => {
		if (code === null) setAsked({ problem, hintCount, reply: `No: ${text} ${meaning}.` });
		else if (!isOutdated) onEdit(code);
	};

	const line = feedback.line ?? feedback.hintLines?.[0];
	return (
		<>
			<dl ref={list} tabIndex={rows.length + printed.length > 0 ? 0 : undefined}>
				{[...rows, ...hintRows].map(({ label, text, fields = [] }) => (
					<div key={label}>
						<dt>{label}</dt>
						<dd>
							{text.split("`").map((part, index) => (index % 2 === 1 ? <code class="quoted">{part}</code> : part))}{" "}
							{fields.length > 0 && <code>{fields.map((field) => field.replaceAll(" ", "\u00a0")).join(", ")}</code>}
						</dd>
					</div>
				))}
				{printed.length > 0 && (
					<div>
						<dt>Printed</dt>
						<dd class="printed">{printed.join("\n")}</dd>
					</div>
				)}
			</dl>
			<p class="advice">{advice}</p>
			<p class="buttons wrap">
				{answers.map((each) => (
					<button key={each.text} class="answer" onClick={() => answer(each)}>
						{each.text}
					</button>
				))}
				{shortcut !== undefined && (
					<button onClick={() => isOutdated || onEdit(shortcut.code)}>{shortcut.label}</button>
				)}
				{hintCount < hints.length && (
					<button onClick={() => setAsked({ problem, reply, hintCount: hintCount + 1 })}>
						{hintCount === 0 ? "Hint" : "Another hint"}
					</button>
				)}
				{line !== undefined && <button class="plain" onClick={() => onGoTo(line)}>{`Go to line ${line}`}</button>}
				{offer !== undefined && (
					<button class={classes(offer.type === "step" && "plain")} onClick={() => isOutdated || onOffer(offer)}>
						{offer.type === "move" ? `Move it to the ${LANGUAGES[offer.language]} tab` : OFFERS[offer.type]}
					</button>
				)}
			</p>
			<p class="bad" aria-live="polite">
				{reply}
			</p>
		</>
	);
}
