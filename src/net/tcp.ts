// The TCP side of the transport (transport.ts): listens on a port, dials addresses, and runs the
// TLS handshake if the network is private. Each dial ends in exactly one event, connected() or
// dialFailed().
import { once } from "node:events";
import { type AddressInfo, createServer, type Server, Socket } from "node:net";
import { type Address, formatAddress, parseAddress, parseHost, type Reach } from "../common/address.ts";
import { type ConnectionGate, PendingConnections } from "./admission.ts";
import { bindingOf, type Direction, secure } from "./handshake.ts";
import { MAX_LINKS, READ_AHEAD_BYTES, type TransportLimits } from "./limits.ts";
import type { Connection } from "./link.ts";
import type { NetworkKey } from "./network-key.ts";
import { createLookup } from "./name-lookup.ts";

/** What the transport gives to its two sources of connections, TCP and the DHT. */
export interface ConnectorDependencies {
	readonly limits: TransportLimits;
	readonly networkKey: NetworkKey | undefined;
	readonly gate: ConnectionGate;
	/** A connection is ready. If there is no slot for a link, its stream is destroyed. */
	connected(connection: Connection): void;
	/**
	 * A connection was refused because of a limit, a ban or a failed handshake. host is empty if the
	 * operating system could not accept the connection.
	 */
	refused(host: string, reason: string): void;
	dialFailed(address: string, reason: string): void;
}

/**
 * TCP keep-alive starts after this much silence: soon enough to keep the connection in a router's
 * NAT table.
 */
const KEEP_ALIVE_DELAY_MS = 20_000;
const SOCKET_OPTIONS = {
	noDelay: true,
	keepAlive: true,
	keepAliveInitialDelay: KEEP_ALIVE_DELAY_MS,
	highWaterMark: READ_AHEAD_BYTES,
};

export class Tcp {
	readonly #dependencies: ConnectorDependencies;
	/** Outbound sockets that are still connecting or in their handshake. */
	readonly #dials = new Set<Socket>();
	/**
	 * Inbound sockets that are still in their handshake. If there are too many, a new one displaces
	 * one of them.
	 */
	readonly #handshakes: PendingConnections<Socket>;
	#server: Server | undefined;
	#bound: Address | undefined;

	constructor(dependencies: ConnectorDependencies) {
		this.#dependencies = dependencies;
		this.#handshakes = new PendingConnections(dependencies.limits.silentLinkLimit, Math.random);
	}

	/** The number of connections, inbound and outbound, that are still being set up. */
	get pendingCount(): number {
		return this.#dials.size + this.#handshakes.hosts.size;
	}

	get dialCount(): number {
		return this.#dials.size;
	}

	/**
	 * Resolves with the bound address. Rejects with the system's error (EADDRINUSE, EACCES, ENOTFOUND
	 * ...).
	 */
	async listen({ host, port }: Address): Promise<Address> {
		const server = createServer({ ...SOCKET_OPTIONS, pauseOnConnect: true }, (socket) => void this.#accept(socket));
		this.#server = server.listen({ host, port, backlog: Math.max(MAX_LINKS, this.#dependencies.limits.linkLimit) });
		await once(server, "listening");
		// The system could not accept a connection, for example without a free file descriptor. The
		// server continues to listen.
		server.on("error", (error: NodeJS.ErrnoException) => this.#dependencies.refused("", error.code ?? error.message));
		const bound = server.address() as AddressInfo;
		this.#bound = { host: bound.address, port: bound.port };
		return this.#bound;
	}

	/**
	 * learnedFrom: where the peer that supplied the address is; null if no peer did. refusal: if set,
	 * the dial fails with this reason without connecting.
	 */
	async dial(address: string, learnedFrom: Reach | null, refusal: string | undefined): Promise<void> {
		// The socket may emit an error even after destroy().
		const socket = new Socket(SOCKET_OPTIONS).on("error", () => {});
		this.#dials.add(socket);
		const target = parseAddress(address);
		let hostsOfName: readonly string[] = [];
		if (target === undefined || refusal !== undefined) socket.destroy(new Error(refusal ?? "not an address"));
		else {
			const onFound = (hosts: readonly string[]): void => void (hostsOfName = hosts);
			const lookup = createLookup({ port: target.port, bound: this.#bound, learnedFrom, onFound });
			socket.connect({ ...target, autoSelectFamily: true, lookup });
		}
		const outcome = await this.#establish(socket, "dialled");
		this.#dials.delete(socket);
		if (typeof outcome !== "string") return this.#onConnected(outcome, "dialled", address, hostsOfName);
		this.#dependencies.dialFailed(address, outcome);
	}

	/**
	 * Stops listening and aborts unfinished connections. Resolves when all accepted sockets are
	 * closed, too.
	 */
	async stop(): Promise<void> {
		const closed = this.#server?.[Symbol.asyncDispose]();
		for (const socket of [...this.#dials, ...this.#handshakes.hosts.keys()]) socket.destroy(new Error("stopped"));
		await closed;
	}

	/**
	 * Refuses banned hosts and those that connect too often. In a private network a handshake
	 * follows, which proves the network key.
	 */
	async #accept(socket: Socket): Promise<void> {
		// Without a listener the first error of the socket would end the process.
		socket.on("error", () => {});
		const host = parseHost(socket.remoteAddress ?? "");
		const port = socket.remotePort;
		if (host === undefined || port === undefined) return void socket.destroy();
		const reason = this.#dependencies.gate.check(host, performance.now());
		if (reason !== undefined) {
			socket.destroy();
			return this.#dependencies.refused(host, reason);
		}
		const address = formatAddress({ host, port });
		if (this.#dependencies.networkKey === undefined) return this.#onConnected(socket, "accepted", address);
		const securing = this.#establish(socket, "accepted");
		const displaced = this.#handshakes.enter(socket, host);
		displaced?.destroy(new Error("silent while others wait"));
		const outcome = await securing;
		this.#handshakes.leave(socket);
		if (typeof outcome !== "string") return this.#onConnected(outcome, "accepted", address);
		this.#dependencies.gate.onFailedHandshake(host, performance.now());
		this.#dependencies.refused(host, outcome);
	}

	/**
	 * Waits for the connection and the handshake, if any. Resolves with the socket that will carry
	 * the lines, or with the reason for the failure.
	 */
	async #establish(socket: Socket, direction: Direction): Promise<Socket | string> {
		const { limits, networkKey } = this.#dependencies;
		const timer = setTimeout(() => socket.destroy(new Error("timeout")), limits.dialTimeoutMs);
		try {
			if (direction === "dialled") await waitForConnect(socket);
			return networkKey === undefined ? socket : await secure(socket, direction, networkKey);
		} catch (error) {
			// A system error code such as ECONNREFUSED is easier to look up than its message.
			const { code, message } = error as NodeJS.ErrnoException;
			return code ?? message;
		} finally {
			clearTimeout(timer);
		}
	}

	/**
	 * binding: with TLS, a secret that only the two ends know, which ties a proof of identity to this
	 * connection.
	 */
	#onConnected(stream: Socket, direction: Direction, address: string, hostsOfName: readonly string[] = []): void {
		const host = parseHost(stream.remoteAddress ?? "") ?? "";
		// Those of the other family, IPv4 or IPv6, are most likely the same machines again.
		const otherHosts = hostsOfName.filter((other) => other !== host && other.includes(":") === host.includes(":"));
		const connection = { stream, direction, address, host, binding: bindingOf(stream) };
		this.#dependencies.connected(otherHosts.length === 0 ? connection : { ...connection, otherHosts });
	}
}

async function waitForConnect(socket: Socket): Promise<void> {
	await once(socket, "connect");
	// If nobody listens on a local port, the system may choose this very port for the outgoing
	// connection, which then reaches itself.
	if (socket.localPort !== socket.remotePort || socket.localAddress !== socket.remoteAddress) return;
	socket.destroy();
	throw new Error("ECONNREFUSED");
}
