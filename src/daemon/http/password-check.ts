// Checks the password of a request by HTTP Basic authentication (RFC 7617), with any user name.
// An address that has used up its guesses learns nothing until it has waited, not even from the right
// password.
import { createHash, timingSafeEqual } from "node:crypto";
import { isLoopback, parseHost, sourceOf } from "../../common/address.ts";
import { dropOldest } from "../../common/drop-oldest.ts";
import { TokenBucket } from "../../common/token-bucket.ts";
import type { Password } from "../../common/password.ts";

export const SECONDS_PER_GUESS = 5;
const GUESSES = { burst: 10, perSecond: 1 / SECONDS_PER_GUESS };
const MAX_CLIENTS = 4_096;

interface Client {
	readonly guesses: TokenBucket;
	/**
	 * The hashes of its latest wrong passwords. Repeating one is free, so that a monitor with an
	 * outdated password does not lock out the browser on the same machine.
	 */
	wrong: readonly string[];
}

export class PasswordCheck {
	readonly #hash: Buffer;
	readonly #clients = new Map<string, Client>();

	constructor(password: Password) {
		this.#hash = hashOf(password.text);
	}

	/** `address` is that of the socket, since a client could forge X-Forwarded-For. */
	check(nowMs: number, address: string, authorization = ""): "right" | "wrong" | "must-wait" {
		const encoded = /^Basic +(\S+)$/i.exec(authorization)?.[1];
		if (encoded === undefined) return "wrong";
		const [, ...afterUser] = Buffer.from(encoded, "base64").toString().split(":");
		const hash = hashOf(afterUser.join(":").normalize());
		const host = parseHost(address) ?? address;
		// A local program can choose among millions of loopback addresses.
		const source = isLoopback(host) ? "loopback" : sourceOf(host);
		const client = this.#clients.get(source) ?? { guesses: new TokenBucket(nowMs, GUESSES), wrong: [] };
		if (client.wrong.includes(hash.toString("hex"))) return "wrong";
		if (!client.guesses.hasToken(nowMs)) return "must-wait";
		if (timingSafeEqual(hash, this.#hash)) return "right";
		client.guesses.take(nowMs);
		client.wrong = [...client.wrong, hash.toString("hex")].slice(-GUESSES.burst);
		this.#clients.set(source, client);
		dropOldest(this.#clients, MAX_CLIENTS);
		return "wrong";
	}
}

function hashOf(text: string): Buffer {
	return createHash("sha256").update(text).digest();
}
