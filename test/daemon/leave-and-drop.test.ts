// Leaving, dropping a test and explaining an exponent, for two nodes in virtual time.
import { expect, it } from "vitest";
import { explainExponent } from "../../src/daemon/control/explain.ts";
import { SharedNetwork } from "../simulation/shared-network.ts";
import type { SimulatedDaemon } from "../simulation/simulated-daemon.ts";

function startClub() {
	const network = new SharedNetwork({ seed: 7, nodes: 2, secondsPerTest: 600, from: 1_000_000, to: 1_010_000 });
	const [ada, bob] = network.daemons as [SimulatedDaemon, SimulatedDaemon];
	network.start();
	network.run(60_000);
	const exponent = ada.core.shared!.tests.oldest!;
	const nameOf = (key: string): string => (key === ada.key ? "Ada" : "Bob");
	const explain = ({ core }: SimulatedDaemon, which = exponent, isListed = false): string =>
		explainExponent(which, core.exponentStatus(network.clock.now, which)!, { isListed, nameOf }).join(";");
	return { network, ada, bob, exponent, explain };
}

it("a dropped test is released to the others, and its node takes another", () => {
	const { network, ada, bob, exponent, explain } = startClub();
	expect(explain(ada)).toBe(`M${exponent} has no accepted result;  this node has begun to test it`);
	expect(explain(bob)).toBe(`M${exponent} has no accepted result;  reserved by Ada, who last reported 0.00 %`);
	ada.feed({ type: "drop-test", exponent, isDropped: true });
	network.run(60_000);
	expect(explain(bob)).not.toContain("reserved by");
	expect(explain(ada)).toContain("you have dropped it");
	expect(ada.core.shared!.tests.size).toBe(1);
	expect(ada.core.shared!.tests.oldest).not.toBe(exponent);
});

it("a leaving node may exit once its begun test has reached its peer, and begins no other", () => {
	const { network, ada, bob, explain } = startClub();
	ada.feed({ type: "leave", isLeaving: true });
	network.run(120_000);
	expect(ada.core.isDone).toBe(false);
	for (let seconds = 0; seconds < 900 && !ada.core.isDone; seconds++) network.run(1_000);
	expect(ada.core.isDone).toBe(true);
	expect(ada.core.shared!.tests.size).toBe(0);
	expect(explain(bob)).toMatch(/no accepted result;  Ada, not trusted yet, has published.*postponed/);
	expect(explain(ada)).toMatch(/is composite, according to one test;  Ada has published the \w+ residue \w+$/);
});

it("explains exponents that the node will not test", () => {
	const { ada, explain } = startClub();
	expect(explain(ada, 1_000_000)).toBe("M1000000 needs no test: its exponent is not prime");
	expect(explain(ada, 160_000_391, true)).toMatch(/outside this node's range;  an imported list calls it composite$/);
});
