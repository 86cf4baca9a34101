// Strict valibot schemas for the values in messages and invitations. lenient.ts has schemas that never fail.
import * as v from "valibot";
import { isCount, isKey, isSignature } from "./json-values.ts";

/** A deeply read-only form of a schema's values. */
export type Valid<Schema extends v.GenericSchema> = Frozen<v.InferOutput<Schema>>;
type Frozen<Value> = { readonly [Key in keyof Value]: Frozen<Value[Key]> };

export const count = v.custom<number>(isCount);
/** An Ed25519 public key or a SHA-256 hash: 43 characters of base64url. */
export const key = v.custom<string>(isKey);
/** An Ed25519 signature: 86 characters of base64url. */
export const signature = v.custom<string>(isSignature);

export function countFrom(min: number, max = Number.MAX_SAFE_INTEGER): v.GenericSchema<number> {
	return v.pipe(count, v.minValue(min), v.maxValue(max));
}

export function list<Item>(
	item: v.GenericSchema<unknown, Item>,
	min: number,
	max: number,
): v.GenericSchema<unknown, Item[]> {
	return v.pipe(v.array(item), v.minLength(min), v.maxLength(max));
}

/** Returns a copy of the value with only the fields that the schema knows, or undefined if the value is invalid. */
export function read<Value>(schema: v.GenericSchema<unknown, Value>, value: unknown): Value | undefined {
	const { success, output } = v.safeParse(schema, value, { abortEarly: true });
	return success ? output : undefined;
}
