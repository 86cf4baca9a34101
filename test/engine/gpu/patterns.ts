// Residues that do not look random, on which fixed point is weakest.
import { createHash } from "node:crypto";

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
