// Challenge-response authentication on one link, which ties the peer's id to its Ed25519 key. Each end sends a KEY
// message with its public key and a random challenge, and answers the other's KEY with a PROOF, a signature over that
// challenge. The methods return the messages to send, and handshake.ts sends them. A proof does not show who is entitled to
// an id: the first node that proves a key for an id holds the id for as long as that link is open.
import type { LinkOpened, NodeDependencies } from "../events.ts";
import type { IdentityPayload, MessageOf } from "../messages/kinds.ts";

/** One end of a link, as it appears in the signed text. */
interface LinkEnd {
	readonly key: string;
	readonly id: number;
}

/** What is needed to prove this node's own key. */
export interface Prover extends Pick<NodeDependencies, "challenge" | "sign"> {
	/** This node's key and id. Null if it has no key, in which case it neither gives nor requests proofs. */
	readonly self: LinkEnd | null;
}

export interface Signature {
	readonly key: string;
	readonly text: string;
	readonly sig: string;
}

export class KeyProof {
	readonly #prover: Prover;
	readonly #binding: string;
	/** On a DHT link, the id that the peer must use, derived from its authenticated public key. Null for other links. */
	readonly requiredId: number | null;
	provedKey: string | null;
	/** The id and key that the peer claims in its KEY. */
	claimed: LinkEnd | null = null;
	/** The challenge that this node has sent; null until then. */
	#challenge: string | null = null;
	/** The text that this node still has to sign for the peer. */
	#textToSign: string | null = null;

	constructor(prover: Prover, { swarmKey, binding = "" }: Pick<LinkOpened, "swarmKey" | "binding">) {
		this.#prover = prover;
		this.#binding = binding;
		this.provedKey = swarmKey ?? null;
		this.requiredId = swarmKey === undefined ? null : idOfKey(swarmKey);
	}

	/**
	 * Returns this node's KEY message, which asks the peer for a proof. Returns nothing if it was already sent or is not
	 * needed.
	 */
	request(): IdentityPayload[] {
		const { self, challenge } = this.#prover;
		if (self === null || this.#challenge !== null || this.provedKey !== null) return [];
		this.#challenge = challenge();
		return [{ msg_type: "KEY", data: { key: self.key, challenge: this.#challenge } }];
	}

	/**
	 * Handles the peer's first KEY message, and returns the replies. If another link has already proved the peer's id,
	 * the PROOF is withheld until the peer has proved its key here. Otherwise an attacker could dial two connected nodes,
	 * have each sign the other's challenge, and take over both ends of their link.
	 */
	onKey({ data, msg_forwarder: id }: MessageOf<"KEY">, isIdTaken: boolean): IdentityPayload[] {
		const { self } = this.#prover;
		if (self === null || this.claimed !== null) return [];

		// If the peer claims this node's own key, answer only in a private network, where it may be a clone of this
		// machine. The peer cannot reuse our signature as its own proof, because the signed text includes the signer's id.
		if (data.key === self.key && (this.#binding === "" || isIdTaken)) return [];

		this.claimed = { key: data.key, id };
		this.#textToSign = linkText(self, this.claimed, data.challenge, this.#binding);
		return [...this.request(), ...(isIdTaken ? [] : this.takeProof())];
	}

	/** Returns the PROOF that this node owes the peer, if any. */
	takeProof(): IdentityPayload[] {
		if (this.#textToSign === null) return [];
		const sig = this.#prover.sign(this.#textToSign);
		this.#textToSign = null;
		return [{ msg_type: "PROOF", data: { sig } }];
	}

	/** Returns what must be verified for the peer's PROOF; null if no proof was requested or none is needed. */
	signatureToVerify({ data: { sig } }: MessageOf<"PROOF">): Signature | null {
		const { self } = this.#prover;
		if (self === null || this.claimed === null || this.#challenge === null || this.provedKey !== null) return null;
		return { key: this.claimed.key, text: linkText(this.claimed, self, this.#challenge, this.#binding), sig };
	}
}

/**
 * The text that `signer` signs, in UTF-8, to prove its key to `other`. `binding` is a value that both ends derive from
 * an encrypted connection; it is empty for an unencrypted one.
 */
function linkText(signer: LinkEnd, other: LinkEnd, challenge: string, binding: string): string {
	return JSON.stringify(["gimps-node link", signer.key, signer.id, other.key, other.id, challenge, binding]);
}

/** Ids derived from keys begin here. Smaller ones are chosen by users or are ports. */
export const MIN_KEY_DERIVED_ID = 2 ** 52;
const BASE64URL_ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

/**
 * Derives a node id from a base64url public key: 2^52 plus the key's first 52 bits. Rounding adds 1 if bits 1, 53 and
 * 54 of the key are all set.
 */
export function idOfKey(key: string): number {
	// Nine characters are 54 bits, which a double rounds to 53, so some ids come out 1 too high. Don't fix the rounding:
	// peers must compute the same id.
	let bits = 0;
	for (let index = 0; index < 9; index++) bits = bits * 64 + BASE64URL_ALPHABET.indexOf(key.charAt(index));
	return MIN_KEY_DERIVED_ID + Math.floor(bits / 4);
}
