// Checks of values in untrusted JSON, for the readers of messages and of stored data.

/** Whether the value is an integer from 0 up that JSON.parse has not rounded. */
export function isCount(value: unknown): value is number {
	return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}

/** Whether the value has the form of an Ed25519 public key: 43 characters of base64url. */
export function isKey(value: unknown): value is string {
	return typeof value === "string" && /^[\w-]{43}$/.test(value);
}

/** Whether the value has the form of a SHA-256 hash: 43 characters of base64url, like a key. */
export const isHash = isKey;

export function isSignature(value: unknown): value is string {
	return typeof value === "string" && /^[\w-]{86}$/.test(value);
}
