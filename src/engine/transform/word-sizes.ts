// The sizes and weights of the N words into which a number of p bits is cut for the weighted FFT of Crandall and Fagin
// (docs/design/arithmetic.md, section 1). Ideally word j would begin at bit p j / N. It begins at the next whole bit,
// and its weight makes up for the difference. With p = 13 and N = 4:
//
//   word          0   1         2         3
//   ideal start   0   3.25      6.5       9.75
//   start         0   4         7         10
//   bits          4   3         3         3
//   weight        1   2^(3/4)   2^(2/4)   2^(1/4)

export class WordSizes {
	/** The number of bits in a small word. A big word has one bit more. */
	readonly smallBits: number;
	readonly #words: number;
	readonly #bigWords: number;

	constructor(exponent: number, words: number) {
		this.smallBits = Math.floor(exponent / words);
		this.#words = words;
		this.#bigWords = exponent % words;
	}

	/** Returns N log2(weight) for word j of N. It equals -p j mod N, an integer from 0 to N - 1. */
	logWeight(word: number): number {
		const remainder = (this.#bigWords * word) % this.#words;
		return remainder === 0 ? 0 : this.#words - remainder;
	}

	weight(word: number): number {
		return 2 ** (this.logWeight(word) / this.#words);
	}

	isBig(word: number): boolean {
		return this.logWeight(word) < this.#bigWords;
	}

	/** Returns 2^b for a word of b bits. */
	base(word: number): number {
		return 2 ** (this.isBig(word) ? this.smallBits + 1 : this.smallBits);
	}
}
