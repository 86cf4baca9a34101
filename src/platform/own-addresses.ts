// Finds the addresses at which other machines can reach this one, for the URLs and commands that we print for users to pass on.
import { networkInterfaces } from "node:os";
import { attempt } from "../common/attempt.ts";
import { LOOPBACK } from "../common/address.ts";

/** The names that Docker gives to interfaces that lead only to this machine's own containers. */
const CONTAINER_INTERFACE = /^(docker|br-|veth)/;

/** IPv4 addresses, the likeliest first. Empty before a network is up, or if the system lists none. */
export function ownAddresses(): string[] {
	const interfaces = Object.entries(attempt(networkInterfaces, {}));
	const containersLast = interfaces.toSorted(([a], [b]) => Number(CONTAINER_INTERFACE.test(a)) - Number(CONTAINER_INTERFACE.test(b)));
	const all = containersLast.flatMap(([, addresses = []]) => addresses);
	return all.filter(({ family, internal }) => family === "IPv4" && !internal).map(({ address }) => address);
}

/** The address to give to people in the same network. Without a network it is the loopback address. */
export function reachableAddress(): string {
	return ownAddresses()[0] ?? LOOPBACK;
}

export function reachableUrl(port: number): string {
	return `http://${reachableAddress()}:${port}/`;
}
