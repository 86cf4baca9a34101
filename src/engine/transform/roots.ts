// Computes roots of unity for the tables of the FFT. Their errors add to the round-off of every squaring, and so limit
// the number of bits that a word can have.

export type Root = readonly [cos: number, sin: number];

/**
 * Returns the cosine and sine of 2 pi numerator / denominator for integers. The angle is first reduced to an eighth of
 * a circle in integers, where both functions are accurate almost to the last bit.
 */
export function root(numerator: number, denominator: number): Root {
	const reduced = ((numerator % denominator) + denominator) % denominator;
	const quadrant = Math.round((4 * reduced) / denominator);
	const rest = ((4 * reduced - quadrant * denominator) / denominator) * (Math.PI / 2);
	const c = Math.cos(rest);
	const s = Math.sin(rest);
	if (quadrant % 4 === 0) return [c, s];
	if (quadrant % 4 === 1) return [-s, c];
	if (quadrant % 4 === 2) return [-c, -s];

	return [s, -c];
}
