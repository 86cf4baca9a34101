// The wording of a student's report that the terminal and the dashboard share. It imports nothing, because the
// dashboard loads it on every visit.

interface AdviceText {
	readonly details: readonly { readonly label: string; readonly text: string }[];
	readonly hints: readonly string[];
}

/** Moves the lines of some advice that say what the code should do to the start of its first hint. */
export function withAnswerAsHint<Advice extends AdviceText>(advice: Advice): Advice {
	const answers = advice.details.filter(({ label }) => label === "It should" || label === "Not done");
	if (answers.length === 0) return advice;

	const [idea = [], ...laterHints] = advice.hints;
	const hint = [answers.map(({ text }) => `It should ${text}`), idea].flat().join(" ");
	return { ...advice, details: advice.details.filter((each) => !answers.includes(each)), hints: [hint, ...laterHints] };
}

/** A rule's text for a list of rules, which says so if the rule was not checked. */
export function withCheckNote(text: string, status: string | undefined): string {
	return status === "waits" ? `${text} (not checked)` : text;
}

/** What a student is waiting for until the verdict on this file appears. Each check gets a new interpreter. */
export function describeCheck(file: string): string {
	return /\.py$/i.test(file) ? "starting Python and checking" : "checking";
}
