// The limits of the transport depend on each other, and only work as documented if these relations
// hold.
import { expect, it } from "vitest";
import { LARGEST_EXPONENT } from "../../src/search/exponents.ts";
import { read } from "../../src/common/json-schemas.ts";
import { LEASES } from "../../src/protocol/messages/shared.ts";
import { MAX_BLOCKS_PER_LEASE, MAX_LEASES_PER_MESSAGE } from "../../src/search/limits.ts";
import { MAX_BATCH_BYTES } from "../../src/search/batch.ts";
import * as limits from "../../src/net/limits.ts";
import { READ_SLICE_MS, READ_TURN_MS } from "../../src/net/read-scheduler.ts";

/** The size of a message without its data. */
const ENVELOPE_BYTES = 512;

it("line limits are below queue limits", () => {
	expect(limits.DEFAULT_LIMITS.untrustedLineLimitBytes).toBeLessThan(limits.DEFAULT_LIMITS.lineLimitBytes);
	expect(limits.DEFAULT_LIMITS.lineLimitBytes + limits.QUEUED_LINE_OVERHEAD_BYTES).toBeLessThan(
		limits.DEFAULT_LIMITS.linkQueueLimitBytes,
	);
	expect(limits.WRITE_BATCH_BYTES).toBeLessThan(limits.DEFAULT_LIMITS.linkQueueLimitBytes);
	expect(limits.DEFAULT_LIMITS.linkQueueLimitBytes).toBeLessThan(limits.DEFAULT_LIMITS.totalQueueLimitBytes);
	// Otherwise the limit for all queues together would never apply.
	expect(limits.DEFAULT_LIMITS.totalQueueLimitBytes).toBeLessThan(
		limits.MAX_LINKS * limits.DEFAULT_LIMITS.linkQueueLimitBytes,
	);
});

it("two batches fit in a line", () => {
	expect(2 * MAX_BATCH_BYTES + ENVELOPE_BYTES).toBeLessThanOrEqual(limits.DEFAULT_LIMITS.lineLimitBytes);
});

it.for([LARGEST_EXPONENT, Number.MAX_SAFE_INTEGER])("a full LEASE fits in a line, up to exponent %i", (last) => {
	const cells = Array.from({ length: MAX_BLOCKS_PER_LEASE }, (_, index) => last - MAX_BLOCKS_PER_LEASE + index + 1);
	const lease = { key: "k".repeat(43), number: Number.MAX_SAFE_INTEGER, cells, seconds: 3_600, sig: "s".repeat(86) };
	const leases = read(
		LEASES,
		Array.from({ length: MAX_LEASES_PER_MESSAGE }, () => lease),
	);
	expect(leases !== undefined).toBe(last === LARGEST_EXPONENT);
	expect(JSON.stringify(leases ?? []).length + ENVELOPE_BYTES).toBeLessThanOrEqual(
		limits.DEFAULT_LIMITS.lineLimitBytes,
	);
});

it("inbound and outbound links both have room", () => {
	expect(limits.DEFAULT_LIMITS.reservedOutboundLinks).toBeLessThanOrEqual(limits.MAX_LINKS / 2);
	expect(limits.DEFAULT_LIMITS.silentLinkLimit).toBeLessThan(
		limits.MAX_LINKS - limits.DEFAULT_LIMITS.reservedOutboundLinks,
	);
	// Neither one source nor a few networks can take all connections.
	expect(limits.DEFAULT_LIMITS.linksPerSource).toBeLessThan(limits.DEFAULT_LIMITS.linksPerNetwork);
	expect(3 * limits.DEFAULT_LIMITS.linksPerNetwork).toBeLessThan(
		limits.MAX_LINKS - limits.DEFAULT_LIMITS.reservedOutboundLinks,
	);
	expect(limits.DEFAULT_LIMITS.inboundPerSecond).toBeLessThanOrEqual(limits.DEFAULT_LIMITS.silentLinkLimit);
	// All sources that can connect within a second are remembered. Otherwise a source could reset its
	// limit by opening connections from many others.
	expect(limits.MAX_RATE_LIMITED_SOURCES).toBeGreaterThan(limits.MAX_LINKS);
});

it("timeouts are consistently ordered", () => {
	expect(limits.DEFAULT_LIMITS.flushTimeoutMs).toBeLessThan(limits.DEFAULT_LIMITS.drainTimeoutMs);
	expect(READ_SLICE_MS).toBeLessThan(READ_TURN_MS);
});
