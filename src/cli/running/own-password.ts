// Finds the stored password (storage/stored-password.ts) that goes with an HTTP address, for `status` and `dashboard`.
// Another program may listen there, so the address must be that of a node or a cluster in the user's data folder.
import { isLoopback } from "../../common/address.ts";
import { isListening } from "../../control/channel.ts";
import type { DataDirChoice } from "../../control/host-folder.ts";
import { findNodes } from "../../control/occupants.ts";
import { readStoredPassword, type StoredPassword } from "../../storage/stored-password.ts";
import { remoteHolder } from "../../storage/folder-lease.ts";
import { findClusters } from "../cluster-note.ts";
import { ask } from "../local-nodes.ts";

export async function ownPasswordAt(root: string, choice: DataDirChoice): Promise<StoredPassword | undefined> {
	const cluster = findClusters(choice).find(({ dashboard }) => isSameServer(dashboard, root));
	if (cluster !== undefined) return readStoredPassword(cluster.folder);

	for (const { folder } of findNodes(choice)) {
		const stored = readStoredPassword(folder);
		if (stored === undefined || remoteHolder(folder) !== undefined || !(await isListening(folder))) continue;

		const { http } = await ask(folder, { command: "state" });
		if (typeof http === "string" && isSameServer(http, root)) return stored;
	}
	return undefined;
}

function isSameServer(first: string, second: string): boolean {
	const [a, b] = [new URL(first), new URL(second)];
	const areLocal = [a, b].every(({ hostname }) => isLoopback(hostname.replaceAll(/[[\]]/g, "")));
	return a.port === b.port && (areLocal || a.hostname === b.hostname);
}
