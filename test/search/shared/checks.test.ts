// Tests which results of other keys a node tests again.
import { expect, test } from "vitest";
import { CONFIRMATIONS_FOR_TRUST, BATCH_INTERVAL_MS } from "../../../src/search/limits.ts";
import { Checks } from "../../../src/search/shared/checks.ts";
import { Disputes } from "../../../src/search/shared/disputes.ts";
import { Trust } from "../../../src/search/shared/trust.ts";

/** This key and all higher ones are untrusted. */
const UNTRUSTED = 7;

function newChecks(activeTrustedCount = 0, search = { frontier: 5_000 }): Checks {
	return new Checks({
		random: () => 0.5,
		secondsPerTest: (exponent) => (exponent / 100_000) ** 2,
		doubleCheck: 1,
		trust: { isUntrusted: (key) => key >= UNTRUSTED, confirmed: () => 0 },
		frontier: () => search.frontier,
		isTestedHere: () => false,
		activeTrustedCount: () => activeTrustedCount,
	});
}

/** No other node is working, so this one is responsible for every dispute. */
function newDisputes(checks: Checks): Disputes {
	return new Disputes({
		checks,
		knowledge: { records: () => [] },
		trust: new Trust(),
		activeKeys: () => [],
		keyHashOf: () => 0,
		secondsPerTest: () => 1,
	});
}

/** The key publishes a new residue. */
function publish(checks: Checks, key: number, exponent: number, res64 = "A".repeat(16)): void {
	checks.onResult(0, key, { kind: "LL", exponent, res64, shift: 0 });
}

test("tests of an untrusted key replace double checks of trusted keys", () => {
	const checks = newChecks();
	for (let exponent = 0; exponent < 10; exponent++) publish(checks, UNTRUSTED, 5_003 + exponent);
	const later = 10 * BATCH_INTERVAL_MS;
	const queued = [];
	for (let next = checks.next(later); next !== undefined; next = checks.next(later)) queued.push(next);
	expect(queued.map(({ reason }) => reason)).toEqual(Array(CONFIRMATIONS_FOR_TRUST).fill("untrusted"));
	for (let index = 0; index < CONFIRMATIONS_FOR_TRUST; index++) publish(checks, 1, 6_007 + index);
	expect(checks.next(later)).toBeUndefined();
	publish(checks, 1, 7_001);
	expect(checks.next(later)).toEqual({ exponent: 7_001, reason: "double-check" });
});

test("the more nodes trust each other, the fewer of them test an untrusted key at the same time", () => {
	const checked = [0, 1, 2, 3, 100].filter((trustedCount) => {
		const checks = newChecks(trustedCount);
		for (let exponent = 0; exponent < 10; exponent++) publish(checks, UNTRUSTED, 5_003 + exponent);
		return checks.next(10 * BATCH_INTERVAL_MS) !== undefined;
	});
	expect(checked).toEqual([0, 1, 2]);
});

test("results far above the search are checked only when the search approaches them", () => {
	const search = { frontier: 1_000_000 };
	const checks = newChecks(0, search);
	for (let index = 0; index < 10_000; index++) publish(checks, 1, 200_000_000 + index);
	publish(checks, 1, 1_000_003);
	expect(checks.next(0)).toEqual({ exponent: 1_000_003, reason: "double-check" });
	expect(checks.next(0)).toBeUndefined();
	search.frontier = 110_000_000;
	expect(checks.next(0)).toEqual({ exponent: 200_000_000, reason: "double-check" });
});

test.each(["two-trusted", "untrusted"] as const)(
	"disputes far above the search do not delay other disputes: %o",
	(dispute) => {
		const checks = newChecks(0, { frontier: 1_000_000 });
		const disputes = newDisputes(checks);
		for (let disputed = 0; disputed < 10_000; disputed++) disputes.add(0, 200_000_000 + disputed, dispute);
		expect(disputes.add(0, 1_000_003, dispute)).toBe(true);
		disputes.queueChecks(0);
		expect(checks.next(0)).toEqual({ exponent: 1_000_003, reason: "dispute" });
		expect(checks.next(0)).toBeUndefined();
	},
);

test("a dispute among many trusted keys is reported once, however many records follow", () => {
	const disputes = newDisputes(newChecks());
	const reported = (["untrusted", "two-trusted", "many-trusted", "many-trusted", "two-trusted"] as const).map(
		(dispute) => disputes.add(0, 5_003, dispute),
	);
	expect(reported).toEqual([true, true, false, false, false]);
});

test("false primes and contradicting results of new keys take only a small part of a node's time", () => {
	const checks = newChecks(0, { frontier: 1_000_000 });
	const disputes = newDisputes(checks);
	const TEST_MS = 100_000;
	let tested = 0;
	for (let key = UNTRUSTED; key < 1_000; key++) {
		publish(checks, key, 1_000_003 + key, "0".repeat(16));
		disputes.add(0, 1_010_003 + key, "untrusted");
	}
	for (let now = 0; now < 100 * TEST_MS; now += 1_000) {
		disputes.queueChecks(now);
		while (checks.next(now) !== undefined) tested++;
	}
	expect(tested).toBeGreaterThan(10);
	expect(tested).toBeLessThan(30);
});

test("claimed primes of a rejected key are not tested", () => {
	const checks = newChecks();
	for (let exponent = 5_003; exponent < 5_010; exponent++) publish(checks, UNTRUSTED, exponent, "0".repeat(16));
	expect(checks.next(0)).toEqual({ exponent: 5_003, reason: "prime" });
	checks.forget(UNTRUSTED);
	expect(checks.next(0)).toBeUndefined();
});

test("in a flood of keys, the claimed primes that are next in turn are kept for a restart", () => {
	const checks = newChecks();
	for (let index = 0; index < 1_000; index++) publish(checks, UNTRUSTED + index, 5_003 + index, "0".repeat(16));
	expect(checks.queued).toEqual(
		Array.from({ length: 64 }, (_, index) => ({ exponent: 5_003 + index, reason: "prime" })),
	);
});
