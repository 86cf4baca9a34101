// Nodes of 1.5.0 keep their keys, results and peers, and a cluster's note leads to its dashboard.
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { findClusters } from "../../src/cli/cluster-note.ts";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const bed = new TestBed();
afterEach(() => bed.close());

async function storedPeers({ path }: OldFolder, node: string) {
	const database = await openNodeDatabase({ folder: join(path, "gimps-data", node), onReport: expect.unreachable });
	await database.close();
	return database.restored.peers;
}

it("a node keeps its key, results and peers, and resumes its test", async () => {
	const folder = new OldFolder(bed, "1.5.0");
	const results = async () => parseResults((await folder.run("results --all")).stdout);
	expect(await results()).toMatchObject(folder.resultsIn("expected-results.txt"));
	const peers = await storedPeers(folder, "node-25200");
	expect(peers.map(({ id }) => id)).toEqual([25_201, 25_202, 25_203]);
	expect(new Date(peers[0]!.lastSeenAt!).toISOString()).toContain("2026-12-31");

	// With --links 0 it does not dial the ports of these peers, which another program may use.
	const node = folder.start(`--id 25200 --port ${await freePorts()} --links 0 --from 132059 --to 132059`);
	await node.logged("listening", { key: "_fS6MeJfj8j706kcEqKdYwNA_9amvYIj6PD3NGD__wA" });
	await node.logged("range settled");
	await node.end("SIGTERM");
	expect(await results()).toContainEqual(expect.objectContaining({ res64: "C21AF3A480E6D2B8", "shift-count": 75_853 }));
	expect(await storedPeers(folder, "node-25200")).toEqual(peers);
});

it.for([
	{ member: "ada", node: "node-25204" },
	{ member: "ben", node: "node-25205" },
])("$node keeps the address of its DHT peer", async ({ member, node }) => {
	const peers = await storedPeers(new OldFolder(bed, `1.5.0-lab/${member}`), node);
	expect(peers).toContainEqual(expect.objectContaining({ dht: { join: "club", udpAddress: expect.any(String) } }));
});

it("a cluster's note leads to its dashboard", () => {
	const folder = new OldFolder(bed, "1.5.0-cluster");
	folder.write("cluster-25211.json", folder.read("cluster-25211.json").replace("8053", String(process.ppid)));
	expect(findClusters({ "data-dir": folder.path }).map(({ dashboard }) => dashboard)).toEqual([
		"http://127.0.0.1:25210",
	]);
});
