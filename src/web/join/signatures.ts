// Ed25519 signatures and SHA-256 hashes for a node in a browser. They are computed in JavaScript, because browsers do
// not offer crypto.subtle over plain HTTP, as on a school's network. Keys, hashes and signatures are in base64url, like
// the daemon's (src/storage/signatures.ts).
import { getPublicKey, hashes, sign, verify } from "@noble/ed25519";
import { sha256, sha512 } from "@noble/hashes/sha2.js";

hashes.sha512 = sha512;

const SEED_BYTES = 32;
const utf8 = new TextEncoder();

export function newSeed(): Uint8Array {
	return crypto.getRandomValues(new Uint8Array(SEED_BYTES));
}

export function identityOf(seed: Uint8Array) {
	return {
		publicKey: toBase64Url(getPublicKey(seed)),
		sign: (text: string) => toBase64Url(sign(utf8.encode(text), seed)),
	};
}

export function hashText(text: string): string {
	return toBase64Url(sha256(utf8.encode(text)));
}

/** Verifies an Ed25519 signature. Returns false for anything malformed, including non-canonical base64url. */
export function verifyText(publicKey: string, text: string, signature: string): boolean {
	try {
		const keyBytes = fromBase64Url(publicKey);
		const signatureBytes = fromBase64Url(signature);
		const isCanonical = toBase64Url(keyBytes) === publicKey && toBase64Url(signatureBytes) === signature;
		return isCanonical && verify(signatureBytes, utf8.encode(text), keyBytes);
	} catch {
		return false;
	}
}

function toBase64Url(bytes: Uint8Array): string {
	return btoa(String.fromCharCode(...bytes))
		.replaceAll("+", "-")
		.replaceAll("/", "_")
		.replaceAll("=", "");
}

function fromBase64Url(text: string): Uint8Array {
	return Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (character) => character.charCodeAt(0));
}
