// A program for crowd.test.ts: node scripted-phones.ts URL SECONDS ADDRESS... connects one visitor
// from each address, all at once, and none a second time. They send PINGs for this long. Then one
// of them sends garbage until it is disconnected, and a late visitor joins from the same address.
// Prints one line of JSON: how many were connected before the garbage, and whether the late one got
// an answer.
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { WebSocket } from "ws";

const [url = "", seconds, ...addresses] = process.argv.slice(2);
let lastId = 100_000;

/** Resolves with the socket after the node's first message, or when the node has refused it. */
async function connect(localAddress: string): Promise<WebSocket> {
	const id = ++lastId;
	const socket = new WebSocket(`${url}?name=phone${id}&id=${id}`, { localAddress });
	let count = 0;
	const ping = (): void =>
		socket.send(
			JSON.stringify({ msg_type: "PING", msg_id: ++count, msg_forwarder: id, msg_originator: id, ttl: 0, data: null }),
		);

	socket.on("open", () => {
		ping();
		setInterval(ping, 2_000);
	});
	await new Promise((resolve) => socket.on("message", resolve).on("error", resolve).on("close", resolve));
	return socket;
}

const isOpen = ({ readyState }: WebSocket): boolean => readyState === WebSocket.OPEN;
const phones = await Promise.all(addresses.map(connect));
await sleep(Number(seconds) * 1_000);
const connected = phones.filter(isOpen).length;

const faulty = phones.findIndex(isOpen);
for (let line = 0; line < 200; line++) phones[faulty]!.send("not JSON");
await once(phones[faulty]!, "close");
console.log(JSON.stringify({ connected, isLateOneConnected: isOpen(await connect(addresses[faulty]!)) }));
process.exit(0);
