// Chooses a node's data folder, so that machines with a shared home folder can all run the same --lan command. The
// first one keeps the node's folder in gimps-data, and the others use their host folders (control/host-folder.ts).
// A start that is refused because of a port creates no host folder, and records no owner.
import { basename, join } from "node:path";
import { attempt } from "../common/attempt.ts";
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
import { checkCanListen } from "../platform/any-port.ts";
import { waitUntil } from "../platform/wait-until.ts";
import { lockHolder } from "../storage/data-folder.ts";
import { remoteHolder } from "../storage/folder-lease.ts";
import { hasIdentity } from "../storage/identity.ts";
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
		if (isInHostFolder && !attempt(() => hasIdentity(nodeFolder(chosen)), true)) await checkPorts(chosen);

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

/**
 * Tries the ports of a new node in advance, because the node creates its folder before it listens. Only nodes in a
 * host folder do this, since a script that waits for the port would take the trial for the node.
 */
function checkPorts(config: NodeConfig): Promise<void> {
	const { port, http, visitors, lan, given } = config;
	return checkCanListen([
		{ host: lan && !given.has("host") ? "0.0.0.0" : config.host, port },
		...(http === null ? [] : [{ host: config["http-host"], port: http }]),
		...(visitors === null ? [] : [{ host: "0.0.0.0", port: visitors }]),
	]);
}
