// Reads the IPv4 default routes from the system's routing table, for which Node has no API.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { attempt } from "../common/attempt.ts";

const COMMAND_TIMEOUT_MS = 2_000;

export interface DefaultRoute {
	/** The name of the adapter or, on Windows, its address. */
	readonly adapter: string;
	readonly metric: number;
}

/** Returns the default routes, the preferred one first. Empty if there is none, or if the table cannot be read. */
export function readDefaultRoutes(): DefaultRoute[] {
	return parseDefaultRoutes(attempt(readRoutingTable, ""));
}

function readRoutingTable(): string {
	if (process.platform === "linux") return readFileSync("/proc/net/route", "utf8");
	const args = process.platform === "win32" ? ["-rn"] : ["-rn", "-f", "inet"];
	return execFileSync("netstat", args, {
		encoding: "utf8",
		stdio: "pipe",
		timeout: COMMAND_TIMEOUT_MS,
		windowsHide: true,
	});
}

/** The line of a default route on each system. Headings are not used, since Windows translates them. */
const ROUTE_LINES = [
	// Linux: adapter, destination, gateway, flags, two counters, metric, mask.
	/^(?<adapter>\S+)\s+0{8}(?:\s+\S+){4}\s+(?<metric>\d+)\s+0{8}\b/,
	// Windows: destination, mask, gateway (or words that mean "on-link"), address, metric.
	/^\s*0\.0\.0\.0\s+0\.0\.0\.0\s.*\s(?<adapter>[\d.]{7,})\s+(?<metric>\d+)\s*$/,
	// macOS and BSD, in order of preference: destination, gateway, flags, adapter.
	/^default\s+\S+\s+\S+\s+(?:\d+\s+)*(?<adapter>[a-z]\S*)/,
];

export function parseDefaultRoutes(table: string): DefaultRoute[] {
	const matches = table.split("\n").flatMap((line) => ROUTE_LINES.map((pattern) => pattern.exec(line)?.groups));
	const routes = matches
		.filter((match) => match !== undefined)
		.map(({ adapter = "", metric = "0" }) => ({ adapter, metric: Number(metric) }));
	return routes.toSorted((a, b) => a.metric - b.metric);
}
