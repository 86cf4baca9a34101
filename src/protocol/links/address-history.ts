// The connection history of one peer address (TCP or DHT): when the peer was last seen, and why the last dial failed.
// address-book.ts keeps it up to date, and uses it for status reports and to forget dead addresses.
import { type Cause, type Diagnosis, OFFLINE } from "./diagnosis.ts";

/** An address whose node has not been seen for this long is forgotten when the next attempt fails. */
export const EXPIRY_MS = 4 * 7 * 86_400_000;

export class AddressHistory {
	/** Whether an earlier run stored the address. */
	isRemembered = false;
	/**
	 * When the node at this address was last connected, in Unix milliseconds. If it never was, this is when the address
	 * was first stored.
	 */
	lastSeenAt: number | null = null;
	/** Why the last attempt failed; null if it succeeded, or if there was none. */
	failure: Diagnosis | null = null;
	/** Whether any dial of this address since startup has got past the DNS lookup. */
	hasResolved = false;
	/** The failure causes that were logged since the node was last seen, so that retries do not repeat them. */
	readonly loggedCauses = new Set<Cause>();

	onSeen(unixMs: number): void {
		this.lastSeenAt = unixMs;
		this.failure = null;
		this.loggedCauses.clear();
	}

	/**
	 * Whether the address can be forgotten. A failure because this machine is offline does not count, so a machine that
	 * starts without a network after a long break keeps its addresses.
	 */
	hasExpired(unixMs: number): boolean {
		return this.failure !== null && this.failure !== OFFLINE && unixMs - (this.lastSeenAt ?? unixMs) > EXPIRY_MS;
	}
}

export interface AddressStatus extends Readonly<Pick<AddressHistory, "lastSeenAt" | "failure">> {
	readonly address: string;
	readonly id: number | null;
	readonly source: "configured" | "remembered" | "learned";
	/**
	 * The connection state. "connecting" covers only the first attempt: an address stays "failed" while it is retried.
	 */
	readonly state: "connected" | "connecting" | "failed" | "idle";
}
