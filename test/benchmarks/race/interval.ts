// The mean of a few measurements, with its 95 % confidence interval by Student's t.

/** The 97.5 % quantile of t for 1, 2, 3 ... degrees of freedom. Beyond them, 1.96 + 2.6 / n is close. */
const QUANTILES = [12.71, 4.3, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26, 2.23];

export function mean(values: readonly number[]): number {
	return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/** For example "0.998 ± 0.007". A single value has no interval. */
export function withInterval(values: readonly number[]): string {
	const average = mean(values);
	const degrees = values.length - 1;
	if (degrees === 0) return average.toFixed(3);

	const standardError = Math.sqrt(mean(values.map((value) => (value - average) ** 2)) / degrees);
	const quantile = QUANTILES[degrees - 1] ?? 1.96 + 2.6 / degrees;
	return `${average.toFixed(3)} ± ${(quantile * standardError).toFixed(3)}`;
}
