// The parent process's final check of a result: it must match the compute process's checksum and answer the order that
// was sent.
import { checksumOfResult } from "../checksums.ts";
import { powerOfTwo } from "../integers/primes.ts";
import { fullTestIterations } from "../limits.ts";
import type { WorkOrder, WorkResult } from "./messages.ts";

/** Returns the result without its checksum, or undefined if it is damaged. */
export function checkResult(
	order: WorkOrder,
	{ checksum, ...result }: WorkResult & { readonly checksum?: number },
): WorkResult | undefined {
	return checksum === checksumOfResult(result) && answers(order, result) ? result : undefined;
}

function answers(order: WorkOrder, result: WorkResult): boolean {
	if (order.type === "verify" || !("exponent" in result)) return true;
	const { exponent } = order;
	if (result.exponent !== exponent) return false;
	if ("factor" in result) return result.factor === null || isFactor(result.factor, exponent);
	if (order.type !== "test" || !("kind" in result)) return true;
	if (result.knownFactors?.join() !== order.knownFactors?.join()) return false;

	// Use the result's kind of test, not the order's: if a second run refutes a prime, that run's result is reported.
	return result.iterations === (order.iterations ?? fullTestIterations(exponent, result.kind));
}

function isFactor(digits: string, exponent: number): boolean {
	return /^[1-9]\d*$/.test(digits) && powerOfTwo(exponent, BigInt(digits)) === 1n;
}
