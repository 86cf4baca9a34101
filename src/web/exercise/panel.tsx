// The panel of feedback above the editor. feedback.ts decides what it says.
import { classes } from "../common/ui.tsx";
import type { Feedback, Offer } from "./feedback.ts";
import { LANGUAGES } from "./languages.ts";

const OFFERS = {
	step: "Do this step for me",
	"hard mode": "Start hard mode",
	challenge: "Go on to the challenge",
	retry: "Try again",
};

interface PanelProps {
	readonly feedback: Feedback;
	/** The feedback is about an earlier version of the code. */
	readonly isOutdated: boolean;
	readonly onOffer: (offer: Offer) => void;
	readonly onGoTo: (line: number) => void;
}

export function Panel({ feedback, isOutdated, onOffer, onGoTo }: PanelProps) {
	const { tone, title, rows = [], printed = [], advice = "", offer } = feedback;
	const line = feedback.line ?? feedback.hintLines?.[0];
	return (
		<section class={classes("feedback", tone, isOutdated && "outdated")} aria-label="Feedback">
			<div role="status">
				<p id="code-error">{tone === "error" && title}</p>
				{tone !== "error" && <h2>{title}</h2>}
			</div>
			<dl tabIndex={rows.length + printed.length > 0 ? 0 : undefined}>
				{rows.map(({ label, text, fields = [] }) => (
					<div key={label}>
						<dt>{label}</dt>
						<dd>
							{text}{" "}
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
			<p class="advice">
				{advice} {line !== undefined && <button onClick={() => onGoTo(line)}>{`Go to line ${line}`}</button>}{" "}
				{offer !== undefined && (
					<button onClick={() => isOutdated || onOffer(offer)}>
						{offer.type === "move" ? `Move it to the ${LANGUAGES[offer.language]} tab` : OFFERS[offer.type]}
					</button>
				)}
			</p>
		</section>
	);
}
