// Resolves the host name of an address that is being dialled. A name such as a scaled service's may resolve to several
// nodes, including this one, and the resolver puts this machine's address first.
import { networkInterfaces } from "node:os";
import { type Address, isAllowedFrom, isLoopback, isName, parseHost, type Reach } from "../common/address.ts";
import { attempt } from "../common/attempt.ts";
import { NAME_OF_THIS_NODE } from "../common/connection.ts";
import { resolveName } from "../platform/dns.ts";

interface LookupOptions {
	/** Where this node listens. */
	readonly bound: Address | undefined;
	/**
	 * Where the peer that supplied the host name is located (this machine, a private network or the internet); null if
	 * the name did not come from a peer.
	 */
	readonly learnedFrom: Reach | null;
	readonly signal: AbortSignal;
}

/**
 * Returns the IP addresses to try. For a name, it omits this node's own, and any that is more local (loopback or
 * private) than the peer that supplied the name: otherwise a peer on the internet could make this node connect to local
 * services.
 */
export async function hostsToDial(
	{ host: name, port }: Address,
	{ bound, learnedFrom, signal }: LookupOptions,
): Promise<string[]> {
	if (!isName(name)) return [name];

	const found = new Set((await resolveName(name, signal)).flatMap(({ address }) => parseHost(address) ?? []));
	const allowed = [...found].filter((host) => learnedFrom === null || isAllowedFrom(learnedFrom, host));
	if (allowed.length === 0) throw new Error("EFORBIDDEN");

	// Filter out this node's own addresses, except for the name localhost. There the node is allowed to connect to
	// itself, so that the protocol notices and warns the user.
	const mayBeOwn = port === bound?.port && name !== "localhost";
	const others = allowed.filter((host) => !(mayBeOwn && isListenedAt(host, bound.host)));
	if (others.length === 0) throw new Error(NAME_OF_THIS_NODE);

	return others;
}

function isListenedAt(host: string, boundHost: string): boolean {
	const coversHost = boundHost === "::" || (boundHost === "0.0.0.0" && !host.includes(":"));
	if (!coversHost) return host === parseHost(boundHost);
	const own = Object.values(attempt(networkInterfaces, {})).flatMap((addresses = []) => addresses);
	return isLoopback(host) || own.some(({ address }) => parseHost(address) === host);
}
