// Chooses a node's data folder, so that machines with a shared home folder can all run the same --lan command. The
// first one keeps the node's folder in gimps-data, and the others use their host folders (control/host-folder.ts).
import { basename, join } from "node:path";
import {
	dataDirOfNode,
	findHostFolder,
	hasOtherOwner,
	hostFolderName,
	isOtherHost,
	noteMachine,
	noteOwner,
	sharedFolderOf,
} from "../control/host-folder.ts";
import type { NodeConfig } from "../options/options.ts";
import { waitUntil } from "../platform/wait-until.ts";
import { lockHolder } from "../storage/data-folder.ts";
import { remoteHolder } from "../storage/folder-lease.ts";
import { StorageError } from "../storage/types.ts";
import { nodeFolder } from "./create-node.ts";

/**
 * How long to wait for the lock holder's name. When machines start together, the winner writes its name just after it
 * has taken the lock.
 */
const HOLDER_WAIT_SECONDS = 3;

/** Calls `start` with the config, or with this machine's host folder if the node belongs there. */
export async function startInOwnFolder<T>(config: NodeConfig, start: (config: NodeConfig) => Promise<T>): Promise<T> {
	const shared = sharedFolderOf(config);
	const startIn = async (dataDir: string): Promise<T> => {
		const chosen = { ...config, "data-dir": dataDir };
		const isInHostFolder = shared !== undefined && dataDir !== shared;

		const started = await start(chosen);
		if (isInHostFolder) noteMachine(dataDir);
		else if (shared !== undefined && config.lan) noteMachine(nodeFolder(chosen));
		return started;
	};

	const folder = nodeFolder(config);
	const dataDir = dataDirOfNode(config, basename(folder));
	const hostFolder = findHostFolder(config);
	// A job must not move, because its next run may be on another host.
	const mayMove = config.lan || (hostFolder !== undefined && typeof config.job !== "number");
	if (dataDir !== shared || !mayMove) return startIn(dataDir);

	const ownFolder = hostFolder ?? join(shared, hostFolderName());
	if (hasOtherOwner(folder)) return startIn(ownFolder);

	try {
		return await startIn(shared);
	} catch (error) {
		if (!(error instanceof StorageError) || error.code !== "in-use") throw error;

		await waitUntil(() => lockHolder(folder) !== 0, HOLDER_WAIT_SECONDS);
		const holder = remoteHolder(folder)?.host ?? "";
		if (!isOtherHost(holder)) throw error;

		const started = await startIn(ownFolder);
		noteOwner(folder, holder);
		return started;
	}
}
