// Tests that a restart does not change what a node works on. Each test runs with and without the
// circumstance that its name gives.
import { expect, it } from "vitest";
import { blockOf } from "../../../src/search/blocks.ts";
import { isPrime } from "../../../src/search/exponents.ts";
import { proofIn } from "../../../src/search/payloads.ts";
import type { JournalRecord } from "../../../src/search/record.ts";
import { DAY, HOUR, MINUTE, NO_WORK, ScriptedNode, SECOND } from "../core/scripted-node.ts";
import { checked, factor, ll, OPEN, openFrom, PRIME_RESIDUE, proof, prp, WRONG } from "../core/scripted-peers.ts";
import { factorOf } from "../../simulation/small-factors.ts";

const HUNT = 160_000_000;
const MONTHS = { from: HUNT, secondsPerTest: (20 * DAY) / SECOND };
const [A] = OPEN as [number];

const withProof = (exponent: number, power: number): JournalRecord[] => [prp(exponent), proof(exponent, power)];

function work(node: ScriptedNode) {
	return { tests: node.tests, proofChecks: node.of("check-proof").map(({ exponent }) => exponent) };
}

it.for([false, true])("a dispute is decided by the proof on offer, not by a test (restart: %s)", (restarts) => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: MONTHS.secondsPerTest });
	node.partner().serveProofs([A], 9);
	node.pass(SECOND);

	const [ann, bob] = [node.trusted("ann"), node.trusted("bob")];
	ann.publish(...withProof(A, 9));
	bob.publish(checked(A));
	node.pass(10 * SECOND);

	if (restarts) {
		node.restart();
		node.partner().serveProofs([A], 9);
	}

	node.pass(10 * SECOND);
	node.author("faulty").publish(prp(A, WRONG));
	node.pass(10 * SECOND);
	expect(work(node)).toEqual({ tests: [], proofChecks: [A] });
});

it.for([false, true])(
	"the check of a proof continues without a partner (another key has checked it: %s)",
	(isCheckedElsewhere) => {
		const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: MONTHS.secondsPerTest });
		node.partner().serveProofs([A], 9);
		node.pass(SECOND);

		const [ann, bob] = [node.trusted("ann"), node.trusted("bob")];
		ann.publish(...withProof(A, 9));
		node.pass(20 * SECOND);
		expect(work(node).proofChecks).toEqual([A]);

		if (isCheckedElsewhere) bob.publish(checked(A));
		node.restart({ loadsLate: true });
		node.feed({ type: "files-found", saves: [], downloads: [proofIn(proof(A, 9))!] });
		node.load();
		node.pass(10 * SECOND);
		expect(work(node).proofChecks).toEqual([A]);
		expect(node.of("drop-proof")).toEqual([]);

		node.feed({ type: "proof-checked", exponent: A, verdict: { type: "holds", res64: String(prp(A)[2]) } });
		expect(node.events("proof-verified")).toHaveLength(1);
	},
);

it.for([false, true])("a listed composite in a leased block is not tested (restart: %s)", (restarts) => {
	const open = openFrom(HUNT, 200);
	const index = open.findIndex((exponent, at) => blockOf(exponent).start === blockOf(open[at + 1]!).start);
	const [wanted, listed] = open.slice(index) as [number, number];
	const node = new ScriptedNode({ ...MONTHS, from: wanted, isListedComposite: (exponent) => exponent === listed });
	node.random = () => 0;
	node.pass(SECOND);
	expect(node.tests).toEqual([wanted]);

	if (restarts) node.restart({ afterMs: MINUTE });
	node.pass(SECOND);
	node.finish(wanted);
	node.pass(SECOND);
	expect(node.tests).toHaveLength(1);
	expect(node.tests).not.toContain(listed);
});

it.for([false, true])("a long test far above a new --to waits for the range (it is a check: %s)", (isCheck) => {
	const secondsPerTest = (exponent: number): number => (exponent < HUNT ? 10 : MONTHS.secondsPerTest);
	const node = new ScriptedNode({ from: HUNT, secondsPerTest, doubleCheck: 1 });
	node.pass(SECOND);

	if (isCheck) {
		const [other] = openFrom(HUNT + 500_000, 1) as [number];
		node.trusted("ann").publish(ll(other));
		node.finish();
		expect(node.core.isCheck(other)).toBe(true);
	}

	node.progress.set(node.tests[0]!, 0.1);
	node.restart({ from: 300_000, to: 301_000 });
	node.pass(MINUTE);
	expect(node.tests[0]).toBeLessThan(301_000);
});

it.for([false, true])("after four double checks a node runs a test of its own (restarts: %s)", (restarts) => {
	const node = new ScriptedNode({ ...MONTHS, doubleCheck: 1 });
	node.pass(SECOND);
	node.trusted("ann").publish(...openFrom(HUNT + 500_000, 12).map((exponent) => ll(exponent)));

	const areChecks: boolean[] = [];
	for (let count = 0; count < 8; count++) {
		node.finish();
		areChecks.push(node.core.isCheck(node.tests[0]!));
		if (restarts) node.restart({ afterMs: 12 * HOUR });
		node.pass(SECOND);
	}
	expect(areChecks).toContain(false);
});

it.for([0, 0.05])("--double-check %s decides whether a waiting double check is still done", (doubleCheck) => {
	const node = new ScriptedNode({ ...MONTHS, doubleCheck: 1 });
	node.pass(SECOND);

	const [other] = openFrom(HUNT + 500_000, 1) as [number];
	node.trusted("ann").publish(ll(other));
	node.restart({ doubleCheck });
	node.pass(SECOND);
	node.finish();
	expect(node.tests[0] === other).toBe(doubleCheck > 0);
});

it.for([false, true])("a test that ends without a result is no longer reserved (dropped: %s)", (isDropped) => {
	const node = new ScriptedNode(MONTHS);
	node.pass(SECOND);
	const [exponent] = node.tests as [number];

	if (isDropped) {
		// The owner changes the range, and deletes the files of the test.
		node.restart({ from: HUNT + 1_000_000, loadsLate: true });
		node.feed({ type: "files-found", saves: [], downloads: [] });
		node.load();
	} else {
		node.random = () => 0.1;
		node.fail();
	}

	node.pass(MINUTE);
	expect(node.tests).not.toContain(exponent);
	expect(node.published.findLast(([reserved]) => reserved === exponent)).toEqual([exponent, "A"]);
});

it.for([false, true])("a double check by proof does not turn into a test (restart: %s)", (restarts) => {
	const node = new ScriptedNode({ ...NO_WORK, secondsPerTest: 1_800, doubleCheck: 1 });
	node.partner().serveProofs([A], 7);
	node.pass(SECOND);
	node.trusted("ann").publish(...withProof(A, 7));

	if (restarts) {
		node.restart();
		node.pass(2 * SECOND);
		node.partner().serveProofs([A], 7);
	}

	node.pass(MINUTE);
	expect(work(node)).toEqual({ tests: [], proofChecks: [A] });
});

it.for([false, true])("a newcomer's result is left alone for a while (it has published factors: %s)", (hasFactors) => {
	const node = new ScriptedNode({ from: A, to: A, secondsPerTest: 1_800, searches: false });
	node.partner().serveProofs([A], 7);

	const ann = node.author("ann");
	const factors: JournalRecord[] = [];
	for (let exponent = 400_003; factors.length < (hasFactors ? 1_100 : 0); exponent += 4) {
		if (isPrime(exponent) && isPrime(2 * exponent + 1)) factors.push([exponent, "F", `${2 * exponent + 1}`]);
	}

	for (let at = 0; at < factors.length; at += 100) ann.publish(...factors.slice(at, at + 100));
	ann.publish(...withProof(A, 7));
	expect(ann.trust).toBe("untrusted");

	node.search();
	expect(node.tests).toEqual([]);
});

/** Restarts the node, which fetches this record during the loading or after it. */
function fetchAtStart(node: ScriptedNode, name: string, record: JournalRecord, isEarly: boolean): void {
	node.restart({ loadsLate: true });
	if (!isEarly) node.load();

	const author = node.author(name);
	author.sign([record]);
	node.carrier.have({ heads: [author.head] });

	// A link that closes starts a round of requests.
	node.partner().close();
	if (isEarly) node.load();
	node.pass(10 * SECOND);
	expect(node.events("page-taken")).toHaveLength(1);
}

it.for([false, true])("a prime that contradicts a stored residue is tested (arrives while loading: %s)", (isEarly) => {
	const prime = 216_091;
	const node = new ScriptedNode({ from: prime, to: prime, secondsPerTest: 600, searches: false });
	node.trusted("faulty").publish(ll(prime, WRONG));
	node.options = { ...node.options, searches: true };
	fetchAtStart(node, "newcomer", ll(prime), isEarly);
	node.jump(DAY);
	expect(node.tests).toEqual([prime]);
});

it.for([false, true])("a copy of a wrong own residue rejects nobody (arrives while loading: %s)", (isEarly) => {
	const node = new ScriptedNode(NO_WORK);
	node.trusted("copier");

	const honest = node.trusted("honest");
	node.learn(A, WRONG);
	fetchAtStart(node, "copier", ll(A, WRONG), isEarly);
	honest.publish(ll(A));
	expect(honest.trust).toBe("trusted");
});

it("restarts do not prolong a postponement after 256 residues far ahead", () => {
	const node = new ScriptedNode({ from: OPEN[0]!, secondsPerTest: 120, searches: false });
	node.author("x").publish(...openFrom(100_000_000, 256).map((each) => ll(each, WRONG)), ll(OPEN[0]!, WRONG));
	node.restart({ afterMs: 100 * DAY });
	node.search();

	const tested = Array.from({ length: 20 }, () => (node.pass(SECOND), node.finish()));
	expect(tested).toContain(OPEN[0]);
});

it("the postponements of short tests are not stored", () => {
	const node = new ScriptedNode({ searches: false });
	node.author("ann").publish(ll(OPEN[0]!));
	node.feed({ type: "stop" });
	expect(node.database.state.agenda?.postponed).toBeUndefined();
});

it("a run without workers keeps the waiting double checks, of which at most 256 are stored", () => {
	const node = new ScriptedNode({ ...NO_WORK, doubleCheck: 1, searches: false });
	node.trusted("ann").publish(...OPEN.slice(0, 257).map((exponent) => ll(exponent)));
	node.restart({ workers: 0 });
	node.feed({ type: "stop" });

	const { checks, failedProofs } = node.database.state.agenda!;
	expect(checks).toHaveLength(256);
	expect(failedProofs).toBeUndefined();
});

it("the pause after a dispute of untrusted keys outlasts a restart, and the end of another test", () => {
	const node = new ScriptedNode({ from: OPEN[100]!, workers: 2, secondsPerTest: 100 });
	const dispute = (exponent: number): void => {
		node.author(`right about ${exponent}`).publish(ll(exponent));
		node.author(`wrong about ${exponent}`).publish(ll(exponent, WRONG));
	};

	dispute(A);
	node.jump(SECOND);
	node.finish();
	node.finish(A);
	node.restart();

	node.pass(0);
	node.trusted("ann").publish(ll(node.tests[0]!));
	dispute(OPEN[1]!);
	node.jump(10 * MINUTE);
	node.finish();
	expect(node.tests.map((exponent) => node.core.isCheck(exponent))).toEqual([false, false]);
});

it("factored exponents do not displace the stored postponement of an open one", { tags: "long" }, () => {
	const exponents = openFrom(300_000, 4_000);
	const factored = exponents.filter((p) => factorOf(p) !== null).slice(0, 256);
	const last = exponents.find((p) => p > factored.at(-1))!;
	const node = new ScriptedNode({ secondsPerTest: 3_600, searches: false });
	expect(factored).toHaveLength(256);

	node.author("newcomer").publish(...factored.map((p) => ll(p)));
	node.author("importer").publish(...factored.map(factor));
	node.author("newcomer").publish(ll(last));
	node.pass(2 * SECOND);
	expect(node.stores("agenda").at(-1).change.agenda!.postponed).toMatchObject([{ exponent: last }]);
});

it("a stop during the start does not lose the announcement of an unwritten prime", () => {
	const node = new ScriptedNode({ from: 216_091, to: 216_091, searches: false });
	node.database.write({ unwritten: [ll(216_091, PRIME_RESIDUE)] }, true, () => {});
	node.restart({ loadsLate: true });
	node.restart({ loadsLate: false, searches: true });
	node.pass(10 * MINUTE);
	expect(node.core.status().largest.exponent).toBe(216_091);
	expect(node.tests).toEqual([]);
});
