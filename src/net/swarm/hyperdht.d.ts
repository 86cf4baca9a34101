// Types of the parts of hyperdht and blind-relay that this program uses. The packages contain no
// types and are optional.
declare module "hyperdht" {
	import type { EventEmitter } from "node:events";

	export interface DhtAddress {
		readonly host: string;
		readonly port: number;
	}

	export interface KeyPair {
		readonly publicKey: Buffer;
	}

	/** The UDP stream below the encryption. */
	export interface RawStream extends EventEmitter {
		readonly remoteHost: string;
		readonly remotePort: number;
		/** The bytes received, including packet headers. */
		readonly bytesReceived: number;
	}

	/** A connection that is encrypted by the Noise protocol. Both ends have proved their keys. */
	export interface SecretStream extends EventEmitter {
		readonly remotePublicKey: Buffer;
		/** 64 bytes that only the two ends can derive. */
		readonly handshakeHash: Buffer;
		readonly rawStream: RawStream;
		/**
		 * Sends the chunk. Returns false if the caller should wait for "drain".
		 */
		write(chunk: Buffer): boolean;
		pause(): void;
		resume(): void;
		end(): void;
		destroy(error?: Error): void;
	}

	export interface DhtServer extends EventEmitter {
		readonly relayAddresses: readonly DhtAddress[];
		/**
		 * Starts accepting connections for `keyPair`, which defaults to the node's own.
		 */
		listen(keyPair?: KeyPair): Promise<DhtServer>;
		/** Announces the server's address to the DHT again soon. */
		refresh(): void;
		close(): Promise<void>;
	}

	interface ServerOptions {
		/**
		 * Returns true to refuse a connection. `remotePublicKey` is the same Buffer object that the stream will have.
		 * `relayThrough` is null unless the remote node uses a relay, and `clientAddress` is its apparent address.
		 */
		readonly firewall: (
			remotePublicKey: Buffer,
			payload: { readonly relayThrough: object | null },
			clientAddress: DhtAddress,
		) => boolean;
	}

	interface ConnectOptions {
		/** Called before hole punching, but not if both routers map each connection to a different port. */
		readonly holepunch: () => boolean;
		/**
		 * The DHT nodes that are sent the handshake before any lookup. The list may include the target node itself.
		 */
		readonly relayAddresses?: readonly DhtAddress[];
		/** The keys of candidate relays. hyperdht uses one of them. */
		readonly relayThrough?: readonly Buffer[];
		/**
		 * Whether to try an address in the same local network.
		 */
		readonly localConnection?: boolean;
	}

	interface Query extends AsyncIterable<{ readonly peers: readonly { readonly publicKey: Buffer }[] }> {
		readonly successes: number;
		/**
		 * Resolves when the query has finished. Rejects if too few nodes answered.
		 */
		finished(): Promise<void>;
		destroy(): void;
	}

	interface DhtOptions {
		readonly seed?: Buffer;
		/** The address to which the node's sockets are bound. */
		readonly host?: string;
		readonly port?: number;
		/** The bootstrap nodes. Default: the public ones. */
		readonly bootstrap?: readonly DhtAddress[];
		readonly nodes?: readonly DhtAddress[];
		/**
		 * Milliseconds between two attempts at hole punching through a router that maps each connection
		 * to a different port.
		 */
		readonly randomPunchInterval?: number;
		/**
		 * If true, the node stores nothing for others.
		 */
		readonly ephemeral?: boolean;
	}

	/**
	 * A node of the DHT. Emits "close" when it is destroyed.
	 */
	export default class HyperDHT extends EventEmitter {
		static keyPair(): KeyPair;
		static bootstrapper(port: number, host: string, options?: DhtOptions): HyperDHT;
		constructor(options: DhtOptions);
		readonly defaultKeyPair: KeyPair;
		/**
		 * Whether the node has been destroyed, after which lookups throw.
		 */
		readonly destroyed: boolean;
		readonly io: { readonly networkInterfaces: { destroy(): unknown } };
		/** Whether the router maps each connection to a different port. */
		readonly randomized: boolean;
		/** The address at which everybody can reach the node; null behind a router. */
		remoteAddress(): DhtAddress | null;
		createRawStream(options: { readonly framed?: boolean }): RawStream;
		createServer(options: ServerOptions, onConnection: (stream: SecretStream) => void): DhtServer;
		connect(remotePublicKey: Buffer, options?: ConnectOptions): SecretStream;
		/** The UDP library, which also resolves the names of bootstrap nodes. */
		readonly udx: { lookup: (name: string) => Promise<{ host: string }> };
		lookup(topic: Buffer): Query;
		unannounce(topic: Buffer, keyPair: KeyPair): Promise<void>;
		announce(topic: Buffer, keyPair: KeyPair, relayAddresses: readonly DhtAddress[]): Query;
		/** The record with the highest number that this key has signed; null if there is none. */
		mutableGet(publicKey: Buffer): Promise<{ readonly seq: number; readonly value: Buffer } | null>;
		mutablePut(keyPair: KeyPair, value: Buffer, options: { readonly seq: number }): Promise<unknown>;
		fullyBootstrapped(): Promise<void>;
		toArray(options?: { readonly limit: number }): DhtAddress[];
		destroy(options?: { readonly force: boolean }): Promise<void>;
	}
	export type DhtPackage = typeof HyperDHT;
}

declare module "blind-relay" {
	import type { EventEmitter } from "node:events";
	import type { RawStream, SecretStream } from "hyperdht";

	export class Server {
		constructor(options: { readonly createStream: (options: object) => RawStream });
		/**
		 * Accepts a relay client. The result emits "pair" (isInitiator, token, stream) when both ends of a pair have requested it. Each end has its own stream at the relay.
		 */
		accept(stream: SecretStream, options: { readonly id: Buffer }): EventEmitter;
	}
}
