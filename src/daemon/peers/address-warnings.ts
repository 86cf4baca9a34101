// Finds the mistakes in --host, --http-host and --advertise that let a node start, but keep other machines from
// reaching it. The daemon checks at startup, once it is listening, because only the address that was actually bound
// reveals them.
import { isIPv4, isIPv6 } from "node:net";
import { isLoopback, isName, parseAddress } from "../../common/address.ts";
import { resolveName } from "../../platform/dns.ts";
import type { NodeConfig } from "../../options/options.ts";

/**
 * Returns a warning for each misconfigured address option, with its remedy. `bound` is the address of the node's TCP
 * port.
 */
export async function addressWarnings(
	config: Pick<NodeConfig, "host" | "advertise" | "http" | "http-host">,
	bound: string,
): Promise<string[]> {
	const warnings: string[] = [];
	const httpHost = config["http-host"];
	const isHttpName = config.http !== null && isName(httpHost);
	const httpBound = isHttpName ? (await resolveName(httpHost).catch(() => []))[0]?.address : undefined;
	for (const [option, host, address = ""] of [
		["--host", config.host, bound],
		["--http-host", httpHost, httpBound],
	] as const)
	// Warn if a host name resolves to loopback. Debian's /etc/hosts, for example, maps the machine's own name to
	// 127.0.1.1.
	{
		if (!isLoopback(host) && isLoopback(address)) {
			warnings.push(`${host} is ${address} here, which is a loopback address; pass ${option} 0.0.0.0`);
		}
	}

	const advertised = parseAddress(config.advertise ?? "")?.host ?? "";
	if (isIPv4(bound) && isIPv6(advertised)) {
		warnings.push(`it advertises the IPv6 address ${advertised}, but listens only on IPv4; pass --host ::`);
	}

	return warnings;
}
