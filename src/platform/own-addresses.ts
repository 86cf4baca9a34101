// Finds the addresses at which other machines can reach this one, for the URLs and commands that we print for users to
// pass on. Nothing is cached, so the answers follow a laptop to another network.
import { BlockList, isIPv6 } from "node:net";
import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { LOOPBACK, reachOf } from "../common/address.ts";
import { attempt } from "../common/attempt.ts";
import { type DefaultRoute, readDefaultRoutes } from "./default-routes.ts";

/** Adapters that lead only to this machine's own containers and virtual machines. */
const VIRTUAL_ADAPTER = /^(docker|br-|veth|virbr|vboxnet|vmnet|lx[cd]br|cni|podman|bridge\d{3})|virtualbox|vmware/i;
const VPN_ADAPTER = /^(u?tun|tap|wg|ppp|ipsec|zt|cscotun|gpd)\d*|vpn|tailscale|wireguard|nordlynx/i;
/** What the system reports for a tunnel, which has no hardware address. */
const NO_MAC = "00:00:00:00:00:00";

type Interfaces = Readonly<
	Record<string, readonly Pick<NetworkInterfaceInfo, "address" | "family" | "internal" | "mac">[] | undefined>
>;

/**
 * This machine's IPv4 addresses, the most likely to be reachable first. Empty before a network is up, or if the system
 * lists none.
 */
export function ownAddresses(): string[] {
	return rankAddresses(attempt(networkInterfaces, {}), readDefaultRoutes);
}

/** This machine's IPv6 addresses, except loopback and the link-local ones that every adapter has. */
export function ownIpv6Addresses(): string[] {
	return Object.values(attempt(networkInterfaces, {}))
		.flatMap((all = []) => all)
		.filter(({ address, family, internal }) => family === "IPv6" && !internal && !address.startsWith("fe80:"))
		.map(({ address }) => address);
}

/**
 * Returns a function that picks the address to advertise. An address that already carries a connection to another
 * machine is known to work, so it beats any guess from routes and adapter names.
 */
export function createAddressChooser(): (inUse: ReadonlySet<string>) => string | undefined {
	let ranked: string[] = [];
	let lastList = "";
	return (inUse) => {
		// Reading the routes spawns a process on some systems, so they are reread only when the addresses change.
		const list = rankAddresses(attempt(networkInterfaces, {}), () => []).join();
		if (list !== lastList) ranked = ownAddresses();
		lastList = list;
		const ipv6 = [...inUse].find((host) => host.includes(":") && !host.startsWith("fe80:"));
		return ranked.find((address) => inUse.has(address)) ?? ipv6 ?? ranked[0];
	};
}

/**
 * Lists the interfaces' IPv4 addresses, with the default route's first. The exception is a VPN: it often takes that
 * route, but people in the same room can reach only the Wi-Fi or cable underneath it.
 */
export function rankAddresses(interfaces: Interfaces, readRoutes: () => readonly DefaultRoute[]): string[] {
	const candidates = Object.entries(interfaces).flatMap(([name, addresses = []]) =>
		addresses
			.filter(({ family, internal }) => family === "IPv4" && !internal)
			.map(({ address, mac }) => ({ name, address, mac })),
	);
	const routes = candidates.length > 1 ? readRoutes() : [];
	const ranked = candidates.map(({ name, address, mac }) => {
		const route = routes.findIndex(({ adapter }) => adapter === name || adapter === address);
		const isVpn = VPN_ADAPTER.test(name) || mac === NO_MAC;
		// An adapter gives itself a link-local address if no DHCP server answers.
		const isUseless = address.startsWith("169.254.") || (route < 0 && VIRTUAL_ADAPTER.test(name));
		return { address, kind: isUseless ? 2 : Number(isVpn), route: route < 0 ? routes.length : route };
	});
	return ranked.toSorted((a, b) => a.kind - b.kind || a.route - b.route).map(({ address }) => address);
}

/**
 * The host to give to other people: the host of --public-url, or else this machine's address in its network. Without a
 * network it is the loopback address.
 */
export function reachableAddress(publicUrl: string | null = null): string {
	return publicUrl === null ? (ownAddresses()[0] ?? LOOPBACK) : new URL(publicUrl).hostname;
}

export function reachableUrl(port: number, publicUrl: string | null = null): string {
	return publicUrl ?? `http://${reachableAddress()}:${port}/`;
}

/** Whether an IP address is private, or in the subnet of one of this machine's interfaces, as on a campus. */
export function isOnLan(host: string): boolean {
	return reachOf(host) !== "public" || isInOwnSubnet(host);
}

export function isInOwnSubnet(host: string): boolean {
	const subnets = new BlockList();
	for (const { address, cidr } of Object.values(attempt(networkInterfaces, {})).flatMap((all = []) => all)) {
		const prefixLength = Number(cidr?.split("/")[1]);
		if (prefixLength > 0) subnets.addSubnet(address, prefixLength, familyOf(address));
	}
	return subnets.check(host, familyOf(host));
}

function familyOf(address: string): "ipv4" | "ipv6" {
	return isIPv6(address) ? "ipv6" : "ipv4";
}
