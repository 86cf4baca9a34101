// Finds the IP address of the client that sent an HTTP request, even behind a proxy. Limits and bans apply to that
// address.
import type { IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { isLoopback, parseHost } from "../common/address.ts";

/**
 * Returns the client's IP address. X-Forwarded-For is trusted only from this machine: from a cluster, or a proxy such
 * as nginx. Only its last entry counts, since the proxy has added that one; the client may have written the others.
 */
export function clientAddress({ socket, headers }: IncomingMessage): string {
	const peer = parseHost(socket.remoteAddress ?? "") ?? "";
	const forwarded = headers["x-forwarded-for"]?.toString().split(",").at(-1)?.trim() ?? "";
	return isLoopback(peer) && isIP(forwarded) !== 0 ? (parseHost(forwarded) ?? peer) : peer;
}
