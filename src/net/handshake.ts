// The handshake of a private network: before any line is read, both ends of a TCP or DHT connection prove that they
// have the network key, a shared secret. Over TCP this is TLS 1.3 with the network key as pre-shared key (RFC 8446) and
// an ephemeral key exchange, so that a key that leaks later does not decrypt earlier traffic. Connections over the DHT
// are already encrypted, so there each end only sends an HMAC as its proof.
import { createHmac, timingSafeEqual } from "node:crypto";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { connect, createSecureContext, type SecureContext, type SecureContextOptions, TLSSocket } from "node:tls";
import { ONLY_PEER_HAS_KEY, OTHER_KEY, PEER_HAS_NO_KEY } from "../common/connection.ts";
import type { NetworkKey } from "./network-key.ts";

/**
 * The TLS settings of a private network. The first cipher suite is the one that is used. The second is listed because
 * OpenSSL ignores pre-shared keys unless a PSK suite is enabled.
 */
const TLS_OPTIONS: SecureContextOptions = {
	minVersion: "TLSv1.3",
	maxVersion: "TLSv1.3",
	ciphers: "TLS_AES_128_GCM_SHA256:PSK-AES128-GCM-SHA256",
};
/**
 * The TLS context is created once, at the first handshake: it costs more than the rest of a handshake, and most nodes
 * have no network key.
 */
let context: SecureContext | undefined;
/** The length of a network key proof over the DHT: HANDSHAKE_BYTE followed by an HMAC-SHA256. */
const PROOF_BYTES = 33;
/** How long a peer has to prove the network key: two round trips to anywhere in the world, plus a lost packet. */
const PROOF_TIMEOUT_MS = 5_000;
/** The first byte of a TLS handshake. No line of JSON begins with it. */
export const HANDSHAKE_BYTE = 0x16;

/** "dialled" if this end opened the connection, "accepted" if the other end did. */
export type Direction = "dialled" | "accepted";

/**
 * What a node with a network key replies to plain text over TCP before it disconnects. Other programs ignore these
 * empty lines.
 */
export const KEY_REQUIRED_BYTES = Buffer.from("\n\n\n");
/**
 * What a node without a network key replies to a handshake. It is longer than a TLS record header and invalid as such a
 * header, so TLS fails immediately.
 */
export const NO_KEY_BYTES = Buffer.from("\n".repeat(8));

/**
 * The failure reason for a connection that ended during the handshake. This does not mean that the key is wrong: the
 * other node may have stopped.
 */
const HUNG_UP = "hung up in the handshake";
/** Reasons that mean that the two nodes do not belong to the same network. */
export const KEY_REASONS: ReadonlySet<string> = new Set([OTHER_KEY, PEER_HAS_NO_KEY, ONLY_PEER_HAS_KEY]);

/** Readable reasons by error code. Other errors are reported by their code. */
const REASONS: Readonly<Record<string, string>> = {
	ERR_SSL_BINDER_DOES_NOT_VERIFY: OTHER_KEY,
	ERR_SSL_TLSV1_ALERT_DECRYPT_ERROR: OTHER_KEY,
	// A peer on Node 24 answers a wrong key with this alert. Its code depends on the version of Node that receives it.
	ERR_SSL_SSLV3_ALERT_ILLEGAL_PARAMETER: OTHER_KEY,
	"ERR_SSL_SSL/TLS_ALERT_ILLEGAL_PARAMETER": OTHER_KEY,
	ERR_SSL_WRONG_VERSION_NUMBER: PEER_HAS_NO_KEY,
	ERR_SSL_PACKET_LENGTH_TOO_LONG: PEER_HAS_NO_KEY,
	// A browser or a monitor on the wrong port is not a node of another network. Only such clients ask for a certificate.
	ERR_SSL_HTTP_REQUEST: "HTTP request",
	ERR_SSL_NO_SHARED_CIPHER: "TLS without a key",
	ERR_SSL_NO_SUITABLE_SIGNATURE_ALGORITHM: "TLS without a key",
	ECONNRESET: HUNG_UP,
};

/** Runs the TLS handshake on a connected socket. If it fails, closes the socket and rejects with the reason. */
export function secure(socket: Socket, direction: Direction, key: NetworkKey): Promise<TLSSocket> {
	const { promise, resolve, reject } = Promise.withResolvers<TLSSocket>();
	context ??= createSecureContext(TLS_OPTIONS);

	// Node accepts these options, although its types do not contain them.
	const serverOptions = { isServer: true, secureContext: context, pskCallback: () => key };
	const clientOptions = {
		secureContext: context,
		checkServerIdentity: () => undefined,
		pskCallback: () => ({ psk: key, identity: "gimps-node" }),
	};
	const secured =
		direction === "dialled" ? connect({ socket, ...clientOptions }) : new TLSSocket(socket, serverOptions);

	let isSecured = false;
	secured.on(direction === "dialled" ? "secureConnect" : "secure", () => {
		isSecured = true;
		resolve(secured);
	});

	// This listener stays after the handshake, because Node does not close the TCP socket under a TLS socket that has
	// failed.
	secured.on("error", (error) => {
		const reason = reasonOf(error);
		reject(new Error(reason));
		// A peer without a key has sent plain text. Let it know why it is refused.
		if (direction === "accepted" && reason === PEER_HAS_NO_KEY && !isSecured) {
			socket.end(KEY_REQUIRED_BYTES, () => socket.destroy());
		} else {
			socket.destroy();
		}
	});

	socket.on("error", (error) => reject(new Error(reasonOf(error))));
	socket.on("close", () => reject(new Error(HUNG_UP)));
	return promise;
}

function reasonOf({ code, message }: NodeJS.ErrnoException): string {
	return REASONS[code ?? ""] ?? code ?? message;
}

/**
 * Returns the channel binding of a TLS connection: a secret that only its two ends can derive (RFC 5705). Undefined for
 * plain TCP.
 */
export function bindingOf(socket: Socket): string | undefined {
	if (!(socket instanceof TLSSocket)) return undefined;
	return socket.exportKeyingMaterial(32, "EXPORTER-gimps-node-link", Buffer.alloc(0)).toString("base64url");
}

/**
 * Exchanges proofs of the network key over a DHT connection, and resolves with the reason for refusing the peer, or
 * undefined. The HMAC covers the channel binding and the sender's side, so that a proof can be neither replayed on
 * another connection nor reflected back to its sender.
 */
export async function checkNetworkKey(
	stream: Duplex,
	key: NetworkKey,
	direction: Direction,
	binding: string,
): Promise<string | undefined> {
	const proofOf = (side: Direction): Buffer => {
		const mac = createHmac("sha256", key).update(`gimps-node admission\n${side}\n${binding}`).digest();
		return Buffer.from([HANDSHAKE_BYTE, ...mac]);
	};

	stream.write(proofOf(direction));
	const proof = await readProof(stream);
	if (proof === undefined) return "timeout";
	if (proof.length === 0) return HUNG_UP;
	if (proof.length < PROOF_BYTES || proof[0] !== HANDSHAKE_BYTE) return PEER_HAS_NO_KEY;

	return timingSafeEqual(proof, proofOf(direction === "dialled" ? "accepted" : "dialled")) ? undefined : OTHER_KEY;
}

/**
 * Resolves with the first PROOF_BYTES of the stream, with fewer if it ends early, or with undefined after a timeout.
 */
function readProof(stream: Duplex): Promise<Buffer | undefined> {
	return new Promise((resolve) => {
		const read = (): void => {
			const bytes: Buffer | null = stream.read(PROOF_BYTES);
			if (bytes !== null) finish(bytes);
		};
		const onClose = (): void => finish(Buffer.alloc(0));
		const timer = setTimeout(() => finish(undefined), PROOF_TIMEOUT_MS);
		const finish = (bytes: Buffer | undefined): void => {
			clearTimeout(timer);
			stream.off("readable", read).off("close", onClose);
			resolve(bytes);
		};
		stream.on("readable", read).on("close", onClose);
	});
}
