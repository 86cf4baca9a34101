/** @module-tag long */
// Keys cost nothing, so they must not be able to switch off a node's checks, or to multiply them.
import { expect, test } from "vitest";
import { Knowledge } from "../../../src/search/knowledge/knowledge.ts";
import { DAY, HOUR, MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { factor, FACTORABLE, LIE, ll, OPEN, openFrom, times, WRONG } from "../core/scripted-peers.ts";

const SECONDS_PER_DAY = DAY / SECOND;

/** Finishes tests until none is running, and returns their number. */
function finishAll(node: ScriptedNode): number {
	let count = 0;
	for (; node.tests.length > 0; count++) node.finish();
	return count;
}

test("a restart does not end the pause between two disputes", () => {
	const node = new ScriptedNode({ secondsPerTest: SECONDS_PER_DAY, searches: false });
	const exponents = OPEN.slice(0, 16);
	node.trusted("ann").publish(...exponents.map((exponent) => ll(exponent)));
	for (const exponent of exponents) node.author(`eve ${exponent}`).publish(ll(exponent, WRONG));

	const wasCheck = times(16, () => {
		node.restart({ searches: true });
		node.pass(3 * SECOND);
		node.jump(DAY);

		const isCheck = node.core.isCheck(node.tests[0]!);
		node.finish();
		return isCheck;
	});
	expect(wasCheck.filter(Boolean).length).toBeOneOf([1, 2]);
});

test("short checks of untrusted keys do not replace long double checks", () => {
	const secondsPerTest = (exponent: number) => (exponent < 100_000 ? 0.01 : SECONDS_PER_DAY);
	const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1, secondsPerTest });
	const ann = node.trusted("ann");
	node.author("eve").publish(...openFrom(6_000, 3).map((exponent) => ll(exponent)));
	node.pass(11 * SECOND);
	expect(finishAll(node)).toBe(3);

	node.random = () => 0;
	ann.publish(...OPEN.slice(0, 10).map((exponent) => ll(exponent)));
	node.pass(2 * SECOND);
	expect(finishAll(node)).toBe(10);
});

test("a check that has become too long does not keep a newcomer from being trusted", () => {
	let farSeconds = 55;
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: (exponent) => (exponent > 700_000 ? farSeconds : 1) });
	node.author("bob").publish(...openFrom(800_000, 3).map((exponent) => ll(exponent)));
	farSeconds = 65;
	node.pass(5 * MINUTE);

	const ann = node.author("ann");
	ann.publish(...OPEN.slice(0, 6).map((exponent) => ll(exponent)));

	for (let minute = 0; minute < 60; minute++) {
		node.jump(MINUTE);
		finishAll(node);
	}
	expect(ann.trust).toBe("trusted");
});

test("after a node's own mistake, the rejection of one key leaves the others trusted", () => {
	const node = new ScriptedNode(NO_WORK);
	const ann = node.trusted("ann");
	const eve = node.author("eve");
	for (const author of [ann, eve]) author.publish(...OPEN.slice(0, 3).map((exponent) => ll(exponent)));
	node.pass(6 * SECOND);

	const factored = FACTORABLE.at(-1);
	node.learn(factored, "0000000000000000");
	ann.publish(factor(factored));
	node.restart();
	eve.publish(LIE);
	expect(ann.trust).toBe("trusted");
	expect(eve.trust).toBe("rejected");
});

test("a long double check is dropped if a factor arrives before it starts", () => {
	const node = new ScriptedNode({ doubleCheck: 1, secondsPerTest: 30 * SECONDS_PER_DAY });
	node.pass(2 * SECOND);

	const ann = node.trusted("ann");
	const exponent = FACTORABLE.find((each) => !node.running.has(each))!;
	ann.publish(ll(exponent));
	ann.publish(factor(exponent));
	node.finish();
	expect(node.tests).not.toContain(exponent);
});

test("scattered residues of an untrusted key take no memory for the exponents between them", () => {
	const knowledge = new Knowledge({});
	const before = knowledge.states.bytes;
	for (const exponent of times(50, (index) => 8_192 * (100 + index) + 1)) {
		for (const kind of ["LL", "PRP"] as const) knowledge.add(1, { kind, exponent, res64: WRONG, shift: 0 });
	}
	expect(knowledge.states.bytes).toBe(before);
});

/** Lets the time pass, with tests of 10 s. Returns the exponents that were tested. */
function work(node: ScriptedNode, ms: number): number[] {
	const tested: number[] = [];
	for (let passed = 0; passed < ms; passed += 10 * SECOND) {
		node.pass(10 * SECOND);
		if (node.tests.length > 0) tested.push(node.finish());
	}
	return tested;
}

test("false results of 10 new keys do not save a trusted key its double checks", () => {
	const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1 / 20 });
	const ann = node.trusted("ann");

	for (let key = 0; key < 10; key++) {
		node.author(`new ${key}`).publish(...OPEN.slice(3 * key, 3 * key + 3).map((exponent) => ll(exponent, WRONG)));
	}
	work(node, HOUR);

	// One in 20 is drawn.
	let draws = 0;
	node.random = () => (++draws % 20) / 20;
	ann.publish(...OPEN.slice(100, 300).map((exponent) => ll(exponent, WRONG)));
	work(node, 30 * MINUTE);
	expect(ann.trust).toBe("rejected");
});

test("a dispute among trusted keys does not wait behind those of untrusted keys", () => {
	const node = new ScriptedNode(NO_WORK);
	const [ann, bob, eve] = [node.trusted("ann"), node.trusted("bob"), node.trusted("eve")];

	for (const exponent of OPEN.slice(1, 21)) {
		node.author(`a ${exponent}`).publish(ll(exponent, WRONG));
		node.author(`b ${exponent}`).publish(ll(exponent, "00000000DEADBEE0"));
	}

	for (const liar of [bob, eve]) liar.publish(ll(OPEN[0]!, WRONG));
	ann.publish(ll(OPEN[0]!));
	expect(work(node, HOUR).indexOf(OPEN[0]!)).toBeOneOf([0, 1]);
});
