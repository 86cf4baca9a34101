// The command dashboard: shows nodes that run elsewhere on one web page. It does not start or stop
// their processes.
import { CLUSTER_OPTIONS, HTTP_ACCESS_OPTIONS } from "../daemon/config/options.ts";
import { optionGroup } from "../daemon/config/reading.ts";
import { httpRoots } from "../daemon/config/values.ts";
import { startClusterHttp } from "../daemon/http/serve.ts";
import { CommandError, onStopSignal } from "../platform/shutdown.ts";
import { defineCommand } from "./command.ts";

export const DASHBOARD_OPTIONS = optionGroup("Dashboard:", {
	nodes: { help: "HTTP addresses of the nodes to show, separated by commas", fallback: "", read: parseNodes },
	http: CLUSTER_OPTIONS.http,
	...HTTP_ACCESS_OPTIONS,
});

function parseNodes(text: string): string[] {
	const urls = httpRoots(text);
	if (urls.length === 0) throw new Error("must be PORT, HOST:PORT or http://HOST:PORT");
	return urls;
}

export const dashboardCommand = defineCommand(DASHBOARD_OPTIONS, {
	command: "dashboard",
	describe: "Serve a dashboard for nodes that are running elsewhere",
	examples: [["$0 dashboard --nodes 9001,http://lab7:9002", "show two nodes that were started with --http"]],
	handler: async (config) => {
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
		await new Promise<void>(onStopSignal);
		await http.close();
	},
});
