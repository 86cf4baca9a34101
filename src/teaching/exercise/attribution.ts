// Makes one mistake cost one rule. Some rules build on others: code that forwards nothing also fails to forward "a new
// message that resembles an earlier one", although its duplicate check may be right. A control experiment tells the two
// apart: the same message goes to a node for which it is plainly new. If the code makes the same mistake there, the
// violation belongs to the more basic rule. The controls also show whether the code does enough to check a rule at all,
// so that code that does nothing earns nothing.
import { asPrimes, type Case, controlOf, isDuplicate } from "./cases.ts";
import { effectsOf } from "./expectations.ts";
import type { RuleId } from "./rules.ts";
import { breaks, hasThrown, type Run, type Trial } from "./trial.ts";

export class Attribution {
	/** The trials, each without the violations that a more basic rule explains. */
	readonly trials: readonly Trial[];
	readonly #observed: readonly Trial[];
	readonly #run: Run;

	constructor(observed: readonly Trial[], run: Run) {
		this.#observed = observed;
		this.#run = run;
		this.trials = observed.flatMap((trial) => this.#attribute(trial));
	}

	/** Whether the code does enough to check this rule, although a rule on which it builds fails. */
	shows(rule: RuleId): boolean {
		if (rule === "keep") return this.trials.some(({ call }) => effectsOf(call.actions).evicted.length > 0);
		if (rule === "duplicate") {
			const repeated = this.trials.filter((trial) => isRepeated(trial.testCase) && !trial.hasThrownBefore);
			return repeated.some((trial) => processes(this.#control(trial)));
		}
		return this.trials.some(
			(trial) => trial.call.message?.msg_type === "PRIME" && sentBy(trial).some(({ msg_type }) => msg_type === "PRIME"),
		);
	}

	#attribute(trial: Trial): Trial[] {
		const { testCase, violations } = trial;
		const { input, earlier, id } = testCase;
		if (typeof input === "string" || violations.length === 0) return [trial];
		if (input.msg_originator === id) return [this.#isExplainedByAlive(trial) ? without("not-back", trial) : trial];
		if (isRepeated(testCase)) {
			const isExplained = this.#isExplainedByError(trial) || this.#isExplainedByAlive(trial);
			return [isExplained ? without("duplicate", trial) : trial];
		}
		if (earlier.length === 0) return [this.#isExplainedByForward(trial) ? without("ttl", trial) : trial];

		// The message is new, but resembles an earlier one.
		const basicRule = input.msg_type === "PING" ? "pong" : "forward";
		if (!breaks(violations, "duplicate") || !this.#isViolated(basicRule)) return [trial];
		const control = this.#control(trial);
		const isDropped = sentBy(control).length > 0 || (processes(control) && !processes(trial));
		if (isDropped) return [trial];
		// Code that answers no PING can still reveal a wrong deduplication key through its handling of PRIMEs.
		const substitutes = input.msg_type === "PING" ? this.#attribute(this.#run(asPrimes(testCase))) : [];
		return [without("duplicate", trial), ...substitutes];
	}

	/** Whether a duplicate looks new because its first copy hit an error, for which another rule fails. */
	#isExplainedByError({ hasThrownBefore }: Trial): boolean {
		return hasThrownBefore && this.#observed.some((trial) => trial.testCase.earlier.length === 0 && hasThrown(trial));
	}

	/** Whether a PRIME with ttl 1 misses only peers that a PRIME with ttl 2 misses too. */
	#isExplainedByForward(trial: Trial): boolean {
		const simpler = this.#observed.find(({ testCase }) => testCase === trial.testCase.contrast?.simpler);
		if (trial.call.message?.ttl !== 1 || simpler === undefined || !breaks(simpler.violations, "forward")) return false;
		const copies = sentBy(trial);
		const reachesAsMany = sentBy(simpler).every(({ to }) => copies.some((copy) => copy.to === to));
		return reachesAsMany && copies.every(({ ttl }) => ttl === 0);
	}

	/**
	 * Whether a message that must be ignored is ignored, except that its sender is not marked as alive, which the code
	 * also fails to do for a new message.
	 */
	#isExplainedByAlive(trial: Trial): boolean {
		if (!this.#isViolated("alive")) return false;
		const control = this.#control(trial);
		if (hasThrown(trial) || hasThrown(control)) return hasThrown(trial) && hasThrown(control);
		if (effectsOf(control.call.actions).alive.includes(control.call.message!.msg_forwarder)) return false;

		const { sent, accepted, alive } = effectsOf(trial.call.actions);
		if (sent.length > 0 || accepted !== undefined) return false;

		// Code that marks the wrong node in place of the sender has still recognized the message if it sends nothing.
		return !processes(trial) || (alive.length === 1 && sentBy(control).length > 0);
	}

	#isViolated(rule: RuleId): boolean {
		return this.#observed.some(({ violations }) => breaks(violations, rule));
	}

	#control({ testCase, largestBefore }: Trial): Trial {
		return this.#run(controlOf(testCase, largestBefore));
	}
}

const sentBy = ({ call }: Trial) => effectsOf(call.actions).sent;

function isRepeated(testCase: Case): boolean {
	return typeof testCase.input !== "string" && isDuplicate(testCase.input, testCase);
}

/** Whether the call sends a message, or marks a node other than the sender as alive. A duplicate must do neither. */
function processes({ call }: Trial): boolean {
	const { sent, alive } = effectsOf(call.actions);
	return sent.length > 0 || alive.some((peer) => peer !== call.message!.msg_forwarder);
}

function without(rule: RuleId, trial: Trial): Trial {
	return { ...trial, violations: trial.violations.filter((violation) => violation.rule !== rule) };
}
