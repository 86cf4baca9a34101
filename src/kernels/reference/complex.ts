// Complex numbers for the reference implementations in this folder, which show in plain TypeScript what the generated
// SIMD code computes. Only tests run them.

export interface Complex {
	readonly re: number;
	readonly im: number;
}

export const I: Complex = { re: 0, im: 1 };

/** The root of unity exp(2 pi i angle). Angles are fractions of a full circle. */
export function rootAt(angle: number): Complex {
	return { re: Math.cos(2 * Math.PI * angle), im: Math.sin(2 * Math.PI * angle) };
}

export function add(a: Complex, b: Complex): Complex {
	return { re: a.re + b.re, im: a.im + b.im };
}

export function multiply(a: Complex, b: Complex): Complex {
	return { re: a.re * b.re - a.im * b.im, im: a.re * b.im + a.im * b.re };
}

export function scale(z: Complex, factor: number): Complex {
	return { re: z.re * factor, im: z.im * factor };
}
