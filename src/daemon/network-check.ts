// Checks a node's network key against its folder (storage/private-network.ts). Commands call this before they change
// any file, and the daemon again for the folder that it finally opens.
import { foldersAround } from "../control/host-folder.ts";
import { formatNetworkKey } from "../net/network-key.ts";
import type { NodeConfig } from "../options/options.ts";
import { checkNetwork } from "../storage/private-network.ts";

type Start = Pick<NodeConfig, "data-dir" | "given" | "network-key" | "formerKey">;

/** Throws StorageError if the node with this folder name would pass a private network's results to another network. */
export function checkNetworkKey(config: Start, name: string, isNewClub = false): void {
	const key = config["network-key"] && formatNetworkKey(config["network-key"]);
	checkNetwork(foldersAround(config, name), { key, formerKey: config.formerKey, isNewClub });
}
