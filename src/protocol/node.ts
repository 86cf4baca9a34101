// A node of this program: the base protocol, with layers around it that protect it. The base protocol does not know them and can be read on its own.
// A received message passes these three in turn:
//
//   links/             which node a link belongs to, which links to keep and whom to dial; rates and violations
//   keys.ts            checks the signatures of PRIMEs
//   base/              the base protocol: peers, gossip, primes
//
// The base protocol hands on what it cannot decide, and what it sends:
//
//   claims.ts          announced primes that are not verified here yet, and which of them to test
//   outbox.ts          sends each peer what it understands, within its rate, and introduces new peers
//
// Messages of the shared search bypass the base protocol and go to src/search.
import { SHARED_VERSION, versionOf } from "../search/payloads.ts";
import { TokenBucket } from "../common/token-bucket.ts";
import { type Input as BaseInput, NO_OUTPUTS, type Output as BaseOutput, type Verdict } from "./base/events.ts";
import type { Message, Prime } from "./base/messages.ts";
import { BaseNode } from "./base/node.ts";
import { Claims } from "./claims.ts";
import { respondBy } from "./custom-respond.ts";
import { event, type NodeDependencies, type NodeInput, type NodeOptions, type NodeOutput, type RestoredNode } from "./events.ts";
import { Keys } from "./keys.ts";
import { RUMOUR_RATE } from "./limits.ts";
import type { PeerLink } from "./links/peer-link.ts";
import { Links, peersAssumedAlive } from "./links/links.ts";
import { type AnyMessage, isSigned, type PrimeMessage, sharedTypeOf } from "./messages/kinds.ts";
import type { Received } from "./messages/parse.ts";
import { Outbox } from "./outbox.ts";

export class Node {
	readonly base: BaseNode;
	readonly links: Links;
	readonly #options: NodeOptions;
	readonly #dependencies: NodeDependencies;
	readonly #keys: Keys;
	readonly claims: Claims;
	readonly #outbox: Outbox;
	/** The link whose message is being processed. Answers go over it, and penalties for the message go to it. */
	#answeredLink: PeerLink | null = null;
	#rumours: TokenBucket | null = null;
	/** Inputs that arrived while the node was asleep. */
	#postponed: NodeInput[] = [];
	#outputs: NodeOutput[] = NO_OUTPUTS;

	constructor(options: NodeOptions, dependencies: NodeDependencies) {
		this.#options = options;
		this.#dependencies = dependencies;
		const emit = (output: NodeOutput): void => this.#emit(output);
		const toBase = (now: number, input: BaseInput): void => this.#toBase(now, input);
		const keys = new Keys(options, dependencies, emit);
		const { rules } = keys;
		const base = new BaseNode({ ...options, assumedAlive: peersAssumedAlive(options) }, { ...dependencies, rules });
		this.#keys = keys;
		this.base = base;
		this.claims = new Claims({ ...dependencies, ...rules, primes: base.primes });
		this.links = new Links(options, { ...dependencies, base, keys, toBase, emit });
		this.#outbox = new Outbox(options, { base, links: this.links, emit });
	}

	handle(now: number, input: NodeInput): NodeOutput[] {
		this.#outputs = NO_OUTPUTS;
		this.#dispatch(now, input);
		return this.#outputs;
	}

	#emit(output: NodeOutput): void {
		if (this.#outputs.length === 0) this.#outputs = [output];
		else this.#outputs.push(output);
	}

	/** When the next input "timer" is due. */
	timerAt(): number {
		return this.base.awake ? Math.min(this.base.timerAt(), this.links.addressBook.nextDueAt) : Number.POSITIVE_INFINITY;
	}

	#dispatch(now: number, input: NodeInput): void {
		const { awake } = this.base;
		switch (input.type) {
			case "start": {
				const { primes, peers } = input.restored;
				for (const prime of primes) this.#remember(prime);
				this.#toBase(now, { type: "start" });
				return this.links.start(now, peers);
			}
			case "timer":
				if (!awake) return;
				this.#toBase(now, input);
				return this.links.dial(now);
			case "opened":
				return this.links.opened(now, input.opened, awake);
			case "received": {
				const link = this.links.get(input.link);
				return awake && link !== undefined ? this.#received(now, link, input.received) : undefined;
			}
			case "dial-failed":
				return this.links.dialFailed(now, input.address, input.reason);
			case "addresses-found":
				return this.links.addressBook.found(now, input.addresses, input.isBack);
			case "closed":
				return this.links.closed(now, this.links.get(input.link), input.reason);
			case "found":
			case "confirmed":
			case "verified":
				if (!awake) return void this.#postponed.push(input);
				if (input.type === "verified") return this.#verified(now, input.id, input.isValid);
				if (input.type === "confirmed") return this.#confirmed(now, input.exponent);
				return this.#found(now, input.exponent, input.isOutOfOrder ?? false);
			case "search-ended":
			case "sleep":
				return this.#toBase(now, input);
			case "verdict":
				this.#decided(now, input.exponent, input.verdict);
				return this.#decideClaims(now);
			case "send":
				return this.#outbox.sendShared(input.to, input.payload);
			case "bad-signature":
				return this.links.fault(now, this.links.get(input.link), { code: "bad-signature" });
			case "rumour":
				return this.#rumour(now, input.ttl ?? this.#options.primeTtl);
			case "wake-up":
				if (awake) return;
				this.#toBase(now, input);
				for (const answer of this.#postponed.splice(0)) this.#dispatch(now, answer);
				this.#decideClaims(now);
				return this.links.dial(now);
			case "reset":
				return this.#reset(now);
		}
	}

	// Received messages

	#received(now: number, link: PeerLink, received: Received): void {
		if (received.kind === "fault") return this.#unreadable(now, link, received);
		const isFirst = link.peer === null;
		if (!this.links.identifies(now, link, received)) return;
		if (received.kind === "message") this.#message(now, link, received.message);
		else {
			const { forwarder: peer, type: msg_type } = received;
			this.#toBase(now, { type: "alive", peer });
			this.#emit(event("unknown-type", { peer, msg_type }));
		}
		if (isFirst) this.#greet(now, link, received.kind === "message" ? received.message : null);
	}

	/** An invalid line. A shared search message in a newer version is ignored like one of unknown type, but counts towards its rate. */
	#unreadable(now: number, link: PeerLink, received: Extract<Received, { readonly kind: "fault" }>): void {
		const { fault, unread } = received;
		const type = unread && sharedTypeOf(unread.type);
		const isNewer = type !== undefined && unread!.forwarder === link.peer && (link.version ?? 0) > SHARED_VERSION;
		if (!isNewer) return this.links.fault(now, link, fault);
		if (this.links.admits(now, link, type)) this.#received(now, link, { kind: "unknown", ...unread! });
	}

	#message(now: number, link: PeerLink, message: AnyMessage): void {
		const { msg_type } = message;
		if (msg_type === "PING" || msg_type === "PONG") return this.#respond(now, link, message);
		if (msg_type === "PRIME") return this.#prime(now, link, message);
		this.#toBase(now, { type: "alive", peer: link.peer! });
		this.#emit({ type: "message-received", message, duplicate: false });
		if (msg_type === "KEY" || msg_type === "PROOF") return this.links.identify(now, link, message);
		if (msg_type === "HAVE") link.version ??= versionOf(message.data);
		if (this.links.admits(now, link, msg_type)) this.#emit({ type: "shared-message", from: link.recipient, message });
	}

	// Received PRIMEs

	/** Duplicates cost nothing. The rate of other PRIMEs is limited, and signatures are checked before a message has any effect. */
	#prime(now: number, link: PeerLink, message: PrimeMessage): void {
		if (this.base.hasSeen(message) && !this.claims.isMissing(message)) return this.#respond(now, link, message);
		if (!this.links.admits(now, link, "PRIME")) return;
		if (!isSigned(message)) return this.#respond(now, link, message);
		this.#toBase(now, { type: "alive", peer: link.peer! });
		this.#keys.checkPrime(link, message);
	}

	#verified(now: number, id: number, isValid: boolean): void {
		const check = this.#keys.answered(id);
		if (check === undefined || !check.link.isOpen) return;
		const { link, prime } = check;
		if (prime === null) return isValid ? this.#proved(now, link) : this.links.fault(now, link, { code: "bad-proof" });
		// A peer that has not proved a key forwards signatures that it cannot check.
		if (!isValid) return this.links.fault(now, link, { code: link.provedKey === null ? "relayed-bad-signature" : "bad-signature" });
		this.#keys.noteSigned(prime, this.base.primes.largest.exponent);
		this.#respond(now, link, prime);
	}

	#proved(now: number, link: PeerLink): void {
		const isFirst = link.peer === null;
		this.links.proved(now, link);
		if (isFirst) this.#greet(now, link, null);
		else this.#outbox.resendSigned(link);
	}

	#respond(now: number, link: PeerLink, message: Message): void {
		this.#answeredLink = link;
		const { respond, refutes } = this.#dependencies;
		if (respond === undefined) this.#toBase(now, { type: "message", message });
		else {
			const toBase = (input: BaseInput): void => this.#toBase(now, input);
			// "message-received" is only reported: the function decides itself whether to believe a duplicate, which #fromBase() would do.
			const perform = (output: BaseOutput): void => (output.type === "message-received" ? this.#emit(output) : this.#fromBase(now, output));
			respondBy(respond, message, { id: this.#options.id, base: this.base, refutes, ...this.#keys.rules, toBase, perform });
		}
		this.#answeredLink = null;
		this.#decideClaims(now);
	}

	// The base protocol

	#toBase(now: number, input: BaseInput): void {
		for (const output of this.base.handle(now, input)) this.#fromBase(now, output);
	}

	#fromBase(now: number, output: BaseOutput): void {
		const link = this.#answeredLink;
		switch (output.type) {
			case "send":
				return this.#outbox.send(now, output.to, output.message, link);
			case "message-received":
				this.#emit(output);
				if (output.duplicate && output.message.msg_type === "PRIME" && this.claims.isMissing(output.message))
					this.#toBase(now, { type: "claim", claim: output.message });
				return;
			case "check":
				if (this.claims.add(output.claim)) this.#emit(event("claim-queued", claimFacts(output.claim)));
				return;
			case "learned":
				return this.#learned(now, link!, output.message);
			case "refuted": {
				const { data: exponent, msg_originator, msg_forwarder } = output.message;
				return this.links.fault(now, link!, { code: msg_originator === msg_forwarder ? "false-claim" : "relayed-false-claim", exponent });
			}
			case "suspended":
				for (const each of this.links.values()) each.extendDeadline(now, output.forMs);
				return;
			case "runs":
				if (output.routine === "evict") this.links.evict(now);
				if (output.routine !== "catchUp") return;
				// Evidence for another finder may have arrived since. Because of this verdict the base protocol compares the finders again.
				for (const claim of this.#keys.signedFor(this.base.primes.largest.exponent))
					this.#toBase(now, { type: "verdict", claim, verdict: "known" });
				return this.#outbox.introduceNewPeers(now);
			case "event":
				this.#emit(output);
				return this.#afterEvent(now, output);
			default:
				this.#emit(output);
		}
	}

	#afterEvent(now: number, output: Extract<BaseOutput, { readonly type: "event" }>): void {
		if (output.event === "awake") {
			// Links that were opened while the node was asleep never got an answer.
			for (const link of this.links.values()) if (link.peer === null) this.links.hangUp(now, link, "slept");
		} else if (output.event === "peer-evicted") {
			const { peer } = output.facts;
			this.#keys.evicted(peer);
			this.#outbox.evicted(peer);
			this.links.hangUp(now, this.links.to(peer), "stale");
		} else if (output.event === "largest-prime" || output.event === "finder-settled") {
			const forwarder = this.links.to(output.facts.forwarder);
			if (forwarder !== undefined) this.#emit({ type: "credit", link: forwarder.opened.link, credit: { kind: "useful" } });
		}
	}

	#learned(now: number, link: PeerLink, message: PrimeMessage): void {
		this.#keys.learned(message.msg_originator, message.msg_originator_key);
		this.#outbox.learned(message);
		this.links.learned(now, link, message);
	}

	/** Penalizes a node that made a false claim itself. One that only forwarded the claim could not know. */
	#decided(now: number, exponent: number, verdict: Verdict): void {
		const claim = this.claims.decide(exponent, verdict);
		if (claim === undefined) return;
		this.#toBase(now, { type: "verdict", claim: claim.message, verdict });
		const { msg_originator, msg_forwarder } = claim.first;
		if (verdict === "composite" && msg_originator === msg_forwarder)
			this.links.fault(now, this.links.to(msg_originator), { code: "false-claim", exponent });
	}

	/** Decides claims until one of them needs a test. */
	#decideClaims(now: number): void {
		for (let claim = this.base.awake ? this.claims.next() : null; claim !== null; claim = this.claims.next()) {
			if (claim.verdict === null) this.#emit({ type: "check", exponent: claim.exponent });
			else this.#decided(now, claim.exponent, claim.verdict);
		}
	}

	/**
	 * The search has found a prime. If a PRIME had announced it, that is confirmed. Otherwise this node is the finder and announces it. isOutOfOrder: the shared
	 * search found it, which does not search in order, so larger primes may be known already.
	 */
	#found(now: number, exponent: number, isOutOfOrder: boolean): void {
		const { primes, peers } = this.base;
		const claim = this.claims.decide(exponent)?.message ?? primes.creditedBy(exponent);
		if (claim === undefined && !isOutOfOrder) return this.#toBase(now, { type: "found", exponent });
		const { primeTtl, timing } = this.#options;
		// As after any find, the search pauses until the routine generate runs again.
		if (!primes.isVerified(exponent) && timing.generateEveryMs > 0) this.#toBase(now, { type: "search-ended" });
		const message = claim ?? this.base.createPrime(primeTtl, exponent);
		this.#toBase(now, { type: "verdict", claim: message, verdict: "prime" });
		if (claim === undefined) this.#outbox.send(now, peers.linked(), message);
	}

	/** A test here has confirmed a prime that a journal of another key claims. */
	#confirmed(now: number, exponent: number): void {
		const claim = this.claims.decide(exponent)?.message ?? this.base.primes.creditedBy(exponent);
		if (claim !== undefined) return this.#toBase(now, { type: "verdict", claim, verdict: "prime" });
		this.base.primes.markVerified(exponent, true);
		this.base.primes.reported.add(exponent);
		this.#emit(event("prime-confirmed", { exponent, finder: null }));
	}

	/** A new peer is connected. Each end sends its largest prime, and introduces its other peers. */
	#greet(now: number, link: PeerLink, first: AnyMessage | null): void {
		if (!link.isOpen) return;
		this.#answeredLink = link;
		this.#toBase(now, { type: "linked", peer: link.peer! });
		this.#answeredLink = null;
		this.#outbox.greet(link, first);
		this.#emit({ type: "linked", partner: link.recipient });
	}

	/** Starts a test broadcast with the prime that every node knows from the start, so that it changes nothing. Too many are dropped. */
	#rumour(now: number, ttl: number): void {
		this.#rumours ??= new TokenBucket(now, RUMOUR_RATE);
		if (!this.base.awake || !this.#rumours.take(now)) return;
		const message = this.base.createPrime(ttl, 2);
		this.#emit(event("rumour-started", { msg_id: message.msg_id, ttl }));
		this.#outbox.send(now, this.base.peers.linked(), message);
	}

	// Start and reset

	/** Restores a prime that was accepted before a restart. It is not verified or announced again. */
	#remember({ exponent, finder, message, isTested }: RestoredNode["primes"][number]): void {
		const announced = { msg_type: "PRIME", msg_id: 0, msg_forwarder: finder, msg_originator: finder, ttl: 0, data: exponent } as const;
		this.base.handle(Number.NEGATIVE_INFINITY, { type: "verdict", claim: message ?? announced, verdict: isTested ? "prime" : "known" });
	}

	/** Restores the initial state, except for the message counter and the penalties of others. */
	#reset(now: number): void {
		this.#postponed = [];
		this.#toBase(now, { type: "reset" });
		this.claims.clear();
		this.#keys.reset();
		this.links.reset(now);
		this.#outbox.reset();
		this.links.start(now, []);
	}
}

function claimFacts({ data: exponent, msg_originator: originator, msg_forwarder: forwarder }: Prime) {
	return { exponent, originator, forwarder };
}
