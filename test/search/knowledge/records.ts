// Generated records for tests and measurements, always the same.
import { hasSmallFactor } from "../../../src/search/exponents.ts";
import type { PackedRecords } from "../../../src/search/knowledge/table.ts";
import { PACKED_NUMBERS } from "../../../src/search/record.ts";
import { primesBetween } from "../primes.ts";

/** The lowest exponents that pass the quick check. */
export function candidates(count: number): Uint32Array {
	const found = new Uint32Array(count);
	for (let start = 0, size = 0; size < count; start += 65_536) {
		for (const prime of primesBetween(Math.max(3, start), start + 65_536)) {
			if (size < count && !hasSmallFactor(prime)) found[size++] = prime;
		}
	}
	return found;
}

/**
 * One record for each exponent, and then second ones that agree with some of them, by a hundred
 * keys. Like in real journals, the exponents are roughly ascending.
 */
export function packedRecords(exponents: Uint32Array, records: number): PackedRecords {
	const rows = new Uint32Array(records * PACKED_NUMBERS);
	for (let row = 0; row < records; row++) {
		const index = row < exponents.length ? row : ((row - exponents.length) * 7) % exponents.length;
		const exponent = exponents[index]!;
		const key = (row < exponents.length ? row : index + 1) % 100;
		rows.set(
			[key, exponent, index % 10 === 0 ? 0 : 1, Math.imul(exponent, 0x9e3779b1) >>> 0, exponent, row % 3],
			row * PACKED_NUMBERS,
		);
	}
	return { rows, finders: [] };
}
