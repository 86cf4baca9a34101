// Tests the relations between the limits of the protocol and of the transport, on which the reasons for their values depend.
import { expect, it } from "vitest";
import * as base from "../../src/protocol/base/limits.ts";
import * as layers from "../../src/protocol/limits.ts";
import * as dialling from "../../src/protocol/links/tcp-addresses.ts";
import { parseMessage } from "../../src/protocol/messages/parse.ts";
import * as transport from "../../src/net/limits.ts";

const protocol = { ...base, ...layers, ...dialling };

/** Expects strictly ascending values. */
function expectRising(...values: readonly number[]): void {
	expect(values.toSorted((a, b) => a - b)).toEqual(values);
	expect(new Set(values).size).toBe(values.length);
}

it("a peer that answers PINGs is never considered stale", () => {
	expectRising(protocol.SUSPENDED_MS, protocol.EVICT_INTERVAL_MS, protocol.PING_INTERVAL_MS, protocol.STALE_AFTER_MS);
	expectRising(protocol.PING_INTERVAL_MS + protocol.EVICT_INTERVAL_MS + protocol.SUSPENDED_MS, protocol.STALE_AFTER_MS);
	expectRising(protocol.START_JITTER_MS, protocol.PING_INTERVAL_MS);
});

it("the peer list has room for all indirect peers and all learned addresses", () => {
	expectRising(protocol.MAX_INDIRECT_PEERS, protocol.MAX_PEERS);
	expectRising(protocol.DIALLED_LINKS, protocol.MAX_LEARNED_ADDRESSES, protocol.MAX_PEERS);
});

it("there is always room for the peers that connect, and for the links that this node dials", () => {
	expect(protocol.MAX_PEERS - protocol.MAX_INDIRECT_PEERS).toBeGreaterThanOrEqual(transport.MAX_LINKS);
	expect(protocol.DIALLED_LINKS).toBeLessThanOrEqual(transport.DEFAULT_LIMITS.reservedOutboundLinks);
});

it("the pauses between dials grow", () => {
	expectRising(protocol.REDIAL_CAP.minMs, protocol.REDIAL_CAP.maxMs, protocol.GIVE_UP_MS);
	expectRising(0, protocol.REDIAL_CAP.fractionOfAbsence, 1);
	// A dial ends before the next one to the same address is due.
	expectRising(transport.DEFAULT_LIMITS.dialTimeoutMs, protocol.REDIAL_CAP.maxMs);
	expectRising(protocol.PENALTY_HALF_LIFE_MS, protocol.BAN_MS);
});

it("a node never exceeds the rates that it accepts from others", () => {
	expectRising(protocol.MAX_INTRODUCTIONS, protocol.PRIME_RATE.burst);
	expectRising(protocol.FORWARD_RATE.burst, protocol.PRIME_RATE.burst);
	expectRising(protocol.FORWARD_RATE.perSecond, protocol.PRIME_RATE.perSecond);
	expect(protocol.PRIME_TTL).toBeLessThanOrEqual(protocol.MAX_FORWARDED_TTL);
});

it("the longest first message fits into the line limit for unidentified peers", () => {
	const most = Number.MAX_SAFE_INTEGER;
	const longest = {
		msg_type: "PRIME",
		msg_id: most,
		msg_forwarder: most,
		msg_originator: most,
		ttl: protocol.MAX_VALID_TTL,
		data: most,
		msg_originator_addr: "a".repeat(protocol.MAX_ADDRESS_LENGTH),
	};
	const line = JSON.stringify(longest);
	expect(parseMessage(line)).toMatchObject({ kind: "message", message: longest });
	expect(Buffer.byteLength(line)).toBeLessThanOrEqual(transport.DEFAULT_LIMITS.untrustedLineLimitBytes);
});
