// Checks the password of a request by HTTP Basic authentication (RFC 7617), with any user name. Guesses are
// rate-limited per address. While an address is over its limit, even the right password is refused.
import { createHash, timingSafeEqual } from "node:crypto";
import { isLoopback, parseHost, sourceOf } from "../common/address.ts";
import { dropOldest } from "../common/drop-oldest.ts";
import { TokenBucket } from "../common/token-bucket.ts";
import type { Password } from "../common/password.ts";

export const SECONDS_PER_GUESS = 5;
const GUESSES = { burst: 10, perSecond: 1 / SECONDS_PER_GUESS };
const MAX_CLIENTS = 4_096;
/** The minimum time between two reports of a wrong password from one address. REPORTS limits all addresses together. */
const REPORT_INTERVAL_MS = 60_000;
const REPORTS = { burst: 20, perSecond: 1 / 10 };

interface Client {
	readonly guesses: TokenBucket;
	/**
	 * The hashes of the client's latest wrong passwords. Repeating one does not count as a guess, so that a monitor with
	 * an outdated password does not lock out the browser on the same machine.
	 */
	wrong: readonly string[];
	reportedAt?: number;
}

export class PasswordCheck {
	readonly #hash: Buffer;
	readonly #clients = new Map<string, Client>();
	readonly #reports = new TokenBucket(0, REPORTS);
	readonly #onWrong: (address: string) => void;

	constructor(password: Password, onWrong: (address: string) => void = () => {}) {
		this.#onWrong = onWrong;
		this.#hash = hashOf(password.text);
	}

	/**
	 * Checks an Authorization header. `address` must be the socket's address, since a client could forge X-Forwarded-For.
	 */
	check(nowMs: number, address: string, authorization = ""): "right" | "wrong" | "must-wait" {
		const encoded = /^Basic +(\S+)$/i.exec(authorization)?.[1];
		if (encoded === undefined) return "wrong";

		const [, ...afterUser] = Buffer.from(encoded, "base64").toString().split(":");
		const hash = hashOf(afterUser.join(":").normalize());
		const host = parseHost(address) ?? address;

		// All loopback addresses share one limit, because a local program can choose among millions of them.
		const source = isLoopback(host) ? "loopback" : sourceOf(host);
		const client: Client = this.#clients.get(source) ?? { guesses: new TokenBucket(nowMs, GUESSES), wrong: [] };
		if (client.wrong.includes(hash.toString("hex"))) return this.#refuse(nowMs, client, host);
		if (!client.guesses.hasToken(nowMs)) return "must-wait";
		if (timingSafeEqual(hash, this.#hash)) return "right";

		client.guesses.take(nowMs);
		client.wrong = [...client.wrong, hash.toString("hex")].slice(-GUESSES.burst);
		this.#clients.set(source, client);
		dropOldest(this.#clients, MAX_CLIENTS);
		return this.#refuse(nowMs, client, host);
	}

	#refuse(nowMs: number, client: Client, address: string): "wrong" {
		const isDue = nowMs - (client.reportedAt ?? -Infinity) >= REPORT_INTERVAL_MS;
		if (isDue && this.#reports.take(nowMs)) {
			client.reportedAt = nowMs;
			this.#onWrong(address);
		}
		return "wrong";
	}
}

function hashOf(text: string): Buffer {
	return createHash("sha256").update(text).digest();
}
