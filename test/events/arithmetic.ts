// What the results must be, computed with BigInt and without any code of the program.
import { hash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { attempt } from "../../src/common/attempt.ts";

/** The fields of a GIMPS result line that the test reads. */
export interface ResultLine {
	readonly exponent: number;
	readonly status: string;
	readonly worktype: string;
	readonly res64?: string;
	readonly factors?: readonly string[];
	readonly proof?: { readonly md5: string };
}

/** The exponents of the Mersenne primes in the ranges that the test uses. */
export const PRIMES = [4_253, 4_423, 9_689, 9_941, 44_497];
/** A node publishes nothing about a number that has a factor 2kp + 1 with k up to this. */
const MAX_QUICK_K = 40;

const residues = new Map<string, Promise<string>>();

/** The exponents in a range that need a result. */
export function candidatesBetween(from: number, to: number): number[] {
	const hasQuickFactor = (p: number): boolean => range(1, MAX_QUICK_K).some((k) => isFactor(BigInt(2 * k * p + 1), p));
	const isPrime = (p: number): boolean => range(2, Math.floor(Math.sqrt(p))).every((divisor) => p % divisor !== 0);
	return range(from, to).filter((p) => isPrime(p) && !hasQuickFactor(p));
}

export async function isCorrect({ exponent, status, worktype, res64, factors = [] }: ResultLine): Promise<boolean> {
	if ((status === "P") !== PRIMES.includes(exponent)) return false;
	if (status !== "C") return factors.every((factor) => isFactor(BigInt(factor), exponent));
	const test = `${worktype} ${exponent}`;
	if (!residues.has(test)) residues.set(test, computeResidue(exponent, worktype === "LL"));
	return res64 === (await residues.get(test));
}

/** Whether the folder has the proof that the line names, and that proof is about the line's residue. */
export function hasProof({ exponent, proof, res64 = toRes64(1n) }: ResultLine, folder: string): boolean {
	const names = attempt(() => readdirSync(folder), []).filter((name) => name.startsWith(`${exponent}-`));
	if (names.length !== 1) return false;

	const file = readFileSync(join(folder, names[0]!));
	const lastHeaderLine = `NUMBER=M${exponent}\n`;
	const start = file.indexOf(lastHeaderLine) + lastHeaderLine.length;
	const bigEndian = Buffer.from(file.subarray(start, start + Math.ceil(exponent / 8)).toReversed());
	const proved = fermatResidue(BigInt(`0x${bigEndian.toString("hex")}`), exponent);
	return hash("md5", file) === proof?.md5.toLowerCase() && proved === res64;
}

/** This can take seconds, and must not keep other seeds from starting. */
async function computeResidue(exponent: number, isLucasLehmer: boolean): Promise<string> {
	const p = BigInt(exponent);
	const mersenne = (1n << p) - 1n;
	let x = isLucasLehmer ? 4n : 3n;
	for (let left = isLucasLehmer ? exponent - 2 : exponent; left > 0; left--) {
		x = isLucasLehmer ? x * x - 2n : x * x;
		while (x > mersenne) x = (x & mersenne) + (x >> p);
		if (left % 256 === 0) await setImmediate();
	}

	return isLucasLehmer ? toRes64(x) : fermatResidue(x, exponent);
}

/** GIMPS reports 3^(2^p - 2), which is the last of the squares divided by 9. */
function fermatResidue(lastSquare: bigint, exponent: number): string {
	let multiple = lastSquare;
	while (multiple % 9n !== 0n) multiple += (1n << BigInt(exponent)) - 1n;
	return toRes64(multiple / 9n);
}

function toRes64(value: bigint): string {
	return BigInt.asUintN(64, value).toString(16).toUpperCase().padStart(16, "0");
}

function isFactor(factor: bigint, exponent: number): boolean {
	return (1n << BigInt(exponent)) % factor === 1n;
}

function range(from: number, to: number): number[] {
	return Array.from({ length: Math.max(0, to - from + 1) }, (_, index) => from + index);
}
