// Turns an unfilled blank (___) in the starter code into a multiple-choice question, so that the exercise can be done
// without a keyboard. Each answer is an expression that could fill the blank. feedback.ts presents the question to the
// student.
import { BLANK, openBlanks } from "./blanks.ts";
import { withoutComments } from "../../respond/source-text.ts";
import { type Code, type Language, lineAt } from "./languages.ts";
import { type RuleId, RULES } from "./rules.ts";

export interface Question {
	/** The rule that the blank (___) belongs to; null for a blank that the student has added. */
	readonly rule: RuleId | null;
	readonly line: number;
	readonly text: string;
	readonly answers: readonly Answer[];
}

export interface Answer {
	readonly text: string;
	/** The file with this answer in the blank; null if the answer is wrong. */
	readonly code: string | null;
	/** What this answer's expression means. It is shown to explain why a wrong answer is wrong. */
	readonly meaning: string;
}

type Value = Readonly<Record<Language | "meaning", string>>;

const SENDER = { js: "message.msg_forwarder", py: "msg_forwarder", meaning: "is the neighbour that sent this copy" };
const CREATOR = {
	js: "message.msg_originator",
	py: "msg_originator",
	meaning: "is the node that created the incoming message",
};
const SELF = { js: "state.id", py: "MY_PORT", meaning: "is your own node" };
const NUMBER = { js: "message.msg_id", py: "msg_id", meaning: "identifies a message, not a node" };
const NODES = [SENDER, CREATOR, SELF];

const ttl = (change: string, meaning: string): Value => ({ js: `message.ttl${change}`, py: `ttl${change}`, meaning });
const LOWER_TTL = ttl(" - 1", "leaves one hop fewer");
const comparison = (operator: string, meaning: string): Value => ({
	js: `message.data ${operator} state.biggest_prime`,
	py: `data ${operator} STATE["biggest_prime"]`,
	meaning,
});
const IS_LARGER = comparison(">", "is true for a larger prime");

interface Topic {
	readonly rule: RuleId;
	/** Matches the blank's line. */
	readonly line: RegExp;
	readonly text: string;
	readonly choices: readonly Value[];
	readonly right: Value;
}

const TOPICS: readonly Topic[] = [
	{
		rule: "pong",
		line: /\byou = .*msg_originator: ___/,
		text: "Which node creates the PONG?",
		choices: NODES,
		right: SELF,
	},
	{
		rule: "pong",
		line: /(to: \[|send_message_to\()___.*pong/,
		text: "Which node gets the PONG?",
		choices: [SELF, SENDER, NUMBER],
		right: SENDER,
	},
	{ rule: "accept", line: /sender(:|"\] =) ___/, text: "Which node found this prime?", choices: NODES, right: CREATOR },
	{
		rule: "accept",
		line: /if \(___\).*"believe"/,
		text: "When does a prime replace your largest?",
		choices: [
			comparison("<", "is true for a smaller prime"),
			comparison(">=", "would take the credit from the first finder"),
			IS_LARGER,
		],
		right: IS_LARGER,
	},
	{
		rule: "learn",
		line: /(peer: |update_last_heard_from\()___/,
		text: "Which node is the finder, and so becomes a peer?",
		choices: NODES,
		right: CREATOR,
	},
	{
		rule: "forward",
		line: /copy = .*ttl"?: ___/,
		text: "Which ttl does the copy get?",
		choices: [ttl("", "would never reach 0"), LOWER_TTL, ttl(" + 1", "would grow with each hop")],
		right: LOWER_TTL,
	},
	{
		rule: "not-back",
		line: /msg_forwarder, ___[\])]/,
		text: "Apart from the sender, which peer is sure to have this prime already?",
		choices: NODES,
		right: CREATOR,
	},
];

/** Returns the question for the unfilled blank that belongs to the earliest rule; null if no blank is left. */
export function questionOn(source: Code): Question | null {
	const questions = openBlanks(source).map((index) => questionAt(index, source));
	const order = ({ rule }: Question): number => RULES.findIndex(({ id }) => id === rule);
	return questions.toSorted((a, b) => order(a) - order(b))[0] ?? null;
}

function questionAt(index: number, { code, language }: Code): Question {
	const line = lineAt(code, index);
	const topic = TOPICS.find((each) => each.line.test(code.split("\n")[line - 1]!));
	if (topic === undefined) return { rule: null, line, text: `What should replace ${BLANK}?`, answers: [] };

	const filled = code.slice(0, index) + topic.right[language] + code.slice(index + BLANK.length);
	const answers = topic.choices.map((value) => ({
		text: value[language],
		code: value === topic.right ? filled : null,
		meaning: value.meaning,
	}));
	return { rule: topic.rule, line, text: topic.text, answers };
}

/**
 * Text replacements that insert the `if` conditions that the starter code omits. A replacement is skipped if `unless`
 * matches, which means that the student has already started on the condition.
 */
const CONDITIONS = [
	{ rule: "accept", unless: /biggest_prime/, from: /^([ \t]*)(actions\.push\(\{ do: "believe")/m, to: "$1if (___) $2" },
	{
		rule: "not-back",
		unless: /\b(informed|others)\b/,
		from: /^([ \t]*)(if \(message\.ttl > 0\)\s+actions\.push\(\{ do: "send", to: )state\.peers,/m,
		to: "$1const informed = [message.msg_forwarder, ___];\n$1const others = state.peers.filter((peer) => !informed.includes(peer));\n$1$2others,",
	},
	{
		rule: "not-back",
		unless: /\bif peer\b/,
		from: /^( +)(send_message_to\(peer, copy, True\))/m,
		to: "$1if peer not in (msg_forwarder, ___):\n$1    $2",
	},
];

/**
 * Returns the student's code with this rule's missing condition inserted, leaving a blank to fill in; null if no
 * condition is missing.
 */
export function withCondition(source: Code, rule: RuleId): string | null {
	const bare = withoutComments(source);
	const condition = CONDITIONS.find(
		(each) => each.rule === rule && each.from.test(source.code) && !each.unless.test(bare),
	);
	return condition === undefined ? null : source.code.replace(condition.from, condition.to);
}
