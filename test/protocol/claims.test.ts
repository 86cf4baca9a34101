// Tests how a node decides announced primes: which it tests, which it looks up, and how much of a
// flood it remembers.
import { describe, expect, it } from "vitest";
import type { Prime } from "../../src/protocol/base/messages.ts";
import { Claims } from "../../src/protocol/claims.ts";
import { MAX_CLAIMS, MAX_CHECK_SECONDS, MAX_UNVERIFIED_CLAIMS } from "../../src/protocol/limits.ts";
import { candidatesAbove, isKnownMersenne } from "../../src/search/exponents.ts";
import { KNOWN_LIST_COMPLETE_TO } from "../../src/common/known-primes.ts";

function prime(exponent: number, originator: number): Prime {
	return {
		msg_type: "PRIME",
		msg_id: exponent,
		msg_forwarder: originator,
		msg_originator: originator,
		ttl: 0,
		data: exponent,
	};
}

/**
 * The duration of a test: 6.5 s for the exponent 300,000. Returns 0 if it would exceed
 * MAX_CHECK_SECONDS.
 */
function secondsPerCheck(exponent: number): number {
	const seconds = 6.5 * (exponent / 300_000) ** 2;
	return seconds > MAX_CHECK_SECONDS ? 0 : seconds;
}

function createClaims({ testedUpTo = 2, verified = 2, secondsOf = secondsPerCheck } = {}): Claims {
	const primes = {
		isVerified: (exponent: number) => exponent === verified,
		largest: { exponent: 2, finder: 1, message: null },
		testedUpTo,
	};
	return new Claims({
		primes,
		takesPrecedence: (one, other) => one.msg_originator < other.msg_originator,
		secondsPerCheck: secondsOf,
	});
}

describe("announced primes", () => {
	it("record the finder and the first claimant", () => {
		const claims = createClaims();
		for (const originator of [5, 7, 3, 9]) claims.add(prime(31, originator));
		expect(claims.decide(31)).toMatchObject({ message: { msg_originator: 3 }, first: { msg_originator: 5 } });
		expect(claims.decide(31)).toBeUndefined();
	});

	it("are tested in ascending order", () => {
		const claims = createClaims();
		for (const exponent of [521, 31, 127]) claims.add(prime(exponent, 5));

		const tested: number[] = [];
		for (let next = claims.next(); next !== null; next = claims.next()) {
			expect(next.verdict).toBeNull();
			expect(claims.next()).toBeNull();
			tested.push(next.exponent);
			claims.decide(next.exponent, "prime");
		}
		expect(tested).toEqual([31, 127, 521]);
	});

	it("wait for a running test", () => {
		let seconds = 1;
		const claims = createClaims({ secondsOf: () => seconds });
		claims.add(prime(31, 5));
		claims.next();
		seconds = 0;
		expect(claims.next()).toBeNull();

		seconds = 1;
		claims.add(prime(127, 5));
		claims.decide(31);
		expect(claims.next()).toBeNull();

		claims.decide(31, "unverified");
		expect(claims.next()).toEqual({ exponent: 127, verdict: null });
		expect(claims.unverified).toEqual([]);
	});

	it("are queued only if larger and unverified", () => {
		const claims = createClaims({ testedUpTo: 31, verified: 127 });
		expect(claims.add(prime(19, 5))).toBe(false);
		expect(claims.add(prime(31, 5))).toBe(false);
		expect(claims.add(prime(61, 5))).toBe(true);
		expect(claims.add(prime(127, 5))).toBe(false);
	});

	it("stay unverified if unlisted and untested", () => {
		const claims = createClaims({ testedUpTo: 136_279_841 });
		const exponents = [80_000_000, 82_589_933, 140_000_000];
		for (const exponent of exponents) claims.add(prime(exponent, 5));
		expect(exponents.map((exponent) => claims.isUnverified(exponent))).toEqual([true, false, false]);

		for (let count = 3; count <= 1_024; count++) claims.add(prime(90_000_000 + count, 5));
		expect(exponents.map((exponent) => claims.decide(exponent) !== undefined)).toEqual([false, true, true]);
	});

	it("overtake only the finds below them", () => {
		const claims = createClaims();
		expect(claims.knowsPrimeAbove(2)).toBe(false);

		claims.add(prime(13, 5));
		expect(claims.knowsPrimeAbove(7)).toBe(true);
		expect(claims.knowsPrimeAbove(13)).toBe(false);
		expect(claims.knowsPrimeAbove(17)).toBe(false);
	});

	it("are refuted by the list of known primes", () => {
		const claims = createClaims();
		claims.add(prime(216_091, 5));
		expect(claims.next()).toEqual({ exponent: 216_091, verdict: null });

		let count = 0;
		for (const exponent of candidatesAbove(300_000)) {
			if (++count > 2 * MAX_CLAIMS) break;
			if (isKnownMersenne(exponent)) continue;
			claims.add(prime(exponent, 66));
			expect(claims.next()).toEqual({ exponent, verdict: "composite" });
			claims.decide(exponent, "composite");
		}
		expect(claims.decide(216_091)).toBeDefined();
	});

	it("are looked up if too slow to test", () => {
		const claims = createClaims();
		claims.add(prime(136_279_841, 5));
		expect(claims.next()).toEqual({ exponent: 136_279_841, verdict: "known" });

		claims.decide(136_279_841, "known");
		const first = KNOWN_LIST_COMPLETE_TO + 1;
		for (let exponent = first; exponent < first + MAX_CLAIMS + 10; exponent++) {
			claims.add(prime(exponent, 5));
			expect(claims.next()).toEqual({ exponent, verdict: "unverified" });
			claims.decide(exponent, "unverified");
		}

		const last = first + MAX_CLAIMS + 10;
		expect(claims.unverified.map(({ data }) => data)).toEqual(
			Array.from({ length: MAX_UNVERIFIED_CLAIMS }, (_, index) => last - MAX_UNVERIFIED_CLAIMS + index),
		);
		// The oldest were forgotten.
		expect(claims.decide(first)).toBeUndefined();
		expect(claims.decide(last - 1)?.message.data).toEqual(last - 1);

		claims.clear();
		expect(claims.unverified).toEqual([]);
	});
});
