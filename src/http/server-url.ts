// Chooses the URLs that are printed for a server, so that they do not lead to another program. One port can have
// several owners: one for IPv4 and one for IPv6, and on macOS and Windows also one for all addresses and one for a
// single address.
import { once } from "node:events";
import { type AddressInfo, connect } from "node:net";
import { formatAddress, isLoopback, isName } from "../common/address.ts";

/**
 * The timeout for probing a loopback port. It is short because an open port answers immediately, while Windows takes
 * two seconds to report a closed port.
 */
const CONNECT_TIMEOUT_MS = 300;
const LOCALHOST = ["127.0.0.1", "::1"];
/** Maps each wildcard listen address to the loopback address to use in the server's URL. */
const LOOPBACK_OF_WILDCARD = new Map([
	["", "127.0.0.1"],
	["0.0.0.0", "127.0.0.1"],
	["::", "::1"],
]);

/** The "bad ports" of the Fetch standard that need no root, which belong to other protocols such as X11. */
export const BLOCKED_PORTS: ReadonlySet<number> = new Set([
	1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, 6665, 6666, 6667, 6668, 6669, 6679, 6697, 10080,
]);

/**
 * Rejects with EADDRINUSE if another program listens on this port's loopback address, and so would receive our
 * requests. Linux refuses such a port by itself.
 */
export async function refuseSharedPort(host: string, port: number): Promise<void> {
	const loopback = LOOPBACK_OF_WILDCARD.get(host);
	if (loopback === undefined || port === 0 || !(await isListening(loopback, port))) return;
	const error = new Error(`listen EADDRINUSE: address already in use ${formatAddress({ host, port })}`);
	throw Object.assign(error, { code: "EADDRINUSE", syscall: "listen", port });
}

/** Returns a server's URL, without a trailing slash. `host` is the host that the user passed. */
export async function urlOf(host: string, { address, port }: Omit<AddressInfo, "family">): Promise<string> {
	const rivals = isName(host) && isLoopback(host) ? LOCALHOST.filter((each) => each !== address) : [];
	const answers = await Promise.all(rivals.map((rival) => isListening(rival, port)));
	const urlHost = answers.includes(true) ? address : (LOOPBACK_OF_WILDCARD.get(host) ?? host);
	return `http://${formatAddress({ host: urlHost, port })}`;
}

/**
 * Replaces 127.0.0.1 by localhost, unless another program listens on the same port of ::1, where browsers might
 * connect.
 */
export async function withLocalhost(url: string): Promise<string> {
	const port = /^http:\/\/127\.0\.0\.1:(\d+)$/.exec(url)?.[1];
	return port === undefined ? url : urlOf("localhost", { address: "127.0.0.1", port: Number(port) });
}

async function isListening(host: string, port: number): Promise<boolean> {
	const socket = connect(port, host);
	// Defer the timeout by one turn: a busy process runs its timers before it notices a completed connection.
	socket.setTimeout(CONNECT_TIMEOUT_MS, () => setImmediate(() => socket.destroy(new Error("no answer"))));
	try {
		await once(socket, "connect");
		return true;
	} catch {
		return false;
	} finally {
		socket.destroy();
	}
}
