// Checks the student's file against the rules (rules.ts) by running their cases (cases.ts), each
// with a fresh copy of the file. For a rule that fails, it keeps the one call that shows why.
import { SeededRandom } from "../../simulation/random.ts";
import { type Case, CASES, type Outcome, PEERS, YOU } from "./cases.ts";
import type { Language } from "./languages.ts";
import { ModelNode } from "./model-node.ts";
import type { CallRecord, Program } from "./program.ts";
import { ALL_RULES, firstFailing, type RuleId, type Status, type Statuses } from "./rules.ts";

/** The call by which a rule fails. */
export interface Evidence {
	readonly rule: RuleId;
	readonly call: CallRecord;
	readonly situation: string;
	/** "" if the call threw an error where it only had to succeed. */
	readonly should: string;
	/** The likely mistake, or what to do about it; "" if the call says it all. */
	readonly cause: string;
}

export interface Verdict {
	readonly statuses: Statuses;
	/** For the first call that threw an error; without one, for the rule to work on next. */
	readonly evidence: Evidence | null;
}

/** In seconds. Far from 0, so that a function that mistakes a time for a duration fails. */
const NOW = 1_000_000;

/** `restart` gives the program a fresh copy of the file. */
export async function checkRules(program: Program, language: Language, restart: () => Promise<void>): Promise<Verdict> {
	const statuses = {} as Record<RuleId, Status>;
	const failures: Evidence[] = [];
	for (const { id, needs = [], routine } of ALL_RULES) {
		if (routine !== undefined && program.respond.routines?.[routine] === undefined) statuses[id] = "absent";
		else statuses[id] = needs.every((other) => statuses[other] === "holds") ? "holds" : "waits";
		for (const testCase of CASES[id]) {
			if (statuses[id] !== "holds" || program.timedOut !== null) break;
			await restart();
			const failure = runCase(testCase, program, language);
			if (failure === null) continue;
			statuses[id] = "fails";
			failures.push({ rule: id, ...failure });
		}
	}
	const next = firstFailing(statuses)?.id;
	return {
		statuses,
		evidence: failures.find(({ call }) => call.error !== null) ?? failures.find(({ rule }) => rule === next) ?? null,
	};
}

/** Returns the first thing that went wrong; null if nothing did. */
function runCase(testCase: Case, program: Program, language: Language): Omit<Evidence, "rule"> | null {
	const { next: random } = new SeededRandom(1);
	let node = new ModelNode(YOU, PEERS, NOW, random);
	let situation = "";
	let failure: Omit<Evidence, "rule"> | null = null;
	const finishCall = (text: string): Outcome => {
		const call = program.last!;
		situation = text;
		if (call.error !== null) failure ??= { call, situation, should: "", cause: "" };
		return outcomeOf(call);
	};
	try {
		testCase({
			node,
			receive: (message, text = "") => {
				node.perform(program.respond(node.state(NOW), message), message, NOW);
				return finishCall(text);
			},
			run: (routine, text) => {
				program.respond.routines![routine]!(node.state(NOW));
				return finishCall(text);
			},
			switchTo: (id, peers) => void (node = new ModelNode(id, peers, NOW, random)),
			expect: (condition, should, cause) => {
				if (condition) return;
				if (failure === null || failure.call === program.last)
					failure = {
						call: program.last!,
						situation,
						should,
						cause: typeof cause === "string" ? cause : cause[language],
					};
				throw new CaseEnded();
			},
		});
	} catch (error) {
		if (!(error instanceof CaseEnded)) throw error;
	}
	return failure;
}

class CaseEnded extends Error {}

function outcomeOf({ actions }: CallRecord): Outcome {
	const sends = actions.filter((action) => action.do === "send").filter(({ to }) => to.length > 0);
	return {
		alive: actions.flatMap((action) => (action.do === "hear" ? action.peer : [])),
		isRemembered: actions.some((action) => action.do === "remember"),
		sent: sends.map(({ message }) => message),
		recipients: sends.flatMap(({ to }) => to),
		evicted: actions.flatMap((action) => (action.do === "evict" ? action.peer : [])),
	};
}
