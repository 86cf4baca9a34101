// The sample code of the exercise, in JavaScript and Python: a starting version of `respond` with
// gaps, the steps that fill them, the solution, and common mistakes to try.
//
// All are derived from one template per language. Lines without a leading digit never change. Lines
// with a digit are versions of one passage:
//
//   0  // send(___)        in the starting version
//   5  send(peers)         replaces it in the step for rule 5 (counted from 1, see rules.ts)
//   9  send(otherPeers)    replaces that in the step for rule 9; the last version is the solution's
//
// Rules 6 and 7 have no step of their own: the step for rule 5 satisfies them. In Python no space
// follows the # of a gap, so that removing it leaves the indentation right.
import { BLANK } from "./blanks.ts";
import { type Code, COMMENT, type Language } from "./languages.ts";
import { CHALLENGE_START, ROUTINES } from "./later-functions.ts";
import { type RuleId, RULES } from "./rules.ts";

/**
 * What the student is working on. Hard mode (writing the ping and eviction routines) is part of "exercise", since its
 * routines are in the same file as `respond`.
 */
export type Task = "exercise" | "challenge";

const JAVASCRIPT = `// Every node in the picture runs this for each message that it receives.
export default function respond(state, message) {
	const actions = [];

	// The sender of this copy is alive. Record that, or it will be evicted:
0	// actions.push({ do: "hear", peer: message.msg_forwarder });
1	actions.push({ do: "hear", peer: message.msg_forwarder });

	// Stop if the message is a duplicate. Otherwise remember it:
0	// if (state.hasSeen(message)) return actions;
0	// actions.push({ do: "remember" });
8	if (state.hasSeen(message)) return actions;
8	actions.push({ do: "remember" });

	if (message.msg_type === "PING") {
		// Answer the node that asked, in your own name:
0		// const you = { msg_forwarder: state.id, msg_originator: ___ };
0		// const pong = { ...message, msg_type: "PONG", ...you };
0		// actions.push({ do: "send", to: [___], message: pong });
2		const you = { msg_forwarder: state.id, msg_originator: state.id };
2		const pong = { ...message, msg_type: "PONG", ...you };
2		actions.push({ do: "send", to: [message.msg_forwarder], message: pong });
	}

	if (message.msg_type === "PRIME") {
		// Accept it if it is larger than state.biggest_prime. Who found it?
0		// const find = { exponent: message.data, sender: ___ };
0		// actions.push({ do: "believe", ...find });
3		const find = { exponent: message.data, sender: message.msg_originator };
3		if (message.data > state.biggest_prime)
3			actions.push({ do: "believe", ...find });

		// The finder becomes a peer:
0		// actions.push({ do: "hear", peer: ___ });
4		actions.push({ do: "hear", peer: message.msg_originator });

		// With ttl above 0, forward a copy with a lower ttl to your peers:
0		// const copy = { ...message, msg_forwarder: state.id, ttl: ___ };
5		const copy = { ...message, msg_forwarder: state.id, ttl: message.ttl - 1 };
0		// if (message.ttl > 0)
0		// 	actions.push({ do: "send", to: state.peers, message: copy });
5		if (message.ttl > 0)
5			actions.push({ do: "send", to: state.peers, message: copy });
9		const informed = [message.msg_forwarder, message.msg_originator];
9		const others = state.peers.filter((peer) => !informed.includes(peer));
9		if (message.ttl > 0)
9			actions.push({ do: "send", to: others, message: copy });
	}
	return actions;
}
`;

const IF_DUPLICATE = "if msg_originator == MY_PORT or (msg_originator, msg_id) in RECEIVED_MESSAGES:";

const PYTHON = `# Every node in the picture runs this for each message that it receives.
def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):

    # The sender of this copy is alive. Record that, or it will be evicted:
0    #update_last_heard_from(msg_forwarder)
1    update_last_heard_from(msg_forwarder)

    # Stop if the message is your own or a duplicate. Otherwise remember it:
0    #${IF_DUPLICATE}
0    #    return
0    #RECEIVED_MESSAGES.add((msg_originator, msg_id))
8    ${IF_DUPLICATE}
8        return
8    RECEIVED_MESSAGES.add((msg_originator, msg_id))

    if msg_type == PING:
        # Answer the node that asked:
        pong = {"msg_type": PONG, "ttl": 0, "data": None}
0        #send_message_to(___, pong, False)
2        send_message_to(msg_forwarder, pong, False)

    if msg_type == PRIME:
        pass  # Accept it if it is larger than your largest. Who found it?
0        #if data > STATE["biggest_prime"]:
0        #    STATE["biggest_prime"] = data
0        #    STATE["biggest_prime_sender"] = ___
3        if data > STATE["biggest_prime"]:
3            STATE["biggest_prime"] = data
3            STATE["biggest_prime_sender"] = msg_originator

        # The finder becomes a peer:
0        #update_last_heard_from(___)
4        update_last_heard_from(msg_originator)

        # With ttl above 0, forward a copy with a lower ttl to your peers:
0        #if ttl > 0:
0        #    copy = {"msg_type": PRIME, "ttl": ___, "data": data}
0        #    copy["msg_originator"] = msg_originator
0        #    for peer in list(STATE["peers"]):
5        if ttl > 0:
5            copy = {"msg_type": PRIME, "ttl": ttl - 1, "data": data}
5            copy["msg_originator"] = msg_originator
5            for peer in list(STATE["peers"]):
0        #        send_message_to(peer, copy, True)
5                send_message_to(peer, copy, True)
9                if peer not in (msg_forwarder, msg_originator):
9                    send_message_to(peer, copy, True)
`;

interface Version {
	/** The leading digit of this version's template lines; "" for text that never changes. */
	readonly rule: string;
	text: string;
}

/** Splits a code template into passages (runs of lines), each with its versions from starter code to solution. */
function splitIntoPassages(template: string): readonly (readonly Version[])[] {
	const passages: Version[][] = [];
	for (const line of template.match(/.*\n/g)!) {
		const rule = /^\d?/.exec(line)![0];
		const text = line.slice(rule.length);
		const passage = passages.at(-1);
		const lastVersion = passage?.at(-1);
		if (lastVersion?.rule === rule) lastVersion.text += text;
		else if (passage === undefined || rule === "" || rule === "0") passages.push([{ rule, text }]);
		else passage.push({ rule, text });
	}

	return passages;
}

type Change = readonly [from: string, to: string];
/** A named mistake, with the text replacements that introduce it into the solution. */
type Mistake = readonly [name: string, ...changes: readonly Change[]];

function parseTemplate(template: string, mistakes: readonly Mistake[]) {
	const passages = splitIntoPassages(template);
	return {
		passages,
		mistakes,
		/** The starter code, with none of its gaps filled in. */
		start: passages.map(([first]) => first!.text).join(""),
	};
}

const JS_KEEP_TTL: Change = ["ttl: message.ttl - 1", "ttl: message.ttl"];
const JS_SKIP_DUPLICATE_CHECK: Change = ["if (state.hasSeen(message))", "// if (state.hasSeen(message))"];

export const FUNCTIONS = {
	js: parseTemplate(JAVASCRIPT, [
		["credits the forwarder", ["sender: message.msg_originator", "sender: message.msg_forwarder"]],
		["does not lower the ttl", JS_KEEP_TTL],
		["does not detect duplicates", JS_SKIP_DUPLICATE_CHECK],
		["makes both of these mistakes", JS_KEEP_TTL, JS_SKIP_DUPLICATE_CHECK],
		["throws an error", ["state.peers.filter", "state.neighbours.filter"]],
		["never returns", ["if (message.ttl > 0)", "while (message.ttl > 0)"]],
	]),
	py: parseTemplate(PYTHON, [
		[
			"credits the forwarder",
			['["biggest_prime_sender"] = msg_originator', '["biggest_prime_sender"] = msg_forwarder'],
		],
		["does not lower the ttl", ['"ttl": ttl - 1', '"ttl": ttl']],
		["does not detect duplicates", [IF_DUPLICATE, "if False:"]],
		["makes both of these mistakes", ['"ttl": ttl - 1', '"ttl": ttl'], [IF_DUPLICATE, "if False:"]],
		["throws an error", ['list(STATE["peers"])', 'list(STATE["neighbours"])']],
		["never returns", ["if ttl > 0:", "while ttl > 0:"]],
	]),
} satisfies Readonly<Record<Language, unknown>>;

/** The lines of the template that the student has to change for a rule. */
export interface Step {
	/** The numbers of the lines to change, counted from 1. */
	readonly lines: readonly number[];
	/** The student's whole file with this step applied. */
	readonly code: string;
}

/**
 * Finds the lines of the student's code that must change for a rule, and the changed code. Returns null if the template
 * has no step for the rule, or the student has rewritten its lines.
 */
export function stepFor({ code, language }: Code, id: RuleId): Step | null {
	const rule = RULES.findIndex((each) => each.id === id) + 1;
	// Normalizes a line so that it matches with or without its comment mark. A stored draft may write a
	// blank as "...".
	const essence = (line: string): string =>
		line.replace(COMMENT[language], "").replaceAll(BLANK, "...").replaceAll(/\s/g, "");
	const written = code.split("\n");
	const changed = written.map((line) => `${line}\n`);
	const lines: number[] = [];
	for (const versions of FUNCTIONS[language].passages) {
		const index = versions.findIndex((version) => version.rule === String(rule));
		if (index < 1) continue;

		const sought = versions[index - 1]!.text.trimEnd().split("\n").map(essence);
		const start = written.findIndex((_, at) =>
			sought.every((line, offset) => essence(written[at + offset] ?? "") === line),
		);
		if (start < 0) return null;

		// Offer no edit if the student's Python is indented differently from the template, as in a complete node.py.
		if (written[start]!.search(/\S/) !== versions[index - 1]!.text.search(/\S/) && language === "py") return null;

		changed.fill("", start, start + sought.length);
		changed[start] = versions[index]!.text;
		lines.push(...sought.map((_, offset) => start + offset + 1));
	}

	const result = changed.join("").slice(0, -1);
	return result === code ? null : { lines, code: result };
}

/** The numbers of the starter's lines for this rule that are still commented out. */
export function commentedLines(source: Code, rule: RuleId): number[] {
	const texts = source.code.split("\n");
	const lines = stepFor(source, rule)?.lines ?? [];
	return lines.filter((line) => texts[line - 1]!.trim().startsWith(COMMENT[source.language]));
}

export function startOf(task: Task, language: Language): string {
	return task === "exercise" ? FUNCTIONS[language].start : CHALLENGE_START[language];
}

/** Appends the empty routines of hard mode that the code does not have yet. */
export function withRoutines(code: string, language: Language): string {
	const missing = Object.entries(ROUTINES[language]).filter(
		([name]) => !new RegExp(`(def|function|const) ${name}\\b`).test(code),
	);
	return [`${code.trimEnd()}\n`, ...missing.map(([, { start }]) => start)].join("\n");
}

export interface Example {
	readonly id: string;
	/** The example's description, which completes "Try a function that ...". */
	readonly name: string;
	readonly code: string;
}

/** Lists the sample functions for a task. All except the one with the id "start" reveal the solution. */
export function examplesOf(task: Task, language: Language): Example[] {
	if (task === "challenge") return [{ id: "start", name: "floods (start over)", code: startOf(task, language) }];
	const routines = Object.values(ROUTINES[language]).map(({ solution }) => solution);
	return [
		...FUNCTIONS[language].mistakes.map(([name, ...changes], index) => ({
			id: String(index),
			name,
			code: changes.reduce((text, [from, to]) => text.replace(from, () => to), solutionOf(language)),
		})),
		{ id: "solved", name: "is correct", code: solutionOf(language) },
		{ id: "hard", name: "solves hard mode", code: [solutionOf(language), ...routines].join("\n") },
		{ id: "start", name: "has blanks (start over)", code: startOf(task, language) },
	];
}

/** Whether the code is still the starting version, apart from its comments. */
export function isUnedited(code: string, language: Language): boolean {
	const comments = language === "js" ? /\/\/.*/g : /#.*/g;
	return code.replaceAll(comments, "") === FUNCTIONS[language].start.replaceAll(comments, "");
}

/** Returns the source code of the model solution. */
export function solutionOf(language: Language): string {
	return FUNCTIONS[language].passages.map((versions) => versions.at(-1)!.text).join("");
}
