// Two nodes behind routers that use another port for each connection, so that hole punching fails
// and a third machine relays their messages.
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { formatNetworkKey } from "../../../src/net/network-key.ts";
import { type DaemonProcess, CLI, ROOT } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { natSkipReason, PUBLIC_ADDRESS, openNatLab } from "../../helpers/nat-lab.ts";
import type { NetworkLab } from "../../helpers/network-lab.ts";
import { descendants, signalAll } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";
import { skipFor } from "../../helpers/skip.ts";

const skipReason = natSkipReason();

const TIMEOUT_MS = 200_000;
const QUICK = ["--ping-every", "1", "--stale-after", "4", "--log-format", "json", "--log-level", "debug"];
const BOOTSTRAP = ["--dht-bootstrap", `${PUBLIC_ADDRESS}:49737`];

const bed = new TestBed();
let lab: NetworkLab | undefined;
afterEach(async () => {
	await lab?.close();
	await bed.close();
});

function run(host: string, ...program: readonly string[]): DaemonProcess {
	return bed.run([], { tied: false, program: [...lab!.on(host), process.execPath, ...program] });
}

function openDht(...program: readonly string[]): Promise<DaemonProcess> {
	return run("middle", ...program).printed("DHT bootstrap node on");
}

function startNode(host: string, ...args: readonly string[]): DaemonProcess {
	return run(host, CLI, ...args, ...BOOTSTRAP, ...QUICK, "--data-dir", bed.folder());
}

function links(node: DaemonProcess): string[] {
	return node.log.filter(({ msg }) => msg === "link opened").map(({ way }) => String(way));
}

test(
	"a private network's own DHT bootstrap node relays their link; they exchange batches, and reconnect after it has restarted",
	{ ...skipFor(skipReason), timeout: 600_000 },
	async () => {
		lab = await openNatLab(join(bed.folder(), "hosts"), ["random", "random"]);
		const dhtCommand = [CLI, "dht", "--host", PUBLIC_ADDRESS];
		const dht = await openDht(...dhtCommand);
		const networkKey = join(bed.folder(), "network.key");
		writeFileSync(networkKey, formatNetworkKey(randomBytes(32)));
		const search = ["--workers", "1", "--from", "20000", "--generate-every", "0", "--throttle", "3"];
		const nodes = ["anna", "bela"].map((host) =>
			startNode(host, "--join", "lab", "--network-key", networkKey, ...search),
		);

		const keys = await Promise.all(nodes.map(async (node) => (await node.logged("listening"))["key"]));
		for (const [index, node] of nodes.entries()) {
			const other = keys[1 - index];
			await until(
				"it has a batch of the other node",
				() => node.log.some(({ msg, key }) => msg === "page taken" && key === other),
				TIMEOUT_MS,
			);
		}
		expect(new Set(nodes.flatMap(links))).toEqual(new Set(["relayed"]));

		signalAll(descendants(dht.pid), "SIGKILL");
		await Promise.all(nodes.map((node) => node.logged("link closed", { reason: "stale" })));
		const before = nodes.map((node) => links(node).length);
		await openDht(...dhtCommand);
		await until(
			"they are linked again",
			() => nodes.every((node, index) => links(node).length > before[index]!),
			TIMEOUT_MS,
		);
		expect(nodes.flatMap((node) => node.log.filter(({ level }) => level === "error"))).toEqual([]);
	},
);

test(
	"in a DHT without relays, like the public one, a node of the public network relays their link, and counts it",
	{ ...skipFor(skipReason), timeout: 600_000 },
	async () => {
		lab = await openNatLab(join(bed.folder(), "hosts"), ["random", "random"]);
		await openDht(`${ROOT}test/helpers/plain-dht.ts`, PUBLIC_ADDRESS);
		const relay = startNode("middle", "--join", "--workers", "0", "--http", "8080");
		const nodes = ["anna", "bela"].map((host) => startNode(host, "--join", "lab", "--workers", "0"));
		await until("they are linked", () => nodes.every((node) => links(node).includes("relayed")), TIMEOUT_MS);

		await relay.logged("relaying");
		const script = `fetch("http://127.0.0.1:8080/metrics").then((answer) => answer.text()).then(console.log)`;
		const [file, ...rest] = [...lab.on("middle"), process.execPath, "-e", script] as const;
		expect(spawnSync(file, rest, { encoding: "utf8" }).stdout).toMatch(/^gimps_node_relayed_pairs_total\{.*\} [1-9]/m);
	},
);
