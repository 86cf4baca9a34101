// Chooses --host and --advertise for a node that other machines must reach, so that every machine can run the same
// command. Both --lan and the command join use it.
import { setMaxListeners } from "node:events";
import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { formatAddress, isLoopback, isName, parseAddress, reachOf } from "../../common/address.ts";
import { resolveName } from "../../platform/dns.ts";
import { createAddressChooser, ownAddresses, ownIpv6Addresses } from "../../platform/own-addresses.ts";
import type { NodeConfig } from "../../options/options.ts";

/**
 * How often this machine's IP address is checked for changes. It is shorter than the link timeout, so that
 * reconnections advertise the new address.
 */
const ADDRESS_CHECK_INTERVAL_MS = 4_000;
/** The timeout for DNS lookups at startup, so that a slow name server cannot delay the node for long. */
const LOOKUP_WAIT_MS = 3_000;

/**
 * Returns the config with --host and --advertise chosen for the LAN. Options that the user has passed take precedence.
 */
export async function withLanAddress(config: NodeConfig): Promise<NodeConfig> {
	if (config.followsOwnAddress !== undefined) return config;

	const host = config.given.has("host") ? config.host : (await needsIpv6(config)) ? "::" : "0.0.0.0";
	const isWildcard = ["0.0.0.0", "::"].includes(host);
	const ownHost = isWildcard ? (ownAddresses()[0] ?? (host === "::" ? ownIpv6Addresses()[0] : undefined)) : host;
	const detected = ownHost === undefined ? null : formatAddress({ host: ownHost, port: config.port });
	const followsOwnAddress = isWildcard && config.advertise === null;
	return { ...config, host, advertise: config.advertise ?? detected, followsOwnAddress };
}

/**
 * Whether the node must listen on IPv6. IPv4 alone is preferred, because an IPv6 address is often reachable from the
 * internet.
 */
async function needsIpv6({ peers, advertise }: NodeConfig): Promise<boolean> {
	const hosts = [...peers, advertise ?? ""].flatMap((address) => parseAddress(address)?.host ?? []);
	if (hosts.some((host) => host.includes(":"))) return true;

	const own = ownIpv6Addresses();
	if (own.length === 0) return false;
	if (ownAddresses().length === 0) return true;

	const signal = AbortSignal.timeout(LOOKUP_WAIT_MS);
	setMaxListeners(0, signal);

	const names = (hosts.length === 0 ? [hostname()] : hosts).filter((host) => isName(host) && !isLoopback(host));
	const answers = await Promise.all(names.map((name) => resolveName(name, signal).catch(() => [])));
	return answers.some((found) => {
		const remote = found.filter(({ address }) => !isLoopback(address));
		if (remote.length > 0) return remote.every(({ family }) => family === 6);
		// On Debian, a machine's own name resolves to loopback, which hides what it resolves to elsewhere. In that case,
		// listen on IPv6 only if all our IPv6 addresses are private.
		return found.length > 0 && own.every((address) => reachOf(address) === "private");
	});
}

export interface AddressWatcher {
	/** Chooses the address to advertise again, and reports any change. */
	readonly check: () => void;
	readonly start: () => void;
	readonly stop: () => void;
}

/** Follows changes of this machine's address. `inUse` returns this machine's addresses that carry links. */
export function createAddressWatcher(
	{ advertise, host: boundHost, port, followsOwnAddress }: NodeConfig,
	inUse: () => ReadonlySet<string>,
	onChange: (address: string) => void,
): AddressWatcher {
	const choose = createAddressChooser();
	let current = parseAddress(advertise ?? "")?.host;
	let timer: NodeJS.Timeout | undefined;

	const check = (): void => {
		if (followsOwnAddress !== true) return;
		// Ignore the IPv6 addresses of outgoing links if the node listens only on IPv4.
		const host = choose(new Set([...inUse()].filter((each) => boundHost === "::" || !each.includes(":"))));
		if (host === undefined || host === current) return;
		current = host;
		onChange(formatAddress({ host, port }));
	};

	const start = (): void => {
		if (followsOwnAddress === true) timer = setInterval(check, ADDRESS_CHECK_INTERVAL_MS).unref();
	};
	return { check, start, stop: () => clearInterval(timer) };
}

/**
 * The default name with --join or --lan. Undefined if the host name says nothing: it is empty, "localhost", a number,
 * or the hex id of a container.
 */
export function computerName(): string | undefined {
	const [name = ""] = hostname().split(".");
	return /^(|localhost|\d+)$/.test(name) || hasContainerName() ? undefined : name;
}

/** Whether the host name is the id that Docker and Podman give to a container with its own network. */
export function hasContainerName(): boolean {
	return /^[0-9a-f]{12}(\.|$)/.test(hostname());
}

/** Whether this is a container with its own network. With --hostname, only Docker's default bridge is recognized. */
export function isBridgedContainer(): boolean {
	return hasContainerName() || (existsSync("/.dockerenv") && ownAddresses()[0]?.startsWith("172.17.") === true);
}
