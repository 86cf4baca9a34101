// Four nodes in two homes behind routers that accept no incoming connections. They find each other
// by the name of their network, and search together.
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import type { NodeState } from "../../../src/status/node-state.ts";
import { type DaemonProcess, CLI } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { natSkipReason, HOSTS, PUBLIC_ADDRESS, moveFirstHome, openNatLab } from "../../helpers/nat-lab.ts";
import { HttpClient, type NetworkLab } from "../../helpers/network-lab.ts";
import { descendants, signalAll } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";
import { skipFor } from "../../helpers/skip.ts";

const skipReason = natSkipReason();

/**
 * A router that uses another port for each destination can delay a connection by half a minute, and
 * so can a busy machine.
 */
const TIMEOUT_MS = 200_000;
const STALE_AFTER_SECONDS = 4;
const TIMING = ["--ping-every", "1", "--stale-after", String(STALE_AFTER_SECONDS)];
/** The search never ends, so that every node has results of its own. A few of them are enough. */
const SEARCH = ["--workers", "1", "--from", "20000", "--generate-every", "0", "--throttle", "3"];

const bed = new TestBed();
let lab: NetworkLab | undefined;
afterEach(async () => {
	await lab?.close();
	await bed.close();
});

function run(host: string, args: readonly string[]): DaemonProcess {
	return bed.run(args, { tied: false, program: [...lab!.on(host), process.execPath, CLI] });
}

function openDht(): Promise<DaemonProcess> {
	return run("middle", ["dht", "--host", PUBLIC_ADDRESS]).printed("DHT bootstrap node on");
}

/** Whether the node has logged a link to an address with this prefix. */
function hasLinked(node: DaemonProcess, address: string): boolean {
	return node.log.some((line) => line.msg === "link opened" && String(line["address"]).startsWith(`udp:${address}`));
}

test(
	"nodes behind two routers find each other by name, stay linked without the DHT, and reconnect when one home gets another address",
	{ ...skipFor(skipReason), timeout: 600_000 },
	async () => {
		lab = await openNatLab(join(bed.folder(), "hosts"), ["cone", "random"]);
		const dht = await openDht();
		const joining = ["--join", "lab", "--dht-bootstrap", `${PUBLIC_ADDRESS}:49737`, "--http", "8080"];
		const nodes = HOSTS.map((host) =>
			run(host, [
				...joining,
				...SEARCH,
				...TIMING,
				"--data-dir",
				bed.folder(),
				"--log-format",
				"json",
				"--log-level",
				"debug",
			]),
		);

		const far = await until(
			"there is a link between the homes",
			() => nodes.find((node) => hasLinked(node, "10.77.0.2")),
			TIMEOUT_MS,
		);
		const keys = await Promise.all(nodes.map(async (node) => (await node.logged("listening"))["key"]));
		for (const [index, node] of nodes.entries()) {
			const others = keys.filter((_, other) => index < 2 !== other < 2);
			await until(
				"it has accepted a batch from the other home",
				() => node.log.some(({ msg, key }) => msg === "page taken" && others.includes(key)),
				TIMEOUT_MS,
			);
		}

		const client = new HttpClient(lab.on(HOSTS[nodes.indexOf(far)]!));
		const state = (): Promise<NodeState> => client.json("http://127.0.0.1:8080/state");
		const between = await until("the homes are linked", async () => {
			const links = (await state()).links.filter(({ address }) => address.startsWith("udp:10.77.0.2"));
			return links.length > 0 && links.map(({ peer }) => peer);
		});
		signalAll(descendants(dht.pid), "SIGKILL");
		await dht.ended;
		const killedAt = Date.now() / 1_000;
		await until("messages from the other home still arrive long after that", async () => {
			const { peers } = await state();
			return between.some((peer) => (peers[peer] ?? 0) > killedAt + 2 * STALE_AFTER_SECONDS);
		});

		await openDht();
		moveFirstHome(lab);
		await until(
			"the other home has found the new address",
			() => nodes.some((node) => hasLinked(node, "10.77.0.99")),
			TIMEOUT_MS,
		);
		// If one of the routers keeps its port, no relay is needed.
		const lines = nodes.flatMap((node) => node.log);
		expect(new Set(lines.filter(({ msg }) => msg === "link opened").map(({ way }) => way))).toEqual(
			new Set(["punched"]),
		);
		expect(lines.filter(({ level }) => level === "error")).toEqual([]);
	},
);
