/** @module-tag long */
/** @module-tag rounds */
// One mistake costs one rule, and no rule passes unless the code shows it. mutants.test.ts checks the same for every
// mutant of the solution.
import { describe, expect, test } from "vitest";
import { checkRules } from "../../../../src/teaching/exercise/check-rules.ts";
import { examplesOf } from "../../../../src/teaching/exercise/functions.ts";
import type { Language } from "../../../../src/teaching/exercise/languages.ts";
import { Program } from "../../../../src/teaching/exercise/program.ts";
import { gradeOf } from "../../../../src/teaching/exercise/rules.ts";
import { change, LANGUAGES, load, NO_OBSERVER } from "./try-code.ts";

type Change = readonly [from: string, to: string];

const keyedBy = (js: string, py: string): Record<Language, Change[]> => ({
	js: [
		["state.hasSeen(message)", `message.msg_originator === state.id || (state.memory.seen ??= new Set()).has(${js})`],
		['actions.push({ do: "remember" })', `state.memory.seen.add(${js})`],
	],
	py: [
		["(msg_originator, msg_id) in", `${py} in`],
		[".add((msg_originator, msg_id))", `.add(${py})`],
	],
});
const one = (js: Change, py: Change): Record<Language, Change[]> => ({ js: [js], py: [py] });

const MISTAKES = {
	"no sender": one(
		['actions.push({ do: "hear", peer: message.msg_forwarder });', ""],
		["update_last_heard_from(msg_forwarder)", "pass"],
	),
	"wrong sender": one(
		["peer: message.msg_forwarder", "peer: message.msg_originator"],
		["heard_from(msg_forwarder)", "heard_from(msg_originator)"],
	),
	"ttl lowered in the loop": one(
		[
			'actions.push({ do: "send", to: others, message: copy });',
			'for (const peer of others) actions.push({ do: "send", to: [peer], message: { ...copy, ttl: --message.ttl } });',
		],
		["send_message_to(peer, copy, True)", 'send_message_to(peer, copy, True); copy["ttl"] -= 1'],
	),
	"invalid PONG": one(['"PONG", ...you', '"PONG", data: 1, ...you'], ['"data": None', '"data": 1']),
	"no PONG": one(['=== "PING"', '=== "ping"'], ["== PING", '== "ping"']),
	"no finder": one(
		['actions.push({ do: "hear", peer: message.msg_originator });', ""],
		["update_last_heard_from(msg_originator)", "pass"],
	),
	"itself as the finder": one(
		["peer: message.msg_originator", "peer: state.id"],
		["heard_from(msg_originator)", "heard_from(MY_PORT)"],
	),
	"itself as the sender": one(
		["peer: message.msg_forwarder", "peer: state.id"],
		["heard_from(msg_forwarder)", "heard_from(MY_PORT)"],
	),
	"no id as the credit": one(
		["sender: message.msg_originator", "finder: message.msg_originator"],
		['sender"] = msg_originator', 'sender"] = None'],
	),
	"error in accept": one(["...find", "...fnd"], ['"] = data', '"] = dta']),
	"only larger": one(
		["(message.ttl > 0)", "(message.ttl > 0 && message.data > state.biggest_prime)"],
		["if ttl > 0:", "if ttl > 0 and data > before:"],
	),
	"one peer": one(["to: others", "to: others.slice(0, 1)"], ["peer, copy, True)", "peer, copy, True); break"]),
	"no forwarding": one(["(message.ttl > 0)", "(false)"], ["if ttl > 0:", "if False:"]),
	"error in forwarding": one(["to: others", "to: othrs"], ["peer, copy", "peer, cpy"]),
	"same ttl": one(["ttl - 1", "ttl"], ["ttl - 1", "ttl"]),
	"also at ttl 0": one(["message.ttl > 0", "message.ttl >= 0"], ["if ttl > 0", "if ttl >= 0"]),
	"not at ttl 1": one(["message.ttl > 0", "message.ttl > 1"], ["if ttl > 0", "if ttl > 1"]),
	"sent back": one(["to: others", "to: state.peers"], ["peer not in (msg_forwarder, msg_originator)", "True"]),
	"no memory": one(['actions.push({ do: "remember" });', ""], ["RECEIVED_MESSAGES.add(", "("]),
	"id as key": keyedBy("message.msg_id", "msg_id"),
	"forwarder in key": keyedBy("`${message.msg_forwarder} ${message.msg_id}`", "(msg_forwarder, msg_id)"),
	"only lower ids": one(
		["state.hasSeen(message)", "message.msg_originator > state.id || state.hasSeen(message)"],
		["== MY_PORT", ">= MY_PORT"],
	),
	"late eviction": one(["] > 10", "] > 20"], ["heard > 10", "heard > 20"]),
};

/** The mistakes, the rules that fail, and the rules that are not checked. */
const EXPECTED: readonly (readonly [readonly (keyof typeof MISTAKES)[], string, string?])[] = [
	[["no sender"], "alive"],
	[["only lower ids"], "pong accept learn forward"],
	[["wrong sender"], "alive"],
	[["itself as the finder"], "learn"],
	[["itself as the sender"], "alive"],
	[["no id as the credit"], "accept"],
	[["no PONG"], "pong"],
	[["error in accept"], "accept"],
	[["only larger"], "forward"],
	[["one peer"], "forward"],
	[["no forwarding"], "forward", "ttl copy not-back"],
	[["error in forwarding"], "forward", "ttl copy not-back"],
	[["also at ttl 0"], "ttl"],
	[["ttl lowered in the loop"], "ttl"],
	[["invalid PONG"], "pong"],
	[["late eviction"], "evict"],
	[["only larger", "same ttl"], "forward ttl"],
	[["only larger", "not at ttl 1"], "forward ttl"],
	[["only larger", "no memory"], "forward duplicate"],
	[["no sender", "no memory"], "alive duplicate"],
	[["no PONG", "id as key"], "pong duplicate"],
	[["no PONG", "no forwarding", "id as key"], "pong forward duplicate", "ttl copy not-back"],
	[["no forwarding", "forwarder in key"], "forward duplicate", "ttl copy not-back"],
	[["no PONG", "no finder", "no forwarding", "no memory"], "pong learn forward", "ttl copy duplicate not-back"],
];

describe.each(LANGUAGES)("%s", (language) => {
	async function statusesWith(names: readonly (keyof typeof MISTAKES)[]) {
		const solution = examplesOf("exercise", language)
			.find(({ id }) => id === "hard")!
			.code.replace("    if msg_type == PING:", '    before = STATE["biggest_prime"]\n$&');
		const code = change(solution, ...names.flatMap((name) => MISTAKES[name][language]));
		return checkRules(new Program(await load(code, language), NO_OBSERVER), { code, language }).statuses;
	}

	test.each(EXPECTED)("%j costs %s", async (names, fails, waits = "") => {
		const statuses = Object.entries(await statusesWith(names));
		const rulesThat = (wanted: string) => statuses.flatMap(([id, status]) => (status === wanted ? id : [])).join(" ");
		expect({ fails: rulesThat("fails"), waits: rulesThat("waits") }).toEqual({ fails, waits });
	});

	test("bonus rules do not lower the level", async () => {
		expect(gradeOf(await statusesWith(["sent back", "late eviction"])).level).toBe(7);
		const statuses = await statusesWith(["no finder", "sent back"]);
		expect([statuses["not-back"], gradeOf(statuses).level]).toEqual(["fails", 4]);
	});
});
