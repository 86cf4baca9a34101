/** @module-tag long */
// Four nodes in two homes behind routers that accept no incoming connections. They find each other by the name of their network, and search together.
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import type { NodeState } from "../../src/http/contract.ts";
import { type DaemonProcess, CLI } from "./daemon-process.ts";
import { TestBed } from "./test-bed.ts";
import { homesObstacle, HOSTS, MIDDLE, moveFirstHome, openHomes } from "./homes.ts";
import { Asker, type NetworkLab } from "./network-lab.ts";
import { descendants } from "./process-tree.ts";
import { until } from "./until.ts";

const obstacle = homesObstacle();
if (obstacle !== undefined) process.stderr.write(`skipped: nodes behind routers, because ${obstacle}\n`);

/** A router that uses another port for each destination can delay a connection by half a minute, and so can a busy machine. */
const PATIENCE_MS = 200_000;
const STALE_AFTER_SECONDS = 4;
const TIMING = ["--ping-every", "1", "--stale-after", String(STALE_AFTER_SECONDS)];
const SEARCH = ["--workers", "1", "--from", "20000", "--generate-every", "0"];

const bed = new TestBed();
let lab: NetworkLab | undefined;
afterEach(async () => {
	await lab?.close();
	await bed.close();
});

function run(host: string, args: readonly string[]): DaemonProcess {
	return bed.run(args, { tied: false, program: [...lab!.on(host), process.execPath, CLI] });
}

async function openDht(): Promise<DaemonProcess> {
	const table = run("middle", ["dht", "--host", MIDDLE]);
	await until("the DHT bootstrap node is running", () => table.stderr.includes("DHT bootstrap node on"), PATIENCE_MS);
	return table;
}

/** The links to addresses with this prefix in the log of a node. */
function linked(node: DaemonProcess, address: string): boolean {
	return node.log.some((line) => line.msg === "link opened" && String(line["address"]).startsWith(`udp:${address}`));
}

test.skipIf(obstacle !== undefined)(
	"nodes behind two routers meet by a name, outlive their meeting place, and meet again when one home has another address",
	async () => {
		lab = await openHomes(join(bed.folder(), "hosts"), ["cone", "random"]);
		const table = await openDht();
		const joining = ["--join", "lab", "--dht-bootstrap", `${MIDDLE}:49737`, "--http", "8080"];
		const nodes = HOSTS.map((host) =>
			run(host, [...joining, ...SEARCH, ...TIMING, "--data-dir", bed.folder(), "--log-format", "json", "--log-level", "debug"]),
		);

		const far = await until("there is a link between the homes", () => nodes.find((node) => linked(node, "10.77.0.2")), PATIENCE_MS);
		const keys = await Promise.all(nodes.map(async (node) => (await node.logged("listening"))["key"]));
		for (const [index, node] of nodes.entries()) {
			const others = keys.filter((_, other) => index < 2 !== other < 2);
			await until(
				"it has taken a page of the other home",
				() => node.log.some(({ msg, key }) => msg === "page taken" && others.includes(key)),
				PATIENCE_MS,
			);
		}

		const asker = new Asker(lab.on(HOSTS[nodes.indexOf(far)]!));
		const state = (): Promise<NodeState> => asker.json("http://127.0.0.1:8080/state");
		const between = await until("the homes are linked", async () => {
			const links = (await state()).links.filter(({ address }) => address.startsWith("udp:10.77.0.2"));
			return links.length > 0 && links.map(({ peer }) => peer);
		});
		for (const pid of descendants(table.pid)) process.kill(pid, "SIGKILL");
		await table.ended;
		const deathAt = Date.now() / 1_000;
		await until("those of the other home are heard long after", async () => {
			const { peers } = await state();
			return between.some((peer) => (peers[peer] ?? 0) > deathAt + 2 * STALE_AFTER_SECONDS);
		});

		await openDht();
		moveFirstHome(lab);
		await until("the other home has found the new address", () => nodes.some((node) => linked(node, "10.77.0.99")), PATIENCE_MS);
		// If one of the routers keeps its port, no relay is needed.
		const lines = nodes.flatMap((node) => node.log);
		expect(new Set(lines.filter(({ msg }) => msg === "link opened").map(({ way }) => way))).toEqual(new Set(["punched"]));
		expect(lines.filter(({ level }) => level === "error")).toEqual([]);
	},
	600_000,
);
