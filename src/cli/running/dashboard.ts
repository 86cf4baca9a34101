// The dashboard command: shows running nodes on one web page, either those in a data folder or those at the given HTTP
// addresses. It does not start or stop their processes.
import { resolve } from "node:path";
import { sanitize } from "../../common/printable-name.ts";
import { CLUSTER_OPTIONS, HTTP_ACCESS_OPTIONS } from "../../options/options.ts";
import { warnIfDashboardIsOpen } from "../../options/password.ts";
import { optionGroup, UsageError } from "../../options/reading.ts";
import { httpRoots } from "../../options/values.ts";
import { startClusterHttp } from "../../http/serve.ts";
import { CommandError, onStopSignal } from "../../platform/shutdown.ts";
import { findClusters } from "../cluster-note.ts";
import { defineCommand } from "../command.ts";
import { watchFolder } from "./folder-nodes.ts";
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

		const http = await startClusterHttp({
			host: config["http-host"],
			port: config.http,
			allowedHosts: config["http-allow"],
			password: config["http-password-file"],
			onWrongPassword: (host) => process.stderr.write(`the dashboard received a wrong password from ${host}\n`),
			nodes: config.nodes.map((url) => ({ url })),
		}).catch((error: NodeJS.ErrnoException) => {
			throw new CommandError(
				error.code === "EADDRINUSE"
					? `port ${config.http} is in use: choose another dashboard port with --http`
					: `cannot listen on ${config["http-host"]}:${config.http}: ${error.message}; check --http-host and --http`,
			);
		});
		process.stderr.write(`dashboard: ${http.url}\n`);

		const stopping = new AbortController();
		if (usesFolder) {
			report(`watching for nodes in ${dataDir}`);
			void watchFolder({ ...config, "data-dir": dataDir }, http.nodes, report, stopping.signal);
		}

		warnIfDashboardIsOpen(config, (line) => process.stderr.write(`${line}\n`));
		await new Promise(onStopSignal);
		stopping.abort();
		await http.close();
	},
});
