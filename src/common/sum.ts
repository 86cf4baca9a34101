// Adds up a list of numbers.

/** Adds up the values, counting null as 0. */
export function sum(values: readonly (number | null)[]): number {
	return values.reduce<number>((total, value) => total + (value ?? 0), 0);
}
