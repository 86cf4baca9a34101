// Connects users' programs on this machine to the relay (relay.ts), which carries all messages between them so that the
// dashboard can show and delay them.
//
// In the base protocol a node's id is its port, so unmodified programs would dial each other directly. To get between
// them, this class works like a NAT router: it opens a proxy port for every node, and rewrites the ids inside the
// messages. For example, the program of node 5001 really listens on 5101, and therefore calls itself 5101. It reaches
// node 5002 through the proxy port 5002. In what it sends, 5101 becomes 5001; in what it receives, 5001 becomes 5101.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import type { Rate } from "../../common/token-bucket.ts";
import { MAX_LINE_BYTES, readLines } from "./lines.ts";
import type { LinkEnds, LinkEvent } from "./messages.ts";

/** The size of each node's range of link numbers. Separate ranges make the numbers unique across machines. */
const LINK_NUMBERS_PER_NODE = 2 ** 32;
/** A connection is closed if the program leaves more than this unread on it. */
const MAX_UNREAD_BYTES = 1_048_576;
/**
 * Matches unsigned integers anywhere in a message, since programs may put ids into fields of their own. Group 1
 * captures a field name that rules out an id.
 */
const INTEGERS = /("(?:msg_id|ttl|data)"\s*:\s*)?(?<![\w.-])\d+(?![\w.])/g;
const FORWARDER = /"msg_forwarder"\s*:\s*(\d+)/;
/**
 * The rate limit for the lines that a program sends on one connection. It is many times what a node sends in a busy
 * network of 100 nodes.
 */
const PROGRAM_RATE: Rate = { burst: 1_000, perSecond: 100 };

interface TranslatorOptions {
	/**
	 * The node id under which the relay injects rumours. When a program forwards such a broadcast, this id is
	 * replaced by the program's own.
	 */
	readonly injectorId: number;
	readonly sendToRelay: (event: LinkEvent) => void;
	readonly warn: (text: string) => void;
	/** Called when the program of this node exceeds PROGRAM_RATE, and is slowed down. */
	readonly onFlood: (id: number) => void;
}

/** A TCP connection between this process and a program. */
interface Connection {
	readonly socket: Socket;
	/**
	 * The ends of the link that this connection carries, with the local program as `from`. If the program opened the
	 * connection, this is null until its first message shows which program it is.
	 */
	ends: LinkEnds | null;
	/**
	 * How many more lines the program may send without counting towards its rate limit. Each message that it receives
	 * earns it one.
	 */
	freeReplies: number;
}

export class AddressTranslator {
	readonly #options: TranslatorOptions;
	/** The port on which each program on this machine really listens, by node id. */
	readonly #programPorts = new Map<number, number>();
	readonly #proxyPorts = new Map<number, number>();
	readonly #idsByProxyPort = new Map<number, number>();
	/** The open connections to programs. The key is "LINK NODE", since both ends of a link may be on this machine. */
	readonly #connections = new Map<string, Connection>();
	readonly #reportedWrongPorts = new Set<number>();
	#dialCount = 0;

	constructor(options: TranslatorOptions) {
		this.#options = options;
	}

	/**
	 * Opens the proxy port of a node. It equals the id if that port is free. Otherwise any free port is used, or with
	 * `mustEqualId` the promise rejects.
	 */
	async openProxy(id: number, mustEqualId = false): Promise<void> {
		if (this.#proxyPorts.has(id)) return;

		// Reserve the entry immediately, so that a second call does not open another proxy meanwhile.
		this.#proxyPorts.set(id, id);
		const server = createServer((socket) => this.#onProxyConnection(id, socket.unref())).unref();
		await once(server.listen(id, "127.0.0.1"), "listening").catch(async (error: unknown) => {
			if (mustEqualId) throw error;
			await once(server.listen(0, "127.0.0.1"), "listening");
		});

		const { port } = server.address() as AddressInfo;
		this.#proxyPorts.set(id, port);
		this.#idsByProxyPort.set(port, id);
	}

	proxyPortOf(id: number): number {
		return this.#proxyPorts.get(id) ?? id;
	}

	addProgram(id: number, port: number): void {
		this.#programPorts.set(id, port);
	}

	/** Closes the connections of all links. Called when the relay can no longer be reached. */
	disconnect(): void {
		for (const { socket } of this.#connections.values()) socket.end();
		this.#connections.clear();
	}

	/** Delivers an event from the relay to the program of node `event.to`. */
	deliver(event: LinkEvent): void {
		const { link, from, to } = event;
		if (event.type === "dials") {
			const connection = { socket: connect(this.#programPorts.get(to) ?? 0, "127.0.0.1"), ends: null, freeReplies: 0 };
			this.#register(connection, { link, from: to, to: from });
			return this.#forwardLines(connection, from);
		}

		const connection = this.#connections.get(`${link} ${to}`);
		if (connection === undefined) return;
		if (event.type === "hangs up") {
			this.#connections.delete(`${link} ${to}`);
			connection.socket.end();
			return;
		}

		const text = replaceIds(event.text, (id) => (id === to ? this.#programPorts.get(to)! : this.proxyPortOf(id)));
		connection.socket.write(`${text}\n`);
		connection.freeReplies++;
		if (connection.socket.writableLength > MAX_UNREAD_BYTES) connection.socket.destroy();
	}

	#onProxyConnection(peer: number, socket: Socket): void {
		socket.on("error", () => {});
		// The injector, which sends rumours, is not a real node. Its proxy accepts connections and closes them,
		// since many programs crash if a connection is refused.
		if (peer === this.#options.injectorId) socket.resume().end();
		else this.#forwardLines({ socket, ends: null, freeReplies: 0 }, peer);
	}

	#register(connection: Connection, ends: LinkEnds): void {
		const key = `${ends.link} ${ends.from}`;
		connection.ends = ends;
		this.#connections.set(key, connection);
		connection.socket.setNoDelay(true).on("error", () => {});
		connection.socket.on(
			"close",
			() => this.#connections.delete(key) && this.#options.sendToRelay({ type: "hangs up", ...ends }),
		);
	}

	/**
	 * Forwards to the relay the lines that a program sends to `peer` on this connection. Lines are dropped until one of
	 * them identifies the sending program.
	 */
	#forwardLines(connection: Connection, peer: number): void {
		const onLine = (line: string): void => {
			if (connection.ends === null) this.#identify(connection, peer, line);
			const { ends } = connection;
			if (ends !== null) this.#options.sendToRelay({ type: "says", ...ends, text: this.#portsToIds(ends.from, line) });
		};
		readLines(connection.socket, MAX_LINE_BYTES, onLine, {
			rate: PROGRAM_RATE,
			// Exempt one reply per received message, so that a program is not throttled for answering someone else's flood.
			isExempt: () => {
				if (connection.freeReplies === 0) return false;
				connection.freeReplies--;
				return true;
			},
			onExceeded: () => connection.ends !== null && this.#options.onFlood(connection.ends.from),
		});
	}

	/**
	 * Finds out from the msg_forwarder of a line which program has dialled `peer`, and announces the new link to the
	 * relay.
	 */
	#identify(connection: Connection, peer: number, line: string): void {
		const port = Number(FORWARDER.exec(line)?.[1]);
		if (Number.isNaN(port)) return;

		const id = [...this.#programPorts].find(([, programPort]) => programPort === port)?.[0];
		if (id !== undefined) {
			const ends = { link: id * LINK_NUMBERS_PER_NODE + this.#dialCount++, from: id, to: peer };
			// The link is registered first, because a relay in this process hangs up synchronously if the peer is down.
			this.#register(connection, ends);
			return this.#options.sendToRelay({ type: "dials", ...ends });
		}

		if (!this.#reportedWrongPorts.has(port)) {
			this.#options.warn(`a program uses the id ${port} instead of its assigned {port}, so its messages are ignored`);
		}

		this.#reportedWrongPorts.add(port);
		connection.socket.destroy();
	}

	#portsToIds(sender: number, text: string): string {
		return replaceIds(text, (port) => {
			const id = port === this.#programPorts.get(sender) ? sender : (this.#idsByProxyPort.get(port) ?? port);
			return id === this.#options.injectorId ? sender : id;
		});
	}
}

/**
 * Translates every integer of a message that may be a node id. Those that translate to themselves keep their exact
 * digits, however large they are.
 */
function replaceIds(text: string, translate: (id: number) => number): string {
	return text.replaceAll(INTEGERS, (match, nonIdField?: string) => {
		const id = Number(match);
		return nonIdField !== undefined || translate(id) === id ? match : String(translate(id));
	});
}
