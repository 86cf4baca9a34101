// Tests how much is stored of the journals of other keys. docs/design/search.md names the limits.
import { expect, test } from "vitest";
import type { Journal, TrustLevel } from "../../../src/search/shared/events.ts";
import { MAX_JOURNALS } from "../../../src/search/limits.ts";
import { MAX_BATCH_BYTES } from "../../../src/search/batch.ts";
import { JournalsUnderTest, messagesIn } from "./journals-under-test.ts";

const HOUR_S = 3_600;
const MIB = 2 ** 20;
const ENDLESS = 1_000_000;

/** A node with a partner that delivers as many maximum-size batches as are requested. */
class FloodedNode extends JournalsUnderTest {
	readonly partner;

	constructor() {
		super();
		this.batchBytes = MAX_BATCH_BYTES;
		this.deliverOnRequest();
		this.partner = this.connect(1);
	}

	admit(key: string): Journal {
		this.run(() => {
			this.journals.admit(this.now, key);
		});
		return this.journals.table.find(key)!;
	}

	trust(key: string, level: TrustLevel): void {
		const journal = this.admit(key);
		if (journal.trust !== level) this.run(() => this.journals.setTrust(journal, level));
	}

	/**
	 * The partner announces endless journals of these keys for this time. Returns the bytes that are
	 * stored of each.
	 */
	flood(keys: readonly string[], seconds: number, everySeconds = 10): number[] {
		for (const end = this.now + seconds * 1_000; this.now < end;) {
			this.announce(this.partner, keys, ENDLESS);
			this.advance(everySeconds * 1_000, everySeconds * 1_000);
		}
		return keys.map((key) => this.journals.table.find(key)?.bytes ?? 0);
	}
}

test("the journal of a trusted key may quickly reach a million records, and then grows only as fast as a node can test", () => {
	const node = new FloodedNode();
	node.trust("trusted", "trusted");

	const burstBytes = node.flood(["trusted"], 10, 1)[0]!;
	// A record takes about 64 bytes, and a batch with a single record about 256.
	expect(burstBytes).toBeGreaterThanOrEqual(64 * MIB);

	const bytesPerSecond = (node.flood(["trusted"], HOUR_S)[0]! - burstBytes) / HOUR_S;
	expect(bytesPerSecond).toBeGreaterThan(128);
	expect(bytesPerSecond).toBeLessThan(300);
	expect(node.flood(["untrusted"], HOUR_S)[0]).toBeLessThan(burstBytes / 2);
});

test("the journals of many trusted keys stay within a shared limit, and each of them can still grow", () => {
	const node = new FloodedNode();
	const keys = Array.from({ length: 20 }, (_, index) => `trusted ${index}`);
	for (const key of keys) node.trust(key, "trusted");

	const bytes = keys.flatMap((key) => node.flood([key], HOUR_S, 60));
	expect(Math.min(...bytes)).toBeGreaterThan(0);
	// 256 MiB at any speed, and then about 1 MiB for each key in its hour.
	expect(bytes.reduce((sum, each) => sum + each, 0)).toBeLessThan((256 + keys.length) * MIB);
});

test("to make room for new keys, journals of rejected keys are deleted first, then unconfirmed ones, and never those of trusted keys", () => {
	const node = new FloodedNode();
	const levels = ["rejected", "untrusted", "confirmed", "trusted"] as const;
	for (const level of levels) {
		for (let index = 0; index < MAX_JOURNALS / 5; index++) {
			node.trust(`${level} ${index}`, level === "confirmed" ? "untrusted" : level);
		}
	}

	const isStored = (key: string): boolean => node.journals.table.find(key) !== undefined;
	const remaining = (): number[] =>
		levels.map(
			(level) => Array.from({ length: MAX_JOURNALS / 5 }, (_, index) => `${level} ${index}`).filter(isStored).length,
		);

	for (let index = 0; index < MAX_JOURNALS / 3; index++) node.admit(`new ${index}`);
	const [rejected, untrusted, confirmed, trusted] = remaining();
	expect(rejected).toBeLessThan(MAX_JOURNALS / 5);
	expect(untrusted).toEqual(MAX_JOURNALS / 5);
	expect(confirmed).toEqual(MAX_JOURNALS / 5);
	expect(trusted).toEqual(MAX_JOURNALS / 5);

	for (let index = 0; index < MAX_JOURNALS / 3; index++) node.admit(`newer ${index}`);
	expect(remaining()[0]).toBe(0);
	expect(remaining().slice(2)).toEqual([MAX_JOURNALS / 5, MAX_JOURNALS / 5]);
	expect(node.journals.table.size).toBeLessThanOrEqual(MAX_JOURNALS);

	// Each deletion is reported once, so that the search and the database delete the journal too.
	const deleted = node.outputsOfType("deleted").flatMap(({ journals }) => journals.map(({ key }) => key));
	expect(new Set(deleted).size).toBe(deleted.length);
	expect(node.outputsOfType("store").flatMap(({ change }) => change.dropKeys ?? [])).toEqual(deleted);
});

test("the journals of untrusted keys stay within a shared limit, and a deleted one is fetched again only after a pause, and if it has new batches", () => {
	const node = new FloodedNode();
	const keys = Array.from({ length: 40 }, (_, index) => `untrusted ${index}`);
	node.flood(keys, 60);
	node.announce(node.partner, keys, 1);

	const storedBytes = (): number => keys.reduce((sum, key) => sum + (node.journals.table.find(key)?.bytes ?? 0), 0);
	expect(storedBytes()).toBeLessThanOrEqual(64 * MIB);
	expect(storedBytes()).toBeGreaterThan(32 * MIB);

	const deleted = node.outputsOfType("deleted").flatMap(({ journals }) => journals);
	const { key, seq } = deleted.findLast((journal) => node.journals.table.find(journal.key) === undefined)!;
	const isRequested = (upTo: number): boolean => {
		node.announce(node.partner, [key], upTo);
		return messagesIn(node.advance(1_000), "WANT").some(({ data }) => data.some(([each]) => each === key));
	};
	expect(isRequested(seq + 1)).toBe(false);

	node.advance(8 * HOUR_S * 1_000, 600_000);
	expect(isRequested(seq)).toBe(false);
	expect(isRequested(seq + 1)).toBe(true);
});

test("a batch that is announced while its trusted journal is throttled is fetched afterwards", () => {
	const node = new FloodedNode();
	node.trust("ann", "trusted");
	node.journals.table.addBytes(Number.NEGATIVE_INFINITY, node.admit("ann"), 64 * MIB);
	node.batchBytes = 1_000;

	for (const seq of [1, 2]) {
		node.announce(node.partner, ["ann"], seq);
		node.sleep(2_000);
	}

	node.sleep(20_000);
	expect(node.admit("ann").seq).toBe(2);
});
