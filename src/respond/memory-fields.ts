// Formats what a user's JavaScript --respond function has stored in `state.memory`, for the dashboard. Unlike
// util.inspect(), this formats only the first properties of a large object, and never runs the user's code, which could
// hang the node.
import { types } from "node:util";
import type { UserField } from "./user-output.ts";

const MAX_FIELDS = 16;
const MAX_ITEMS = 8;
/** How many levels of nested values are shown. This also ends cycles. */
const MAX_DEPTH = 3;
const MAX_STRING_LENGTH = 300;
/** Larger BigInts are not printed, because converting a Mersenne number to decimal could take minutes. */
const MAX_BIGINT = 10n ** 300n;

export function memoryFields(memory: object): UserField[] {
	const names = Object.keys(memory).slice(0, MAX_FIELDS);
	return names.map((name) => [name, describeProperty(memory, name, MAX_DEPTH)]);
}

function describeProperty(object: object, key: string | number, depth: number): string {
	const property = Object.getOwnPropertyDescriptor(object, key);
	return property?.get === undefined ? describe(property?.value, depth) : "<getter>";
}

function describe(value: unknown, depth: number): string {
	if (typeof value === "string") return JSON.stringify(value.slice(0, MAX_STRING_LENGTH));
	if (typeof value === "bigint") return value > MAX_BIGINT || value < -MAX_BIGINT ? "<large BigInt>" : `${value}n`;
	if (typeof value === "function") return "<function>";
	if (typeof value !== "object" || value === null) return String(value);
	if (types.isProxy(value)) return "<Proxy>";
	if (ArrayBuffer.isView(value)) return "<binary data>";
	if (types.isDate(value)) return new Date(value).toJSON() ?? "Invalid Date";
	if (depth === 0) return "\u2026";

	const inner = (item: unknown): string => describe(item, depth - 1);
	if (types.isSet(value)) {
		return `Set {${list(Set.prototype.values.call(value).map(inner), Reflect.get(Set.prototype, "size", value))}}`;
	}

	if (types.isMap(value)) {
		const entries = Map.prototype.entries.call(value).map(([key, item]) => `${inner(key)} => ${inner(item)}`);
		return `Map {${list(entries, Reflect.get(Map.prototype, "size", value))}}`;
	}

	const property = (key: string | number): string => describeProperty(value, key, depth - 1);
	if (Array.isArray(value)) return `[${list(Array.prototype.keys.call(value).map(property), value.length)}]`;

	const keys = Object.keys(value);
	const properties = keys.values().map((key) => `${key.slice(0, MAX_STRING_LENGTH)}: ${property(key)}`);
	return `{${list(properties, keys.length)}}`;
}

function list(items: IteratorObject<string>, count: number): string {
	const first = [...items.take(MAX_ITEMS)].join(", ");
	return count > MAX_ITEMS ? `${count} items: ${first}, \u2026` : first;
}
