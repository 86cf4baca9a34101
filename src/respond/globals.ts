// The globals that a student's JavaScript can use. The exercise page, the grading page and `judge` run it in three
// different hosts, and each removes all its other globals first, so that a file gets the same grade from all three.
// The assignment's nodes need those globals themselves, and shadow them instead.

// `eval` and `Function` are missing because the security policy of a served page makes them fail.
const ALLOWED = new Set(
	`globalThis undefined NaN Infinity isFinite isNaN parseFloat parseInt decodeURI decodeURIComponent encodeURI
	encodeURIComponent Object Boolean Symbol Number BigInt Math Date String RegExp JSON Intl Array Map Set WeakMap WeakSet
	WeakRef Iterator Promise Proxy Reflect Error AggregateError EvalError RangeError ReferenceError SyntaxError TypeError
	URIError ArrayBuffer DataView Int8Array Uint8Array Uint8ClampedArray Int16Array Uint16Array Int32Array Uint32Array
	Float32Array Float64Array BigInt64Array BigUint64Array console performance structuredClone setTimeout clearTimeout
	setInterval clearInterval queueMicrotask TextEncoder TextDecoder URL URLSearchParams atob btoa`.split(/\s+/),
);

/** The globals that are not allowed. In a browser some, such as `location`, belong to the global object's prototypes. */
function hostGlobals(owner: object | null = globalThis): (readonly [owner: object, name: string])[] {
	if (owner === null || owner === Object.prototype) return [];
	const names = Object.getOwnPropertyNames(owner).filter((name) => !ALLOWED.has(name));
	return [...names.map((name) => [owner, name] as const), ...hostGlobals(Object.getPrototypeOf(owner))];
}

/** Removes the host's own globals, so call it only in a worker. It is no sandbox: it only makes the hosts alike. */
export function hideHostGlobals(): void {
	for (const [owner, name] of hostGlobals()) Reflect.deleteProperty(owner, name);
}

/** The host's own globals, before any student's code has added some. */
let hostNames: readonly string[] | undefined;

/** Returns variables for link() that shadow the host's own globals. It removes `eval`, which cannot be shadowed. */
export function shadowHostGlobals(): Readonly<Record<string, unknown>> {
	Reflect.deleteProperty(globalThis, "eval");
	const names = (hostNames ??= hostGlobals().flatMap(([, name]) => (/^\w+$/.test(name) ? name : [])));
	const get = (target: object, name: string): unknown => (names.includes(name) ? undefined : Reflect.get(target, name));
	return { ...Object.fromEntries(names.map((name) => [name, undefined])), globalThis: new Proxy(globalThis, { get }) };
}

/** Returns a function that undoes hideHostGlobals(). Only for browsers: in Node, reading a lazy global loads its module. */
export function saveHostGlobals(): () => void {
	const saved = hostGlobals().map(
		([owner, name]) => [owner, name, Object.getOwnPropertyDescriptor(owner, name)!] as const,
	);
	return () => saved.forEach((property) => Reflect.defineProperty(...property));
}
