// Values that a JavaScript caller might pass, for the property tests of the library.
import * as fc from "fast-check";

const circular: Record<string, unknown> = {};
circular["self"] = circular;

/** Such a number may be a valid request for hours of work. */
function isExpensive(value: unknown): boolean {
	return ["number", "bigint", "string"].includes(typeof value) && Number(value) > 12 && Number(value) < 2 ** 53;
}

export const anyValue: fc.Arbitrary<unknown> = fc.oneof(
	fc.constantFrom(undefined, null, true, false, 0, -0, 1, -7, 3.5, Number.NaN, Infinity, 2 ** 53, 5n, 10n ** 400n),
	fc.constantFrom<unknown>("", "3", "length", "a\0b", Symbol("x"), [], [3], circular, Promise.resolve(), () => {}),
	fc
		.anything({
			maxDepth: 1,
			withBigInt: true,
			withDate: true,
			withMap: true,
			withNullPrototype: true,
			withBoxedValues: true,
		})
		.filter((value) => !isExpensive(value)),
);

/** A sensible value in four cases of five, so that calls with several arguments often succeed. */
export function mostly(sensible: fc.Arbitrary<unknown>): fc.Arbitrary<never> {
	return fc.oneof({ arbitrary: sensible, weight: 4 }, anyValue) as fc.Arbitrary<never>;
}

/** Mostly an object with some of these fields, each of which is mostly sensible. */
export function someOf(fields: Record<string, fc.Arbitrary<unknown>>): fc.Arbitrary<never> {
	const model = Object.fromEntries(Object.entries(fields).map(([name, values]) => [name, mostly(values)]));
	return mostly(fc.record(model, { requiredKeys: [] }));
}

/** An error message that starts with the name of the argument, and says what is expected. */
export const CLEAR_MESSAGE = /^[\w.() ]+:? (must|needs|requires) |is not (an|a node) option/;
