// Which of a laptop's addresses is given to the people in the room.
import { expect, test } from "vitest";
import { parseDefaultRoutes } from "../../src/platform/default-routes.ts";
import { rankAddresses } from "../../src/platform/own-addresses.ts";

const LINUX = `Iface	Destination	Gateway 	Flags	RefCnt	Use	Metric	Mask		MTU	Window	IRTT
tun0	00000000	0100080A	0003	0	0	0	00000080	0	0	0
wlan0	00000000	0107A8C0	0003	0	0	600	00000000	0	0	0
eth0	00000000	0101A8C0	0003	0	0	100	00000000	0	0	0
wlan0	0007A8C0	00000000	0001	0	0	600	00FFFFFF	0	0	0`;
const WINDOWS = `Aktive Routen:\r
     Netzwerkziel    Netzwerkmaske          Gateway    Schnittstelle Metrik\r
          0.0.0.0          0.0.0.0      192.168.7.1     192.168.7.23     35\r
          0.0.0.0          0.0.0.0   Auf Verbindung         10.8.0.6      5\r
     192.168.56.0    255.255.255.0   Auf Verbindung     192.168.56.1    281\r
  Netzwerkadresse          Netzmaske  Gatewayadresse  Metrik\r
          0.0.0.0          0.0.0.0      192.168.7.1  Standard\r`;
const MACOS = `Destination        Gateway            Flags               Netif Expire
default            link#22            UCSg                utun4
default            192.168.7.1        UGScIg                en0
127                127.0.0.1          UCS                   lo0`;

test.each([
	["Linux", LINUX, ["eth0", "wlan0"]],
	["Windows, in German", WINDOWS, ["10.8.0.6", "192.168.7.23"]],
	["macOS", MACOS, ["utun4", "en0"]],
])("the default routes are read from the routing table of %s", (_system, table, adapters) => {
	expect(parseDefaultRoutes(table).map(({ adapter }) => adapter)).toEqual(adapters);
});

const WIFI = "192.168.7.23";

test.each<[string, Record<string, string>, string[]]>([
	["an adapter of any name is listed first", { "Ethernet 2": "192.168.56.1", WLAN: WIFI }, [WIFI]],
	["a VPN has taken the default route", { utun4: "10.8.0.6", en0: WIFI }, ["utun4", "en0"]],
	["a VPN has the only default route", { tun0: "10.8.0.6", wlan0: WIFI }, ["tun0"]],
	["the room has no router", { vboxnet0: "192.168.56.1", docker0: "172.17.0.1", eth0: "169.254.3.4", wlan0: WIFI }, []],
	["the Wi-Fi is bridged for virtual machines", { eth1: "10.0.3.1", "vEthernet (External)": WIFI }, [WIFI]],
])("the Wi-Fi's address comes first if %s", (_case, adapters, routes) => {
	const common = { family: "IPv4", internal: false, mac: "02:00:00:00:00:01" } as const;
	const interfaces = Object.fromEntries(
		Object.entries(adapters).map(([name, address]) => [name, [{ ...common, address }]]),
	);
	expect(rankAddresses(interfaces, () => routes.map((adapter, metric) => ({ adapter, metric })))[0]).toBe(WIFI);
});
