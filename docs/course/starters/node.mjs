// A skeleton of a node. Run it with: node node.mjs PORT PEERS. It accepts connections and splits the input into lines. Comments mark what each level adds.
import { createServer } from "node:net";

const PORT = Number(process.argv[2]);
const PEERS = (process.argv[3] ?? "").split(",").filter(Boolean).map(Number);

let counter = 0;
const create = (msg_type, ttl = 0, data = null) => ({
	msg_type,
	msg_id: counter++,
	msg_forwarder: PORT,
	msg_originator: PORT,
	ttl,
	data,
});
const send = (link, message) => link.socket.write(`${JSON.stringify(message)}\n`);

function open(socket) {
	// Level 3: which peer is at the other end, and when was it last seen?
	const link = { socket, received: Buffer.alloc(0) };
	socket.on("error", () => {});
	socket.on("data", (chunk) => {
		link.received = Buffer.concat([link.received, chunk]);
		// Level 2: what if the line never ends? What if JSON.parse throws? Is it valid UTF-8 (isUtf8 of node:buffer)? toString() does not check that.
		for (let end; (end = link.received.indexOf(10)) >= 0;) {
			const line = link.received.subarray(0, end).toString();
			link.received = link.received.subarray(end + 1);
			respond(link, JSON.parse(line));
		}
	});
	return link;
}

function respond(link, message) {
	// Level 1: answer a PING.
	// Level 2: first check all six fields.
	// Level 3: record that the forwarder has just been seen.
	// Level 4: ignore duplicates, forward a PRIME, remember the largest.
	// Level 5a: connect to the originator of a PRIME.
	// Level 6: verify the PRIME.
}

// Level 3: connect to PEERS. Ping them every 5 s, and evict silent ones every second.
// Level 6: search for the next prime every 10 s, the first time after a random delay of up to 10 s. Search in short steps, so that messages are answered.

createServer(open).listen(PORT, "127.0.0.1");
