// Decides whether the other machines of a club (a private search) are still online. A direct connection proves that. A
// lease (a temporary claim on a block of exponents) forwarded by other nodes is weaker evidence, because it stays valid
// for up to an hour after its holder has gone. It counts only if it may be newer than the last connection. This file
// does no I/O; times are Unix seconds.
import type { Machine } from "./roster.ts";

/**
 * How long after its first connection a node may still receive old leases, which do not show that their holders are
 * alive.
 */
const CATCH_UP_SECONDS = 15;

export interface Sighting {
	readonly key: string;
	readonly isConnected: boolean;
	/** When the member last sent a message or signed a batch of results; 0 if unknown. */
	readonly lastSign: number;
	/**
	 * When the member's lease on its exponents expires; undefined if it has none. A changed value shows that the lease
	 * was renewed.
	 */
	readonly leaseEnd: number | undefined;
}

type Presence = Pick<
	Machine,
	"isConnected" | "wasConnected" | "isPresent" | "idleSeconds" | "silentSeconds" | "lastContact"
>;

interface Contact extends Sighting {
	readonly wasConnected: boolean;
	readonly idleSince: number | null;
	/**
	 * The expiry time of a lease that the member may have taken before it disconnected. Such a lease does not show that
	 * the member is still online.
	 */
	readonly staleLeaseEnd: number | undefined;
}

export class Contacts {
	#byKey = new Map<string, Contact>();
	#onlineSince: number | null = null;

	/** Returns the presence of each key. Call this every few seconds, with all keys but our own. */
	update(now: number, sightings: readonly Sighting[]): Map<string, Presence> {
		const connected = sightings.filter(({ isConnected }) => isConnected).length;
		const indirect = sightings.filter(({ isConnected, leaseEnd }) => !isConnected && leaseEnd !== undefined).length;
		this.#onlineSince = connected === 0 ? null : (this.#onlineSince ?? now);
		const isCatchingUp = now - (this.#onlineSince ?? now) < CATCH_UP_SECONDS;
		// Just after connecting, we may receive leases from members that have since gone offline. Ignore them in a small
		// club, where all online members would be directly connected.
		const doubtsLeases = connected > 0 && isCatchingUp && indirect <= connected;
		const next = (sighting: Sighting): Contact => {
			const { key, isConnected, leaseEnd } = sighting;
			const old = this.#byKey.get(key);
			const isStale = isConnected || old?.isConnected === true || doubtsLeases;
			const isRenewed = !isStale && !isCatchingUp && leaseEnd !== undefined && leaseEnd !== old?.leaseEnd;
			return {
				...sighting,
				lastSign: Math.max(sighting.lastSign, isRenewed ? now : 0, old?.lastSign ?? 0),
				wasConnected:
					isConnected || (old?.wasConnected === true && sighting.lastSign <= old.lastSign + CATCH_UP_SECONDS),
				idleSince: isConnected && leaseEnd === undefined ? (old?.idleSince ?? now) : null,
				staleLeaseEnd: isStale ? leaseEnd : old?.staleLeaseEnd,
			};
		};
		this.#byKey = new Map(sightings.map((sighting) => [sighting.key, next(sighting)]));
		return new Map(Array.from(this.#byKey, ([key, contact]) => [key, presenceOf(now, contact)]));
	}
}

function presenceOf(now: number, contact: Contact): Presence {
	const { isConnected, wasConnected, lastSign, leaseEnd, staleLeaseEnd, idleSince } = contact;
	return {
		isConnected,
		wasConnected,
		isPresent: isConnected || (leaseEnd !== undefined && leaseEnd !== staleLeaseEnd),
		idleSeconds: now - (idleSince ?? now),
		silentSeconds: lastSign === 0 ? 0 : now - lastSign,
		lastContact: lastSign === 0 ? null : lastSign,
	};
}
