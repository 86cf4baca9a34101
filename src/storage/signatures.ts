// Hashes and Ed25519 signatures of texts, in base64url. A node in a browser has the same functions in
// src/web/join/signatures.ts.
import { createPublicKey, hash, type KeyObject, verify } from "node:crypto";
import { attempt } from "../common/attempt.ts";

/** SHA-256 of the text in UTF-8, as 43 characters of base64url. */
export function hashText(text: string): string {
	return hash("sha256", text, "base64url");
}

/**
 * Whether the owner of the key signed the text. Never rejects: malformed input gives false. So does non-canonical
 * base64url, because it would give one key or signature several spellings.
 */
export function verifyText(publicKey: string, text: string, sig: string): Promise<boolean> {
	const key = readKey(publicKey);
	const signature = Buffer.from(sig, "base64url");
	if (key === undefined || signature.toString("base64url") !== sig) return Promise.resolve(false);
	return new Promise((resolve) => {
		verify(null, Buffer.from(text), key, signature, (error, isValid) => resolve(error === null && isValid));
	});
}

/** Parses a public key. That takes about 5 microseconds, a small part of a verification, so keys are not cached. */
function readKey(publicKey: string): KeyObject | undefined {
	if (Buffer.from(publicKey, "base64url").toString("base64url") !== publicKey) return undefined;
	return attempt(
		() => createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x: publicKey }, format: "jwk" }),
		undefined,
	);
}
