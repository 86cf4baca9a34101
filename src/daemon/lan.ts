// Chooses --host and --advertise for a node that other machines must reach, so that every machine can
// run the same command. Both --lan and the command join use it.
import { hostname } from "node:os";
import { formatAddress, parseAddress } from "../common/address.ts";
import { createAddressChooser, ownAddresses } from "../platform/own-addresses.ts";
import type { NodeConfig } from "./config/options.ts";

/** Shorter than links take to time out, so that the next ones are greeted with the new address. */
export const ADDRESS_CHECK_INTERVAL_MS = 4_000;

/** Options that the user has passed take precedence. */
export function withLanAddress(config: NodeConfig): NodeConfig {
	if (config.followsOwnAddress !== undefined) return config;
	const usesIpv6 = [...config.peers, config.advertise].some((address) => address?.startsWith("["));
	const allInterfaces = usesIpv6 ? "::" : "0.0.0.0";
	const host = config.given.has("host") ? config.host : allInterfaces;
	const isWildcard = ["0.0.0.0", "::"].includes(host);
	const ownHost = isWildcard ? ownAddresses()[0] : host;
	const detected = ownHost === undefined ? null : formatAddress({ host: ownHost, port: config.port });
	const followsOwnAddress = isWildcard && config.advertise === null;
	return { ...config, host, advertise: config.advertise ?? detected, followsOwnAddress };
}

/**
 * Returns a function that chooses the address to advertise again, and reports any change. `inUse`
 * returns this machine's addresses that carry links.
 */
export function createAddressCheck(
	{ advertise, host: boundHost, port, followsOwnAddress }: NodeConfig,
	inUse: () => ReadonlySet<string>,
	onChange: (address: string) => void,
): () => void {
	const choose = createAddressChooser();
	let current = parseAddress(advertise ?? "")?.host;
	return () => {
		if (followsOwnAddress !== true) return;
		// A node may dial over IPv6 although it listens only on IPv4.
		const host = choose(new Set([...inUse()].filter((each) => boundHost === "::" || !each.includes(":"))));
		if (host === undefined || host === current) return;
		current = host;
		onChange(formatAddress({ host, port }));
	};
}

/**
 * The default name with --join or --lan. Undefined if the host name says nothing: it is empty, "localhost",
 * a number, or the hex id of a container.
 */
export function computerName(): string | undefined {
	const [name = ""] = hostname().split(".");
	return /^(|localhost|\d+|[0-9a-f]{12})$/.test(name) ? undefined : name;
}
