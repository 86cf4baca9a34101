// Machines that share a home folder also share the default data folder, so all but the first use a subfolder of it.
// daemon/shared-home.ts creates that subfolder, and from then on it is this machine's default for every command.
import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { path } from "./values.ts";

export const DEFAULT_DATA_DIR = "gimps-data";

/**
 * Returns this host's subfolder of the default data folder. The host's domain is omitted, because it may change with
 * the network.
 */
export function hostFolder(host = hostname()): string {
	return join(DEFAULT_DATA_DIR, `host-${encodeURIComponent(host.toLowerCase().replace(/\.\D.*/, ""))}`);
}

/** The option --data-dir, without its help text. */
export const DATA_DIR_OPTION = {
	fallback: DEFAULT_DATA_DIR,
	// Under Node's permission model, even existsSync() can throw.
	localFallback: () => (attempt(() => existsSync(hostFolder()), false) ? hostFolder() : undefined),
	read: path,
};
