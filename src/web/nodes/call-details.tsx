// In the assignment, explains the selected message below the logs: what the student's code did with it, and which
// rules that breaks.
import type { Message } from "../../status/message-entries.ts";
import { describeMistake } from "../model/assignment.ts";
import { isCausedBy, type Line } from "../model/log-lines.ts";
import type { CheckedCall } from "../model/rule-check.ts";

const MAX_VIOLATIONS = 3;

interface CallDetailsProps {
	readonly message: Message;
	readonly call: CheckedCall;
	/** All lines of the node's log. */
	readonly lines: readonly Line[];
}

export function CallDetails({ message, call: { situation, did, error, violations }, lines }: CallDetailsProps) {
	const output = lines.filter((line) => line.kind === "output").filter((line) => isCausedBy(line, message));
	const notices = output.filter((line) => line.is_notice === true).map(({ text }) => text);
	// An error discards all actions, including those that follow the rules.
	const broken = error === undefined ? violations : [];
	const firstOfEachRule = [...Map.groupBy(broken, ({ rule }) => rule).values()].map((group) => group[0]!);
	return (
		<dl class="facts call">
			{situation !== "" && [<dt>Context</dt>, <dd>{`${situation}.`}</dd>]}
			<dt>Your code</dt>
			<dd>{error === undefined ? `${did}.` : `failed: ${error}`}</dd>
			{notices.length > 0 && [<dt>Overruled</dt>, <dd>{`${notices.join("; ")}.`}</dd>]}
			{violations.length === 0 && notices.length === 0 && [<dt>The rules</dt>, <dd>require nothing else.</dd>]}
			{firstOfEachRule.slice(0, MAX_VIOLATIONS).map((rule) => [
				<dt>Mistake</dt>,
				<dd>
					<b class={rule.isBonus ? "" : "bad"}>{`It ${describeMistake(rule)}.`}</b>{" "}
					<span class="soft">{rule.text}</span>
				</dd>,
			])}
		</dl>
	);
}
