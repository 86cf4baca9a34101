// Translates the options of a user into those of the core and of the transport.
import type { DhtPackage } from "hyperdht";
import { formatAddress, isLoopback, parseAddress } from "../common/address.ts";
import { type NodeConfig, PUBLIC_NETWORK } from "../config/options.ts";
import type { SwarmOptions } from "../net/swarm/swarm.ts";
import type { TransportOptions } from "../net/transport.ts";
import type { CoreOptions } from "../node/create-core.ts";
import type { Input } from "../node/events.ts";
import { TIMING } from "../protocol/base/routines.ts";
import { DHT_LINKS, QUIET_DHT_LINKS } from "../protocol/limits.ts";
import type { Emit } from "../reports/events.ts";
import type { Identity } from "../storage/identity.ts";

/**
 * Keeps a worker busy: it tests up to eight small exponents at a time, and the next ones should
 * already be waiting.
 */
const QUEUED_TESTS_PER_WORKER = 20;

export function coreOptions(
	config: NodeConfig,
	id: number,
	{ publicKey: key }: Pick<Identity, "publicKey">,
): CoreOptions {
	const { host, port, workers, from, to, "double-check": doubleCheck } = config;
	return {
		id,
		peers: config.peers,
		// On one machine, peers assume that a node's id is its port. A node for which that is false has
		// to advertise its address.
		advertise: config.advertise ?? (id !== port && isLoopback(host) ? formatAddress({ host, port }) : null),
		timing: {
			...TIMING,
			// A node pauses after each prime so that users can follow. A run that exits at the end of its
			// search range needs no pauses.
			generateEveryMs: config["generate-every"] ?? (config["exit-when-done"] ? 0 : TIMING.generateEveryMs),
			pingEveryMs: config["ping-every"],
			evictEveryMs: config["evict-every"],
			staleAfterMs: config["stale-after"],
		},
		links: config.links,
		dhtLinks: config.quiet ? QUIET_DHT_LINKS : DHT_LINKS,
		primeTtl: config["prime-ttl"],
		firstMessageId: Date.now(),
		searches: workers > 0,
		search: config.search,
		searchOptions: {
			key,
			from,
			to,
			workers,
			testsAtOnce: workers * QUEUED_TESTS_PER_WORKER,
			doubleCheck,
			// --quiet is for metered connections.
			relayedProofBytes: config.quiet ? 0 : config["proof-disk"] * 2 ** 30,
			isPrivate: config["network-key"] !== null,
		},
	};
}

interface SwarmDependencies {
	readonly dht: DhtPackage | null;
	readonly identity: Identity;
	readonly emit: Emit;
	readonly feed: (input: Input) => void;
	readonly onTwinFound: () => void;
}

export function transportOptions(config: NodeConfig, dependencies: SwarmDependencies): TransportOptions {
	return {
		host: config.host,
		port: config.port,
		limits: {
			// The default is higher in a private network.
			...(config.given.has("max-links") && { linkLimit: config["max-links"] }),
			remoteRooms: config["remote-room"],
			lineLimitBytes: config["max-line-kib"] * 1_024,
			linkQueueLimitBytes: config["max-queue-kib"] * 1_024,
		},
		networkKey: config["network-key"] ?? undefined,
		swarm: swarmOptions(config, dependencies),
	};
}

/**
 * The options for finding peers over the internet, in the DHT ("table"). Undefined without --join.
 */
function swarmOptions(
	config: NodeConfig,
	{ dht, identity, emit, feed, onTwinFound }: SwarmDependencies,
): SwarmOptions | undefined {
	const { join: name, quiet } = config;
	if (name === null || dht === null) return undefined;
	const isPublicNetwork = name === PUBLIC_NETWORK && config["network-key"] === null;
	// A relay forwards data between nodes that cannot reach each other. --quiet is for metered
	// connections.
	const isRelay = config.relay ?? (isPublicNetwork && !quiet);
	const hint = "nodes find each other only with the same --join name and the same network key (--network-key)";
	return {
		package: dht,
		name,
		seed: identity.seed(),
		bootstrap: config["dht-bootstrap"]?.flatMap((address) => parseAddress(address) ?? []) ?? null,
		links: quiet ? QUIET_DHT_LINKS : DHT_LINKS,
		isQuiet: quiet,
		onRelaying: isRelay ? () => emit("relaying", { hint: "--relay false ends that" }) : null,
		onFound: (addresses, isBack) => feed({ type: "addresses-found", addresses, isBack }),
		onDhtReachable: (isReachable) => emit(isReachable ? "table-reached" : "table-missed", { join: name }),
		onTwinFound,
		onNobodyFound: () => emit("nobody-found", { join: name, hint }),
	};
}
