// The secret that all nodes of a private network share, and the text format of its file.
const FILE_FORMAT = /^gimps-node network key 1: ([A-Za-z0-9_-]{43})\n?$/;

/** The shared secret of a private network, 32 bytes. */
export type NetworkKey = Buffer;

export function formatNetworkKey(key: NetworkKey): string {
	return `gimps-node network key 1: ${key.toString("base64url")}\n`;
}

export function parseNetworkKey(text: string): NetworkKey | undefined {
	const secret = FILE_FORMAT.exec(text)?.[1];
	return secret === undefined ? undefined : Buffer.from(secret, "base64url");
}
