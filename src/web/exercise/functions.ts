// The sample code of the exercise, in JavaScript and Python: a starting version of `respond` with gaps, the steps that fill them, the solution, and
// common mistakes to try.
//
// All are derived from one template per language. Lines without a leading digit never change. Lines with a digit are versions of one passage:
//
//   0  // send(...)        in the starting version
//   5  send(peers)         replaces it in the step for rule 5 (counted from 1, see rules.ts)
//   8  send(otherPeers)    replaces that in the step for rule 8; the last version is part of the solution
//
// Rules 6 and 7 have no step of their own: the step for rule 5 satisfies them.

export type Language = "js" | "py";

const JAVASCRIPT = `// Every node in the picture runs this for each message that it receives.
export default function respond(state, message) {
	const actions = [];

	// The sender of this copy is alive. Record that, or it will be evicted:
0	// actions.push({ do: "hear", peer: message.msg_forwarder });
1	actions.push({ do: "hear", peer: message.msg_forwarder });

	// Stop if the message is a duplicate. Otherwise remember it:
0	// if (state.hasSeen(message)) return actions;
0	// actions.push({ do: "remember" });
9	if (state.hasSeen(message)) return actions;
9	actions.push({ do: "remember" });

	if (message.msg_type === "PING") {
		// Answer the node that asked, in your own name:
0		// const you = { msg_forwarder: state.id, msg_originator: ... };
0		// const pong = { ...message, msg_type: "PONG", ...you };
0		// actions.push({ do: "send", to: [...], message: pong });
2		const you = { msg_forwarder: state.id, msg_originator: state.id };
2		const pong = { ...message, msg_type: "PONG", ...you };
2		actions.push({ do: "send", to: [message.msg_forwarder], message: pong });
	}

	if (message.msg_type === "PRIME") {
		// Accept it if it is larger than state.biggest_prime. Who found it?
0		// const find = { exponent: message.data, sender: ... };
0		// actions.push({ do: "believe", ...find });
3		const find = { exponent: message.data, sender: message.msg_originator };
3		if (message.data > state.biggest_prime)
3			actions.push({ do: "believe", ...find });

		// The finder becomes a peer:
0		// actions.push({ do: "hear", peer: ... });
4		actions.push({ do: "hear", peer: message.msg_originator });

		// With ttl above 0, forward a copy with a lower ttl. To which peers?
0		// const copy = { ...message, msg_forwarder: state.id, ttl: ... };
5		const copy = { ...message, msg_forwarder: state.id, ttl: message.ttl - 1 };
0		// actions.push({ do: "send", to: state.peers, message: copy });
5		if (message.ttl > 0)
5			actions.push({ do: "send", to: state.peers, message: copy });
8		const informed = [message.msg_forwarder, message.msg_originator];
8		const others = state.peers.filter((peer) => !informed.includes(peer));
8		if (message.ttl > 0)
8			actions.push({ do: "send", to: others, message: copy });
	}
	return actions;
}
`;

const IF_DUPLICATE = "if msg_originator == MY_PORT or (msg_originator, msg_id) in RECEIVED_MESSAGES:";

const PYTHON = `# Every node in the picture runs this for each message that it receives.
def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):

    # The sender of this copy is alive. Record that, or it will be evicted:
0    # update_last_heard_from(msg_forwarder)
1    update_last_heard_from(msg_forwarder)

    # Stop if the message is your own or a duplicate. Otherwise remember it:
0    # ${IF_DUPLICATE}
0    #     return
0    # RECEIVED_MESSAGES.add((msg_originator, msg_id))
9    ${IF_DUPLICATE}
9        return
9    RECEIVED_MESSAGES.add((msg_originator, msg_id))

    if msg_type == PING:
        pass  # Answer the node that asked:
0        # send_message_to(..., {"msg_type": PONG, "ttl": 0, "data": None}, False)
2        send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": 0, "data": None}, False)

    if msg_type == PRIME:
        pass  # Accept it if it is larger than your largest. Who found it?
0        # if data > STATE["biggest_prime"]:
0        #     STATE["biggest_prime"] = data
0        #     STATE["biggest_prime_sender"] = ...
3        if data > STATE["biggest_prime"]:
3            STATE["biggest_prime"] = data
3            STATE["biggest_prime_sender"] = msg_originator

        # The finder becomes a peer:
0        # update_last_heard_from(...)
4        update_last_heard_from(msg_originator)

        # With ttl above 0, forward a copy with a lower ttl. To which peers?
0        # if ttl > 0:
0        #     copy = {"msg_type": PRIME, "ttl": ..., "data": data}
0        #     copy["msg_originator"] = msg_originator
0        #     for peer in list(STATE["peers"]):
5        if ttl > 0:
5            copy = {"msg_type": PRIME, "ttl": ttl - 1, "data": data}
5            copy["msg_originator"] = msg_originator
5            for peer in list(STATE["peers"]):
0        #         send_message_to(peer, copy, True)
5                send_message_to(peer, copy, True)
8                if peer not in (msg_forwarder, msg_originator):
8                    send_message_to(peer, copy, True)
`;

interface Version {
	/** The leading digit of its lines; "" for text that never changes. */
	readonly rule: string;
	text: string;
}

/** Returns the passages of a template, each as the list of its versions. */
function splitIntoPassages(template: string): readonly (readonly Version[])[] {
	const passages: Version[][] = [];
	for (const line of template.match(/.*\n/g)!) {
		const rule = /^\d?/.exec(line)![0];
		const text = line.slice(rule.length);
		const lastVersion = passages.at(-1)?.at(-1);
		if (lastVersion?.rule === rule) lastVersion.text += text;
		else if (rule === "" || rule === "0") passages.push([{ rule, text }]);
		else passages.at(-1)!.push({ rule, text });
	}
	return passages;
}

type Change = readonly [from: string, to: string];
/** The changes turn the solution into a function with this mistake. */
type Mistake = readonly [name: string, ...changes: readonly Change[]];

function parseTemplate(template: string, mistakes: readonly Mistake[]) {
	const passages = splitIntoPassages(template);
	return {
		passages,
		mistakes,
		/** The starting version, with all its gaps. */
		start: passages.map(([first]) => first!.text).join(""),
		firstGapLine: template.split("\n").findIndex((line) => line.startsWith("0")) + 1,
	};
}

const JS_KEEP_TTL: Change = ["ttl: message.ttl - 1", "ttl: message.ttl"];
const JS_SKIP_DUPLICATE_CHECK: Change = ["if (state.hasSeen(message))", "// if (state.hasSeen(message))"];

export const FUNCTIONS = {
	js: parseTemplate(JAVASCRIPT, [
		["credits the forwarder", ["sender: message.msg_originator", "sender: message.msg_forwarder"]],
		["does not lower the ttl", JS_KEEP_TTL],
		["does not notice duplicates", JS_SKIP_DUPLICATE_CHECK],
		["makes both of these mistakes", JS_KEEP_TTL, JS_SKIP_DUPLICATE_CHECK],
		["throws an error", ["state.peers.filter", "state.neighbours.filter"]],
		["never ends", ["if (message.ttl > 0)", "while (message.ttl > 0)"]],
	]),
	py: parseTemplate(PYTHON, [
		["credits the forwarder", ['["biggest_prime_sender"] = msg_originator', '["biggest_prime_sender"] = msg_forwarder']],
		["does not lower the ttl", ['"ttl": ttl - 1', '"ttl": ttl']],
		["does not notice duplicates", [IF_DUPLICATE, "if False:"]],
		["makes both of these mistakes", ['"ttl": ttl - 1', '"ttl": ttl'], [IF_DUPLICATE, "if False:"]],
		["throws an error", ['list(STATE["peers"])', 'list(STATE["neighbours"])']],
		["never ends", ["if ttl > 0:", "while ttl > 0:"]],
	]),
} satisfies Readonly<Record<Language, unknown>>;

/** Returns the code after the step for this rule; null if the rule has no step, or the code no longer contains the lines that the step replaces. */
export function applyStep(code: string, language: Language, rule: number): string | null {
	const changes = FUNCTIONS[language].passages.flatMap((versions): Change[] => {
		const index = versions.findIndex((version) => version.rule === String(rule));
		return index < 1 ? [] : [[versions[index - 1]!.text, versions[index]!.text]];
	});
	return changes.length > 0 && changes.every(([from]) => code.includes(from)) ? applyChanges(code, changes) : null;
}

/** Whether the code is still the starting version. The text of comments is ignored, since a stored draft may have the wording of an earlier release. */
export function isUnedited(code: string, language: Language): boolean {
	const comments = language === "js" ? /\/\/.*/g : /#.*/g;
	return code.replaceAll(comments, "") === FUNCTIONS[language].start.replaceAll(comments, "");
}

/** The correct function: the last version of each passage. */
export function solutionOf(language: Language): string {
	return FUNCTIONS[language].passages.map((versions) => versions.at(-1)!.text).join("");
}

/** The correct function with one of the mistakes. */
export function withMistake(language: Language, mistake: number): string {
	const [, ...changes] = FUNCTIONS[language].mistakes[mistake]!;
	return applyChanges(solutionOf(language), changes);
}

function applyChanges(code: string, changes: readonly Change[]): string {
	return changes.reduce((text, [from, to]) => text.replace(from, () => to), code);
}
