// Verifies the signature of each new lease of another key, within rate limits. A valid lease is applied by
// scheduler.ts, and forwarded by lease-gossip.ts.
import { type Rate, TokenBucket } from "../../../common/token-bucket.ts";
import type { SignedLease } from "../../payloads.ts";
import { OWN } from "../checks/trust.ts";
import type { Journal, Partner } from "../events.ts";
import type { PartDependencies } from "../part-dependencies.ts";
import type { LeaseGossip } from "./lease-gossip.ts";
import type { Scheduler } from "./scheduler.ts";

interface Dependencies extends Pick<PartDependencies, "ask" | "emit" | "journals" | "leases"> {
	readonly gossip: LeaseGossip;
	readonly scheduler: Scheduler;
}

/** The rate limit of signature checks for each link. The burst lets a new node learn all leases. */
const VERIFY_RATE_PER_LINK: Rate = { burst: 1_024, perSecond: 30 };
/**
 * The rate limit of lease signature checks for all untrusted keys together. A check takes a third of a millisecond, so
 * this is a twentieth of a processor core.
 */
const VERIFY_RATE_UNTRUSTED: Rate = { burst: 2_048, perSecond: 150 };
const MAX_PENDING_VERIFICATIONS = 1_000;

/** A link's rate limits for lease signature checks. There are two, so that new keys cannot crowd out trusted ones. */
type LinkBuckets = Readonly<Record<"trusted" | "untrusted", TokenBucket>>;

export class LeaseVerifier {
	readonly #dependencies: Dependencies;
	#pendingVerifications = 0;
	readonly #linkBuckets = new Map<number, LinkBuckets>();
	readonly #untrustedBucket = new TokenBucket(0, VERIFY_RATE_UNTRUSTED);

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	onUnlinked(link: number): void {
		this.#linkBuckets.delete(link);
	}

	/** Verifies the signatures of the leases that are new, as far as the rate limits allow. Drops the rest. */
	onLeases(now: number, from: Partner, leases: readonly SignedLease[]): void {
		const { ask, gossip, journals } = this.#dependencies;
		const toVerify: SignedLease[] = [];
		for (const lease of leases) {
			const journal = journals.table.find(lease.key);
			if (journal !== undefined && !this.#isWanted(journal, lease)) {
				gossip.onDuplicate(journal.number, lease, from);
				continue;
			}
			if (this.#pendingVerifications + toVerify.length >= MAX_PENDING_VERIFICATIONS) break;

			const { trusted, untrusted } = this.#bucketsOf(now, from.link);
			const isAllowed =
				journal?.trust === "trusted" ? trusted.take(now) : untrusted.take(now) && this.#untrustedBucket.take(now);
			if (isAllowed) toVerify.push(lease);
		}

		if (toVerify.length === 0) return;
		this.#pendingVerifications += toVerify.length;

		const question = { type: "verify-leases", leases: toVerify } as const;
		ask(question, (later, { answers }) => this.#onVerified(later, from, toVerify, answers));
	}

	#onVerified(now: number, from: Partner, leases: readonly SignedLease[], isValid: readonly boolean[]): void {
		const { emit, gossip, scheduler } = this.#dependencies;
		this.#pendingVerifications -= leases.length;
		for (const [index, lease] of leases.entries()) {
			if (isValid[index]) {
				const journal = scheduler.acceptLease(now, lease);
				if (journal !== undefined) gossip.forward(now, journal.number, lease, from);
			} else {
				// An honest node verifies a lease before it forwards it, so the sender is to blame.
				emit({ type: "bad-signature", link: from.link });
			}
		}
	}

	/** Whether the lease is newer than its key's last one. Leases of this node and of rejected keys are ignored. */
	#isWanted({ number, trust }: Journal, lease: SignedLease): boolean {
		return (
			number !== OWN &&
			trust !== "rejected" &&
			lease.number > (this.#dependencies.leases.latestOf(number)?.number ?? -1)
		);
	}

	#bucketsOf(now: number, link: number): LinkBuckets {
		const create = (): TokenBucket => new TokenBucket(now, VERIFY_RATE_PER_LINK);
		if (!this.#linkBuckets.has(link)) this.#linkBuckets.set(link, { trusted: create(), untrusted: create() });
		return this.#linkBuckets.get(link)!;
	}
}
