// The simplest node that gossips, by flooding: it connects to every node that it learns of, and
// forwards each message to all. node flood-node.js PORT PEERS Prints each PRIME that it sends or
// receives, and crashes on SIGUSR2.
import { connect, createServer } from "node:net";
import { createInterface } from "node:readline";

const me = Number(process.argv[2]);
const known = new Set((process.argv[3] ?? "").split(",").filter(Boolean).map(Number));
const links = new Map();
const seen = new Set();
let count = 0;

const send = (socket, message) => socket.write(`${JSON.stringify(message)}\n`);
const probe = (msg_type) => ({ msg_type, msg_id: ++count, msg_forwarder: me, msg_originator: me, ttl: 0, data: null });

function open(socket) {
	let peer = null;
	socket.on("error", () => {});
	socket.on("close", () => links.get(peer) === socket && links.delete(peer));
	const lines = createInterface({ input: socket }).on("error", () => {});
	lines.on("line", (line) => {
		const message = JSON.parse(line);
		const { msg_type, msg_id, msg_forwarder: from, msg_originator: originator, ttl } = message;
		peer ??= from;
		if (!links.has(peer)) links.set(peer, socket);

		const name = `${originator}:${msg_id}`;
		if (msg_type === "PRIME") process.stdout.write(`heard ${name} from ${from} ${seen.has(name) ? "again" : "new"}\n`);
		if (seen.has(name) || originator === me) return;

		seen.add(name);
		if (msg_type === "PING") send(socket, probe("PONG"));
		if (msg_type !== "PRIME") return;

		known.add(originator);
		for (const [other, link] of links) {
			if (ttl > 0 && other !== from && other !== originator) {
				process.stdout.write(`sent ${name} to ${other}\n`);
				send(link, { ...message, msg_forwarder: me, ttl: ttl - 1 });
			}
		}
	});
}

createServer(open).listen(me, "127.0.0.1");
setInterval(() => {
	for (const port of known) {
		if (port !== me && !links.has(port)) {
			const socket = connect(port, "127.0.0.1", () => send(socket, probe("PING")));
			links.set(port, socket);
			socket.on("close", () => links.get(port) === socket && links.delete(port));
			open(socket);
		}
	}
}, 300);
setInterval(() => {
	for (const socket of links.values()) send(socket, probe("PING"));
}, 2_000);
process.on("SIGUSR2", () => {
	throw new Error("my table is broken");
});
