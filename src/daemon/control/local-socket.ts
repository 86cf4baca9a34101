// Carries requests and answers through a socket of this host, which needs no space on any disk. The
// socket is not in the data folder, whose path may be too long for one, and which users copy. So
// every user can connect, and a request must contain a secret. That is the name of an empty file,
// SECRET.socket, in a folder that only the owner can open.
import { hash, randomUUID } from "node:crypto";
import { readdirSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { basename, join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { writeFileSync } from "../../platform/retrying-files.ts";
import type { Handler } from "./request-files.ts";

const SUFFIX = ".socket";
/** These three limit what other users of the host can cost a node. */
const MAX_REQUEST_LENGTH = 4_096;
const MAX_CONNECTIONS = 64;
const IDLE_TIMEOUT_MS = 60_000;

/** Other users can list the addresses, so an address must not reveal the secret. */
function addressOf(secret: string): string {
	const name = `gimps-node-${hash("sha256", secret).slice(0, 32)}`;
	if (process.platform === "linux") return `\0${name}`;
	return process.platform === "win32" ? `\\\\.\\pipe\\${name}` : `/tmp/${name}`;
}

/** Answers requests until the returned function is called. If the system refuses, commands find no socket. */
export function serveSocket(channel: string, handle: Handler): () => void {
	const secret = randomUUID();
	const address = addressOf(secret);
	const connections = new Set<Socket>();
	const serve = async (socket: Socket): Promise<void> => {
		connections.add(socket);
		socket.on("close", () => connections.delete(socket));
		socket.unref().setTimeout(IDLE_TIMEOUT_MS, () => socket.destroy());
		const message: { secret?: unknown; request?: unknown } = Object(await readLine(socket, MAX_REQUEST_LENGTH));
		// Comparing hashes tells nothing about the secret, however long it takes.
		const isOwner = typeof message.secret === "string" && addressOf(message.secret) === address;
		const answer = isOwner ? await handle(message.request) : undefined;
		if (answer === undefined) socket.destroy();
		else socket.end(`${JSON.stringify(answer)}\n`);
	};
	const server = createServer((socket) => void serve(socket)).on("error", () => {});
	server.maxConnections = MAX_CONNECTIONS;
	attempt(() => {
		// Without `exclusive`, a worker of node:cluster would have its primary listen.
		server.listen({ path: address, exclusive: true }).unref();
		writeFileSync(join(channel, secret + SUFFIX), "");
	}, undefined);
	return () => {
		server.close();
		for (const socket of connections) socket.destroy();
	};
}

/**
 * Undefined if there is no socket to connect to, and null if no answer comes before the signal aborts.
 * Throws the system's error if the folder cannot be read.
 */
export async function askBySocket(channel: string, request: unknown, signal: AbortSignal): Promise<unknown> {
	const name = readdirSync(channel).find((each) => each.endsWith(SUFFIX));
	if (name === undefined) return undefined;
	const secret = basename(name, SUFFIX);
	let isConnected = false;
	const socket = connect({ path: addressOf(secret), signal }, () => {
		isConnected = true;
		socket.write(`${JSON.stringify({ secret, request })}\n`);
	});
	const answer = await readLine(socket, Number.POSITIVE_INFINITY);
	socket.destroy();
	return isConnected ? answer : undefined;
}

/** Resolves with the first line as JSON, or with null if there is no such line. */
function readLine(socket: Socket, maxLength: number): Promise<unknown> {
	return new Promise((resolve) => {
		let text = "";
		socket.on("error", () => {}).on("close", () => resolve(null));
		socket.setEncoding("utf8").on("data", (piece: string) => {
			text += piece;
			if (text.length > maxLength) socket.destroy();
			else if (piece.includes("\n")) resolve(attempt((): unknown => JSON.parse(text), null));
		});
	});
}
