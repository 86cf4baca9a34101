// Checks the student's file against the rules (rules.ts) by calling it in each case (cases.ts). For the rule to work on
// next, it keeps the simplest call that breaks it.
import type { State } from "../../protocol/respond.ts";
import { formatValue } from "../../protocol/valid-actions.ts";
import { SeededRandom } from "../../simulation/random.ts";
import { type Case, CASES } from "./cases.ts";
import { type Violation, violationsOf, violationsOfValues } from "./expectations.ts";
import type { Language } from "./languages.ts";
import { ModelNode } from "./model-node.ts";
import type { CallRecord, Program } from "./program.ts";
import { ALL_RULES, firstFailing, type RuleId, type Status, type Statuses } from "./rules.ts";

/** What the student's code did in one test case. */
interface Trial {
	readonly testCase: Case;
	readonly call: CallRecord;
	readonly violations: readonly Violation[];
	/** The fields of `state` that the student's code assigned to. That has no effect, because `state` is a copy. */
	readonly assigned: readonly string[];
}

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

/** The simulated time in seconds. It is far from 0, so that a function that mistakes a time for a duration fails. */
const NOW = 1_000_000;

export function checkRules(program: Program, language: Language): Verdict {
	const { routines = {} } = program.respond;
	const cases = CASES.filter(({ input }) => typeof input !== "string" || input in routines);
	const trials = cases.map((testCase) => runCase(testCase, program, language));
	const statuses = {} as Record<RuleId, Status>;
	const failures = new Map<RuleId, Trial>();
	for (const { id, needs = [], routine } of ALL_RULES) {
		const failure = firstFailure(id, trials);
		if (routine !== undefined && !(routine in routines)) statuses[id] = "absent";
		else if (needs.some((other) => statuses[other] !== "holds")) statuses[id] = "waits";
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

const hasThrown = ({ call }: Trial): boolean => call.error !== null;
const breaks = (violations: readonly Violation[], id: RuleId): boolean => violations.some(({ rule }) => rule === id);

export function passes(trial: Trial, rule: RuleId): boolean {
	return !hasThrown(trial) && !breaks(trial.violations, rule);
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

export function runCase(testCase: Case, program: Program, language: Language): Trial {
	const { id, peers, silences, largest, earlier, input } = testCase;
	const node = new ModelNode(id, peers, NOW, new SeededRandom(1).next);
	node.largest = largest;
	for (const [index, peer] of peers.entries()) node.lastHeard[peer] = NOW - (silences[index] ?? 0);
	for (const message of earlier) node.perform(program.respond(node.state(NOW), message), message, NOW);
	let state = node.state(NOW);
	// Disable hasSeen() for Python, where it is the student's job to recognize messages that the node itself originated.
	if (language === "py" && earlier.length === 0) state = { ...state, hasSeen: () => false };
	const before = snapshotOf(state);
	if (typeof input === "string") program.respond.routines![input]!(state);
	else program.respond(state, input);
	const call = program.last!;
	const assigned = [...snapshotOf(state)].flatMap(([name, value]) => (value === before.get(name) ? [] : name));
	const violations = [...violationsOfValues(call, NOW), ...violationsOf(testCase, call.actions)];
	return { testCase, call, violations, assigned };
}

function snapshotOf({ memory: _memory, ...fields }: State): Map<string, string> {
	return new Map(Object.entries(fields).map(([name, value]) => [name, formatValue(value)]));
}
