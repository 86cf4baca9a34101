// Measures whether a value stays constant over time. Estimates its growth by the Theil-Sen method,
// the median of the slopes between all pairs of samples, which is insensitive to outliers.
// Subtracts the allowed growth, and divides by the median.

export interface Point {
	/** In seconds. */
	readonly at: number;
	readonly value: number;
}

export interface Trend {
	readonly median: number;
	/** The estimated growth from the first sample to the last. */
	readonly growth: number;
}

export function trendOf(points: readonly Point[]): Trend {
	const slopes = points.flatMap((one, index) =>
		points
			.slice(index + 1)
			.flatMap((other) => (other.at === one.at ? [] : (other.value - one.value) / (other.at - one.at))),
	);
	const seconds = points.at(-1)!.at - points[0]!.at;
	return {
		median: medianOf(points.map(({ value }) => value)),
		growth: (slopes.length === 0 ? 0 : medianOf(slopes)) * seconds,
	};
}

/**
 * Returns the growth beyond the allowed amount, as a share of the median. Negative if the value
 * grew less than allowed.
 */
export function excessOf({ median, growth }: Trend, allowed: number): number {
	return (growth - allowed) / Math.max(median, 1);
}

function medianOf(values: readonly number[]): number {
	const sorted = values.toSorted((a, b) => a - b);
	const middle = sorted.length >> 1;
	return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}
