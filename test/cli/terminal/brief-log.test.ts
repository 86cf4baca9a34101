// The log that a node shows on a terminal by default.
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { BriefLog } from "../../../src/cli/terminal/brief-log.ts";
import { createPaint } from "../../../src/cli/terminal/style.ts";
import { SELF } from "../../../src/protocol/links/diagnosis.ts";

beforeEach(() => {
	vi.useFakeTimers();
});
afterEach(() => {
	vi.useRealTimers();
});

const PAUSE = {};
const gossip = { msg: "gossip", exponent: 7, originator: 5002, forwarder: 5002, ttl: 2, sent_to: [5003] };
const confirmed = { msg: "prime confirmed", exponent: 7, finder: 5002 };
const found = { msg: "prime found", exponent: 7 };
const greeting = { ...gossip, exponent: 2, ttl: 0, sent_to: [] };
const opened = { msg: "link opened", peer: 5002 };
const closed = { msg: "link closed", peer: 5002, reason: "closed by the peer" };
const evicted = { msg: "peer evicted", peer: 5002, silent_seconds: 10.2, was_connected: true };
const summary = { msg: "summary", exponent: 2, peer_count: 2, pings_sent: 3, pongs_received: 1, duplicates: 0 };
const refused = { msg: "dial failed", address: "127.0.0.1:5002", reason: "ECONNREFUSED" };
const RECEIVED = "received 2^7 - 1 from 5002 with ttl 2";

function linesOf(records: readonly object[]): string[] {
	let output = "";
	const log = new BriefLog({ columns: 100, write: (text) => (output += text) }, createPaint(false));
	for (const record of records) {
		if (record === PAUSE) vi.runAllTimers();
		else log.add(JSON.stringify({ level: "info", time: "2026-11-25T12:00:00Z", node: 5001, ...record }));
	}

	const lines = output.split("\n").slice(1, -1);
	expect(lines.filter((line) => line.length > 100)).toEqual([]);

	return lines.map((line) => line.slice("12:00:00 [5001] ".length));
}

it.for<[string, object[], string[]]>([
	["a quick check", [gossip, opened, confirmed], [`${RECEIVED}: confirmed, forwarded to 5003`, "connected to 5002"]],
	[
		"a member's name",
		[opened, { msg: "member named", key: "abcdefgh", peer: 5002, member: "Bob" }],
		["connected to 5002"],
	],
	[
		"a slow check",
		[gossip, PAUSE, confirmed, PAUSE],
		[`${RECEIVED}: forwarded to 5003`, "confirmed 2^7 - 1, found by 5002"],
	],
	[
		"the machine that --peers names",
		[{ msg: "own id met", level: "info", address: "lab1:5001", hint: SELF.hint }],
		["lab1:5001 is this node, so the others will connect to it"],
	],
	["an unknown finder", [{ ...confirmed, finder: null }, PAUSE], ["confirmed 2^7 - 1"]],
	["a find", [found, { ...gossip, forwarder: null }], ["found 2^7 - 1, and sent it to 5003 with ttl 2"]],
	["a tie", [found, gossip, PAUSE], ["found 2^7 - 1", `${RECEIVED}: forwarded to 5003`]],
	[
		"a false prime",
		[
			{ ...gossip, exponent: 11, sent_to: [] },
			{ level: "warn", msg: "claim refuted", exponent: 11, originator: 5002 },
		],
		["received 2^11 - 1 from 5002 with ttl 2", "refuted 5002: 2^11 - 1 is not prime"],
	],
	[
		"a stop right after a find",
		[found, { msg: "node stopped", reason: "SIGHUP" }],
		["found 2^7 - 1", "stopped by SIGHUP"],
	],
	[
		"greetings",
		[greeting, { ...greeting, originator: 5003 }, { ...greeting, originator: 5004 }, PAUSE],
		["5002 introduced 5003, 5004"],
	],
	[
		"a restart",
		[{ ...summary, exponent: 7, finder: 5004 }, { ...greeting, exponent: 7 }, PAUSE],
		["resumes at 2^7 - 1, found by 5004"],
	],
	[
		"an absent peer",
		[summary, refused, { ...evicted, was_connected: false }, summary],
		["5002 is not running; will keep trying"],
	],
	[
		"a refusal by another machine",
		[{ ...refused, address: "lab1:5001", hint: "use --lan" }],
		["could not connect to lab1:5001: ECONNREFUSED (use --lan)"],
	],
	[
		"a later summary",
		[summary, opened, summary],
		["connected to 5002", "has 1 peer; sent 3 PINGs and got 1 PONG; dropped 0 duplicates"],
	],
	["a second connection", [opened, opened, { ...closed, still_linked: true }], ["connected to 5002"]],
	["a visitor", [opened, closed, evicted], ["connected to 5002", "5002 disconnected"]],
	[
		"a peer that stops",
		[opened, greeting, closed, evicted],
		["connected to 5002", "5002 disconnected", "evicted 5002: silent for 10 s"],
	],
	[
		"a silent peer",
		[opened, { ...closed, reason: "stale" }, evicted],
		["connected to 5002", "evicted 5002: silent for 10 s"],
	],
])("tells of %s", ([, records, lines]) => {
	expect(linesOf(records)).toEqual(lines);
});

it("keeps a record prime with many receivers on one line", () => {
	const exponent = 136_279_841;
	const sent_to = Array.from({ length: 30 }, (_, index) => 5_004 + index);
	const forwarded = { ...gossip, exponent, sent_to, forwarder: 5003, originator_label: "5002 Robinson" };
	expect(linesOf([forwarded, { ...confirmed, exponent }])).toEqual([
		`received 2^${exponent} - 1 from 5002 via 5003, ttl 2: confirmed, sent to 30 peers`,
	]);
});

it("keeps a peer's escape sequences off the terminal", () => {
	expect(linesOf([{ ...closed, peer_label: "\u001B[2J" }]).join()).not.toContain("\u001B");
});
