// Lets machines with a shared home folder all run the same --lan command. The first one keeps the default data folder,
// and each of the others moves to a subfolder (config/host-folder.ts).
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { readLimitedSync, writeFileSync } from "../platform/retrying-files.ts";
import { waitUntil } from "../platform/wait-until.ts";
import { lockHolder } from "../storage/data-folder.ts";
import { remoteHolder } from "../storage/folder-lease.ts";
import { StorageError } from "../storage/types.ts";
import { DEFAULT_DATA_DIR, hostFolder } from "../options/host-folder.ts";
import type { NodeConfig } from "../options/options.ts";
import { nodeFolder } from "./create-node.ts";

/**
 * The file in a node's folder that names the owning machine, so that no other machine takes the folder while the owner
 * is off.
 */
const OWNER_FILE = "host.txt";
/**
 * How long to wait for the lock holder's name. When machines start together, the winner writes its name just after it
 * has taken the lock.
 */
const HOLDER_WAIT_SECONDS = 3;

/** Calls `start` with the config, or with this machine's own data folder if the default belongs to another machine. */
export async function startInOwnFolder<T>(config: NodeConfig, start: (config: NodeConfig) => Promise<T>): Promise<T> {
	if (!config.lan || config.given.has("data-dir") || config["data-dir"] !== DEFAULT_DATA_DIR) return start(config);
	const folder = nodeFolder(config);
	const moved = { ...config, "data-dir": hostFolder() };
	const ownerFile = join(folder, OWNER_FILE);
	if (isOtherHost(attempt(() => readLimitedSync(ownerFile, 1).toString().trim(), ""))) return start(moved);
	try {
		return await start(config);
	} catch (error) {
		if (!(error instanceof StorageError) || error.code !== "in-use") throw error;
		await waitUntil(() => lockHolder(folder) !== 0, HOLDER_WAIT_SECONDS);
		const holder = remoteHolder(folder)?.host ?? "";
		if (!isOtherHost(holder)) throw error;
		attempt(() => writeFileSync(ownerFile, `${holder}\n`), undefined);
		return start(moved);
	}
}

function isOtherHost(host: string): boolean {
	return host !== "" && hostFolder(host) !== hostFolder();
}
