import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { MAX_ADDRESS_LENGTH, MAX_VALID_TTL, MAX_LOGGED_TYPE_LENGTH } from "../../../src/protocol/base/limits.ts";
import type { AnyMessage } from "../../../src/protocol/messages/kinds.ts";
import { parseMessage } from "../../../src/protocol/messages/parse.ts";

const PRIME = { msg_type: "PRIME", msg_id: 41, msg_forwarder: 5002, msg_originator: 5001, ttl: 1, data: 521 };
const PING = { msg_type: "PING", msg_id: 7, msg_forwarder: 5001, msg_originator: 5001, ttl: 0, data: null };

const safeInteger = fc.maxSafeNat();
const message: fc.Arbitrary<AnyMessage> = fc.oneof(
	fc
		.record({
			msg_type: fc.constantFrom("PING" as const, "PONG" as const),
			id: safeInteger,
			node: safeInteger,
			ttl: fc.nat(MAX_VALID_TTL),
		})
		.map((fields) => ({
			msg_type: fields.msg_type,
			msg_id: fields.id,
			msg_forwarder: fields.node,
			msg_originator: fields.node,
			ttl: fields.ttl,
			data: null,
		})),
	fc.record(
		{
			msg_type: fc.constant("PRIME" as const),
			msg_id: safeInteger,
			msg_forwarder: safeInteger,
			msg_originator: safeInteger,
			ttl: fc.nat(MAX_VALID_TTL),
			data: fc.integer({ min: 2, max: Number.MAX_SAFE_INTEGER }),
			msg_originator_addr: fc.string({ maxLength: MAX_ADDRESS_LENGTH }),
		},
		{ requiredKeys: ["msg_type", "msg_id", "msg_forwarder", "msg_originator", "ttl", "data"] },
	),
);

function violationOf(line: string): unknown {
	const received = parseMessage(line);
	return received.kind === "fault" ? received.fault : received;
}

describe("a line", () => {
	it("survives a round trip", async () => {
		await fc.assert(
			fc.property(message, (written) => {
				expect(parseMessage(JSON.stringify(written))).toEqual({ kind: "message", message: written });
			}),
		);
	});

	it("never makes the parser throw", async () => {
		await fc.assert(
			fc.property(fc.string({ unit: "binary" }), (line) => {
				parseMessage(line);
			}),
			{ numRuns: 2_000 },
		);
		await fc.assert(
			fc.property(fc.json({ maxDepth: 30 }), (line) => {
				parseMessage(line);
			}),
			{ numRuns: 500 },
		);
	});

	it("never has a field coerced", async () => {
		await fc.assert(
			fc.property(fc.constantFrom(...Object.keys(PRIME)), fc.jsonValue(), (field, value) => {
				const line = JSON.stringify({ ...PRIME, [field]: value });
				const received = parseMessage(line);
				// JSON does not distinguish -0 from 0.
				if (received.kind === "message") {
					expect(received.message).toEqual(JSON.parse(line));
				} else if (field !== "msg_type") {
					expect(received).toMatchObject({ kind: "fault", fault: { code: "bad-field", field } });
				}
			}),
			{ numRuns: 1_000 },
		);
	});

	it("keeps only known fields", () => {
		const line = JSON.stringify({ ...PRIME, more: 1, constructor: 2 }).replace(
			"{",
			'{"__proto__":{"ttl":9},"msg_id":1,"msg_id":2,',
		);
		const received = parseMessage(line);
		expect(received).toEqual({ kind: "message", message: PRIME });
		expect(Object.keys(received.kind === "message" ? received.message : {})).toEqual(Object.keys(PRIME));
	});

	it.each(["", " ", "{", "nul", "{'a':1}", "{}x", "\u0000", '{"msg_id":1,}', "NaN", '{"a":"\\x"}'])(
		"%j is not JSON",
		(line) => {
			expect(violationOf(line)).toEqual({ code: "not-json" });
		},
	);

	it.each(["null", "[]", "5", '"PING"', "true", "[{}]"])("%s is not an object", (line) => {
		expect(violationOf(line)).toEqual({ code: "not-an-object" });
	});

	it("is invalid if an extra field is nested deeply", () => {
		const shortest = { ...PING, msg_id: 0, msg_forwarder: 0, msg_originator: 0 };
		const withNesting = (depth: number) =>
			JSON.stringify(shortest).replace("{", `{"":${"[".repeat(depth)}${"]".repeat(depth)},`);
		expect(violationOf(withNesting(16))).toEqual({ code: "too-deep" });
		expect(parseMessage(withNesting(15))).toEqual({ kind: "message", message: shortest });
	});

	it("is not parsed if nested too deeply", () => {
		expect(violationOf("[".repeat(100_000))).toEqual({ code: "too-deep" });
		expect(violationOf(`{"a":`.repeat(17))).toEqual({ code: "too-deep" });
		expect(violationOf(`{"a":${"[".repeat(15)}${"]".repeat(15)}}`)).toEqual({ code: "bad-field", field: "msg_type" });
		expect(violationOf(`{"a":"${"[".repeat(50)}\\"${"[".repeat(50)}","b":[],"c":{}}`)).toEqual({
			code: "bad-field",
			field: "msg_type",
		});
	});

	it.each([
		["msg_type", 5],
		["msg_type", undefined],
		["msg_forwarder", -1],
		["msg_forwarder", "5001"],
		["msg_id", 1.5],
		["msg_id", undefined],
		["msg_originator", null],
		["ttl", MAX_VALID_TTL + 1],
		["ttl", -1],
		["data", null],
		["data", 1],
		["data", "521"],
		["msg_originator_addr", 5001],
		["msg_originator_addr", null],
		["msg_originator_addr", "a".repeat(MAX_ADDRESS_LENGTH + 1)],
	])("with %s %j is invalid", (field, value) => {
		expect(violationOf(JSON.stringify({ ...PRIME, [field]: value }))).toEqual({ code: "bad-field", field });
	});

	it.each(["9007199254740993", "1e999", "-1", "1e400", "5.5"])("with the number %s is invalid", (number) => {
		expect(violationOf(JSON.stringify(PRIME).replace("521", number))).toEqual({ code: "bad-field", field: "data" });
	});

	it("is an invalid PING with data or another originator", () => {
		expect(violationOf(JSON.stringify({ ...PING, data: 3 }))).toEqual({ code: "bad-field", field: "data" });
		expect(violationOf(JSON.stringify({ ...PING, msg_originator: 5002 }))).toEqual({
			code: "bad-field",
			field: "msg_originator",
		});
	});

	it("of unknown type needs only a forwarder", () => {
		expect(parseMessage('{"msg_type":"CLAIM","msg_forwarder":5001,"range":[1,2]}')).toEqual({
			kind: "unknown",
			type: "CLAIM",
			forwarder: 5001,
		});
		expect(violationOf('{"msg_type":"CLAIM"}')).toEqual({ code: "bad-field", field: "msg_forwarder" });
		const long = parseMessage(JSON.stringify({ msg_type: "X".repeat(9_999), msg_forwarder: 1 }));
		expect(long).toEqual({ kind: "unknown", type: "X".repeat(MAX_LOGGED_TYPE_LENGTH), forwarder: 1 });
	});
});
