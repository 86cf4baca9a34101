// Reads what a student's program reports: its results, and the events on its links. The student may have changed that
// program, so every field is checked and bounded.
import { parse } from "../../common/lenient.ts";
import { listOf, numberOf, textOf } from "../../common/loose-json.ts";
import { abilitiesOf } from "./abilities.ts";
import { MAX_LINE_BYTES } from "./lines.ts";
import { type LinkEvent, type StudentMessage } from "./messages.ts";
import { DRAFT, type StudentRecord, updateBest } from "./student-record.ts";

const MAX_JUDGE_LEVEL = 11;
const MAX_RULES = 16;
const MAX_NEXT_RULE_CHARACTERS = 200;
/**
 * The longest line accepted from a student's program. The extra bytes allow for a line that grew when its port numbers
 * were replaced by node ids.
 */
const MAX_TEXT_BYTES = MAX_LINE_BYTES + 1_024;
/** The level of `gimps-node judge` from which a program is known to accept primes. */
const GOSSIP_LEVEL = 4;

type Report<Type> = Partial<Extract<StudentMessage, { type: Type }>>;

/** Stores the latest result of the checker or the judge. `now` is in Unix seconds. */
export function recordResult(record: StudentRecord, report: Report<"passes">, now: number): void {
	const { level, next, rules } = report;
	record.level = Math.max(0, Math.min(Math.floor(numberOf(level) ?? 0), MAX_JUDGE_LEVEL));
	record.next = textOf(next, MAX_NEXT_RULE_CHARACTERS);
	record.rules = listOf(rules)
		.slice(0, MAX_RULES)
		.map((holds) => holds === true);
	while (record.passed.length < record.level) record.passed.push(now);

	// Code that another browser merely repeats keeps its version.
	const draft = parse(DRAFT, report.draft);
	if (draft !== null && draft.code !== record.draft?.code) record.draft = draft;
	updateBest(record, record.rules, draft);
}

/** Keeps the student's lowest score in the challenge. */
export function recordScore(record: StudentRecord, { messages }: Report<"scores">): void {
	const score = Math.ceil(numberOf(messages) ?? 0);
	if (score > 0) record.score = Math.min(score, record.score || Infinity);
}

/** Whether the student's node may be able to accept primes: true unless its latest test result shows that it cannot. */
export function mayAccept({ rules, level, next }: StudentRecord): boolean {
	return rules.length > 0 ? abilitiesOf(rules).accepts : next === "" || level >= GOSSIP_LEVEL;
}

export function isLinkEvent(message: Partial<StudentMessage>): message is LinkEvent {
	if (message.type !== "dials" && message.type !== "says" && message.type !== "hangs up") return false;
	return (
		Number.isSafeInteger(message.link) &&
		Number.isSafeInteger(message.to) &&
		(message.type !== "says" || isLine(message.text))
	);
}

function isLine(text: unknown): boolean {
	return typeof text === "string" && !text.includes("\n") && Buffer.byteLength(text) <= MAX_TEXT_BYTES;
}
