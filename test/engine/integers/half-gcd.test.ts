import { describe, expect, it } from "vitest";
import { euclidStep, gcd, inverse, jacobi, lucasLehmerSymbol } from "../../../src/engine/integers/half-gcd.ts";
import { lucasLehmerResidue, residueBytes, seeded } from "../reference.ts";

describe("jacobi", () => {
	it("agrees with the binary algorithm on numbers of every size and shape", { tags: "long" }, () => {
		const random = seeded(1);
		for (let i = 0; i < 3000; i++) {
			const modulus = randomBits(random, 3 + Math.floor(random() * (i % 10 === 0 ? 2000 : 200))) | 1n;
			const value = randomBits(random, 1 + Math.floor(random() * 400));
			expect(jacobi(value, modulus), `(${value} | ${modulus})`).toBe(binaryJacobi(value, modulus));
			expect(jacobi(value, modulus, 64), "in steps").toBe(binaryJacobi(value, modulus));
		}
	});

	it("agrees with the binary algorithm where both share a factor, or one is near the other", () => {
		const random = seeded(2);
		for (let i = 0; i < 500; i++) {
			const common = randomBits(random, 60) | 1n;
			const modulus = common * (randomBits(random, 300) | 1n);
			const values = [common * randomBits(random, 200), modulus - 1n - BigInt(i), modulus / 2n, 1n, 0n, BigInt(i)];
			for (const value of values) {
				expect(jacobi(value, modulus), `(${value} | ${modulus})`).toBe(binaryJacobi(value, modulus));
			}
		}
	});

	it("is -1 for s - 2 all along a Lucas-Lehmer test", () => {
		for (const exponent of [31, 107, 521, 1279, 1283]) {
			const modulus = (1n << BigInt(exponent)) - 1n;
			for (let i = 1; i < Math.min(exponent - 2, 40); i++) {
				expect(jacobi(lucasLehmerResidue(exponent, i) - 2n, modulus)).toBe(-1);
				expect(lucasLehmerSymbol(residueBytes(lucasLehmerResidue(exponent, i), exponent), exponent)).toBe(-1);
			}
		}
	});
});

describe("the greatest common divisor", () => {
	it("agrees with Euclid's algorithm for long and short numbers, with a common factor of any size", () => {
		const random = seeded(21);
		for (let round = 0; round < 60; round++) {
			const common = randomBits(random, 1 + Math.floor(random() * 2000));
			const [a, b] = [common * randomBits(random, 6000 * random()), common * randomBits(random, 6000 * random())];
			let [long, short] = [a, b];
			while (short !== 0n) [long, short] = [short, long % short];
			expect(gcd(a, b)).toBe(long);
		}

		expect(gcd(0n, 7n)).toBe(7n);
		expect(gcd(7n, 0n)).toBe(7n);
		expect(gcd(1n, 1n)).toBe(1n);
	});
});

it("the inverse times the number is 1, for long and short numbers", () => {
	const random = seeded(22);
	for (const exponent of [2, 3, 31, 61, 521, 1279, 9689]) {
		const prime = (1n << BigInt(exponent)) - 1n;
		for (const value of [1n, 2n, prime - 1n, ...[1, 0.5, 0.1].map((share) => randomBits(random, share * exponent))]) {
			if (value % prime === 0n) continue;
			expect(inverse(value, prime)).toBeLessThan(prime);
			expect((inverse(value, prime) * value) % prime).toBe(1n);
		}
	}
});

it("a step keeps the common divisor of numbers so long that they are multiplied in pieces", { tags: "long" }, () => {
	const random = seeded(23);
	const common = 2n ** 61n - 1n;
	const long = (): bigint => common * ((randomBits(random, 500) << 70_000_000n) / 1_000_003n);
	const [a, b] = [long(), long()];
	for (const reduced of euclidStep([a, b, 0n, 0n], 200).slice(0, 2)) {
		expect(reduced % common).toBe(0n);
		expect(reduced > 0n && reduced < a >> 50n).toBe(true);
	}
});

function randomBits(random: () => number, count: number): bigint {
	let value = 0n;
	for (let i = 0; i < count; i++) value = (value << 1n) | (random() < 0.5 ? 1n : 0n);
	return value;
}

function binaryJacobi(value: bigint, modulus: bigint): number {
	let [a, n, sign] = [value % modulus, modulus, 1];
	while (a !== 0n) {
		while (a % 2n === 0n) {
			a /= 2n;
			if (n % 8n === 3n || n % 8n === 5n) sign = -sign;
		}
		if (a % 4n === 3n && n % 4n === 3n) sign = -sign;
		[a, n] = [n % a, a];
	}

	return n === 1n ? sign : 0;
}
