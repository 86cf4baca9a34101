// Holds back a newcomer's choice of a long test until it has fetched its partners' journals. It might otherwise pick an
// exponent that was finished long ago. A node that has stored other journals does not wait.
import type { PartDependencies } from "../part-dependencies.ts";

/** The longest wait for a first partner, and for the whole exchange. */
const MAX_WAIT = { partnerMs: 10_000, exchangeMs: 60_000 };
/** The journals arrive in rounds, so the exchange is over only once nothing has been missing for this long. */
const QUIET_MS = 2_000;
const MAX_SHARE_OF_TEST = 1 / 500;

export class FirstExchange {
	readonly #dependencies: Pick<PartDependencies, "journals" | "options">;
	#startedAt: number | undefined;
	#completeSince: number | undefined;
	#isOver = false;

	constructor(dependencies: Pick<PartDependencies, "journals" | "options">) {
		this.#dependencies = dependencies;
	}

	/** Call this about once a second. */
	update(now: number): void {
		if (this.#isOver) return;

		const { journals, options } = this.#dependencies;
		const { table } = journals;
		const isReturning = this.#startedAt === undefined && table.all().some((each) => each !== table.own && each.seq > 0);
		const waitedMs = now - (this.#startedAt ??= now);
		const hasPartner = journals.partners.active().length > 0;
		this.#completeSince = hasPartner && !journals.fetcher.isBehind ? (this.#completeSince ?? now) : undefined;
		this.#isOver =
			isReturning ||
			!(journals.expectsPartner || options.usesDht === true) ||
			now - (this.#completeSince ?? now) >= QUIET_MS ||
			waitedMs >= (hasPartner ? MAX_WAIT.exchangeMs : MAX_WAIT.partnerMs);
	}

	/** Whether the choice of a test of this duration has to wait. */
	delays(now: number, testSeconds: number): boolean {
		const maxWaitMs = MAX_SHARE_OF_TEST * 1_000 * testSeconds;
		if (maxWaitMs < QUIET_MS) return false;
		this.update(now);
		return !this.#isOver && now - this.#startedAt! < maxWaitMs;
	}
}
