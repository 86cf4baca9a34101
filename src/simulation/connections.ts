// Simulated TCP connections in virtual time, for the nodes of network.ts and for the judge, which tests users'
// implementations of the protocol. Messages arrive in order after a random delay, and are lost only if the connection
// is. A dial can be refused or time out, and either direction between two hosts can be cut. The tests' simulator adds
// further failures.
import type { SeededRandom } from "./random.ts";
import type { Clock } from "./clock.ts";
import type { LinkOpened } from "../protocol/events.ts";
import type { AnyMessage } from "../protocol/messages/kinds.ts";
import type { Received } from "../protocol/messages/parse.ts";
import { DEFAULT_LIMITS, MAX_LINKS } from "../net/limits.ts";

/** A host of the simulated network. */
export interface Host {
	readonly port: number;
	/** A number that changes with each restart of the host's process. */
	readonly incarnation: number;
	readonly isUp: boolean;
	readonly openLinks: number;
	opened(opened: LinkOpened): void;
	dialFailed(address: string, reason: string): void;
	received(link: number, received: Received): void;
	closed(link: number, reason: string): void;
}

/** One end of a connection, like a socket. Each end has its own link number. */
export class End {
	readonly host: Host;
	readonly incarnation: number;
	readonly link: number;
	readonly isDialler: boolean;
	readonly delayMs: number;
	other!: End;
	open = false;
	/** What is on its way to this end, in order. "end" means that the other end has closed the connection. */
	readonly incoming: { at: number; readonly received: Received | "end" }[] = [];
	isDeliveryScheduled = false;

	constructor(host: Host, link: number, isDialler: boolean, delayMs: number) {
		this.host = host;
		this.incarnation = host.incarnation;
		this.link = link;
		this.isDialler = isDialler;
		this.delayMs = delayMs;
	}

	/** Whether the process that opened this end still runs. */
	get isAlive(): boolean {
		return this.host.isUp && this.host.incarnation === this.incarnation;
	}
}

const MIN_DELAY_MS = 0.1;
/** A message's delay varies randomly around its connection's mean delay, by up to this fraction. */
const JITTER = 0.5;
const RETRANSMIT_MS = 300;
const FIRST_EPHEMERAL_PORT = 40_000;

export class Connections {
	protected readonly clock: Clock;
	protected readonly random: SeededRandom;
	/** The connection ends by link number: the id by which a node knows one of its connections. */
	protected readonly ends = new Map<number, End>();
	readonly #hosts = new Map<number, Host>();
	/**
	 * The directions that are cut, as "FROM>TO" with two ports. As in TCP, their messages are retransmitted until the
	 * direction works again.
	 */
	readonly silent = new Set<string>();
	maxDelayMs = 20;
	maxLinks = MAX_LINKS;
	/** Whether nodes see their connections as coming from their own machine. */
	readonly loopback: boolean;
	#nextLink = 1;

	constructor(clock: Clock, random: SeededRandom, loopback: boolean) {
		this.clock = clock;
		this.random = random;
		this.loopback = loopback;
	}

	/** The longest that a message takes on a path that is not cut. */
	get maxHopMs(): number {
		return (1 + JITTER) * Math.max(MIN_DELAY_MS, this.maxDelayMs);
	}

	/** Whether a matching message is on its way, on a path that is not cut. */
	isInTransit(matches: (message: AnyMessage) => boolean): boolean {
		for (const { host, other, incoming } of this.ends.values()) {
			if (this.#isCut(other.host, host)) continue;
			for (const { received } of incoming) {
				if (received !== "end" && received.kind === "message" && matches(received.message)) return true;
			}
		}
		return false;
	}

	hostAt(port: number): Host | undefined {
		return this.#hosts.get(port);
	}

	attach(host: Host): void {
		this.#hosts.set(host.port, host);
	}

	dial(from: Host, address: string): void {
		const { incarnation } = from;
		const [host = "", port] = address.split(":");
		const to = this.hostAt(Number(port));
		const delayMs = this.random.between(MIN_DELAY_MS, this.maxDelayMs);

		const notifyDialler = (afterMs: number, callback: () => void): void =>
			this.clock.after(afterMs, () => {
				if (from.isUp && from.incarnation === incarnation) callback();
			});

		if (to !== undefined && (this.#isCut(from, to) || this.#isCut(to, from))) {
			return notifyDialler(DEFAULT_LIMITS.dialTimeoutMs, () => from.dialFailed(address, "timeout"));
		}

		if (to === undefined || !to.isUp || to.openLinks >= this.maxLinks) {
			return notifyDialler(2 * delayMs, () => from.dialFailed(address, "refused"));
		}

		const diallerEnd = this.#createEnd(from, /* isDialler */ true, delayMs);
		const listenerEnd = this.#createEnd(to, /* isDialler */ false, delayMs);
		diallerEnd.other = listenerEnd;
		listenerEnd.other = diallerEnd;

		const { loopback } = this;
		const diallerHost = loopback ? "127.0.0.1" : `node${from.port}`;
		this.clock.after(delayMs, () => {
			if (!listenerEnd.isAlive) return;
			listenerEnd.open = true;
			const remoteAddress = `${diallerHost}:${FIRST_EPHEMERAL_PORT + listenerEnd.link}`;
			to.opened({ link: listenerEnd.link, direction: "accepted", address: remoteAddress, host: diallerHost, loopback });
		});

		notifyDialler(2 * delayMs, () => {
			if (!listenerEnd.open) {
				this.shut(diallerEnd);
				return from.dialFailed(address, "ECONNRESET");
			}
			diallerEnd.open = true;
			from.opened({ link: diallerEnd.link, direction: "dialled", address, host, loopback });
		});
	}

	send(link: number, received: Received): void {
		const end = this.ends.get(link);
		if (end?.open === true) this.#transmit(end.other, received);
	}

	/**
	 * Closes this end, and reports that to its host after a moment. The other end closes once it has received everything
	 * that was sent before.
	 */
	hangUp(link: number, reason: string): void {
		const end = this.ends.get(link);
		if (end?.open !== true) return;
		this.shut(end);
		this.#transmit(end.other, "end");
		this.#reportClosed(end, this.random.between(0, 5), reason);
	}

	#reportClosed(end: End, afterMs: number, reason: string): void {
		this.clock.after(afterMs, () => {
			if (end.isAlive) end.host.closed(end.link, reason);
		});
	}

	#createEnd(host: Host, isDialler: boolean, delayMs: number): End {
		const end = new End(host, this.#nextLink++, isDialler, delayMs);
		this.ends.set(end.link, end);
		return end;
	}

	#transmit(to: End, received: Received | "end"): void {
		const at = this.clock.now + to.delayMs * this.random.between(1 - JITTER, 1 + JITTER);
		to.incoming.push({ at: Math.max(at, to.incoming.at(-1)?.at ?? 0), received });
		this.#scheduleDelivery(to);
	}

	#scheduleDelivery(to: End): void {
		const [first] = to.incoming;
		if (to.isDeliveryScheduled || first === undefined) return;
		to.isDeliveryScheduled = true;
		this.clock.at(first.at, () => this.#deliver(to));
	}

	#deliver(to: End): void {
		const from = to.other;
		to.isDeliveryScheduled = false;
		if (to.incoming.length === 0) return;
		if (this.#isCut(from.host, to.host)) {
			to.incoming[0]!.at = this.clock.now + RETRANSMIT_MS;
			return this.#scheduleDelivery(to);
		}

		const { received } = to.incoming.shift()!;
		if (to.open && to.isAlive) {
			if (received === "end") {
				this.shut(to);
				to.host.closed(to.link, "ended by peer");
			} else {
				to.host.received(to.link, received);
			}
		} else if (from.open && to.host.isUp) {
			// The receiving host is up but no longer knows the connection, so the sender gets a TCP reset.
			this.shut(from);
			this.#reportClosed(from, to.delayMs, "ECONNRESET");
		}
		this.#scheduleDelivery(to);
	}

	#isCut(from: Host, to: Host): boolean {
		return this.silent.size > 0 && this.silent.has(`${from.port}>${to.port}`);
	}

	/** Marks an end as closed, and forgets the connection if the other end is closed too. */
	protected shut(end: End): void {
		end.open = false;
		if (end.other.open) return;
		this.ends.delete(end.link);
		this.ends.delete(end.other.link);
	}
}
