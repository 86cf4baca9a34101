// All members of a club (a private search) get the same invitation. If it lists TCP peers, each member still needs its
// own address and id. These functions choose them, so users can omit --host, --advertise and --id.
import { createHash } from "node:crypto";
import { existsSync, renameSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { isLoopback, isName, parseAddress } from "../../common/address.ts";
import type { NodeConfig } from "../../options/options.ts";
import { hasContainerName, withLanAddress } from "../../daemon/peers/lan.ts";
import { resolveName } from "../../platform/dns.ts";
import { ownAddresses } from "../../platform/own-addresses.ts";
import { waitUntil } from "../../platform/wait-until.ts";
import { isInUse, nodeFoldersIn } from "../../storage/idle-folders.ts";

/**
 * How long to wait for an IP address, since a service may start before the network is up. If none appears, the node can
 * still dial its peers.
 */
const NETWORK_WAIT_SECONDS = 30;
/**
 * The lowest node id of a club member. Member ids lie above all port numbers and below the ids derived from a key
 * alone.
 */
const MIN_MEMBER_ID = 2 ** 40;

/**
 * Returns the config without the node's own address in `peers`, and with a LAN address if the peers are on other
 * machines.
 */
export async function withOwnAddress(config: NodeConfig): Promise<NodeConfig> {
	if (config.peers.length === 0) return config;
	const { port, given } = config;
	const hosts = config.peers.map((peer) => parseAddress(peer)!.host);
	const isLocal = given.has("host") ? isLoopback(config.host) : hosts.every(isLoopback);
	const usesIpv6 = hosts.some((host) => host.includes(":"));
	if (!isLocal && !usesIpv6) await waitUntil(() => ownAddresses().length > 0, NETWORK_WAIT_SECONDS);

	const isOwn = await Promise.all(config.peers.map((peer) => leadsHere(peer, port)));
	const peers = config.peers.filter((_, index) => !isOwn[index]);
	return { ...(isLocal ? config : await withLanAddress(config)), peers };
}

/**
 * Whether the address refers only to this node. On Debian a machine's own name resolves to a loopback address. Other
 * DNS names never count, because they may later resolve to other members as well.
 */
async function leadsHere(peer: string, ownPort: number): Promise<boolean> {
	const { host, port } = parseAddress(peer)!;
	if (port !== ownPort) return false;

	const ownNames = ["localhost", hostname().toLowerCase().split(".")[0]];
	const isSharedName = isName(host) && !ownNames.includes(host.split(".")[0]);
	if (isSharedName) return false;

	const found = await resolveName(host).catch(() => []);
	return found.some(({ address }) => isLoopback(address) || ownAddresses().includes(address));
}

/**
 * Derives a member's node id. It depends on the machine as well as the key, and is not stored. So clones of one image
 * can connect to each other, and then notice that they share a key (protocol/links/key-proof.ts). A container's
 * generated name and address don't count, because every upgrade replaces them.
 */
export function memberId(key: string, { advertise, port, given }: NodeConfig): number {
	const machine = hasContainerName() ? ["", given.has("advertise") ? advertise : null] : [hostname(), advertise];
	const hash = createHash("sha256").update(JSON.stringify([key, ...machine, port]));

	return MIN_MEMBER_ID + hash.digest().readUIntBE(0, 5);
}

/** Converts an old format, in which a member's folder is named after a random twelve-digit id. */
export function adoptFolderOfRandomId({ "data-dir": dataDir, port, id, join: network }: NodeConfig): void {
	const folder = join(dataDir, `node-${port}`);
	if (id !== null || network !== null || existsSync(folder)) return;
	const earlier = nodeFoldersIn(dataDir).find((other) => hasRandomId(other) && !isInUse(other));
	if (earlier !== undefined) renameSync(earlier, folder);
}

export function hasRandomId(folder: string): boolean {
	return /node-\d{12}$/.test(folder);
}
