// Residues that do not look random, on which fixed point is weakest.
import { createHash } from "node:crypto";
import type { Squarer } from "../../../src/engine/squaring/squarer.ts";
import { CHECKED_ROUND_OFF_LIMIT } from "../../../src/engine/squaring/squarer.ts";

/** The sparse ones occur in real tests, so they must come out right. */
export function specialResidues(exponent: number): { name: string; value: bigint; isSparse: boolean }[] {
	const p = BigInt(exponent);
	const modulus = (1n << p) - 1n;
	const draw = (seed: string): bigint => BigInt(`0x${createHash("sha1").update(seed).digest("hex")}`) % p;
	const places = [0n, 1n, (p + 1n) / 2n, p - 1n, ...["a", "b", "c", "d"].map(draw)];

	const sparse = [
		...[0n, 1n, 2n, 3n, 9n, 3n ** 40n].map((value) => ({ name: `${value}`, value })),
		...places.map((bit) => ({ name: `2^${bit}`, value: 1n << bit })),
		...places.map((bit) => ({ name: `-2^${bit}`, value: modulus - (1n << bit) })),
		...places.map((bit) => ({ name: `${bit} ones`, value: (1n << bit) - 1n })),
	];
	const periodic = [2n, 3n, 5n, 8n, 16n, 21n, 22n, 23n, 24n, 45n, 64n, 1000n].flatMap((period) => {
		const ones = ((1n << (p - (p % period))) - 1n) / ((1n << period) - 1n);
		return [
			{ name: `every ${period}th bit`, value: ones },
			{ name: `runs in a period of ${period}`, value: ones * ((1n << (period / 2n)) - 1n) },
		];
	});
	return [
		...sparse.map((each) => ({ ...each, isSparse: true })),
		...periodic.map((each) => ({ ...each, isSparse: false })),
	];
}

/** Squares a residue a few times in one call, on a card and on the processor. */
export function outcomeOf(value: bigint, card: Squarer, processor: Squarer): "right" | "reported" | "wrong" {
	for (const squarer of [card, processor]) {
		squarer.load(value);
		squarer.takeRoundOff();
		squarer.square(3);
	}
	if (processor.takeRoundOff() > 0.25) throw new Error("the processor's transform is too short to be the reference");

	if (card.takeRoundOff() > CHECKED_ROUND_OFF_LIMIT) return "reported";
	return card.read() === processor.read() ? "right" : "wrong";
}
