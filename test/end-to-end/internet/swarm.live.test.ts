// Real daemons that find each other by the name of their network, with a separate DHT on this
// machine, together with TCP-only nodes and attackers.
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll } from "vitest";
import { DatabaseReader } from "../../../src/storage/reader.ts";
import { formatNetworkKey } from "../../../src/net/network-key.ts";
import { MEMBER_LIMITS } from "../../../src/net/limits.ts";
import { loadDht, openDht } from "../../../src/net/swarm/dht.ts";
import { type DaemonProcess, CLI } from "../../helpers/daemon-process.ts";
import { FAST_TIMERS } from "../../helpers/fast-timers.ts";
import { test } from "../../helpers/test-with-bed.ts";
import { freePorts } from "../../helpers/ports.ts";
import { DhtAttacker } from "../../helpers/dht-attacker.ts";
import { until } from "../../helpers/until.ts";
import { skipIf } from "../../helpers/skip.ts";

const TEST_TIMEOUT_MS = 400_000;
const TIMEOUT_MS = 100_000;

/** Null if the optional packages are not installed. */
const dht = await loadDht().catch(() => null);

const port = await freePorts(4);
const closeDht = dht === null ? undefined : await openDht({ package: dht, host: "127.0.0.1", port });
afterAll(() => closeDht?.());

/** The tests share the DHT, so each uses a network name of its own. */
const joining = (network: string): string[] => ["--join", network, "--dht-bootstrap", `127.0.0.1:${port}`];

/**
 * Hides the TCP port. Otherwise all nodes on this machine would connect over TCP as soon as they
 * learn the address.
 */
const DEAD_ADDRESS = "127.0.0.1:1";

async function linksOf(node: DaemonProcess): Promise<string[]> {
	return (await node.state()).links.map(({ way }) => way).sort();
}

test.concurrent(
	"nodes that use TCP, the DHT or both search together, and a base-protocol peer is served as usual",
	{ ...skipIf(dht === null, "hyperdht is not installed"), timeout: TEST_TIMEOUT_MS },
	async ({ bed, expect }) => {
		const range = ["--workers", "1", "--from", "20000", "--generate-every", "0", "--throttle", "5"];
		const [folders, ports] = [
			[bed.folder(), bed.folder(), bed.folder()],
			[await freePorts(), await freePorts(), await freePorts()],
		];
		const start = (index: number, more: readonly string[]): Promise<DaemonProcess> =>
			bed.node(["--port", String(ports[index]), "--data-dir", folders[index]!, ...range, ...more], {
				env: FAST_TIMERS,
			});

		const starts = [
			start(0, []),
			start(1, [...joining("mixed"), "--peers", String(ports[0])]),
			start(2, [...joining("mixed"), "--advertise", DEAD_ADDRESS]),
		] as const;
		const [plain, both, swarm] = await Promise.all(starts);
		const base = await bed.peer({ port: ports[1]! }, 7_000);
		await until(
			"each has links of the expected kinds",
			async () => {
				const ways = [await linksOf(plain), await linksOf(both), await linksOf(swarm)];
				return JSON.stringify(ways) === JSON.stringify([["tcp"], ["punched", "tcp", "tcp"], ["punched"]]);
			},
			TIMEOUT_MS,
		);

		const batchesOf = (index: number): Set<string> => {
			const reader = new DatabaseReader(join(folders[index]!, `node-${ports[index]}`));
			try {
				return new Set([...reader.batches()].map(({ key, seq, sig }) => `${key} ${seq} ${sig}`));
			} finally {
				reader.close();
			}
		};

		const written = await until(
			"all three have written batches",
			() => {
				const batches = [0, 1, 2].flatMap((index) => [...batchesOf(index)]);
				return new Set(batches.map((batch) => batch.split(" ", 1)[0])).size === 3 && batches;
			},
			TIMEOUT_MS,
		);

		// They continue to sign batches in the meantime.
		for (const index of [0, 1, 2]) {
			await until(
				"it has what the others had written",
				() => {
					const batches = batchesOf(index);
					return written.every((batch) => batches.has(batch));
				},
				TIMEOUT_MS,
			);
		}

		const fields = ["data", "msg_forwarder", "msg_id", "msg_originator", "msg_type", "ttl"];
		expect(
			base.received.filter(({ msg_type }) => msg_type !== "PRIME").map((message) => Object.keys(message).sort()),
		).toContainEqual(fields);
		expect(base.isClosed).toBe(false);
	},
);

test.concurrent(
	"a private network's node sends no message to a peer without the network key, and no peer can use another's id",
	{ ...skipIf(dht === null, "hyperdht is not installed"), timeout: TEST_TIMEOUT_MS },
	async ({ bed, expect }) => {
		const networkKey = join(bed.folder(), "network.key");
		writeFileSync(networkKey, formatNetworkKey(randomBytes(32)));
		const members = [...joining("private"), "--network-key", networkKey];
		const otherKey = join(bed.folder(), "other.key");
		writeFileSync(otherKey, formatNetworkKey(randomBytes(32)));
		const [closed, friend, open] = await Promise.all([
			bed.node(members),
			bed.node([...members, "--quiet"]),
			bed.node(joining("private")),
		]);
		await until("the two that share a key are linked", async () => (await linksOf(friend)).length === 1, TIMEOUT_MS);
		// This node is started last. When it reports that it found no other node, the others would have
		// reported that as well.
		const lonely = await bed.node([...joining("private"), "--network-key", otherKey]);
		const attacker = new DhtAttacker(dht!, port);
		const forged = { msg_type: "PING", msg_id: 1, msg_forwarder: 7_000, msg_originator: 7_000, ttl: 0, data: null };
		const line = `${JSON.stringify(forged)}\n`;

		const { key } = await closed.state();
		expect(await attacker.send(line, key)).not.toContain("msg_type");
		await closed.logged("not of this network", { host: "127.0.0.1", reason: "no network key there" });
		expect(await attacker.send(Buffer.alloc(33, 0x16), key)).not.toContain("msg_type");
		expect(closed.log.filter(({ msg }) => msg === "not of this network")).toHaveLength(1);
		expect((await closed.state()).links).toHaveLength(1);

		// Only a few silent connections are kept at a time. The others are closed before their timeout.
		await until("some silent connections were closed", async () => {
			await attacker.openSilentStreams(MEMBER_LIMITS.silentLinkLimit + 3, key);
			const metrics = await (await closed.fetch("/metrics")).text();
			return Number(/reason="hung up in the handshake"[^}]*\} (\d+)/.exec(metrics)?.[1]) > 1;
		});

		expect(await attacker.send(line, (await open.state()).key)).toBe("");
		await open.logged("protocol violation", { code: "wrong-forwarder", forwarder: 7_000 });
		expect(open.log.filter(({ msg }) => msg === "protocol violation")).toHaveLength(1);
		expect(await open.peers()).toEqual([]);
		await attacker.close();
		expect((await lonely.logged("nobody found"))["hint"]).toContain("the same network key");
		expect([closed, friend].flatMap(({ log }) => log.filter(({ msg }) => msg === "nobody found"))).toEqual([]);
	},
);

test.concurrent(
	"a node logs once that the DHT is unreachable, and once that it has reached it",
	{ ...skipIf(dht === null, "hyperdht is not installed"), timeout: TEST_TIMEOUT_MS },
	async ({ bed, expect }) => {
		const later = await freePorts(4);
		const node = await bed.node(["--join", "lab", "--dht-bootstrap", `127.0.0.1:${later}`]);
		const firstWarning = await until("it warns", async () => (await node.state()).hunt!.warnings[0]);
		expect(firstWarning).toContain("the DHT is not responding");

		await node.logged("DHT unreachable", { join: "lab" });
		expect((await node.state()).hunt!.warnings).toEqual([firstWarning]);

		const close = await openDht({ package: dht!, host: "127.0.0.1", port: later });
		await node.logged("table reached", { join: "lab" });
		expect((await node.state()).hunt!.warnings).toEqual([expect.stringContaining("looking for others")]);
		expect(node.log.filter(({ msg }) => msg === "DHT unreachable" || msg === "table reached")).toHaveLength(2);
		await close();
	},
);

/** Makes Node behave as if the package were not installed. */
const WITHOUT_PACKAGE = `data:text/javascript,${encodeURIComponent(`
	import { registerHooks } from "node:module";
	registerHooks({
		resolve(name, context, next) {
			if (name === "hyperdht") throw Object.assign(new Error("not found"), { code: "ERR_MODULE_NOT_FOUND" });
			return next(name, context);
		},
	});`)}`;

test.concurrent("without the optional package a node runs normally, and --join explains what to install", async ({
	bed,
	expect,
}) => {
	const program = [process.execPath, "--import", WITHOUT_PACKAGE, CLI] as const;
	const lonely = bed.run([...joining("lab"), "--data-dir", bed.folder(), "--port", String(await freePorts())], {
		program,
	});
	const [ended] = await Promise.all([lonely.ended, bed.node([], { program })]);
	expect(ended).toEqual({ code: 1, signal: null });
	expect(lonely.stderr).toMatch(
		/^gimps-node: the swarm needs the optional package hyperdht: .*--include=optional.*\n$/,
	);
});

test(
	"a club's always-on member warns of being alone only until it has met a member",
	{ ...skipIf(dht === null, "hyperdht is not installed"), timeout: TEST_TIMEOUT_MS },
	async ({ bed, expect }) => {
		const keyFile = join(bed.folder(), "network.key");
		writeFileSync(keyFile, formatNetworkKey(randomBytes(32)), { mode: 0o600 });
		const club = [...joining("night"), "--network-key", keyFile];
		const relay = await bed.node([...club, "--workers", "0"]);
		const warnings = async (): Promise<readonly string[]> => (await relay.state()).hunt!.warnings;
		await expect.poll(warnings).toEqual([expect.stringMatching(/^No peer is connected/)]);

		const laptop = await bed.node([...club, "--workers", "1", "--from", "4423", "--to", "4423"]);
		await until("the relay has a result", async () =>
			(await relay.state()).search.standing.some(({ state, records }) => state !== "own" && records > 0),
		);
		await laptop.end("SIGTERM");
		await until("the relay is alone, and has stopped dialling", async () => {
			const { links, addresses } = await relay.state();
			return links.length === 0 && addresses!.some(({ state }) => state === "failed");
		});
		expect(await warnings()).toEqual([]);
	},
);
