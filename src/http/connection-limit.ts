// Limits the open connections of an HTTP server, so that no client can lock out the others. A single address may use
// all of them, as a proxy does, but only while nobody else needs one.
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { parseHost, sourceOf } from "../common/address.ts";

export class ConnectionLimit {
	readonly #max: number;
	/** The source address of each connection, oldest first. */
	readonly #sources = new Map<Duplex, string>();

	constructor(max: number) {
		this.#max = max;
	}

	/**
	 * Registers a new connection. If the limit is exceeded, it returns false and closes the newest connection from the
	 * busiest address, which may be `socket` itself.
	 */
	add(socket: Socket): boolean {
		const source = sourceOf(parseHost(socket.remoteAddress ?? "") ?? "");
		this.#sources.set(socket, source);
		socket.once("close", () => this.release(socket));
		if (this.#sources.size <= this.#max) return true;

		const bySource = Map.groupBy(this.#sources.keys(), (each) => this.#sources.get(each));
		let largest = bySource.get(source)!;
		for (const sockets of bySource.values()) {
			if (sockets.length > largest.length) largest = sockets;
		}

		const surplus = largest.at(-1) ?? socket;
		this.release(surplus);
		surplus.destroy();
		return false;
	}

	/** Stops counting a connection. */
	release(socket: Duplex): void {
		this.#sources.delete(socket);
	}
}
