import { expect, it } from "vitest";
import { resultSentence } from "../../src/gimps/result.ts";

it.each([
	[{ status: "P", exponent: 61, worktype: "LL" }, "M61 is prime"],
	[
		{ status: "C", exponent: 67, worktype: "PRP-3", res64: "12AB", proof: { power: 5 } },
		"M67 is not prime: residue 12AB, with a proof",
	],
	[
		{ status: "F", exponent: 67, worktype: "P-1", factors: ["193707721"] },
		"M67 has the factor 193707721, found by P-1",
	],
	[{ status: "NF", exponent: 67, worktype: "TF", bitlo: 10, bithi: 20 }, "M67 has no factor between 2^10 and 2^20"],
	[{ status: "NF", exponent: 67, worktype: "P-1", b1: 100 }, "M67: P-1 with B1 = 100 found no factor"],
	[{ exponent: 67, worktype: "Cert", "sha3-hash": "12AB" }, "M67: proof certification complete, hash 12AB"],
])("%j is shown to users as a sentence", (result, sentence) => expect(resultSentence(result)).toBe(sentence));
