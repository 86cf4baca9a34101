// A seeded random number generator for simulations: the same seed gives the same sequence on every machine.

export class SeededRandom {
	#state: number;

	constructor(seed: number) {
		this.#state = seed >>> 0;
	}

	/** Returns a number in [0, 1), using the mulberry32 generator. */
	readonly next = (): number => {
		this.#state = (this.#state + 0x6d2b79f5) >>> 0;
		let mixed = this.#state;
		mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1);
		mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
		return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
	};

	between(min: number, max: number): number {
		return min + this.next() * (max - min);
	}

	/** An integer from min to max, both included. */
	integer(min: number, max: number): number {
		return Math.floor(this.between(min, max + 1));
	}

	happens(probability: number): boolean {
		return this.next() < probability;
	}

	pick<T>(items: readonly T[]): T {
		return items[Math.floor(this.next() * items.length)]!;
	}
}
