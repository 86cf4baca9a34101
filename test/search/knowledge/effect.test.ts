// What a new result means, given the earlier results for its exponent. Each case lists its records as
// [key, result], where keys are numbers: 1 is the node's own, 2 to 5 are trusted, and 6 up are not.
import { describe, expect, it } from "vitest";
import { DUPLICATE, type Effect } from "../../../src/search/knowledge/evaluation.ts";
import { Knowledge } from "../../../src/search/knowledge/knowledge.ts";
import { LL, type ResultRecord } from "../../../src/search/record.ts";

const P = 9_689;
const RIGHT = "AAAAAAAAAAAAAAAA";
const WRONG = "BBBBBBBBBBBBBBBB";
const OTHER = "CCCCCCCCCCCCCCCC";
/** The residue of a prime in a Lucas-Lehmer test. As a PRP residue it has no special meaning. */
const ZERO = "0000000000000000";
const FACTOR: ResultRecord = { kind: "factor", exponent: P, factor: "1234567" };

function ll(res64: string, shift = 0): ResultRecord {
	return { kind: "LL", exponent: P, res64, shift };
}
function prp(res64: string): ResultRecord {
	return { kind: "PRP", exponent: P, res64, shift: 1 };
}
/** A residue from the check of a proof. */
function proved(res64: string): ResultRecord {
	return { kind: "PRP", exponent: P, res64, shift: 0, isByProof: true };
}

/**
 * Adds records in this order. Returns the effect of the last one. Keys 1 to 5 are trusted, the
 * others are not. 1 is the node's own key.
 */
function after(...records: readonly (readonly [key: number, record: ResultRecord])[]): {
	readonly effect: Effect & { readonly dispute: string | null; readonly wrongKeys: readonly number[] };
	readonly state: string;
} {
	const knowledge = new Knowledge({ evaluator: { ownKey: 1, isShortTest: () => true } });
	for (let key = 1; key <= 5; key++) knowledge.setTrusted(key, true);
	let effect = DUPLICATE;
	for (const [key, record] of records) effect = knowledge.add(key, record);
	return {
		effect: { ...effect, dispute: knowledge.dispute(P), wrongKeys: knowledge.wrongKeys(P) },
		state: knowledge.state(P),
	};
}

const none = { agrees: [], dispute: null, wrongKeys: [] };

describe("a new record", () => {
	it("settles the exponent only if its key is trusted", () => {
		expect(after([1, ll(RIGHT)])).toEqual({ state: "tested", effect: { type: "first", ...none } });
		expect(after([6, ll(RIGHT)])).toEqual({ state: "open", effect: { type: "first", ...none } });
		expect(after([1, ll(ZERO)])).toEqual({ state: "prime", effect: { type: "first", ...none } });
		expect(after([1, prp(ZERO)]).state).toBe("tested");
		expect(after([1, FACTOR])).toEqual({ state: "factored", effect: { type: "first", ...none } });
	});

	it("is a duplicate if the key published the same residue before, even with another shift", () => {
		expect(after([1, ll(RIGHT)], [1, ll(RIGHT, 5)])).toEqual({
			state: "tested",
			effect: { type: "duplicate", ...none },
		});
	});

	it("agrees with the records of trusted and untrusted keys", () => {
		expect(after([1, ll(RIGHT)], [2, ll(RIGHT)])).toEqual({
			state: "double-checked",
			effect: { ...none, type: "compared", agrees: [1] },
		});
		expect(after([1, ll(ZERO)], [2, ll(ZERO)]).state).toBe("prime");
		expect(after([6, ll(RIGHT)], [2, ll(RIGHT)])).toEqual({
			state: "tested",
			effect: { ...none, type: "compared", agrees: [6] },
		});
	});

	it("causes a dispute if it contradicts another one, until a third agrees with the node's own test", () => {
		expect(after([1, ll(RIGHT)], [2, ll(WRONG)])).toEqual({
			state: "disputed",
			effect: { ...none, type: "compared", dispute: "two-trusted" },
		});
		expect(after([1, ll(RIGHT)], [2, ll(WRONG)], [3, ll(RIGHT)])).toEqual({
			state: "double-checked",
			effect: { type: "compared", agrees: [1], dispute: "many-trusted", wrongKeys: [] },
		});
	});

	it("can be wrong even if its key is untrusted", () => {
		expect(after([1, proved(RIGHT)], [2, prp(WRONG)], [6, prp(OTHER)]).effect.wrongKeys).toEqual([2, 6]);
	});

	it("leaves the exponent disputed if two keys contradict two others, until a third joins one side", () => {
		const tie = [
			[1, ll(RIGHT)],
			[2, ll(WRONG)],
			[3, ll(RIGHT)],
			[4, ll(WRONG)],
		] as const;
		expect(after(...tie).state).toBe("disputed");
		expect(after(...tie, [5, ll(RIGHT)])).toMatchObject({ state: "double-checked", effect: { wrongKeys: [] } });
	});

	it("of another kind of test does not make a dispute one among many keys", () => {
		expect(after([2, ll(RIGHT)], [3, ll(WRONG)], [4, prp(OTHER)]).effect.dispute).toBe("two-trusted");
		expect(after([2, ll(ZERO)], [3, prp(OTHER)], [4, prp(OTHER)]).effect.dispute).toBe("many-trusted");
		expect(after([2, ll(RIGHT)], [3, ll(RIGHT)], [6, ll(WRONG)]).effect.dispute).toBe("untrusted");
		expect(after([6, ll(RIGHT)], [6, ll(WRONG)]).effect.dispute).toBeNull();
	});

	it("does not confirm another record of the same key", () => {
		expect(after([1, ll(RIGHT)], [1, ll(WRONG)])).toMatchObject({ state: "disputed", effect: { type: "first" } });
		expect(after([1, ll(RIGHT)], [1, prp(RIGHT)]).state).toBe("tested");
	});

	it("of another kind of test is compared only in whether the number is prime", () => {
		expect(after([1, ll(RIGHT)], [2, prp(RIGHT)])).toEqual({ state: "tested", effect: { type: "first", ...none } });
		expect(after([1, ll(ZERO)], [2, prp(RIGHT)])).toMatchObject({
			state: "disputed",
			effect: { dispute: "two-trusted", wrongKeys: [] },
		});
		expect(after([2, ll(ZERO)], [1, proved(RIGHT)], [3, prp(RIGHT)])).toMatchObject({
			state: "double-checked",
			effect: { wrongKeys: [2] },
		});
		expect(after([2, ll(ZERO)], [3, ll(ZERO)], [4, prp(RIGHT)], [5, prp(RIGHT)]).state).toBe("disputed");
		expect(after([1, ll(RIGHT)], [2, prp(OTHER)], [3, prp(OTHER)], [6, ll(WRONG)]).effect.wrongKeys).toEqual([]);
	});

	it("from the node's check of a proof is a double check once the prover's result is there too", () => {
		expect(after([1, proved(RIGHT)], [6, prp(RIGHT)]).state).toBe("double-checked");
		const knowledge = new Knowledge({ evaluator: { ownKey: 1 } });
		knowledge.add(1, proved(RIGHT));
		knowledge.setTrusted(1, true);
		expect(knowledge.state(P)).toBe("tested");
	});

	it("from the database is compared with the earlier ones, if there are any", () => {
		const rows = [7, 7, 8, 7].flatMap((low, key) => [key, P, LL, 0, low, 0]);
		const compared: unknown[] = [];
		new Knowledge({}).addPacked({ rows: Uint32Array.from(rows), finders: [] }, Uint32Array.of(0, 1, 2, 3), (...facts) =>
			compared.push(facts),
		);
		expect(compared).toEqual([
			[1, P, [0], true],
			[2, P, [], false],
			[3, P, [0, 1], false],
		]);
	});

	it("is irrelevant once a factor is known, except that a claimed prime is then known to be false", () => {
		expect(after([1, FACTOR], [2, ll(RIGHT)])).toEqual({ state: "factored", effect: { type: "irrelevant", ...none } });
		expect(after([1, FACTOR], [2, FACTOR]).effect.type).toBe("irrelevant");
		expect(after([1, ll(ZERO)], [2, FACTOR])).toMatchObject({
			state: "factored",
			effect: { dispute: null, wrongKeys: [1] },
		});
		expect(after([1, FACTOR], [2, ll(ZERO)])).toMatchObject({
			state: "factored",
			effect: { type: "irrelevant", wrongKeys: [2] },
		});
	});

	it("is irrelevant if its exponent is not prime, has a small factor, or is too small to share", () => {
		const knowledge = new Knowledge({});
		knowledge.setTrusted(1, true);
		knowledge.setSmallResult(13, true);
		for (const exponent of [9_687, 11, 13]) {
			expect(knowledge.add(1, { kind: "LL", exponent, res64: ZERO, shift: 0 }).type).toBe("irrelevant");
		}
		expect(knowledge.state(9_687)).toBe("none");
	});

	it("can decide a dispute once its key becomes trusted", () => {
		const knowledge = new Knowledge({ evaluator: { ownKey: 1, isShortTest: () => true } });
		knowledge.setTrusted(1, true);
		knowledge.setTrusted(2, true);
		knowledge.add(1, ll(RIGHT));
		knowledge.add(2, ll(WRONG));
		knowledge.add(6, ll(RIGHT));
		expect(knowledge.state(P)).toBe("disputed");

		knowledge.setTrusted(6, true);
		expect(knowledge.state(P)).toBe("double-checked");
		expect(knowledge.wrongKeys(P)).toEqual([]);
	});

	it("is not stored if its key already has two other residues for the exponent", () => {
		const knowledge = new Knowledge({});
		for (let time = 0; time < 1_000; time++) knowledge.add(1, ll(String(time).padStart(16, "0")));
		expect(knowledge.size.records).toBe(2);
		expect(knowledge.records(P).map(({ res64 }) => res64)).toEqual(["0000000000000000", "0000000000000001"]);
	});
});

describe("a node for which a test is short", () => {
	const OWN = 5;
	const evaluated = (...records: readonly (readonly [key: number, res64: string])[]): unknown => {
		const knowledge = new Knowledge({ evaluator: { ownKey: OWN, isShortTest: () => true } });
		for (let key = 1; key <= 5; key++) knowledge.setTrusted(key, true);
		for (const [key, res64] of records) knowledge.add(key, ll(res64));
		return [knowledge.state(P), knowledge.wrongKeys(P)];
	};

	it("rejects no key because of a majority, even one that includes its own test", () => {
		expect(evaluated([1, RIGHT], [2, WRONG], [3, WRONG])).toEqual(["double-checked", []]);
		expect(evaluated([1, RIGHT], [2, WRONG], [OWN, RIGHT])).toEqual(["double-checked", []]);
	});

	it("regards the exponent as disputed if any number of keys contradict its own test", () => {
		expect(evaluated([1, WRONG], [2, WRONG], [3, WRONG], [OWN, RIGHT])).toEqual(["disputed", []]);
		expect(evaluated([OWN, RIGHT], [1, WRONG], [2, WRONG], [3, WRONG])).toEqual(["disputed", []]);
	});
});

describe("a node for which a test would take long", () => {
	const OWN = 5;
	const evaluated = (
		...records: readonly (readonly [key: number, record: ResultRecord])[]
	): readonly [string, unknown] => {
		const knowledge = new Knowledge({ evaluator: { ownKey: OWN, isShortTest: () => false } });
		for (let key = 1; key <= 5; key++) knowledge.setTrusted(key, true);
		for (const [key, record] of records) knowledge.add(key, record);
		return [knowledge.state(P), knowledge.wrongKeys(P)];
	};

	it("regards agreeing results as one test, unless one of the keys has checked a proof", () => {
		expect(evaluated([1, prp(RIGHT)], [2, prp(RIGHT)])).toEqual(["tested", []]);
		expect(evaluated([1, prp(RIGHT)], [2, proved(RIGHT)])).toEqual(["double-checked", []]);
		expect(evaluated([6, proved(RIGHT)], [1, prp(RIGHT)], [2, prp(RIGHT)])).toEqual(["tested", []]);
	});

	it("rejects no key because two others agree, even if they claim to have checked a proof", () => {
		expect(evaluated([1, prp(RIGHT)], [2, prp(WRONG)], [3, prp(WRONG)])).toEqual(["tested", []]);
		expect(evaluated([1, prp(RIGHT)], [2, prp(WRONG)], [3, proved(WRONG)])[1]).toEqual([]);
	});

	it("trusts a proof that it has checked itself more than any number of keys", () => {
		expect(
			evaluated([1, prp(RIGHT)], [2, prp(WRONG)], [3, proved(WRONG)], [4, prp(WRONG)], [OWN, proved(RIGHT)]),
		).toEqual(["double-checked", [2, 3, 4]]);
	});
});
