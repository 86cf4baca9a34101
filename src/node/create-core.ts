// Composes a node that searches, alone or together with others. The daemon's is made in src/daemon/create-node.ts.
//
// A node without a file system, such as one in a browser tab:
//
//	const { core, driver } = startNode(options, { random, hash, sign, ..., clock, connections, engine, signatures, observer });
//	socket.onopen = () => driver.feed({ type: "opened", opened: { link: 1, direction: "dialled", address, host, loopback: false } });
//	socket.onmessage = ({ data }) => driver.feed({ type: "received", link: 1, received: parseMessage(data) });
import type { NodeDependencies, NodeOptions } from "../protocol/events.ts";
import { Node } from "../protocol/node.ts";
import { Alone } from "../search/alone.ts";
import type { PackedRecords } from "../search/knowledge/table.ts";
import type { SharedSearchDependencies, SharedSearchOptions } from "../search/shared/events.ts";
import { SharedSearch } from "../search/shared/shared-search.ts";
import { Core } from "./core.ts";
import { Driver, type DriverDependencies } from "./driver.ts";
import type { RestoredCore } from "./events.ts";

export interface CoreOptions extends Omit<NodeOptions, "key"> {
	/** "alone": as in the base protocol, each node searches by itself and signs nothing. */
	readonly search: "alone" | "shared";
	readonly searchOptions: SharedSearchOptions;
}

type CoreDependencies = NodeDependencies & SharedSearchDependencies;

/**
 * Starts a node; driver.stop() ends it. remembered and records: from earlier runs. A node that searches alone needs no storage. In a shared search peers
 * ask for its signed log, so it needs a storage that keeps the log, at least in memory.
 */
export function startNode(
	options: CoreOptions,
	dependencies: CoreDependencies & DriverDependencies,
	remembered: RestoredCore = { node: { primes: [], peers: [] }, search: options.search === "alone" ? null : NO_SEARCH },
	records?: PackedRecords,
) {
	const core = createCore(options, dependencies);
	const driver = new Driver(core, dependencies);
	driver.feed({ type: "start", restored: remembered });
	if (records !== undefined) driver.feed({ type: "restored-records", records });
	driver.feed({ type: "loaded" });
	return { core, driver };
}

const NO_SEARCH = { journals: [], forks: [], needsRecovery: false, unwritten: [], lease: null, known: [], wrong: [] };

export function createCore(options: CoreOptions, dependencies: CoreDependencies): Core {
	const { search, searchOptions } = options;
	if (search === "alone") return new Core(new Node({ ...options, key: null }, dependencies), { alone: new Alone(searchOptions) });
	const shared = new SharedSearch(searchOptions, dependencies);
	const evidenceFor = (exponent: number, key: string): number => shared.finders.scoreOf(exponent, key);
	return new Core(new Node({ ...options, key: searchOptions.key }, { ...dependencies, evidenceFor }), { shared });
}
