// What `gimps-node cluster --respond FILE` says about the network, with four real nodes: each symptom gets its headline,
// and correct code gets none.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import type { ClusterState, NetworkHeadline } from "../../src/http/contract.ts";
import type { Find } from "../../src/status/merge-finds.ts";
import type { NodeState } from "../../src/status/node-state.ts";
import { solutionOf } from "../../src/teaching/exercise/functions.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { change } from "../web/course/exercise/try-code.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const SOLUTION = solutionOf("js");
const SYMPTOMS = /forget each other|flood|don't spread|different finders/;

async function startCluster(code?: string, nodes = 4) {
	const file = join(bed.folder(), "respond.js");
	if (code !== undefined) writeFileSync(file, code);
	const first = await freePorts(4);
	const options = `--nodes ${nodes} --base-port ${first} --http 0 --ping-every 1 --generate-every 3`.split(" ");
	const cluster = await bed
		.run(["cluster", "--respond", file, ...options], { cwd: bed.folder() })
		.printed("dashboard: ");

	const url = /dashboard: (\S+)/.exec(cluster.stderr)![1]!.replace("localhost", "127.0.0.1");
	const get = async <Body>(path: string) => (await (await fetch(new URL(path, url))).json()) as Body;
	const headline = async (): Promise<NetworkHeadline> => (await get<ClusterState>("/cluster")).assignment!.network;
	return {
		cluster,
		first,
		get,
		headline,
		post: (path: string) => fetch(new URL(path, url), { method: "POST" }),
		save: (text: string) => writeFileSync(file, text),
	};
}

test("each symptom gets its headline, which a correct solution withdraws", { timeout: 400_000 }, async () => {
	const { cluster, get, headline, save } = await startCluster();
	await expect.poll(headline).toMatchObject({ symptom: "forgetting" });

	save(change(SOLUTION, ["if (state.hasSeen(message))", "if (oops())"]));
	await expect.poll(headline).toMatchObject({ caption: expect.stringContaining("A failed call has no effect.") });

	save(change(SOLUTION, ['msg_type: "PONG"', 'msg_type: "PING"'], ["...you }", "...you, msg_id: state.msg_id }"]));
	await expect.poll(headline).toMatchObject({ symptom: "flood" });

	save(`${SOLUTION}export const evict_stale_peers = ({ peers }) => peers.map((peer) => ({ do: "evict", peer }));`);
	await expect.poll(headline).toMatchObject({ symptom: "forgetting" });
	expect(cluster.stderr).not.toContain("runs a network");

	save(change(SOLUTION, ["message.data > state.biggest_prime", "false"]));
	await expect.poll(headline).toMatchObject({ symptom: "no-spread", caption: expect.stringContaining("not accept") });

	// Nodes that do not learn of finders stay in a line, so that every prime has to be forwarded.
	const learning = 'actions.push({ do: "hear", peer: message.msg_originator });';
	save(change(SOLUTION, ["message.ttl > 0", "false"], [learning, ""]));
	await expect.poll(headline).toMatchObject({ symptom: "no-spread", caption: expect.stringContaining("not get to") });

	save(SOLUTION);
	await expect.poll(headline).toMatchObject({ symptom: null });
	// The receivers reject each copy that names another forwarder.
	save(change(SOLUTION, ["...message, msg_forwarder: state.id, ttl", "...message, ttl"], [learning, ""]));
	await expect.poll(headline).toMatchObject({ symptom: "no-spread", caption: expect.stringContaining("not get to") });

	save(change(SOLUTION, ["sender: message.msg_originator", "sender: message.msg_forwarder"], [learning, ""]));
	await expect.poll(headline).toMatchObject({ symptom: "finders" });

	save(change(SOLUTION, ["ttl - 1", "ttl"], ["state.hasSeen(message)", "false"], ["to: others", "to: state.peers"]));
	await expect
		.poll(headline)
		.toMatchObject({ symptom: "flood", caption: expect.stringMatching(/took at least [\d,]+ messages/) });
	const mostRepeats = async () => Math.max(...(await get<Find[]>("/nodes/finds")).map(({ repeats = 0 }) => repeats));
	await expect.poll(mostRepeats).toBeGreaterThan(50);

	save(SOLUTION);
	await expect.poll(headline).toMatchObject({ symptom: null, title: "Your function runs a network of 4." });
	await expect.poll(() => cluster.stderr).toContain("Your function runs a network of 4.");
	for (const title of SYMPTOMS.source.split("|")) expect(cluster.stderr).toContain(title);
});

test("a correct function that is too slow for a large prime is not blamed", async () => {
	const slow = change(SOLUTION, ["const find =", "while (message.data > 17 && message.data < 100);\nconst find ="]);
	const { cluster, headline } = await startCluster(slow, 2);
	await expect.poll(headline).toMatchObject({ symptom: null, title: expect.stringContaining("too large") });
	expect(cluster.stderr).not.toMatch(SYMPTOMS);
	expect(cluster.stderr).not.toContain("timed out");
});

test("code that passes every rule, but fails in the nodes, is not ready to hand in", async () => {
	const { get } = await startCluster(
		change(SOLUTION, ["const find =", "if (state.id > 6_000) oops();\nconst find ="]),
		2,
	);
	await expect
		.poll(async () => (await get<ClusterState>("/cluster")).assignment!.report)
		.toMatchObject({ finished: true, is_error: true, heading: expect.stringContaining("fails in the nodes") });
});

test("correct code gets no symptom, even if links are cut and nodes die", { timeout: 400_000 }, async () => {
	// This solution misses the bonus rule, and so sends the most messages that a correct one can.
	const { cluster, first, get, headline, post } = await startCluster(
		change(SOLUTION, ["to: others", "to: state.peers"]),
	);
	const ids = [first, first + 1, first + 2, first + 3];
	const states = (nodes: number[]) => Promise.all(nodes.map((id) => get<NodeState>(`/${id}/state`)));
	const peerCounts = async (nodes: number[]) => (await states(nodes)).map(({ peers }) => Object.keys(peers).length);
	await expect.poll(() => peerCounts(ids)).toEqual([3, 3, 3, 3]);
	await expect.poll(headline).toMatchObject({ title: "Your function runs a network of 4." });

	// Isolated nodes have no peers, miss each other's primes, and each credit themselves.
	const survivors = ids.slice(1);
	await post(`/cluster/kill/${first}`);
	for (const a of survivors) {
		for (const b of survivors) await post(`/cluster/cut/${a}/${b}`);
	}
	await expect.poll(() => peerCounts(survivors)).toEqual([0, 0, 0]);
	// Each node finds a prime every 3 s, by when the headline has been renewed several times.
	const primeCount = async () => (await states(survivors))[0]!.discoveries.length;
	await expect.poll(primeCount).toBeGreaterThan((await primeCount()) + 1);
	expect(await headline()).toMatchObject({ symptom: null });
	expect(cluster.stderr).not.toMatch(SYMPTOMS);
});
