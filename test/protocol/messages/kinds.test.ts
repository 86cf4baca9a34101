// Tests the table of message kinds.
import { describe, expect, it } from "vitest";
import { KINDS } from "../../../src/protocol/messages/kinds.ts";
import { parseMessage } from "../../../src/protocol/messages/parse.ts";

describe("message kinds", () => {
	it("exclude inherited properties", () => {
		const lineOf = (type: string): string =>
			`{"msg_type":"${type}","msg_id":1,"msg_forwarder":5,"msg_originator":5,"ttl":0,"data":null}`;
		for (const type of Object.keys(KINDS)) expect(parseMessage(lineOf(type)).kind).not.toBe("unknown");
		for (const type of ["", "ping", "toString", "constructor", "__proto__", "hasOwnProperty"]) {
			expect(parseMessage(lineOf(type))).toEqual({ kind: "unknown", type, forwarder: 5 });
		}
	});

	it("wait only for writes that they depend on", () => {
		const waiting = Object.entries(KINDS).filter(([, { waitsForRecords }]) => waitsForRecords);
		expect(waiting.map(([type]) => type).toSorted()).toEqual(["HAVE", "LEASE", "PRIME", "WANT"]);
	});
});
