// Simulated keys and signatures. They are not secret, but a signature is valid only for the key
// that made it, as long as everybody signs with their own.
import type { Clock } from "../../src/simulation/clock.ts";
import type { Input } from "../../src/search/core/events.ts";
import { leaseText, type SignedLease } from "../../src/search/payloads.ts";
import { byteLength, batchText } from "../../src/search/batch.ts";
import type { Batch } from "../../src/search/batch.ts";
import type { VerifiedBatch } from "../../src/search/shared/events.ts";
import { hashText } from "../../src/storage/signatures.ts";

/** Remembers the results of checks, since a thousand simulated nodes share the same objects. */
export class SignatureCache {
	readonly leases = new WeakMap<SignedLease, boolean>();
}

export interface SimulatedCryptoDependencies {
	readonly signatureCache: SignatureCache;
	readonly clock: Clock;
	readonly answer: (input: Input) => void;
}

/** The time of a check in a busy process. */
const CHECK_MS = 1;

export class SimulatedCrypto {
	readonly #dependencies: SimulatedCryptoDependencies;
	readonly #cache: SignatureCache;

	constructor(dependencies: SimulatedCryptoDependencies) {
		this.#dependencies = dependencies;
		this.#cache = dependencies.signatureCache;
	}

	verify(id: number, key: string, text: string, sig: string): void {
		const { clock, answer } = this.#dependencies;
		clock.after(CHECK_MS, () => answer({ type: "verified", id, isValid: signature(key, text) === sig }));
	}

	verifyBatches(id: number, batches: readonly Batch[]): void {
		const { clock, answer } = this.#dependencies;
		clock.after(CHECK_MS, () =>
			answer({ type: "batches-verified", id, answers: batches.map((batch) => this.#verifyBatch(batch)) }),
		);
	}

	verifyLeases(id: number, leases: readonly SignedLease[]): void {
		const { clock, answer } = this.#dependencies;
		clock.after(CHECK_MS, () =>
			answer({ type: "leases-verified", id, answers: leases.map((lease) => this.#isSigned(lease)) }),
		);
	}

	#verifyBatch(batch: Batch): VerifiedBatch {
		const text = batchText(batch);
		return signature(batch.key, text) === batch.sig ? { hash: hashOf(text), bytes: byteLength(text) } : null;
	}

	#isSigned(lease: SignedLease): boolean {
		const cached = this.#cache.leases.get(lease);
		if (cached !== undefined) return cached;
		const isSigned = signature(lease.key, leaseText(lease)) === lease.sig;
		this.#cache.leases.set(lease, isSigned);
		return isSigned;
	}
}

/** A simulated key: 43 characters, like a real public key. */
export function keyOf(name: string): string {
	return fakeDigest(name, 43);
}

/** The real hash, because the store checks it. */
export const hashOf = hashText;

export function signature(key: string, text: string): string {
	return fakeDigest(`${key} ${text}`, 86);
}

const DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

/** Pseudo-random characters of base64url, always the same for the same text. */
function fakeDigest(text: string, characters: number): string {
	let one = 0x811c9dc5;
	let other = 0x9e3779b9;
	for (let index = 0; index < text.length; index++) {
		one = Math.imul(one ^ text.charCodeAt(index), 0x01000193);
		other = Math.imul(other ^ text.charCodeAt(index), 0x85ebca6b);
	}

	let result = "";
	while (result.length < characters) {
		one = Math.imul(one ^ (one >>> 15), 0x2c1b3c6d) + 0x6d2b79f5;
		other = Math.imul(other ^ (other >>> 13), 0xc2b2ae35) ^ one;
		result += DIGITS[(one ^ (other >>> 7)) & 63];
	}

	return result;
}
