// Access by name to the record in memory through which the SIMD code for trial factoring gets its parameters and
// returns its result. ../kernel/factor-parameters.ts defines the layouts.

const FIELD_BYTES = 8;
const MAX_LANES = 8;

export class ParameterRecord<Field extends string> {
	readonly address: number;
	readonly #offsets: Readonly<Record<Field, number>>;
	readonly #doubles: Float64Array;
	readonly #integers: BigInt64Array;

	/** `memory` must start at the record's first byte. `offsets` gives each field's position in bytes. */
	constructor(memory: Float64Array, offsets: Readonly<Record<Field, number>>) {
		this.address = memory.byteOffset;
		this.#offsets = offsets;
		this.#doubles = memory;
		this.#integers = new BigInt64Array(memory.buffer, memory.byteOffset);
	}

	/** Writes a double to a field. `index` selects an element if the field is an array. */
	setDouble(field: Field, value: number | bigint, index = 0): void {
		this.#doubles[this.#indexOf(field) + index] = Number(value);
	}

	setInteger(field: Field, value: number | bigint, index = 0): void {
		this.#integers[this.#indexOf(field) + index] = BigInt(value);
	}

	/** Returns a view (not a copy) of a vector field. */
	vectorOfDoubles(field: Field): Float64Array {
		return this.#doubles.subarray(this.#indexOf(field), this.#indexOf(field) + MAX_LANES);
	}

	vectorOfIntegers(field: Field): BigInt64Array {
		return this.#integers.subarray(this.#indexOf(field), this.#indexOf(field) + MAX_LANES);
	}

	#indexOf(field: Field): number {
		return this.#offsets[field] / FIELD_BYTES;
	}
}
