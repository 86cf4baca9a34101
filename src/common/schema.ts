// Lenient parsing of JSON from other programs, with an example object as the schema. The example
// gives the TypeScript type, and the default for each field that is missing, an empty text, or of
// the wrong type. Unknown fields are dropped, and no input makes it throw:
//   parseLike({ name: "?", ports: [0], parent: NUMBER }, { name: 7, ports: [80, 443], x: 1 })   gives   { name: "?", ports: [80, 443], parent: null }
// A validator such as valibot would need a type and a fallback for each field, where this needs one
// example. The default of a list is the empty list. Very long lists and texts are cut. The
// functions at the end read single values in the same lenient way.

/** Far more than the links of a node, or the tests that it can run. */
const MAX_LIST_LENGTH = 1_024;
const MAX_TEXT_LENGTH = 4_096;

// Markers for use in examples. Each is cast to the type of the value that it stands for, so that
// `typeof example` is the type of the result.

const NULLABLE = Symbol("nullable");

/**
 * For an example that is a number, a text or an object: a value like it, or null if the field is
 * missing or has another type.
 */
export function nullable<Example>(example: Example): Example | null {
	return { [NULLABLE]: example } as Example;
}

/** A number, or null. */
export const NUMBER: number | null = nullable<number>(0);
/** A number, or NaN if the field is missing. */
export const NUMBER_OR_NAN: number = Number.NaN;
/** A timestamp in Unix seconds, or 0 if the field is missing. */
export const TIME = Symbol("time") as unknown as number;

/** Makes a type deeply read-only. */
export type Immutable<T> = { readonly [Key in keyof T]: Immutable<T[Key]> };

/** `clockOffset` seconds are added to each TIME, for a sender whose clock is wrong. */
export function parseLike<Example>(example: Example, raw: unknown, clockOffset = 0): Example {
	return parse(example, raw, clockOffset) as Example;
}

function parse(example: unknown, raw: unknown, clockOffset: number): unknown {
	if (example === TIME) return timeOf(raw, clockOffset) ?? 0;
	if (typeof example === "string") return textOf(raw, MAX_TEXT_LENGTH) || example;
	if (typeof example === "boolean") return typeof raw === "boolean" ? raw : example;
	if (typeof example !== "object" || example === null) return numberOf(raw) ?? example;
	if (NULLABLE in example) return hasTypeOf(example[NULLABLE], raw) ? parse(example[NULLABLE], raw, clockOffset) : null;
	if (Array.isArray(example)) {
		return Array.from(listOf(raw).slice(0, MAX_LIST_LENGTH), (item) => parse(example[0], item, clockOffset));
	}
	const fields = fieldsOf(raw);
	return Object.fromEntries(
		Object.entries(example).map(([name, field]) => [name, parse(field, fields[name], clockOffset)]),
	);
}

function hasTypeOf(example: unknown, raw: unknown): boolean {
	if (typeof example === "object") return typeof raw === "object" && raw !== null;
	return typeof example === "string" ? typeof raw === "string" : numberOf(raw) !== null;
}

export type Fields = Readonly<Record<string, unknown>>;

export function fieldsOf(raw: unknown): Fields {
	return typeof raw === "object" && raw !== null ? (raw as Fields) : {};
}

export function numberOf(raw: unknown): number | null {
	return typeof raw === "number" && Number.isFinite(raw) ? raw : null;
}

export function hasNumbers<Name extends string>(
	raw: unknown,
	...names: readonly Name[]
): raw is Readonly<Record<Name, number>> {
	const fields = fieldsOf(raw);
	return names.every((name) => numberOf(fields[name]) !== null);
}

export function listOf(raw: unknown): readonly unknown[] {
	return Array.isArray(raw) ? raw : [];
}

export function textOf(raw: unknown, maxLength = 64): string {
	return typeof raw === "string" ? raw.slice(0, maxLength) : "";
}

export function timeOf(raw: unknown, clockOffset: number): number | null {
	const time = numberOf(raw);
	return time === null ? null : time + clockOffset;
}
