// Resolves the host name of an address that is being dialled. A name may stand for several nodes, this
// one among them, as that of a scaled service does. The resolver even puts a machine's own address first.
import { lookup } from "node:dns";
import type { LookupFunction } from "node:net";
import { networkInterfaces } from "node:os";
import { type Address, isAllowedFrom, isLoopback, parseHost, type Reach } from "../common/address.ts";
import { attempt } from "../common/attempt.ts";

interface LookupOptions {
	/** The port that is dialled. */
	readonly port: number;
	/** Where this node listens. */
	readonly bound: Address | undefined;
	/** Where the peer that supplied the name is; null if no peer did. */
	readonly learnedFrom: Reach | null;
	/** Gets the hosts that the socket will try. */
	readonly onFound: (hosts: readonly string[]) => void;
}

/**
 * Returns the lookup for a socket with autoSelectFamily, which tries the addresses in turn. It omits
 * this node's own, and any that is nearer than the peer who supplied the name: otherwise a peer on
 * the internet could make this node connect to local services.
 */
export function createLookup({ port, bound, learnedFrom, onFound }: LookupOptions): LookupFunction {
	return (name, options, callback) =>
		lookup(name, { ...options, all: true }, (error, found) => {
			if (error !== null) return callback(error, []);
			const allowed = found
				.map((each) => ({ ...each, host: parseHost(each.address) ?? "" }))
				.filter(({ host }) => learnedFrom === null || isAllowedFrom(learnedFrom, host));
			if (allowed.length === 0) {
				const refusal = new Error("the name resolves only to forbidden addresses");
				return callback(Object.assign(refusal, { code: "EFORBIDDEN" }), []);
			}
			// localhost will never name another node, so the protocol may find that out and warn of it.
			const mayBeOwn = port === bound?.port && name !== "localhost";
			const others = allowed.filter(({ host }) => !(mayBeOwn && isListenedAt(host, bound.host)));
			if (others.length === 0) return callback(new Error("the name leads only to this node"), []);
			onFound(others.map(({ host }) => host));
			callback(null, others);
		});
}

function isListenedAt(host: string, boundHost: string): boolean {
	const coversHost = boundHost === "::" || (boundHost === "0.0.0.0" && !host.includes(":"));
	if (!coversHost) return host === parseHost(boundHost);
	const own = Object.values(attempt(networkInterfaces, {})).flatMap((addresses = []) => addresses);
	return isLoopback(host) || own.some(({ address }) => parseHost(address) === host);
}
