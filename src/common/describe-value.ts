// Formats an arbitrary JavaScript value for an error message, such as an invalid argument passed to the library.
import { excerpt } from "./printable-name.ts";

const MAX_ITEMS = 5;

/** Returns a short text for any value. It never calls the value's own toString() or toJSON(). */
export function describeValue(value: unknown): string {
	if (!Array.isArray(value)) return describeItem(value);
	const items = Array.from(value.slice(0, MAX_ITEMS), describeItem);
	return `[${items.join(", ")}${value.length > MAX_ITEMS ? ", ..." : ""}]`;
}

function describeItem(value: unknown): string {
	if (typeof value === "string") return `"${excerpt(value)}"`;
	if (typeof value === "bigint") return `${excerpt(String(value), 40)}n`;
	if (typeof value === "function") return "a function";
	if (Array.isArray(value)) return "a list";
	if (value instanceof Promise) return "a promise";

	return typeof value === "object" && value !== null ? "an object" : String(value);
}
