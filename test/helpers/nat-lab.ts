// Two homes behind routers with network address translation (NAT), and a host between them that
// both can reach, in a virtual network. A "cone" router uses the same external port for all
// destinations, a "random" one a different port for each. Neither accepts unrequested packets.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { ROOT } from "./daemon-process.ts";
import { labSkipReason, NetworkLab } from "./network-lab.ts";

export const PUBLIC_ADDRESS = "10.77.0.1";
const HOMES = [
	{ router: "home1", hosts: ["anna", "amir"] },
	{ router: "home2", hosts: ["bela", "bror"] },
] as const;
const MASQUERADE = { cone: "masquerade", random: "masquerade fully-random" } as const;
export const HOSTS = HOMES.flatMap(({ hosts }) => hosts);

/** The reason if this machine cannot have such a network, otherwise undefined. */
export function natSkipReason(): string | undefined {
	if (!existsSync(`${ROOT}node_modules/hyperdht`)) return "the optional package hyperdht is not installed";
	return (
		labSkipReason() ??
		(spawnSync("nft", ["--version"]).error === undefined ? undefined : "there is no nft here (nftables)")
	);
}

/** kinds: the kinds of the two routers. */
export async function openNatLab(hostsFile: string, kinds: readonly (keyof typeof MASQUERADE)[]): Promise<NetworkLab> {
	const lab = await NetworkLab.open(["middle", ...HOMES.map(({ router }) => router)], hostsFile);
	for (const [home, { router, hosts }] of HOMES.entries()) {
		lab.run(`ip -n ${router} link add inside type bridge
			ip -n ${router} address add 192.168.1.1/24 dev inside
			ip -n ${router} link set inside up
			ip netns exec ${router} sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
			ip netns exec ${router} nft '
				table ip home {
					chain leave { type nat hook postrouting priority 100; oifname "eth0" ${MASQUERADE[kinds[home]!]}; }
					chain pass { type filter hook forward priority 0; iifname "eth0" ct state new drop; }
					chain enter { type filter hook input priority 0; iifname "eth0" ct state new drop; }
				}'`);
		for (const [index, host] of hosts.entries()) {
			lab.run(`ip netns add ${host}
				ip -n ${router} link add ${host} type veth peer name eth0 netns ${host}
				ip -n ${router} link set ${host} master inside up
				ip -n ${host} address add 192.168.1.${index + 11}/24 dev eth0
				ip -n ${host} link set lo up
				ip -n ${host} link set eth0 up
				ip -n ${host} route add default via 192.168.1.1`);
		}
	}
	return lab;
}

/** Gives the first home another external address. The router forgets all its port mappings. */
export function moveFirstHome(lab: NetworkLab): void {
	lab.run("ip -n home1 address del 10.77.0.2/24 dev eth0 && ip -n home1 address add 10.77.0.99/24 dev eth0");
}
