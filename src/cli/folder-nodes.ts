// Finds the nodes that run in a data folder, for `gimps-node dashboard`. They don't need --http, because requests reach
// them through the control channel, which only the folder's owner can open.
import { setTimeout as delay } from "node:timers/promises";
import { remoteHolder } from "../storage/folder-lease.ts";
import { connectHttp, isListening } from "../daemon/control/channel.ts";
import { nodesIn } from "../daemon/control/occupants.ts";
import type { WatchedNodes } from "../daemon/http/nodes.ts";

const POLL_INTERVAL_MS = 1_000;

/** Adds each node of the folder to `nodes` once it runs, until `stop` is aborted. Nodes that exit stay in the list. */
export async function watchFolder(
	dataDir: string,
	nodes: WatchedNodes,
	report: (line: string) => void,
	stop: AbortSignal,
): Promise<void> {
	const reportedAsRemote = new Set<string>();
	while (!stop.aborted) {
		for (const { name, folder } of nodesIn(dataDir)) {
			if (nodes.list.some(({ url }) => url === name)) continue;
			const host = remoteHolder(folder)?.host;
			if (await isListening(folder)) {
				nodes.add({ url: name, connect: (signal) => connectHttp(folder, signal) });
				report(`showing ${name}`);
			} else if (host !== undefined && !reportedAsRemote.has(name)) {
				reportedAsRemote.add(name);
				report(`not showing ${name}, which was started on ${host}: run gimps-node dashboard there`);
			}
		}
		await delay(POLL_INTERVAL_MS, undefined, { signal: stop }).catch(() => {});
	}
}
