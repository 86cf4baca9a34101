// The distributed hash table (DHT) in which nodes find each other over the internet; error messages call this "the
// swarm". loadDht() loads the optional package hyperdht, for --join and for `gimps-node dht`. That command calls
// openDht(), which runs a private DHT for a lab without internet access.
import { createSocket, type Socket } from "node:dgram";
import { EventEmitter, once } from "node:events";
import { createRequire } from "node:module";
import { networkInterfaces } from "node:os";
import type HyperDHT from "hyperdht";
import type { DhtPackage } from "hyperdht";
import { UserError } from "../../common/user-error.ts";
import { isLoopback } from "../../common/address.ts";
import { attempt } from "../../common/attempt.ts";
import { Relay } from "./relay.ts";
import { howToInstallOptionalPackages } from "../../platform/install-advice.ts";

/** The package hyperdht is missing or does not run on this machine. The message says what to do. */
export class MissingPackageError extends UserError {
	override readonly name = "MissingPackageError";
}

/** Loads the optional package hyperdht, without opening any sockets. */
export async function loadDht(): Promise<DhtPackage> {
	try {
		const { default: Dht } = await import("hyperdht");
		// Android and some systemd settings forbid listing the network interfaces.
		if (attempt(networkInterfaces, null) === null) stubNetworkInterfaces();
		return Dht;
	} catch (error) {
		const { code = "", message } = error as NodeJS.ErrnoException;
		if (/MODULE_NOT_FOUND/.test(code)) {
			throw new MissingPackageError(`the swarm needs the optional package hyperdht: ${howToInstallOptionalPackages()}`);
		}
		throw new MissingPackageError(
			`the swarm's package hyperdht does not run on this machine: ${message.split("\n", 1)[0]}`,
		);
	}
}

/**
 * Makes hyperdht's UDP library see an empty list of network interfaces. It crashes the process if it cannot list them.
 */
function stubNetworkInterfaces(): void {
	const requireInHyperdht = createRequire(createRequire(import.meta.url).resolve("hyperdht"));
	const Udx: { readonly prototype: object } = createRequire(requireInHyperdht.resolve("dht-rpc"))("udx-native");
	const idleWatcher = Object.assign(new EventEmitter(), { interfaces: [], destroy: () => {} });
	Object.assign(Udx.prototype, { networkInterfaces: () => [], watchNetworkInterfaces: () => idleWatcher });
	process.stderr.write(
		"this system does not allow listing its network addresses: nodes behind the same router may not reach each other\n",
	);
}

/**
 * The size of a private DHT. To learn how its router maps ports, a node needs at least three others to report which
 * port they see.
 */
const NODE_COUNT = 4;
const RELAY_ANNOUNCE_INTERVAL_MS = 600_000;

interface DhtOptions {
	readonly package: DhtPackage;
	/** The IPv4 address at which others reach this machine. */
	readonly host: string;
	/** The UDP port of the first DHT node. The other DHT nodes use the following ports. */
	readonly port: number;
}

/**
 * Starts a private DHT, and resolves with a function that stops it. Rejects with the system's error if a port is taken.
 */
export async function openDht({ package: Dht, host, port }: DhtOptions): Promise<() => Promise<void>> {
	const bindAddress = isLoopback(host) ? "127.0.0.1" : "0.0.0.0";
	// Reserve all fixed ports first. Each DHT node also binds an ephemeral port, which could otherwise be the fixed port
	// of a later node.
	const reservations: Socket[] = [];
	for (let index = 0; index < NODE_COUNT; index++) reservations.push(await reservePort(port + index, bindAddress));

	const nodes: HyperDHT[] = [];
	for (const [index, reservation] of reservations.entries()) {
		await once(reservation.close(), "close");
		const bootstrap = index === 0 ? [] : [{ host, port }];
		const node = Dht.bootstrapper(port + index, host, { host: bindAddress, bootstrap });
		nodes.push(node);
		await node.fullyBootstrapped();
	}

	// The relay forwards traffic between nodes that cannot reach each other directly.
	const relay = new Relay(Dht, /* onFirstPair */ () => {});
	await relay.announce(nodes[0]!);
	const timer = setInterval(() => void relay.announce(nodes[0]!), RELAY_ANNOUNCE_INTERVAL_MS);

	return async () => {
		clearInterval(timer);
		await Promise.all(nodes.map((node) => node.destroy({ force: true })));
	};
}

/** Returns a socket that holds the port, but does not keep the process alive. */
async function reservePort(port: number, address: string): Promise<Socket> {
	const socket = createSocket("udp4").bind({ port, address, exclusive: true });
	await once(socket, "listening");
	return socket.unref();
}

/** Describes the ports that openDht() uses, such as "49737 to 49740". */
export function describePorts(port: number): string {
	return `${port} to ${port + NODE_COUNT - 1}`;
}
