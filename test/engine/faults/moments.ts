// Watches the engine at work in this process, and finds the bits that it holds. A "moment" is the
// start or the end of any method of the watched classes, or the allocation of a byte array. The state
// is whatever can be reached from the objects that were last seen at such moments: the receivers,
// arguments and results of those methods, and the new arrays. So no list of fields is needed.

/** A piece of state, such as "ProbablePrime.verified.residue", and a way to flip one of its bits. */
export interface Target {
	readonly name: string;
	readonly flip: (random: () => number) => void;
}

/** These lead to the test's own objects or to tables of the whole process. */
const NOT_STATE = /^\$?(context|options|store|onWarning|signal|timer|saves|file|squarer|method|residues|finish|task)$/;
/** With a flipped bit, this would allocate until the system ends the process. */
const EXHAUSTS_MEMORY = /power$/;
const MAX_DEPTH = 4;
const RECENT_ARRAYS = 3;

type Class = { readonly name: string; readonly prototype: object };

export class Watcher {
	onMoment: ((name: string) => void) | undefined;
	readonly #roots = new Map<string, unknown>();
	#arrayCount = 0;

	constructor(classes: readonly Class[]) {
		for (const each of classes) this.#watchMethods(each);
		globalThis.Uint8Array = new Proxy(Uint8Array, {
			construct: (original, args) => {
				const array = Reflect.construct(original, args);
				if (this.onMoment === undefined || typeof args[0] !== "number") return array;
				this.#announce("new array");
				this.#roots.set(`new array ${this.#arrayCount++ % RECENT_ARRAYS}`, array);
				return array;
			},
		});
	}

	/** Makes a value part of the state, and announces a moment. */
	see(name: string, value: unknown): void {
		this.#roots.set(name, value);
		this.#announce(name);
	}

	forget(): void {
		this.#roots.clear();
	}

	/** Each piece once, under the first name that leads to it, or else under all its names. */
	targets({ hasAllNames = false } = {}): Target[] {
		const seen = new Set<unknown>();
		const roots = [...this.#roots].toSorted(([a], [b]) => a.length - b.length);
		return roots.flatMap(([name, value]) => [...targetsIn(name, value, hasAllNames ? new Set() : seen, 0)]);
	}

	#announce(name: string): void {
		const { onMoment } = this;
		// What the listener does is not a moment itself.
		this.onMoment = undefined;
		try {
			onMoment?.(name);
		} finally {
			this.onMoment = onMoment;
		}
	}

	#watchMethods({ name: className, prototype }: Class): void {
		const before = (name: string, receiver: object, args: unknown[]): void => {
			this.#roots.set(receiver.constructor.name, receiver);
			this.#roots.set(
				"argument",
				args.filter((each) => typeof each === "object"),
			);
			this.#announce(`before ${name}`);
		};
		const after = (name: string, result: unknown): void => {
			if (typeof result === "object") this.#roots.set("returned", result);
			this.#announce(`after ${name}`);
		};
		for (const [key, { value: method }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
			if (typeof method !== "function" || key === "constructor") continue;
			const name = `${className}.${key}`;
			Reflect.set(prototype, key, function (this: object, ...args: unknown[]) {
				before(name, this, args);
				const result: unknown = method.apply(this, args);
				after(name, result);
				return result;
			});
		}
	}
}

function* targetsIn(name: string, value: unknown, seen: Set<unknown>, depth: number): Generator<Target> {
	if (typeof value !== "object" || value === null || seen.has(value) || depth > MAX_DEPTH) return;

	seen.add(value);
	if (ArrayBuffer.isView(value)) {
		const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
		if (bytes.length > 0) yield { name, flip: (random) => flipBit(bytes, random) };
		return;
	}

	// Most of a transform's memory is unused, and zero. Its tables are also targets of their own.
	if ("$memory" in value && value.$memory instanceof DataView) {
		const bytes = Buffer.from(value.$memory.buffer);
		yield { name: `${name}.memory`, flip: (random) => flipUsedBit(bytes, random) };
		yield* targetsIn(`${name}.tables`, Reflect.get(value, "$tables"), seen, 0);
		return;
	}

	for (const [key, field] of value instanceof Map ? value : Object.entries(value)) {
		if (NOT_STATE.test(key) || EXHAUSTS_MEMORY.test(key)) continue;
		const isElement = Array.isArray(value) || value instanceof Map;
		const path = isElement ? `${name}[]` : `${name}.${key.replace("$", "")}`;
		const flipped = flipperFor(field);
		if (flipped !== undefined) {
			yield {
				name: path,
				flip: (random) => {
					Reflect.set(value, key, flipped(random));
				},
			};
		} else {
			yield* targetsIn(path, field, seen, depth + 1);
		}
	}
}

/** Returns undefined for objects, paths, and fractions, which are only times and statistics. */
function flipperFor(value: unknown): ((random: () => number) => unknown) | undefined {
	if (typeof value === "boolean") return () => !value;
	if (typeof value === "bigint") {
		return (random) => value ^ (1n << BigInt(Math.floor(random() * value.toString(2).length)));
	}
	// Low bits are more likely here, because their flips are harder to notice.
	if (typeof value === "number" && Number.isInteger(value)) return (random) => value ^ (1 << (31 * random() ** 2));
	// With a changed path, the engine would write and remove files outside the test's folder.
	if (typeof value !== "string" || value === "" || /[\\/]/.test(value)) return undefined;
	return (random) => {
		const bytes = Buffer.from(value, "latin1");
		flipBit(bytes, random);
		return bytes.toString("latin1");
	};
}

/** A result shows only the lowest bits of a residue, so every second flip is in the first bytes. */
export function flipBit(bytes: Uint8Array, random: () => number): void {
	const range = random() < 0.5 ? Math.min(8, bytes.length) : bytes.length;
	bytes[Math.floor(random() * range)]! ^= 1 << (random() * 8);
}

function flipUsedBit(bytes: Uint8Array, random: () => number): void {
	for (;;) {
		const index = Math.floor(random() * bytes.length);
		if (bytes[index] !== 0) return flipBit(bytes.subarray(index, index + 1), random);
	}
}
