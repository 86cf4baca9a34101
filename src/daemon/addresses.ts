// The addresses of a started node, as the library reports them.
import { type Address, formatAddress } from "../common/address.ts";

/** Where a node listens. */
export interface NodeAddresses {
	readonly host: string;
	readonly port: number;
	/** HOST:PORT, for the option `peers` of another node on this machine. */
	readonly peer: string;
	/** The URL of the node's dashboard and HTTP API; null without the option `http`. */
	readonly http: string | null;
	/** The URL at which browsers join; null without the option `visitors`. */
	readonly visitors: string | null;
}

/** Maps each wildcard address to the loopback address at which the same machine can reach the node. */
const LOOPBACK_OF_WILDCARD: Readonly<Record<string, string>> = { "0.0.0.0": "127.0.0.1", "::": "::1" };

export function addressesOf({ host, port }: Address, urls: Pick<NodeAddresses, "http" | "visitors">): NodeAddresses {
	return { host, port, peer: formatAddress({ host: LOOPBACK_OF_WILDCARD[host] ?? host, port }), ...urls };
}
