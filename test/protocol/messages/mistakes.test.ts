// Tests the hints for typical mistakes of nodes written in other languages. They appear in the log,
// so their exact wording is public.
import { expect, it } from "vitest";
import { isHttp, mistakeIn, mistakeInRest, parseMessage } from "../../../src/protocol/messages/parse.ts";

const PING = { msg_type: "PING", msg_id: 1, msg_forwarder: 5_002, msg_originator: 5_002, ttl: 0, data: null };
const LINE = JSON.stringify(PING);

it.each([
	["requests.post() of Python", "POST /receive HTTP/1.1", "it speaks HTTP; here a line of JSON goes over TCP"],
	["a web server", "HTTP/1.1 400 Bad Request", "it answers in HTTP; here a line of JSON goes over TCP"],
	["a StreamWriter of C#", `\uFEFF${LINE}`, "a byte-order mark stands before the JSON: write UTF-8 without it"],
	["Encoding.Unicode of C#", LINE.replaceAll(/./g, "$&\0"), "it is UTF-16: write UTF-8"],
	[
		"DataOutputStream.writeUTF() of Java",
		`\0z${LINE}`,
		"something stands before the JSON, perhaps its length: write the bare text",
	],
	["print() of a dictionary in Python", "{'msg_type': 'PING', 'data': None}", "single quotes: JSON has double ones"],
	["json.dumps(message, indent=2) of Python", "{", "the JSON goes over several lines: a message is one line"],
	["a forgotten newline", LINE + LINE, "two messages on one line: each ends with a newline"],
	["echo '...\\n' of a shell", `${LINE}\\n`, "a backslash and an n stand for the newline: write the byte 10"],
	["JSON.stringify() called twice", JSON.stringify(LINE), "the JSON is text within JSON: encode it once"],
	[
		"numbers read from the command line",
		LINE.replaceAll("5002", '"5002"'),
		"its numbers are text: leave out their quotes",
	],
])("%s", (_, line, hint) => {
	expect(parseMessage(line).kind).toBe("fault");
	expect(mistakeIn(line)).toBe(hint);
});

it("gives no hint for unknown mistakes", () => {
	expect(["hello", "", "[1]", "\u0001"].map(mistakeIn)).toEqual([undefined, undefined, undefined, undefined]);
	expect(mistakeInRest(LINE)).toMatch(/no newline/);
	expect(mistakeInRest(LINE + LINE)).toMatch(/newline/);
	expect(["", LINE.slice(0, -1), "GET / HTTP/1.1"].map(mistakeInRest)).toEqual([undefined, undefined, undefined]);
});

it("recognises HTTP in both directions, but not a line that only mentions it", () => {
	expect(["GET / HTTP/1.1", "HTTP/1.1 400 Bad Request", "{HTTP/1.1"].map(isHttp)).toEqual([true, true, false]);
});
