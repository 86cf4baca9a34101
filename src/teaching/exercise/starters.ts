// The files from which a student starts the assignment (`cluster --respond FILE`). The empty starter has the signature,
// what the node provides and the rules in plain words, but no part of a solution. The guided starter is the exercise
// page's: the solution, commented out, with blanks. Neither does anything until the student edits it.
import { BLANK } from "./blanks.ts";
import { startOf } from "./functions.ts";
import { COMMENT, type Language } from "./languages.ts";

export type StarterKind = "empty" | "guided";

const TASK = `Four nodes search for Mersenne primes, and tell each other what they find. Each node calls respond for every
message that it receives. Write that function. The nodes load this file whenever you save it, and the terminal
shows what your code does to their network.

A message has six fields:
  msg_type        "PING" (are you there?), "PONG" (yes) or "PRIME" (I have found a prime)
  msg_originator  the node that created the message; for a PRIME, its finder
  msg_forwarder   the neighbour that sent you this copy: the sender
  msg_id          the originator's number for this message; other nodes use the same numbers
  ttl             how many more times the message may be forwarded; 0 in a PING or PONG
  data            in a PRIME, the exponent p of the prime 2^p - 1; otherwise NOTHING`;

const RULES = `The rules:
  1. Every message shows that its sender is alive. A node drops a peer that it has not marked as alive for 10 s.
     No other node is marked, except by rule 4.
  2. A PING is answered with a PONG, which is a new message of your node. Nothing else is answered.
  3. A prime that is larger than your node's largest replaces it, and its finder gets the credit. If the prime is
     the same, the credit stays where it is, or goes to the finder with the lower id.
  4. The finder of a prime, large or small, is marked as alive too. That is how a node gains peers.
  5. A PRIME, large or small, is forwarded to the other peers, once to each.
  6. Each hop uses up one unit of the ttl. A PRIME that arrives with none left is not forwarded.
  7. A forwarded copy is still the same message: only its ttl and its forwarder change.
  8. A message of any type can arrive more than once. A duplicate has the same originator and the same id as an
     earlier message. Rule 1 applies to it, and no other rule does.
  Bonus: No copy goes back to its sender or its finder, and a node treats its own messages as duplicates.

The node sends the PINGs, searches for primes, and tests each prime before it records it. Your function need not.`;

const PROVIDED: Readonly<Record<Language, string>> = {
	py: `The node provides these names in this file, so you don't import them:
  MY_PORT                        your node's id, which is a number such as 5001
  PING, PONG, PRIME              the three message types
  STATE["peers"]                 a dictionary: for each peer's id, when it was last marked as alive
  STATE["biggest_prime"]         the exponent of your node's largest prime; you can assign to it
  STATE["biggest_prime_sender"]  the id of that prime's finder; you can assign to it
  RECEIVED_MESSAGES              an empty set, which keeps what you add from one call to the next
  update_last_heard_from(peer)   marks the node with this id as alive, and adds it to the peers if it is new
  send_message_to(peer, message, forwarded)
      sends a message to the peer with this id. The message is a dictionary with "msg_type", "ttl" and "data".
      For a new message of your node, forwarded is False. For another node's message it is True, and the
      dictionary needs "msg_originator" as well. The node fills in msg_id and msg_forwarder.
  log_message(text)              shows the text in the terminal and in the node's log on the dashboard, as print does

You can import the standard library and your own files.`,
	js: `The node provides its state, which you can read:
  state.id                    your node's id, which is a number such as 5001
  state.peers                 the ids of its peers, as an array
  state.biggest_prime         the exponent of its largest prime
  state.biggest_prime_sender  the id of that prime's finder
  state.msg_id                the id for a new message of your node
  state.hasSeen(message)      whether the node has remembered this message, or created it
  state.memory                an object that keeps your own data from one call to the next

Your function returns an array of actions, which the node performs:
  { do: "hear", peer: ID }                      marks a node as alive, and adds it to the peers if it is new
  { do: "remember" }                            remembers the message that has just arrived
  { do: "believe", exponent: P, sender: ID }    replaces the largest prime and its finder
  { do: "send", to: [ID, ...], message: M }     sends a message, which needs all six fields

You can use console.log, and import your own files. Packages, "node:" modules and process are not available.`,
};

const EMPTY_FUNCTION: Readonly<Record<Language, string>> = {
	py: "\ndef respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):\n    pass\n",
	js: "export default function respond(state, message) {\n\treturn [];\n}\n",
};

const GUIDED_NOTES: Readonly<Record<Language, readonly string[]>> = {
	js: [
		"A message has msg_type (PING, PONG or PRIME), msg_id, msg_forwarder (who sent this copy), msg_originator",
		"(who created it), ttl, and data (the exponent p of the prime 2^p - 1). The node performs the actions that you return.",
	],
	py: [
		"msg_forwarder sent this copy, msg_originator created the message, and data is the exponent p of the prime 2^p - 1.",
		"The node provides MY_PORT, STATE, RECEIVED_MESSAGES, update_last_heard_from and send_message_to.",
	],
};

/** For each kind of starter, the TypeScript types that it imports, and the rest of its function's signature. */
const TYPES: Readonly<Record<StarterKind, readonly [names: string, result: string]>> = {
	empty: ["Action, Message, State", ": Action[]"],
	guided: ["Message, State", ""],
};

/** Returns a starter in the language and module format that the file's extension indicates. */
export function starterOf(file: string, kind: StarterKind = "empty"): string {
	const language = /\.py$/i.test(file) ? "py" : "js";
	const code = kind === "empty" ? emptyStarter(language) : guidedStarter(language);
	if (/\.c[jt]s$/i.test(file)) return code.replace("export default", "module.exports =");
	if (!/\.m?ts$/i.test(file)) return code;

	const [names, result] = TYPES[kind];
	const typed = `import type { ${names} } from "gimps-node/respond";\n\n$1state: State, message: Message)${result}`;
	return code.replace(/(export default function respond\()state, message\)/, typed);
}

/** Whether this is one of the starters, apart from its line endings. */
export function isUntouchedStarter(code: string, file: string): boolean {
	const text = code.replaceAll("\r\n", "\n").trim();
	return text === starterOf(file, "empty").trim() || text === starterOf(file, "guided").trim();
}

function emptyStarter(language: Language): string {
	const task = TASK.replace("NOTHING", language === "py" ? "None" : "null");
	const notes = [task, PROVIDED[language], RULES].join("\n\n").split("\n");
	return `${asComment(notes, language)}\n${EMPTY_FUNCTION[language]}`;
}

function guidedStarter(language: Language): string {
	const notes = [
		"Every node calls respond for each message that it receives. The nodes load this file whenever you save it.",
		`Go through the steps below: remove the ${COMMENT[language]} before their code, and fill in each ${BLANK}.`,
		...GUIDED_NOTES[language],
	];
	return asComment(notes, language) + startOf("exercise", language).replace(/.*\n/, "");
}

function asComment(lines: readonly string[], language: Language): string {
	return lines.map((line) => `${`${COMMENT[language]} ${line}`.trimEnd()}\n`).join("");
}
