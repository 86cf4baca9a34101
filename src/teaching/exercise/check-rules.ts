// Checks the student's file against the rules (rules.ts) by calling it in each case (cases.ts). For the rule to work on
// next, it keeps the simplest call that breaks it.
import { Attribution } from "./attribution.ts";
import { casesFor } from "./cases.ts";
import { LARGEST_PRIME } from "./errors.ts";
import { violationsOf } from "./expectations.ts";
import type { Code } from "./languages.ts";
import { LARGEST_EXPONENT, type Program } from "./program.ts";
import { ALL_RULES, firstFailing, type RuleId, type Status, type Statuses } from "./rules.ts";
import { breaks, caseRunner, hasThrown, passes, type Trial } from "./trial.ts";

/** The call that shows why a rule fails. */
export interface Evidence extends Trial {
	readonly rule: RuleId;
	/** How this case differs from a simpler one that passed (see Case.contrast); "" if there is none. */
	readonly contrast: string;
}

export interface Verdict {
	readonly statuses: Statuses;
	/** The call to show to the student: one that threw an error, or else one that breaks the first failing rule. */
	readonly evidence: Evidence | null;
}

export function checkRules(program: Program, source: Code): Verdict {
	const { routines = {} } = program.respond;
	const isForgiven = program.stoppedKinds.includes(LARGEST_PRIME);
	const cases = casesFor(source).filter(({ input }) =>
		typeof input === "string" ? input in routines : !(isForgiven && input.data === LARGEST_EXPONENT),
	);
	const run = caseRunner(program, source.language);
	const attribution = new Attribution(cases.map(run), run);
	const { trials } = attribution;
	const statuses = {} as Record<RuleId, Status>;
	const failures = new Map<RuleId, Trial>();
	for (const { id, buildsOn = [], routine } of ALL_RULES) {
		const failure = firstFailure(id, trials);
		if (routine !== undefined && !(routine in routines)) statuses[id] = "absent";
		else if (buildsOn.some((other) => statuses[other] !== "holds") && !attribution.shows(id)) statuses[id] = "waits";
		else statuses[id] = failure === undefined ? "holds" : "fails";
		if (statuses[id] === "fails") failures.set(id, failure!);
	}

	const thrown = trials.find(hasThrown);
	let rule = firstFailing(statuses)?.id;
	if (thrown !== undefined) {
		rule = [...failures].find(([, trial]) => trial === thrown)?.[0] ?? thrown.testCase.rule;
		statuses[rule] = "fails";
	}

	if (rule === undefined) return { statuses, evidence: null };
	const trial = thrown ?? failures.get(rule)!;
	const { contrast } = trial.testCase;
	const isConfirmed = trials.some((other) => other.testCase === contrast?.simpler && passes(other, rule));
	const violations = trial.violations.filter((violation) => statuses[violation.rule] !== "holds");
	return { statuses, evidence: { ...trial, violations, rule, contrast: isConfirmed ? contrast!.text : "" } };
}

/**
 * Finds the first test case in which the student's code breaks a rule. Calls that threw are skipped if another call has
 * performed the action that the rule requires. Otherwise a typo in the forwarding code would also fail unrelated rules,
 * because a call that throws performs no actions at all.
 */
function firstFailure(rule: RuleId, trials: readonly Trial[]): Trial | undefined {
	const isCarriedOut = trials.some((trial) => passes(trial, rule) && breaks(violationsOf(trial.testCase, []), rule));
	return trials.find((trial) => breaks(trial.violations, rule) && !(isCarriedOut && hasThrown(trial)));
}
