// Checks of the arguments that programs pass to the library, since JavaScript callers have no types.

/** Whether the value can hold options as its properties, which an array, a Map or a promise cannot. */
export function isOptionsObject(value: unknown): value is Record<string, unknown> {
	return ["[object Object]", "[object Module]"].includes(Object.prototype.toString.call(value));
}
