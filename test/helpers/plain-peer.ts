// A simple peer for the base protocol, made from a socket and the package ndjson, without code of
// this project.
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { parse } from "ndjson";
import { until } from "./until.ts";

export interface Wire {
	readonly msg_type: string;
	readonly msg_id: number;
	readonly msg_forwarder: number;
	readonly msg_originator: number;
	readonly ttl: number;
	readonly data: number | null;
	readonly [field: string]: unknown;
}

export class PlainPeer {
	readonly id: number;
	readonly socket: Socket;
	/** All received messages, in order. */
	readonly received: Wire[] = [];
	/** Whether it answers PINGs. */
	answers = true;
	onMessage: (message: Wire) => void = () => {};
	#messageId: number;

	static async dial(port: number, id: number, firstMessageId = 0): Promise<PlainPeer> {
		const socket = connect({ port, host: "127.0.0.1", noDelay: true });
		await once(socket, "connect");
		return new PlainPeer(socket, id, firstMessageId);
	}

	constructor(socket: Socket, id: number, firstMessageId = 0) {
		this.socket = socket;
		this.id = id;
		this.#messageId = firstMessageId;
		socket.on("error", () => {});
		socket.pipe(parse()).on("data", (message: Wire) => {
			this.received.push(message);
			this.onMessage(message);
			if (message.msg_type === "PING" && this.answers) this.send("PONG");
		});
	}

	/** Sends a message with these fields, and default values for the others. Returns the message. */
	send(msg_type: string, fields: Partial<Wire> = {}): Wire {
		const message = {
			msg_type,
			msg_id: this.#messageId++,
			msg_forwarder: this.id,
			msg_originator: this.id,
			ttl: 0,
			data: null,
			...fields,
		};
		this.write(`${JSON.stringify(message)}\n`);
		return message;
	}

	/** Sends any bytes. */
	write(data: string | Uint8Array): void {
		if (!this.socket.destroyed) this.socket.write(data);
	}

	/** Sends a PING, and waits for the PONG. Then the node has read all earlier messages. */
	async ping(): Promise<Wire> {
		const before = this.received.length;
		this.send("PING");
		return until(`peer ${this.id} gets a PONG`, () => {
			const pong = this.received.slice(before).find(({ msg_type }) => msg_type === "PONG");
			if (pong === undefined && this.socket.destroyed) throw new Error("the connection is closed");
			return pong;
		});
	}

	get primes(): Wire[] {
		return this.received.filter(({ msg_type }) => msg_type === "PRIME");
	}

	/** Waits for a copy of this message. */
	copyOf({ msg_originator, msg_id }: Wire): Promise<Wire> {
		return until(`peer ${this.id} gets message ${msg_id} of ${msg_originator}`, () =>
			this.primes.find((copy) => copy.msg_originator === msg_originator && copy.msg_id === msg_id),
		);
	}

	get isClosed(): boolean {
		return this.socket.destroyed || this.socket.readableEnded;
	}

	/** Disconnects without a message. */
	close(): void {
		this.socket.destroy();
	}
}
