// Spreads leases by gossip. This node sends its own lease to some partners at once, and forwards each valid lease of others once, many in one message. A new
// partner is sent all leases that have not ended. Leases with invalid signatures are not forwarded.
import { type Rate, TokenBucket } from "../../common/token-bucket.ts";
import { MAX_LEASES_PER_MESSAGE } from "../limits.ts";
import type { SignedLease } from "../payloads.ts";
import type { Journal, PartDependencies, Partner } from "./events.ts";
import type { Leases } from "./leases.ts";
import type { OwnBlocks } from "./own-blocks.ts";
import { OWN } from "./trust.ts";

interface Dependencies extends Pick<PartDependencies, "ask" | "emit" | "hasListened" | "journals" | "random"> {
	/** Takes in a lease with a valid signature. Returns the journal of its key; undefined if the lease changes nothing. */
	readonly take: (now: number, lease: SignedLease) => Journal | undefined;
	readonly leases: Pick<Leases, "active" | "latestOf">;
	readonly own: Pick<OwnBlocks, "lease">;
}

/** Random partners to which each node forwards a new lease. 2 of 1,000 nodes miss it and receive its renewal. */
export const LEASE_FANOUT = 6;
/** Time for which a node collects leases of others before it forwards them. */
export const LEASES_FORWARDED_AFTER_MS = 400;
/** The least time between two messages with such leases, so that in a large network one message carries many. */
const LEASES_FORWARDED_EVERY_MS = 1_000;
/** Signatures of leases that are checked for one link. The burst lets a new node learn all leases. */
const LEASE_CHECKS: Rate = { burst: 1_024, eachSecond: 30 };
/** The same for all links together and untrusted keys only. A check takes a third of a millisecond, so these take a twentieth of a processor. */
const UNTRUSTED_LEASE_CHECKS: Rate = { burst: 2_048, eachSecond: 150 };
/** Leases whose signatures are being checked at the same time. */
const CHECKS_AT_ONCE = 1_000;
/** A partner that knows this part of the leases is not sent the others: it receives them when they are renewed. */
const SHARE_TO_KNOW = 3 / 4;
/** Until a node has listened for this long, it reports that it knows no leases, and each new partner sends it all of them. */
const NEW_FOR_MS = 10_000;

export class LeaseGossip {
	readonly #dependencies: Dependencies;
	#checking = 0;
	/** How many leases of each link may be checked. */
	readonly #allowances = new Map<number, TokenBucket>();
	readonly #untrustedAllowance = new TokenBucket(0, UNTRUSTED_LEASE_CHECKS);
	/** Leases to forward, by the number of their key, each with the peers that sent it, which need not receive it again. */
	readonly #toForward = new Map<number, { readonly lease: SignedLease; readonly senders: Set<number> }>();
	/** When to forward them, and when that was done last. */
	forwardAt = Number.POSITIVE_INFINITY;
	#forwardedAt = Number.NEGATIVE_INFINITY;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** How many leases this node reports to know. */
	reported(now: number): number {
		return this.#dependencies.hasListened(now, NEW_FOR_MS) ? this.#known : 0;
	}

	wake(now: number): void {
		if (now < this.forwardAt) return;
		this.forwardAt = Number.POSITIVE_INFINITY;
		this.#forwardedAt = now;
		const fresh = [...this.#toForward.values()];
		this.#toForward.clear();
		for (const partner of this.#somePartners()) {
			const unknown = fresh.flatMap(({ lease, senders }) => (senders.has(partner.peer) ? [] : lease));
			this.#send([partner], unknown);
		}
	}

	announce(lease: SignedLease): void {
		this.#send(this.#somePartners(), [lease]);
	}

	/** A partner has joined that knows this many leases. It is sent this node's lease, and all others if it knows few of them. */
	welcome(partner: Partner, known: number): void {
		const { own, leases } = this.#dependencies;
		const isNewcomer = this.#known <= MAX_LEASES_PER_MESSAGE || known < SHARE_TO_KNOW * this.#known;
		const others = isNewcomer ? [...leases.active].flatMap((key) => leases.latestOf(key) ?? []) : [];
		this.#send([partner], own.lease === null ? others : [own.lease, ...others]);
	}

	forget(number: number): void {
		this.#toForward.delete(number);
	}

	unlinked(link: number): void {
		this.#allowances.delete(link);
	}

	/** Has the signatures of new leases checked. Known leases cost no check. */
	received(now: number, from: Partner, leases: readonly SignedLease[]): void {
		const fresh: SignedLease[] = [];
		for (const lease of leases) {
			if (!this.#isNew(lease)) {
				this.#noteSender(lease, from);
				continue;
			}
			if (this.#checking + fresh.length >= CHECKS_AT_ONCE) break;
			if (!this.#allowanceOf(now, from.link).take(now)) break;
			if (this.#dependencies.journals.table.find(lease.key)?.trust === "trusted" || this.#untrustedAllowance.take(now)) fresh.push(lease);
		}
		if (fresh.length === 0) return;
		this.#checking += fresh.length;
		this.#dependencies.ask({
			type: "verify-leases",
			leases: fresh,
			onAnswer: (later, { answers }) => this.#verified(later, from, fresh, answers),
		});
	}

	#verified(now: number, from: Partner, leases: readonly SignedLease[], answers: readonly boolean[]): void {
		this.#checking -= leases.length;
		for (const [place, lease] of leases.entries()) {
			if (answers[place]) {
				const journal = this.#dependencies.take(now, lease);
				if (journal !== undefined) this.#toForward.set(journal.number, { lease, senders: new Set([from.peer]) });
			} else {
				// An honest node checks a lease before it passes it on.
				this.#dependencies.emit({ type: "bad-signature", link: from.link });
			}
		}
		if (this.#toForward.size > 0)
			this.forwardAt = Math.min(this.forwardAt, Math.max(now + LEASES_FORWARDED_AFTER_MS, this.#forwardedAt + LEASES_FORWARDED_EVERY_MS));
	}

	/** The partner sent a lease that waits to be forwarded, so it need not receive it from here. */
	#noteSender({ key, number }: SignedLease, { peer }: Partner): void {
		const fresh = this.#toForward.get(this.#dependencies.journals.table.find(key)?.number ?? -1);
		if (fresh?.lease.number === number) fresh.senders.add(peer);
	}

	/** Whether the lease is newer than the known one of its key. Keys that published false results are ignored. */
	#isNew({ key, number }: SignedLease): boolean {
		const journal = this.#dependencies.journals.table.find(key);
		if (journal === undefined) return true;
		return (
			journal.number !== OWN && journal.trust !== "rejected" && number > (this.#dependencies.leases.latestOf(journal.number)?.number ?? -1)
		);
	}

	#allowanceOf(now: number, link: number): TokenBucket {
		let allowance = this.#allowances.get(link);
		if (allowance === undefined) this.#allowances.set(link, (allowance = new TokenBucket(now, LEASE_CHECKS)));
		return allowance;
	}

	/** How many leases hold, this node's own included. */
	get #known(): number {
		const { leases, own } = this.#dependencies;
		return leases.active.size + (own.lease === null ? 0 : 1);
	}

	#somePartners(): readonly Partner[] {
		return this.#dependencies.journals.partners.some(LEASE_FANOUT, this.#dependencies.random);
	}

	#send(to: readonly Partner[], leases: readonly SignedLease[]): void {
		if (to.length === 0) return;
		for (let at = 0; at < leases.length; at += MAX_LEASES_PER_MESSAGE)
			this.#dependencies.emit({ type: "send", to, payload: { msg_type: "LEASE", data: leases.slice(at, at + MAX_LEASES_PER_MESSAGE) } });
	}
}
