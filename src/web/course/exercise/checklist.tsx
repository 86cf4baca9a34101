// What the student has achieved: the rules of the exercise or the targets of the challenge, ticked off. The feedback
// panel (panel.tsx) explains the one that is marked as failing.
import type { ComponentChildren } from "preact";
import { formatInt } from "../../common/format.ts";
import { type Score, TARGETS } from "../../../teaching/exercise/challenge.ts";
import { firstFailing, HARD_RULES, type Rule, RULES, type Statuses } from "../../../teaching/exercise/rules.ts";
import { withCheckNote } from "../../../teaching/exercise/report-words.ts";

interface RulesProps {
	/** The status of each rule; null until there is a result. */
	readonly statuses: Statuses | null;
	readonly onHardMode: () => void;
}

export function Rules({ statuses, onHardMode }: RulesProps) {
	const current = statuses && firstFailing(statuses);
	const item = ({ id, text, isOurs, routine }: Rule) => (
		<Item key={id} isMet={statuses?.[id] === "holds"} isCurrent={id === current?.id}>
			{isOurs && <b title="This rule is not in the original exercise.">Bonus: </b>}
			{routine !== undefined && <code>{routine}: </code>}
			{withCheckNote(text, statuses?.[id])}
		</Item>
	);
	const written = HARD_RULES.filter(({ id }) => statuses !== null && statuses[id] !== "absent");
	return (
		<>
			<fieldset class="rules">
				<legend>Rules</legend>
				{RULES.map(item)}
			</fieldset>
			<fieldset class="rules">
				<legend>Hard mode (bonus)</legend>
				{written.map(item)}
				{written.length < HARD_RULES.length && (
					<p class="soft">
						Built-in routines run until you write your own.{" "}
						<button disabled={statuses === null} onClick={onHardMode}>
							Write them myself
						</button>
					</p>
				)}
			</fieldset>
		</>
	);
}

export function Targets({ score, best }: { readonly score: Score | null; readonly best: number | null }) {
	const current = score && TARGETS.find(({ isMet }) => !isMet(score));
	return (
		<fieldset class="rules">
			<legend>Targets</legend>
			{TARGETS.map((target) => (
				<Item key={target.text} isMet={score !== null && target.isMet(score)} isCurrent={target === current}>
					{target.text}
				</Item>
			))}
			{best !== null && <p class="soft">{`Your best score: all nodes with ${formatInt(best)} messages per prime.`}</p>}
		</fieldset>
	);
}

interface ItemProps {
	readonly isMet: boolean;
	readonly isCurrent: boolean;
	readonly children: ComponentChildren;
}

function Item({ isMet, isCurrent, children }: ItemProps) {
	const unmet = isCurrent ? "fails" : "waits";
	return (
		<label class={isMet ? "holds" : unmet}>
			<input type="checkbox" checked={isMet} aria-readonly="true" onClick={(event) => event.preventDefault()} />
			<span>{children}</span>
		</label>
	);
}
