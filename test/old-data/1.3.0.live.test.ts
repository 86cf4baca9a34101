// A node, a hunt with jobs and `work` of 1.3.0 keep their results, receipts and waiting requests.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { PlainPeer } from "../helpers/plain-peer.ts";
import { freePorts } from "../helpers/ports.ts";
import { test } from "../helpers/test-with-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const SLOW_POLL = { interval: 2_000, timeout: 200_000 };

async function joinLine(options: string): Promise<string> {
	return `join club.txt --host 127.0.0.1 --http 0 --prove-above 0 --double-check 0 --peers ${await freePorts()} ${options}`;
}

test.concurrent("a node has its results, also the unsigned ones, and continues its test", async ({ bed, expect }) => {
	const folder = new OldFolder(bed, "1.3.0");
	const results = async () => parseResults((await folder.run("results --all --to 10000")).stdout);

	// The results from 9900 on were stored without a time.
	const expected = folder
		.resultsIn("expected-results.txt")
		.map((line) => (line.exponent < 9_900 ? line : { ...line, timestamp: expect.any(String) }));
	const before = await results();
	expect(before).toMatchObject(expected);

	const node = folder.start(`--id 27200 --port ${await freePorts()} --http 0 --name Ada --from 132059 --to 132059`);
	await expect.poll(() => node.stdout, SLOW_POLL).toContain("range settled");
	expect(await node.state()).toMatchObject({
		key: "014fnBDB3kiz0AprKYKimblJDlgRvLFUkrayyUGEAMA",
		biggest_prime: 9_941,
	});

	await node.end("SIGTERM");
	expect(await results()).toEqual(before);

	await folder.run("results --export new --from 132059");
	expect(folder.resultsIn("new/results.json.txt")).toMatchObject([
		{ res64: "C21AF3A480E6D2B8", "shift-count": 130_383 },
	]);
});

test.concurrent("an export gets past the lock of a killed uploader", async ({ bed, expect }) => {
	const folder = new OldFolder(bed, "1.3.0");
	await folder.run("results --export upload --user sophie");
	expect(folder.resultsIn("upload/results.json.txt")).toHaveLength(10);
	expect(folder.find("upload/**/*.proof")).toHaveLength(4);
});

test.concurrent("a job continues the test that it has taken over", async ({ bed, expect }) => {
	const folder = new OldFolder(bed, "1.3.0-hunt");
	rmSync(join(folder.path, "gimps-data/node-1"), { recursive: true });

	const node = await folder.start(await joinLine("--job 2")).listening();
	await expect.poll(() => node.state()).toMatchObject({ hunt: { paused: expect.any(String) } });

	await folder.run("resume --node 2");
	await expect.poll(() => node.state(), SLOW_POLL).toMatchObject({ search: { settled: { tested: 1 } } });

	await node.end("SIGTERM");
	await folder.run("results --export new --node 2 --from 132103");
	expect(folder.resultsIn("new/results.json.txt")).toMatchObject([
		{ res64: "72BE03B6D208849E", "shift-count": 29_770, proof: { md5: "73582641999c100debb33d6999a17d8d" } },
	]);
});

test.concurrent("jobs that have never started obey the requests that wait for them", async ({ bed, expect }) => {
	const folder = new OldFolder(bed, "1.3.0-hunt");
	const paused = await folder.start(await joinLine("--job 3")).listening();
	await expect.poll(() => paused.state()).toMatchObject({ hunt: { paused: expect.any(String) } });
	await paused.end("SIGTERM");
	expect((await folder.run(await joinLine("--job 4"))).stdout).toContain("node left");
});

test.concurrent("work that has never started stays paused", async ({ bed, expect }) => {
	const folder = new OldFolder(bed, "1.3.0-work/array");
	folder.write("work-1/worktodo.txt", "Test=9697\n");

	const work = folder.start("work --dir work-1 --exit-when-done");
	await expect.poll(() => JSON.parse(folder.read("work-1/gimps-data/status.json")).paused).toBeTruthy();

	await folder.run("resume");
	expect((await work.ended).code).toBe(0);
	expect(folder.resultsIn("work-1/results.json.txt")).toHaveLength(1);
});

test.concurrent.for([
	["locked", { res64: "A23DAD2328692889" }, 0],
	["proved", { res64: "797E6D157DFD5794", proof: { md5: "fd732aac529295bee8ba4b17d34e92a9" } }, 1],
] as const)("the killed work in %s gives one result", async ([name, result, proofs], { bed, expect }) => {
	const folder = new OldFolder(bed, `1.3.0-work/${name}`);
	await folder.run("work --exit-when-done");
	expect(folder.resultsIn("results.json.txt")).toMatchObject([result]);
	expect(folder.find("**/*.proof")).toHaveLength(proofs);
	expect(folder.read("worktodo.txt")).toBe("# my own list\n");
});

test.concurrent("a peer's receipts for three of four proofs count", async ({ bed, expect }) => {
	const folder = new OldFolder(bed, "1.3.0-wire");
	const port = await freePorts();
	const node = folder.start(`--id 27200 --port ${port} --workers 0 --from 9689 --to 9721 --stale-after 600`);
	await node.logged("node started");

	const lines = folder.read("sent-by-peer.jsonl").trim().split("\n");
	const peer = await PlainPeer.dial(port, 27_201);
	for (const line of lines.slice(0, 3)) peer.write(`${line}\n`);

	// Its results are left out, since they would confirm the proofs in another way.
	const pieces = lines.filter((line) => line.includes('"PIECE"'));
	for (const [index, line] of pieces.entries()) {
		peer.write(`${line}\n`);
		await expect
			.poll(() => peer.received.filter(({ msg_type }) => msg_type === "PIECE").length)
			.toBeGreaterThan(index >> 1);
	}
	await expect.poll(() => folder.find("gimps-data/*/proofs/*.sent")).toHaveLength(3);

	await folder.run("leave");
	peer.close();
	expect(await node.logged("only copy")).toMatchObject({ proofs: 1 });
});
