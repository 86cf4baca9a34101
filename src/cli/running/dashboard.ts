// The dashboard command: shows running nodes on one web page, either those in a data folder or those at the given HTTP
// addresses. It does not start or stop their processes.
import { once } from "node:events";
import { resolve } from "node:path";
import { sanitize } from "../../common/printable-name.ts";
import { CLUSTER_OPTIONS, HTTP_ACCESS_OPTIONS } from "../../options/options.ts";
import { warnIfDashboardIsOpen } from "../../options/password.ts";
import { type Config, optionGroup, UsageError } from "../../options/reading.ts";
import { httpRoots } from "../../options/values.ts";
import type { NodeAddress } from "../../http/nodes.ts";
import { type Dashboard, startClusterHttp } from "../../http/serve.ts";
import { CommandError, onStopSignal } from "../../platform/shutdown.ts";
import type { StoredPassword } from "../../storage/stored-password.ts";
import { findClusters } from "../cluster-note.ts";
import { defineCommand } from "../command.ts";
import { type FolderNodes, type FoundNode, watchFolder } from "./folder-nodes.ts";
import { ownPasswordAt } from "./own-password.ts";
import { isClosed, LOCAL_NODE_OPTIONS } from "../local-nodes.ts";

export const DASHBOARD_OPTIONS = optionGroup("Dashboard:", {
	nodes: {
		help: "HTTP addresses of the nodes to show, separated by commas; default: the nodes in --data-dir",
		fallback: "",
		read: httpRoots,
	},
	"data-dir": { ...LOCAL_NODE_OPTIONS["data-dir"], help: "data folder of the nodes to show" },
	http: CLUSTER_OPTIONS.http,
	...HTTP_ACCESS_OPTIONS,
});

type DashboardConfig = Config<typeof DASHBOARD_OPTIONS>;

function report(line: string): void {
	process.stderr.write(`${sanitize(line)}\n`);
}

export const dashboardCommand = defineCommand(DASHBOARD_OPTIONS, {
	command: "dashboard",
	describe: "Serve a dashboard for nodes that are already running",
	examples: [
		["$0 dashboard", "show this machine's nodes that were started in this folder"],
		["$0 dashboard --nodes 9001,http://lab7:9002", "show two nodes that were started with --http"],
	],
	handler: async (config) => {
		const usesFolder = config.nodes.length === 0;
		if (usesFolder && config.given.has("nodes")) {
			throw new UsageError("--nodes must be PORT, HOST:PORT or http://HOST:PORT");
		}

		const dataDir = resolve(config["data-dir"]);
		if (usesFolder) {
			if (isClosed(dataDir)) {
				throw new CommandError(`${dataDir} belongs to another user: run this command as that user`);
			}
			for (const { dashboard } of findClusters(config)) {
				report(`the cluster in this folder has its own dashboard at ${dashboard}`);
			}
		}

		const choice = { ...config, "data-dir": dataDir };
		const named = config.nodes.map(async (url) => ({ url, stored: await ownPasswordAt(url, choice) }));
		let nodes: FolderNodes = { shown: await Promise.all(named), stopped: [] };
		let server = await serve(config, config.http, nodes);
		const stopping = new AbortController();
		onStopSignal(() => stopping.abort());
		process.stderr.write(`dashboard: ${server.url}\n`);

		if (borrowedPassword(config, nodes) === undefined) warnIfDashboardIsOpen(config, report);
		if (usesFolder) {
			report(`watching for nodes in ${dataDir}`);
			for await (const latest of watchFolder(choice, report, stopping.signal)) {
				if (mustStartAgain(config, nodes, latest)) {
					await server.close();
					nodes = { ...latest, stopped: [] };
					server = await serve(config, Number(new URL(server.url).port || 80), latest);
				}

				update(server, nodes, latest, isOpen(config, latest));
				nodes = latest;
			}
		}

		if (!stopping.signal.aborted) await once(stopping.signal, "abort");
		await server.close();
	},
});

/**
 * Whether the dashboard must forget what it has shown, because a node's folder has been deleted, or must disconnect
 * its visitors, because they lack the new password.
 */
function mustStartAgain(config: DashboardConfig, before: FolderNodes, after: FolderNodes): boolean {
	const [old, present] = [before, after].map((nodes) => borrowedPassword(config, nodes)?.password.text);
	return old !== present || before.shown.some((node) => !after.shown.includes(node));
}

function update(server: Dashboard, before: FolderNodes, after: FolderNodes, isForAnyone: boolean): void {
	for (const node of after.shown.slice(before.shown.length)) server.nodes.add(addressOf(node, isForAnyone));

	const isSame =
		before.stopped.length === after.stopped.length &&
		before.stopped.every((node, index) => node === after.stopped[index]);
	if (!isSame) server.showTotals(after.stopped.flatMap(({ readLast }) => readLast?.(isForAnyone) ?? []));
}

/**
 * A dashboard without its own password asks its visitors for that of its first private node. A stopped one counts only
 * while there is no other to show.
 */
function borrowedPassword(config: DashboardConfig, { shown, stopped }: FolderNodes): StoredPassword | undefined {
	if (config["http-password-file"] !== null || config["http-no-password"]) return undefined;
	return (shown.length > 0 ? shown : stopped).find(({ stored }) => stored !== undefined)?.stored;
}

/** Whether the dashboard has no password, although its owner has not chosen that. */
function isOpen(config: DashboardConfig, nodes: FolderNodes): boolean {
	const hasChosen = config["http-password-file"] !== null || config["http-no-password"];
	return !hasChosen && borrowedPassword(config, nodes) === undefined;
}

function addressOf({ stored, readLast, ...address }: FoundNode, isForAnyone: boolean): NodeAddress {
	return { ...address, password: stored?.password, readStored: () => readLast?.(isForAnyone) };
}

async function serve(config: DashboardConfig, port: number, nodes: FolderNodes): Promise<Dashboard> {
	const borrowed = borrowedPassword(config, nodes);
	const server = await startClusterHttp({
		host: config["http-host"],
		port,
		allowedHosts: config["http-allow"],
		password: borrowed?.password ?? config["http-password-file"],
		nodesPassword: config["http-password-file"],
		onWrongPassword: (host) => report(`the dashboard received a wrong password from ${host}`),
		nodes: nodes.shown.map((node) => addressOf(node, isOpen(config, nodes))),
	}).catch((error: NodeJS.ErrnoException) => {
		throw new CommandError(
			error.code === "EADDRINUSE"
				? `port ${port} is in use: choose another dashboard port with --http`
				: `cannot listen on ${config["http-host"]}:${port}: ${error.message}; check --http-host and --http`,
		);
	});

	if (borrowed !== undefined) report(`the dashboard's password is in ${borrowed.file}`);
	return server;
}
