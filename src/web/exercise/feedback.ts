// Decides what the panel of feedback (panel.tsx) says. It says one thing at a time: the error, or
// else the first rule that fails, shown as one call of the student's function, or else what to do
// next.
import { formatInt } from "../common/format.ts";
import { averageReach, CHALLENGE, reachesAll, TARGETS, techniquesOf } from "./challenge.ts";
import type { Evidence } from "./check-rules.ts";
import type { ChallengeResult, Failure, Outcome, Result } from "./evaluate.ts";
import { BLANK, stepFor } from "./functions.ts";
import { COMMENT, type Language, LANGUAGES } from "./languages.ts";
import type { CallInput, CallRecord, CodeError } from "./program.ts";
import { ALL_RULES, HARD_RULES, type RuleId, RULES } from "./rules.ts";
import { FIRST_ID } from "./trace.ts";
import { describeActions, describeInput, fieldsOf, listOf, nameOf } from "./words.ts";

export interface Feedback {
	readonly tone: "error" | "open" | "done";
	/** With the tone "error", the error itself. */
	readonly title: string;
	/** The line of the error. */
	readonly line?: number | null;
	readonly rows?: readonly Row[];
	readonly printed?: readonly string[];
	/** The likely cause, and what to do. */
	readonly advice?: string;
	/** The lines to change, counted from 1. */
	readonly hintLines?: readonly number[];
	readonly offer?: Offer | undefined;
}

export interface Row {
	readonly label: string;
	readonly text: string;
	/** The fields of a message. */
	readonly fields?: readonly string[];
}

/** What the panel's button does. */
export type Offer =
	| { readonly type: "step"; readonly code: string }
	| { readonly type: "move"; readonly language: Language }
	| { readonly type: "hard mode" | "challenge" | "retry" };

interface Code {
	readonly code: string;
	readonly language: Language;
}

/** Without a call to show, the panel shows this many of the lines that the nodes printed. */
const SAMPLE_LINES = 5;

export function feedbackOn(outcome: Outcome, source: Code): Feedback {
	if (outcome.type === "page-error")
		return { tone: "error", title: describeFailure(outcome), offer: { type: "retry" } };
	if (outcome.type === "load-error") return onLoadError(outcome, source);
	if (outcome.type === "hang") {
		const { call, line, printed } = outcome;
		const advice = "Look for a loop whose condition never becomes false.";
		return {
			tone: "error",
			title: describeFailure(outcome),
			line,
			rows: call === null ? [] : [inputRow(call)],
			printed,
			advice,
		};
	}
	const evidence = outcome.type === "result" ? outcome.evidence : null;
	if (evidence?.call.error != null) return onError(evidence.call, evidence, source);
	if (outcome.failed !== null) return onError(outcome.failed, null, source);
	const feedback = evidence === null ? onSuccess(outcome, source) : onRule(evidence, source);
	// A line that this call did not reach may print in others.
	const others = outcome.trace.printed
		.slice(0, SAMPLE_LINES)
		.map(({ node, text }) => `${nameOf(FIRST_ID + node)}: ${text}`);
	if (evidence !== null && evidence.call.printed.length > 0) return feedback;
	const elsewhere = [...outcome.printedAtLoad, ...others];
	return elsewhere.length === 0
		? feedback
		: { ...feedback, printed: evidence === null ? elsewhere : ["(not in this call, but:)", ...elsewhere] };
}

export function describeFailure(failure: Failure): string {
	if (failure.type === "page-error") return `The page has a problem; your code is not the cause. ${failure.reason}.`;
	if (failure.type === "load-error") return withLine(failure.line, `The function cannot be loaded: ${failure.reason}`);
	const { call, line } = failure;
	if (call === null) return withLine(line, "The file never finishes loading.");
	if (call.message === null) return withLine(line, `${call.name} never ends.`);
	return withLine(line, `The function never ends when it gets a ${call.message.msg_type}.`);
}

function withLine(line: number | null, text: string): string {
	return line === null ? text : `Line ${line}: ${text}`;
}

function inputRow(call: CallInput, situation = ""): Row {
	const text = `${describeInput(call)}.${situation === "" ? "" : ` ${situation}.`}`;
	return { label: "Call", text, fields: call.message === null ? [] : fieldsOf(call.message) };
}

/** What only code in the other language has at the start of a line. */
const FOREIGN: Readonly<Record<Language, RegExp>> = {
	js: /^\s*(def \w+\(|from \w+ import )/m,
	py: /^\s*(export |function \w+\(|const \w+ =)/m,
};

function onLoadError(failure: Extract<Failure, { readonly type: "load-error" }>, source: Code): Feedback {
	const feedback = { tone: "error", title: describeFailure(failure), line: failure.line } as const;
	if (!FOREIGN[source.language].test(source.code)) return { ...feedback, ...adviceOnError(failure, source) };
	const language = source.language === "js" ? "py" : "js";
	const advice = `This is ${LANGUAGES[language]}, but the ${LANGUAGES[source.language]} tab is chosen.`;
	return { ...feedback, advice, offer: { type: "move", language } };
}

function onError(call: CallRecord, evidence: Evidence | null, source: Code): Feedback {
	const error = call.error!;
	const rows = [inputRow(call, evidence?.situation)];
	if (evidence !== null && evidence.should !== "") rows.push({ label: "It should", text: `${evidence.should}.` });
	const title = withLine(
		error.line,
		`${error.reason} (${call.message === null ? `in ${call.name}` : `on a ${call.message.msg_type}`})`,
	);
	const step = evidence && stepOfRule(evidence, source);
	const offer = step === null ? undefined : ({ type: "step", code: step.code } as const);
	return {
		tone: "error",
		title,
		line: error.line,
		rows,
		printed: call.printed,
		offer,
		...adviceOnError(error, source),
	};
}

const ADVICE_ON_ERRORS: readonly (readonly [reason: RegExp, advice: string])[] = [
	[/^TabError/, "Indent either with tabs or with spaces, not with both."],
	[
		/^IndentationError/,
		"The lines of a block must start in the same column. Tab and Shift+Tab move the selected lines.",
	],
	[
		/changed size during iteration/,
		'Loop over a copy, such as list(STATE["peers"]), if the loop adds or deletes entries.',
	],
	[/returns undefined/, 'Every way out of the function must return a list: "return actions", not just "return".'],
	[/"ttl":-1\b/, "A message with ttl 0 is not forwarded. Forward only if the ttl is above 0."],
	[/^UnboundLocalError/, 'To assign to a variable outside the function, declare it with "global" first.'],
];

function adviceOnError({ reason, line }: CodeError, source: Code): Pick<Feedback, "advice" | "hintLines"> {
	for (const number of RULES.keys()) {
		const lines = stepFor(source.code, source.language, number + 1)?.lines ?? [];
		const closed = commentedLines(lines, source);
		if (closed.length > 0 && closed.length < lines.length)
			return { advice: uncommentHint(closed, source), hintLines: closed };
	}
	const text = source.code.split("\n")[(line ?? 0) - 1] ?? "";
	if (text.includes(BLANK))
		return { advice: `Replace ${BLANK} in line ${line!} with the right value. ${VALUES[source.language]}` };
	return { advice: ADVICE_ON_ERRORS.find(([pattern]) => pattern.test(reason))?.[1] ?? "" };
}

/** Everything that a blank can stand for. */
const VALUES: Readonly<Record<Language, string>> = {
	js: "The sender is message.msg_forwarder, the finder message.msg_originator, you are state.id, and the ttl is message.ttl.",
	py: "The sender is msg_forwarder, the finder msg_originator, and the ttl is ttl.",
};

function stepOfRule({ rule }: Evidence, { code, language }: Code) {
	return stepFor(code, language, RULES.findIndex(({ id }) => id === rule) + 1);
}

/** How to begin with a rule, for code that does not have the lines of the starting version. */
const FIRST_STEPS: { readonly [Id in RuleId]?: Readonly<Record<Language, string>> } = {
	alive: {
		js: 'Return the action { do: "hear", peer: message.msg_forwarder }.',
		py: "Call update_last_heard_from(msg_forwarder).",
	},
	pong: {
		js: 'Return an action { do: "send", to, message }. The PONG has state.id as msg_forwarder and msg_originator.',
		py: 'For a PING, call send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": 0, "data": None}, False).',
	},
	accept: {
		js: 'For a larger prime, return an action { do: "believe", exponent, sender }.',
		py: 'For a larger prime, set STATE["biggest_prime"] and STATE["biggest_prime_sender"].',
	},
	forward: {
		js: 'Return an action { do: "send", to: state.peers, message }, with a copy of the message.',
		py: 'Call send_message_to(peer, copy, True) for each peer in STATE["peers"]. The copy needs msg_type, ttl, data and msg_originator.',
	},
};

function onRule(evidence: Evidence, source: Code): Feedback {
	const { call, situation, should, cause } = evidence;
	const { text, isOurs, routine } = ALL_RULES.find(({ id }) => id === evidence.rule)!;
	const step = stepOfRule(evidence, source);
	const closed = commentedLines(step?.lines ?? [], source);
	const prefix = routine === undefined ? "Next rule" : "Hard mode";
	return {
		tone: "open",
		title: `${isOurs === true ? "Your network works. One more rule, of our own" : prefix}: ${text}`,
		rows: [
			inputRow(call, situation),
			{ label: "Your code", text: `${describeActions(call)}.` },
			{ label: "It should", text: `${should}.` },
		],
		printed: call.printed,
		advice:
			`${cause} ${closed.length > 0 ? uncommentHint(closed, source) : ""}`.trim() ||
			(FIRST_STEPS[evidence.rule]?.[source.language] ?? ""),
		hintLines: step?.lines ?? linesOfRoutine(routine, source),
		offer: step === null ? undefined : { type: "step", code: step.code },
	};
}

function linesOfRoutine(routine: string | undefined, { code }: Code): number[] {
	const index = code
		.split("\n")
		.findIndex((line) => routine !== undefined && new RegExp(`(def|function) ${routine}\\b`).test(line));
	return index < 0 ? [] : [index + 1];
}

function commentedLines(lines: readonly number[], { code, language }: Code): number[] {
	const texts = code.split("\n");
	return lines.filter((line) => texts[line - 1]!.trim().startsWith(COMMENT[language]));
}

function uncommentHint(lines: readonly number[], { code, language }: Code): string {
	const texts = lines.map((line) => code.split("\n")[line - 1]!);
	// In drafts of the first release a space follows the mark, and "..." is a blank.
	const space = language === "py" && texts.some((text) => /^\s*# \S/.test(text)) ? " and the space after it" : "";
	const blank = texts.join().match(/___|\.\.\.(?!\w)/)?.[0];
	const isRange = lines.length > 2 && lines.every((line, index) => line === lines[0]! + index);
	const where = `${lines.length === 1 ? "line" : "lines"} ${isRange ? `${lines[0]!} to ${lines.at(-1)!}` : listOf(lines)}`;
	return `Remove the ${COMMENT[language]}${space} in ${where}${blank === undefined ? "" : `, and fill in each ${blank}`}.`;
}

function onSuccess(result: Result | ChallengeResult, { code, language }: Code): Feedback {
	if (result.type === "score") return onScore(result);
	const missing = [
		...new Set(HARD_RULES.flatMap(({ id, routine }) => (result.statuses[id] === "absent" ? routine! : []))),
	];
	if (missing.length === 0)
		return { tone: "done", title: "All rules hold, those of hard mode too.", offer: { type: "challenge" } };
	const unexported =
		language === "js" ? missing.find((name) => new RegExp(`^(function|const) ${name}\\b`, "m").test(code)) : undefined;
	if (unexported !== undefined)
		return {
			tone: "open",
			title: `Hard mode: ${unexported} does not run.`,
			advice: 'Write "export" at the start of its first line.',
		};
	const advice = `So far the page has done the rest of a node's work. In hard mode you write ${listOf(missing)} yourself.`;
	return { tone: "done", title: "All rules for respond hold.", advice, offer: { type: "hard mode" } };
}

function onScore({ score, trace }: ChallengeResult): Feedback {
	if (trace.floodedAt !== null) {
		const title = `Stopped after ${formatInt(trace.messages.length)} messages in ${Math.round(trace.floodedAt / 1_000)} s.`;
		return { tone: "open", title, advice: "Pass a prime on only if it is new to the node, and send little in tick." };
	}
	const next = TARGETS.find(({ isMet }) => !isMet(score));
	const cost = `${formatInt(score.messagesPerPrime)} messages per prime`;
	const rows = [{ label: "Reached", text: `${listOf(score.reached)} nodes with the ${score.reached.length} primes.` }];
	const techniques = techniquesOf(score);
	if (techniques.length > 0) rows.push({ label: "You found", text: techniques.join(" ") });
	if (next !== undefined) rows.push({ label: "Next", text: next.text });
	return {
		tone: next === undefined ? "done" : "open",
		title: reachesAll(score)
			? `Score: all ${CHALLENGE.nodes} nodes with ${cost}.`
			: `${averageReach(score)} of ${CHALLENGE.nodes} nodes with ${cost}.`,
		rows,
		advice:
			next?.hint(score) ??
			`You have met all targets. No score can be below ${CHALLENGE.nodes - 1}: how close can you get?`,
	};
}
