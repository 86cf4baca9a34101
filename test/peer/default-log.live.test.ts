// What the default logs of real nodes show of the gossip.
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { ROOT } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const hasJq = process.platform !== "win32" && spawnSync("jq", ["--version"]).status === 0;

test("the documented jq command traces a PRIME", async ({ skip }) => {
	skip(!hasJq, "needs jq and a POSIX shell");
	const section = readFileSync(`${ROOT}docs/running/monitoring.md`, "utf8").split("## Follow a PRIME")[1]!;
	const [, command, , shown] = section.split(/```(?:sh)?\n/);
	const firstPort = await freePorts(3);
	const start = (index: number, peers: readonly number[], args: readonly string[] = []) => {
		const identity = ["--port", String(firstPort + index), "--id", String(5_001 + index)];
		const dialled = peers.length > 0 ? ["--peers", peers.map((peer) => firstPort + peer).join()] : [];
		return bed.node([...identity, ...dialled, "--links", "0", "--stale-after", "600", ...args]);
	};

	// In a chain each node has only one way to receive the PRIME, so the output is always the same.
	const [last, second] = [await start(2, []), await start(1, [2])];
	await second.logged("link opened", { peer: 5_003 });

	// 2^13 - 1 is the fifth prime, so the finder has its link by then.
	const finder = await start(0, [1], ["--workers", "1", "--to", "13", "--generate-every", "1"]);
	const folder = bed.folder();
	for (const [index, node] of [finder, second, last].entries()) {
		await node.logged("gossip", { exponent: 13 });
		writeFileSync(join(folder, `${5_001 + index}.log`), node.log.map((line) => JSON.stringify(line)).join("\n"));
	}
	expect(execFileSync("sh", ["-c", command!], { cwd: folder, encoding: "utf8" })).toBe(shown);
});

test("logs the largest prime after a restart", async () => {
	const args = ["--port", String(await freePorts()), "--data-dir", bed.folder()];
	const node = await bed.node(args);
	(await bed.peer(node, 100_001)).send("PRIME", { data: 127 });
	await node.logged("prime confirmed");
	await node.end("SIGTERM");

	const again = await bed.node(args);
	expect(await again.logged("summary")).toMatchObject({ exponent: 127, finder: 100_001 });
});
