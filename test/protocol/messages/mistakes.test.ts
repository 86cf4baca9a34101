// Tests the hints for typical mistakes of programs in other languages.
import { expect, it } from "vitest";
import { mistakeIn, mistakeInRest, parseMessage } from "../../../src/protocol/messages/parse.ts";

const PING = { msg_type: "PING", msg_id: 1, msg_forwarder: 5_002, msg_originator: 5_002, ttl: 0, data: null };
const LINE = JSON.stringify(PING);

it.each([
	["requests.post() of Python", "POST /receive HTTP/1.1", /HTTP.*TCP/],
	["a web server", "HTTP/1.1 400 Bad Request", /HTTP.*TCP/],
	["a StreamWriter of C#", `\uFEFF${LINE}`, /byte-order mark/],
	["Encoding.Unicode of C#", LINE.replaceAll(/./g, "$&\0"), /UTF-16/],
	["DataOutputStream.writeUTF() of Java", `\0z${LINE}`, /precedes the JSON/],
	["print() of a dictionary in Python", "{'msg_type': 'PING', 'data': None}", /quotes/],
	["json.dumps(message, indent=2) of Python", "{", /one line/],
	["a forgotten newline", LINE + LINE, /newline/],
	["echo '...\\n' of a shell", `${LINE}\\n`, /byte 10/],
	["JSON.stringify() called twice", JSON.stringify(LINE), /once/],
	["numbers read from the command line", LINE.replaceAll("5002", '"5002"'), /strings/],
])("%s", (_, line, says) => {
	expect(parseMessage(line).kind).toBe("fault");
	expect(mistakeIn(line)).toMatch(says);
});

it("gives no hint for unknown mistakes and incomplete lines", () => {
	expect(["hello", "", "[1]", "\u0001"].map(mistakeIn)).toEqual([undefined, undefined, undefined, undefined]);
	expect(mistakeInRest(LINE)).toMatch(/no newline/);
	expect(mistakeInRest(LINE + LINE)).toMatch(/newline/);
	expect(["", LINE.slice(0, -1), "GET / HTTP/1.1"].map(mistakeInRest)).toEqual([undefined, undefined, undefined]);
});
