// Parsers for numbers and words, shared by the options of the command line and the arguments of the library. A parser
// takes a text or any JavaScript value. For a bad one it throws an Error such as "must be a number from 0 to 1", to
// which its caller adds the name.

export interface Parser<Value> {
	(given: unknown): Value;
	/** The TypeScript type of the parser's input, as src/library/node-options.ts declares it. */
	readonly type: string;
}

export function parser<Value>(type: string, read: (given: unknown) => Value): Parser<Value> {
	return Object.assign(read, { type });
}

export function integer(
	min: number,
	max: number,
	description = `a whole number from ${min} to ${max}`,
): Parser<number> {
	return number(/^-?\d+$/, description, (value) => Number.isInteger(value) && value >= min && value <= max);
}

/** Like integer(), but also accepts an exponent as this program prints it: M760117, or 760,117. */
export function exponent(min: number, max: number): Parser<number> {
	const read = integer(min, max);
	return parser(read.type, (given) => read(typeof given === "string" ? plainExponent(given) : given));
}

export function plainExponent(text: string): string {
	return /^M?(\d+|\d{1,3}(,\d{3})+)$/i.test(text) ? text.replaceAll(/\D/g, "") : text;
}

export function decimal(min: number, max: number, description = `a number from ${min} to ${max}`): Parser<number> {
	return number(/^-?(\d+|\d*\.\d+)$/, description, (value) => value >= min && value <= max);
}

function number(pattern: RegExp, description: string, isValid: (value: number) => boolean): Parser<number> {
	return parser("number | string", (given) => {
		const isNumeric = typeof given === "string" ? pattern.test(given) : ["number", "bigint"].includes(typeof given);
		if (!isNumeric || !isValid(Number(given))) throw new Error(`must be ${description}`);
		return Number(given);
	});
}

/** Creates a case-insensitive parser that accepts one of `words`. */
export function oneOf<T extends string>(words: readonly T[]): Parser<T> & { readonly choices: readonly T[] } {
	const read = parser(`EitherCase<"${words.join('" | "')}">`, (given) => {
		const word = words.find((each) => typeof given === "string" && each.toLowerCase() === given.toLowerCase());
		if (word === undefined) throw new Error(`must be one of ${words.join(", ")}`);
		return word;
	});
	return Object.assign(read, { choices: words });
}
