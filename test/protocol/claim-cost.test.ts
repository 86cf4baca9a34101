// Claims are tested at normal priority, so a peer must not be able to keep a node testing.
import { expect, it } from "vitest";
import { KNOWN_EXPONENTS } from "../../src/common/known-primes.ts";
import { NO_WORK, ScriptedNode, SECOND } from "../search/core/scripted-node.ts";

it("tests only known primes that are quick to test, and each at most once", () => {
	const secondsPerTest = (exponent: number): number => exponent / 1_000;
	const node = new ScriptedNode({ ...NO_WORK, workers: 0, secondsPerTest });
	const known = [...KNOWN_EXPONENTS];
	const checked: number[] = [];
	for (const exponent of [...known, 44_501, 200_000_033, ...known.toReversed(), ...known]) {
		node.clear();
		node.connect().send("PRIME", exponent);
		for (const output of node.outputs) {
			if (output.type !== "check") continue;
			checked.push(output.exponent);
			node.feed({ type: "verdict", exponent: output.exponent, verdict: "prime", outcome: null });
		}
		node.pass(10 * SECOND);
	}

	expect(checked).toEqual(known.filter((exponent) => exponent > 2 && secondsPerTest(exponent) <= 60));
});
