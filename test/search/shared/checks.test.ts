// Tests the lists of checks in floods. check-rates.test.ts has the ordinary cases.
import { expect, test } from "vitest";
import { Checks } from "../../../src/search/shared/checks/checks.ts";
import { Disputes } from "../../../src/search/shared/checks/disputes.ts";
import { Trust } from "../../../src/search/shared/checks/trust.ts";

const UNTRUSTED = 7;

function newChecks(search = { frontier: 5_000 }): Checks {
	return new Checks({
		random: () => 0.5,
		secondsPerTest: (exponent) => (exponent / 100_000) ** 2,
		options: { doubleCheck: 1 },
		disputes: { due: () => [] },
		trust: new Trust(),
		frontier: () => search.frontier,
		isTestedHere: () => false,
		activeTrustedCount: () => 0,
	});
}

/** No other node is working, so this one is responsible for every dispute. */
function newDisputes(checks: Checks): Disputes {
	return new Disputes({
		isTooFarAhead: (exponent) => checks.isTooFarAhead(exponent),
		knowledge: { records: () => [] },
		trust: new Trust(),
		activeKeys: () => [],
		keyHashOf: () => 0,
		secondsPerTest: () => 1,
	});
}

const firstDue = (checks: Checks): unknown => checks.due(0).next().value;

test("results far above the search are checked only when the search approaches them", () => {
	const search = { frontier: 1_000_000 };
	const checks = newChecks(search);
	for (let index = 0; index < 10_000; index++) checks.doubleChecks.drawFromNewResult(200_000_000 + index);
	checks.doubleChecks.drawFromNewResult(1_000_003);
	expect(firstDue(checks)).toEqual({ exponent: 1_000_003, reason: "double-check" });
	expect([...checks.due(0)]).toHaveLength(1);

	search.frontier = 110_000_000;
	expect(firstDue(checks)).toEqual({ exponent: 200_000_000, reason: "double-check" });
});

test.each(["two-trusted", "untrusted"] as const)(
	"disputes far above the search do not delay other disputes: %o",
	(dispute) => {
		const checks = newChecks({ frontier: 1_000_000 });
		const disputes = newDisputes(checks);
		for (let disputed = 0; disputed < 10_000; disputed++) disputes.add(0, 200_000_000 + disputed, dispute);
		expect(disputes.add(0, 1_000_003, dispute)).toBe(true);
		expect([...disputes.due(0, () => true)]).toEqual([1_000_003]);
	},
);

test("a dispute among many trusted keys is reported once, however many records follow", () => {
	const disputes = newDisputes(newChecks());
	const reported = (["untrusted", "two-trusted", "many-trusted", "many-trusted", "two-trusted"] as const).map(
		(dispute) => disputes.add(0, 5_003, dispute),
	);
	expect(reported).toEqual([true, true, false, false, false]);
});

test("claimed primes of a rejected key are not tested", () => {
	const checks = newChecks();
	for (let exponent = 5_003; exponent < 5_010; exponent++) checks.onPrimeClaimed(UNTRUSTED, exponent);
	expect(firstDue(checks)).toEqual({ exponent: 5_003, reason: "prime", claimant: UNTRUSTED });
	checks.forget(UNTRUSTED);
	expect(firstDue(checks)).toBeUndefined();
});

test("a list of over 4,096 exponents loses its highest 256", () => {
	const checks = newChecks();
	for (let exponent = 4_095; exponent >= 0; exponent--) checks.add(exponent, "double-check");
	expect(checks.toStore).toHaveLength(4_096);

	checks.add(4_096, "double-check");
	expect(checks.doubleChecks.drawn.has(3_840)).toBe(true);
	expect(checks.doubleChecks.drawn.has(3_841)).toBe(false);
});

test("4,096 disputes are kept, and one that finds no room is not reported", () => {
	const disputes = newDisputes(newChecks());
	const reported = Array.from({ length: 4_097 }, (_, index) => disputes.add(0, 5_000 + index, "untrusted"));
	expect(reported.indexOf(false)).toBe(4_096);
	expect(disputes.all.length).toEqual(4_097 - 256);
});
