// The sentences that the terminal shows instead of JSON log lines.
import { expect, it } from "vitest";
import { LOG_LINES } from "../../../src/daemon/logging/log-lines.ts";
import { createLogFormatter, parseRecord } from "../../../src/cli/terminal/log-sentences.ts";
import { createPaint } from "../../../src/cli/terminal/style.ts";

/** Returns what the terminal shows for a log line of node 5001, without the time and the node. */
function sentence(msg: string, fields: Readonly<Record<string, unknown>>): string {
	const line = JSON.stringify({ level: "info", time: "2026-11-25T12:00:00.000Z", node: 5001, msg, ...fields });
	return createLogFormatter(createPaint(false))(line).replace(/^.*\n\d\d:\d\d:\d\d 5001 /, "");
}

/** The form in which log lines without a sentence are shown. */
const WITHOUT_SENTENCE = /^[a-z ]+, mark \d+$/;

it.each(Object.values(LOG_LINES).map(({ text }) => text))("%s has a sentence of its own", (msg) => {
	expect(sentence(msg, { mark: 7 })).not.toMatch(WITHOUT_SENTENCE);
});

const sentences: readonly [string, Readonly<Record<string, unknown>>, string][] = [
	["prime found", { exponent: 13, msg_id: 7, ttl: 2 }, "found 2^13 - 1"],
	["largest prime", { exponent: 13, originator: 5002, forwarder: 5003 }, "learned of 2^13 - 1, found by 5002"],
	["peer evicted", { peer: 5003, silent_seconds: 10.4 }, "evicted 5003: silent for 10 s"],
	[
		"protocol violation",
		{ peer: null, address: "10.0.0.1:7", code: "not-json" },
		"received invalid data from 10.0.0.1:7: not-json",
	],
	[
		"protocol violation",
		{ peer: 7, code: "not-json", hint: "it speaks HTTP" },
		"received invalid data from 7: not-json (it speaks HTTP)",
	],
	[
		"protocol violation",
		{ peer: 7, code: "bad-field", field: "msg_id", hint: "why" },
		"received invalid data from 7: bad-field msg_id (why)",
	],
	[
		"protocol violation",
		{ peer: 7, code: "false-claim", exponent: 15 },
		"received invalid data from 7: false-claim 15",
	],
	[
		"protocol violation",
		{ peer: 7, code: "wrong-forwarder", forwarder: 8 },
		"received invalid data from 7: wrong-forwarder 8",
	],
	["prime found", { exponent: 13, gap_below: 17 }, "found 2^13 - 1; it fills a gap below 2^17 - 1"],
	["link closed", { peer: 7, reason: "closed" }, "lost its connection to 7: closed"],
	[
		"link closed",
		{ peer: 7, reason: "second link", still_linked: true },
		"closed one of two connections to 7: second link",
	],
	["own id met", { address: "lab1:5001", hint: "pass --id" }, "found its own id at lab1:5001: pass --id"],
	["listening", { host: "127.0.0.1", port: 5001, http: null }, "is listening on port 5001"],
	[
		"search failed",
		{ err: { type: "Error", message: "no memory", stack: "..." } },
		"had an error in its search: no memory",
	],
	[
		"kernels",
		{ kernels: ["native-512", "wasm-fma-256"], refused: [] },
		"is using the kernels native-512, wasm-fma-256",
	],
	["of a later version", { depth: 3 }, "of a later version, depth 3"],
	["unknown message type", { peer: 7, msg_type: "\u001b[2JHA" }, "ignored a message of unknown type from 7: ?[2JHA"],
];

it.each(sentences)("%s", (msg, fields, text) => {
	expect(sentence(msg, fields)).toBe(text);
});

it.each(["", "Error: at line 7", "[1]", "null", '{"msg":"half"'])("%j is not a log line", (line) => {
	expect(parseRecord(line)).toBeNull();
});

it("names the local date at the start and whenever it changes", () => {
	const format = createLogFormatter(createPaint(false));
	const at = (time: string): string => format(JSON.stringify({ time: new Date(time), node: 7, msg: "node resumed" }));
	expect(["2026-11-25T00:00:00", "2026-11-25T23:59:59", "2026-11-26T00:00:00"].map(at)).toEqual([
		"Wed Nov 25 2026\n00:00:00 7 resumed",
		"23:59:59 7 resumed",
		"Thu Nov 26 2026\n00:00:00 7 resumed",
	]);
});
