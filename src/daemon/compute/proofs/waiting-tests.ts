// The tests that cannot start because the disk has no room for their proofs. The cache makes room for them, one proof at
// a time. Once none is left, a test is "blocked" until the owner uploads proofs or frees space.

/** One proof is deleted this often. The waiting test looks at the disk in between (engine/proof-space.ts). */
const FREE_ONE_EVERY_MS = 1_500;

interface Dependencies {
	/** Deletes one proof of the cache. Resolves to false if there is none. */
	readonly deleteExpendable: () => Promise<boolean>;
	readonly onBlocked: (exponent: number) => void;
	/** Called when a test begins or ends its wait. */
	readonly onChange: () => void;
}

interface WaitingTest {
	readonly exponent: number;
	isBlocked: boolean;
}

export class WaitingTests {
	readonly #dependencies: Dependencies;
	readonly #tests = new Set<WaitingTest>();

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	get isEmpty(): boolean {
		return this.#tests.size === 0;
	}

	/** The exponents of the blocked tests. */
	get blocked(): number[] {
		return [...this.#tests].flatMap(({ exponent, isBlocked }) => (isBlocked ? exponent : []));
	}

	/** Runs `plan`. Its test counts as waiting from its call of `onWait` until its end. */
	async during<Result>(exponent: number, plan: (onWait: () => void) => Promise<Result>): Promise<Result> {
		const { onChange } = this.#dependencies;
		const test = { exponent, isBlocked: false };
		let timer: NodeJS.Timeout | undefined;

		try {
			return await plan(() => {
				this.#tests.add(test);
				timer = setInterval(() => void this.#freeRoomFor(test), FREE_ONE_EVERY_MS);
				onChange();
			});
		} finally {
			clearInterval(timer);
			if (this.#tests.delete(test)) onChange();
		}
	}

	async #freeRoomFor(test: WaitingTest): Promise<void> {
		const { deleteExpendable, onBlocked } = this.#dependencies;
		const hasDeleted = await deleteExpendable();
		if (hasDeleted || test.isBlocked || !this.#tests.has(test)) return;

		test.isBlocked = true;
		onBlocked(test.exponent);
	}
}
