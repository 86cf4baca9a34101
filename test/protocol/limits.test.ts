// Tests the relations that must hold between the limits of the protocol and of the transport, so
// that a change of one value cannot break them unnoticed.
import { expect, it } from "vitest";
import * as base from "../../src/protocol/base/limits.ts";
import * as extensions from "../../src/protocol/limits.ts";
import * as dialling from "../../src/protocol/links/tcp-addresses.ts";
import { parseMessage } from "../../src/protocol/messages/parse.ts";
import * as transport from "../../src/net/limits.ts";

const protocol = { ...base, ...extensions, ...dialling };

/** Expects strictly ascending values. */
function expectAscending(...values: readonly number[]): void {
	expect(values.toSorted((a, b) => a - b)).toEqual(values);
	expect(new Set(values).size).toBe(values.length);
}

it("a responsive peer never goes stale", () => {
	expectAscending(
		protocol.SUSPENDED_MS,
		protocol.EVICT_INTERVAL_MS,
		protocol.PING_INTERVAL_MS,
		protocol.STALE_AFTER_MS,
	);
	expectAscending(
		protocol.PING_INTERVAL_MS + protocol.EVICT_INTERVAL_MS + protocol.SUSPENDED_MS,
		protocol.STALE_AFTER_MS,
	);
	expectAscending(protocol.START_JITTER_MS, protocol.PING_INTERVAL_MS);
});

it("the peer list fits all learned addresses", () => {
	expectAscending(protocol.MAX_INDIRECT_PEERS, protocol.MAX_PEERS);
	expectAscending(protocol.DIALLED_LINKS, protocol.MAX_LEARNED_ADDRESSES, protocol.MAX_PEERS);
});

it("inbound and dialled peers always fit", () => {
	expect(protocol.MAX_PEERS - protocol.MAX_INDIRECT_PEERS).toBeGreaterThanOrEqual(transport.MAX_LINKS);
	expect(protocol.DIALLED_LINKS).toBeLessThanOrEqual(transport.DEFAULT_LIMITS.reservedOutboundLinks);
});

it("redial and ban limits are consistent", () => {
	expectAscending(protocol.REDIAL_CAP.minMs, protocol.REDIAL_CAP.maxMs, protocol.RECENT_MS);
	expectAscending(0, protocol.REDIAL_CAP.fractionOfAbsence, 1);
	// A dial ends before the next one to the same address is due.
	expectAscending(transport.DEFAULT_LIMITS.dialTimeoutMs, protocol.REDIAL_CAP.maxMs);
	expectAscending(protocol.PENALTY_HALF_LIFE_MS, protocol.BAN_MS);
});

it("send rates stay below receive limits", () => {
	expectAscending(protocol.MAX_INTRODUCTIONS, protocol.PRIME_RATE.burst);
	expectAscending(protocol.FORWARD_RATE.burst, protocol.PRIME_RATE.burst);
	expectAscending(protocol.FORWARD_RATE.perSecond, protocol.PRIME_RATE.perSecond);
	expect(protocol.PRIME_TTL).toBeLessThanOrEqual(protocol.MAX_FORWARDED_TTL);
});

it("a first message fits the untrusted line limit", () => {
	const max = Number.MAX_SAFE_INTEGER;
	const longest = {
		msg_type: "PRIME",
		msg_id: max,
		msg_forwarder: max,
		msg_originator: max,
		ttl: protocol.MAX_VALID_TTL,
		data: max,
		msg_originator_addr: "a".repeat(protocol.MAX_ADDRESS_LENGTH),
	};
	const msg_peers = Array.from({ length: protocol.MAX_LISTED_PEERS }, () => max);
	const ping = JSON.stringify({ ...longest, msg_type: "PING", data: null, msg_peers });
	expect(parseMessage(ping)).toMatchObject({ message: { msg_peers } });
	expect(Buffer.byteLength(ping)).toBeLessThanOrEqual(transport.DEFAULT_LIMITS.untrustedLineLimitBytes);

	const line = JSON.stringify(longest);
	expect(parseMessage(line)).toMatchObject({ kind: "message", message: longest });
	expect(Buffer.byteLength(line)).toBeLessThanOrEqual(transport.DEFAULT_LIMITS.untrustedLineLimitBytes);
});
