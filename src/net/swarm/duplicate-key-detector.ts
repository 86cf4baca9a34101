// Finds out whether another running node has this node's key, as on machines that were cloned from one image. Such
// clones never meet in the DHT, where a key is an address.
//
// Each process appends a random token to a list in the DHT: a mutable record (as in BitTorrent's BEP 44), which only
// the key's owner can sign. A token that follows ours was added by a process that has both the key and our token, so
// neither an earlier run nor a stranger can cause an alarm. The last clone to append notices nothing, and keeps the
// key.
import { randomBytes } from "node:crypto";
import type HyperDHT from "hyperdht";

const TOKEN_BYTES = 8;
/**
 * The most tokens in the DHT record, which must fit into one packet. A node whose token has dropped out appends it
 * again.
 */
const MAX_TOKENS = 64;

type Records = Pick<HyperDHT, "defaultKeyPair" | "mutableGet" | "mutablePut">;

export class DuplicateKeyDetector {
	readonly #token = randomBytes(TOKEN_BYTES);

	/** Whether another running node has this node's key; false if the DHT does not answer. Call this periodically. */
	async hasDuplicateKey(dht: Records): Promise<boolean> {
		const keyPair = dht.defaultKeyPair;
		const record = await dht.mutableGet(keyPair.publicKey).catch(() => null);
		const tokens = record?.value ?? Buffer.alloc(0);
		const position = tokens.indexOf(this.#token);
		if (position >= 0) return position + TOKEN_BYTES < tokens.length;

		const appended = Buffer.concat([tokens, this.#token]).subarray(-MAX_TOKENS * TOKEN_BYTES);
		// Raise the sequence number by a random amount, so that all DHT nodes pick the same winner among simultaneous
		// writes.
		const seq = (record?.seq ?? 0) + 1 + this.#token.readUInt16LE();
		await dht.mutablePut(keyPair, appended, { seq }).catch(() => {});
		return false;
	}
}
