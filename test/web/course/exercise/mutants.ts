// Makes wrong solutions from a correct one: other operators, fields and arguments, lines in another
// order, and missing lines.
import { withoutComments } from "../../../../src/respond/source-text.ts";
import type { Code, Language } from "../../../../src/teaching/exercise/languages.ts";

/** Each text is replaced by every other one of its group. */
const GROUPS: Readonly<Record<Language, readonly (readonly string[])[]>> = {
	js: [
		[
			"message.msg_forwarder",
			"message.msg_originator",
			"message.msg_id",
			"message.ttl",
			"message.data",
			"state.id",
			"state.biggest_prime",
		],
		[" > ", " >= ", " < ", " <= ", " === ", " !== "],
		['"PING"', '"PONG"', '"PRIME"', '"ping"'],
		[" - 1", " + 1", " - 2", " * 0"],
		[" 0)", " 1)", " -1)"],
		["to: others", "to: state.peers", "to: informed"],
		["message: copy", "message: message", "message: pong"],
		["!informed", "!!informed"],
		["if (", "if (true || ", "if (false && "],
		[".msg_type", ".type"],
	],
	py: [
		["msg_forwarder", "msg_originator", "msg_id", "ttl", "MY_PORT"],
		[" > ", " >= ", " < ", " == ", " != "],
		["PING", "PONG", "PRIME"],
		[" - 1", " + 1", " - 2", " * 0"],
		[" 0", " 1"],
		[" or ", " and "],
		[") in ", ") not in "],
		["peer not in", "peer in"],
		["True", "False"],
		["(msg_originator, msg_id)", "(msg_id, msg_originator)", "msg_id + msg_originator"],
		['"biggest_prime"', '"biggest_prime_sender"'],
	],
};

export function mutantsOf(source: Code): string[] {
	const lines = withoutComments(source)
		.split("\n")
		.map((line) => line.trimEnd())
		.filter(Boolean);
	const mutants: string[][] = [];
	for (const [index, line] of [...lines.entries()].slice(1)) {
		const others = lines.toSpliced(index, 1);
		mutants.push(others, ...[1, 2, 3].map((distance) => others.toSpliced(index + distance, 0, line)));
		for (const indented of [`    ${line}`, line.replace("    ", "")]) {
			if (source.language === "py") mutants.push(lines.with(index, indented));
		}
		for (const group of GROUPS[source.language]) {
			mutants.push(...[...replacements(line, group)].map((changed) => lines.with(index, changed)));
		}
	}

	return [...new Set(mutants.map((mutant) => `${mutant.join("\n")}\n`))];
}

function* replacements(line: string, group: readonly string[]): Generator<string> {
	for (const from of group) {
		for (let at = line.indexOf(from); at >= 0; at = line.indexOf(from, at + 1)) {
			for (const to of group) {
				if (to !== from) yield line.slice(0, at) + to + line.slice(at + from.length);
			}
		}
	}
}
