// Finds out why a student's code breaks a rule of the exercise, by experiment ("mutation-based fault localisation"): it
// makes one small change to a copy of the student's code, and checks the rules again. A change counts as a repair only
// if it fixes that rule without breaking another, so the hints based on it are never guesses. The changes come from
// tables of typical mistakes, called slips.
import { checkRules, type Evidence, type Verdict } from "./check-rules.ts";
import { stepFor } from "./functions.ts";
import { withoutComments } from "../../respond/source-text.ts";
import { type Code, type Language, lineAt } from "./languages.ts";
import type { Program } from "./program.ts";
import { ALL_RULES, type RuleId } from "./rules.ts";
import { passes, runCase } from "./trial.ts";

export interface Repair {
	readonly line: number;
	readonly from: string;
	readonly to: string;
	/** The whole file after the change. */
	readonly code: string;
	/** An explanation for the student of why the change helps; "" if none is needed. */
	readonly meaning: string;
}

/** A typical mistake: a pattern in the student's code, and the replacements to try. */
interface Slip {
	readonly pattern: RegExp;
	/** The replacements to try. $1 and $2 are the pattern's groups. */
	readonly meant: readonly string[];
	readonly appliesTo?: (evidence: Evidence) => boolean;
	readonly meaning?: string;
}

/**
 * The total amount of code that the search for a repair may load. It bounds the search time: a longer file gets fewer
 * experiments.
 */
const MAX_LOADED_CHARACTERS = 400_000;
const MAX_LINE_LENGTH = 2_000;

const slip = (pattern: RegExp, ...meant: string[]): Slip => ({ pattern, meant });

/** Describes the mistake of misspelling a property of `object`. Each of the valid `fields` is tried as a fix. */
function unknownField(object: string, fields: readonly string[]): Slip {
	return {
		pattern: new RegExp(`\\b(${object})\\.(?!(?:${fields.join("|")})\\b)\\w+`, "g"),
		meant: fields.map((field) => `$1.${field}`),
	};
}

const COMMON_SLIPS: readonly Slip[] = [
	slip(/["'](?:ping|pong|prime)["']/gi, '"PING"', '"PONG"', '"PRIME"'),
	slip(/([\w)\]]+ ?)[<>]=?/g, "$1>", "$1<", "$1>=", "$1<="),
	slip(/\+ ?1\b/g, "- 1"),
	// Remove a superfluous term or condition.
	slip(/(?<=[\w)\]]) ?[-+*/] ?\d[\d_.]*/g, ""),
	slip(/ (?:&&|and) [\w.]+ (?:[<>]=?|[!=]==?) (?:[\w.]|\[[^\]]*\])+/g, ""),
	slip(/\b\d+\b/g, "0", "1"),
	// Try replacing a number with 10, the eviction timeout. Do so only for the eviction rules: elsewhere, a larger number
	// could hide a wrong limit from the test cases without fixing it.
	{ ...slip(/\b\d+\b/g, "10"), appliesTo: ({ rule }) => rule === "evict" || rule === "keep" },
	slip(/(ttl["']?\]? ?[:=] ?(?:\w+\.)?ttl)\b(?:--)?(?! ?-)/g, "$1 - 1"),
	slip(/\bbiggest_prime(?:_sender)?\b/g, "biggest_prime", "biggest_prime_sender"),
	slip(/\bbreak\b/g, "continue"),
];

const storesTooEarly = (nothing: string): Slip => ({
	pattern: /\b[\w.]+\.(?:add|append)\(.*\)/g,
	meant: [nothing],
	appliesTo: ({ rule, call }) =>
		rule === "pong" && call.error === null && call.actions.every((action) => action.do !== "send"),
	meaning:
		"That line stores the message before the duplicate check, so every message looks like a duplicate. Move it below the check.",
});

const SLIPS: Readonly<Record<Language, readonly Slip[]>> = {
	js: [
		storesTooEarly("null"),
		unknownField("message|msg", ["msg_type", "msg_id", "msg_forwarder", "msg_originator", "ttl", "data"]),
		unknownField("state", [
			"id",
			"peers",
			"biggest_prime",
			"biggest_prime_sender",
			"msg_id",
			"hasSeen",
			"now",
			"last_heard",
			"memory",
			"random",
		]),
		slip(/\b(type|forwarder|originator):/g, "msg_$1:"),
		slip(/\bhasSeen\b(?:\([^()]*\))?/g, "hasSeen(message)"),
		slip(/\bto: ([\w.]+)(?=,)/g, "to: [$1]"),
		slip(/\[([\w.]+)\](?=,)/g, "$1"),
		slip(/\{ ?([^{}\n]+), (\.\.\.\w+) ?\}/g, "{ $2, $1 }"),
		slip(/(for \(\w+ \w+) in\b/g, "$1 of"),
		slip(/(\w+) in ([\w.]+)/g, "$2.includes($1)"),
		slip(/(if \([\w.]+) =(?!=)/g, "$1 ==="),
		slip(/(\bif \(.*\));/g, "$1"),
		slip(/=> \{ ?([^{};\n]+?);? ?\}/g, "=> $1"),
		slip(/respond\((\w+), (\w+)\)/g, "respond($2, $1)"),
		slip(/\b(PING|PONG|PRIME)\b(?!["'])/g, '"$1"'),
		slip(/ (msg_type|msg_id|msg_forwarder|msg_originator|ttl|data)\b(?!:)/g, " message.$1"),
		slip(/, (\w+) \}/g, ", ...$1 }", ", message: $1 }"),
		slip(/return \[\{/g, "return [...actions, {"),
		slip(/\.concat\(/g, ".push("),
		...COMMON_SLIPS,
		slip(/[!=]==?/g, "===", "!==", ">"),
		slip(/&&|\|\|/g, "&&", "||"),
		slip(/!([\w.]+)/g, "$1"),
		slip(/([\w.]+\.includes)/g, "!$1"),
		slip(
			/\b(?:message\.(?:msg_forwarder|msg_originator|msg_id|data)|state\.(?:id|msg_id))\b/g,
			"message.msg_forwarder",
			"message.msg_originator",
			"state.id",
			"message.data",
			"message.msg_id",
		),
		slip(/return(?: \[\])?;/g, "return actions;"),
	],
	py: [
		storesTooEarly("pass"),
		{
			pattern: /\b\w+ = (?:set\(\)|\[\]|\{\})/g,
			meant: ["pass"],
			appliesTo: ({ rule }) => rule === "duplicate",
			meaning: "That line creates an empty collection, so earlier messages are forgotten.",
		},
		slip(/\.(?:append|push)\(/g, ".add("),
		slip(/(== \w+) or (?:PING|PONG|PRIME)\b/g, "$1"),
		slip(/\.add\(.*\)/g, ".add((msg_originator, msg_id))", ".add((msg_id, msg_originator))"),
		slip(/\b(biggest_prime(?:_sender)?) =/g, 'STATE["$1"] ='),
		slip(
			/STATE\[["'](?!(?:peers|biggest_prime|biggest_prime_sender)["'])\w+["']\]/g,
			'STATE["peers"]',
			'STATE["biggest_prime"]',
			'STATE["biggest_prime_sender"]',
		),
		...COMMON_SLIPS,
		slip(/[!=]=|\bis(?: not)?\b/g, "==", "!=", ">", "="),
		slip(/\b(?:and|or)\b/g, "and", "or"),
		slip(/\b(?:not )?in\b/g, "in", "not in"),
		slip(/\b(?:True|False)\b/g, "True", "False"),
		slip(/\belif\b/g, "if"),
		slip(/\b(?:PING|PONG|PRIME)\b(?!["'])/g, "PING", "PONG", "PRIME"),
		slip(/\b(?:msg_forwarder|msg_originator|MY_PORT)\b(?!["'])/g, "msg_forwarder", "msg_originator", "MY_PORT"),
		slip(/\breturn\b/g, "continue"),
	],
};

const NAME_OR_ID = String.raw`(?:\w+\.)?(?:msg_(?:type|id|forwarder|originator)|MY_PORT|id|peer|p)\b`;
/** Patterns that disqualify a repair: code that may pass the rules, but that nobody would write on purpose. */
const NONSENSE: readonly RegExp[] = [
	// Arithmetic that has no effect, such as "+ 0" or "* 1".
	/[-+] ?0(?![\w.])|[*/] ?1(?![\w.])/g,
	// A condition that is always true, or never.
	/\bttl["']?\]? ?(?:>=|<) ?0\b|\bdata ?(?:[<>]=?|[!=]==?) ?[01]\b|\bif \(?(?:True|False)\b/g,
	// The same name on both sides of a comparison, or twice in a list.
	/(?<![\w.])([\w.]+)(?: ?(?:[<>]=?|[!=]==?|,) ?| is (?:not )?)\1(?![\w.[(:])/g,
	// A message type or an id that is compared with < or >.
	new RegExp(String.raw`\b${NAME_OR_ID} ?[<>]|[^=][<>]=? ?${NAME_OR_ID}`, "g"),
	// A test of the message type that is made pointless by "or" with an unrelated condition.
	/(?:PING|PONG|PRIME)["']? (?:\|\||or) (?![\w.]*msg_type)/g,
];

/** Blanks the comments, and the lines that are too long to be code, on which some patterns take quadratic time. */
function searchedText(source: Code): string {
	return withoutComments(source).replaceAll(/.+/g, (line) =>
		line.length > MAX_LINE_LENGTH ? " ".repeat(line.length) : line,
	);
}

function countNonsense(source: Code): number {
	const bare = searchedText(source);
	return NONSENSE.reduce((count, pattern) => count + [...bare.matchAll(pattern)].length, 0);
}

/**
 * Searches for a small change that makes the failing rule pass. Returns the one with which most rules pass, or null.
 */
export async function findRepair(
	source: Code,
	{ statuses, evidence }: Verdict,
	load: (code: string) => Promise<Program>,
): Promise<Repair | null> {
	if (evidence === null) return null;

	const { rule, testCase } = evidence;
	const required = ALL_RULES.filter(({ id }) => id === rule || statuses[id] === "holds");

	// Collect the rules whose status is unknown, because the student's code does too little or threw. An edit after
	// which one of them fails is rejected: it may have traded one mistake for another, or merely skipped the line that
	// threw.
	const isUnknown = (id: RuleId): boolean => statuses[id] === "waits" || evidence.call.error !== null;
	const unchecked = ALL_RULES.filter(({ id }) => isUnknown(id) && stepFor(source, id) === null);
	let best: { readonly repair: Repair; readonly holding: number } | undefined;
	let loadedCharacters = 0;
	for (const repair of candidates(source, evidence)) {
		loadedCharacters += source.code.length;
		if (loadedCharacters > MAX_LOADED_CHARACTERS) break;

		// Skip a candidate that fails to load: many of the edits are syntax errors.
		const program = await load(repair.code).catch(() => null);
		if (program === null) continue;

		const isPromising = passes(runCase(testCase, program, source.language), rule);
		if (program.timedOut !== null) break;
		if (!isPromising) continue;

		const after = checkRules(program, source);
		if (program.firstFailed !== null || required.some(({ id }) => after.statuses[id] !== "holds")) continue;
		if (after.evidence === null || repair.meaning !== "") return repair;
		if (unchecked.some(({ id }) => after.statuses[id] === "fails")) continue;

		const holding = ALL_RULES.filter(({ id }) => after.statuses[id] === "holds").length;
		if (holding > (best?.holding ?? 0)) best = { repair, holding };
	}

	return best?.repair ?? null;
}

function* candidates(source: Code, evidence: Evidence): Generator<Repair> {
	const { code, language } = source;
	const bare = searchedText(source);
	// Try no edits on JavaScript with an open-ended loop. An edit could make it endless, and JavaScript cannot be
	// interrupted.
	if (language === "js" && /\bwhile\b|\bfor ?\(.*;\s*[;)]/.test(bare)) return;

	const changeable = bare.replaceAll(/\bfor ?\([^;\n]*;[^;\n]*;[^)\n]*|\bdef [^)\n]*/g, (text) =>
		" ".repeat(text.length),
	);
	const nonsense = countNonsense(source);
	for (const { pattern, meant, appliesTo, meaning = "" } of SLIPS[language]) {
		if (appliesTo?.(evidence) === false) continue;
		for (const match of changeable.matchAll(pattern)) {
			const { 0: from, index } = match;
			for (const template of meant) {
				const to = template.replaceAll(/\$(\d)/g, (_, group: string) => match[Number(group)]!);
				const changed = code.slice(0, index) + to + code.slice(index + from.length);
				const isSensible = to !== from && countNonsense({ code: changed, language }) <= nonsense;
				if (isSensible) yield { line: lineAt(code, index), from, to, code: changed, meaning };
			}
		}
	}
}
