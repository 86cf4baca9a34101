// Proofs that wait for a check in a folder of 1.9.0 get it, and receipts hold. Anna has seven proofs of Dan, who has
// left, and is halfway through her second check. 1.9.0-open is the same folder without a network key.
import { hostname } from "node:os";
import type { DaemonProcess } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { test } from "../helpers/test-with-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const ANNA = "--data-dir anna --id 21200 --forget-peers";
const LAN_NODE = "--lan --id 21200 --workers 0";

async function startNode(old: OldFolder, line: string): Promise<DaemonProcess> {
	const node = old.start(`${line} --host 127.0.0.1 --http 0 --nice 0 --port ${await freePorts()}`);
	await node.logged("node started");
	return node;
}

test("a departed member's proofs are verified and exported", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.9.0");
	const results = "results --data-dir anna --node 21200 --all";
	expect(parseResults((await old.run(results)).stdout)).toMatchObject(old.resultsIn("expected-results.txt"));

	const node = await startNode(old, `${ANNA} --network-key club.key --from 9643 --to 9643`);
	await expect.poll(() => node.log.filter(({ msg }) => msg === "proof verified")).toHaveLength(6);

	await node.end("SIGTERM");
	await old.run(`${results} --export out --user club`);
	expect(old.read("out/results.json.txt").match(/"proof"/g)).toHaveLength(7);
});

test("a stranger's waiting proof is verified", async ({ bed, expect }) => {
	const node = await startNode(new OldFolder(bed, "1.9.0-open"), `${ANNA} --from 9698 --to 9698`);
	expect(await node.logged("proof verified")).toMatchObject({ exponent: 9721 });
});

test("a member remembers who has acknowledged its proofs", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.9.0");
	const dan = "--data-dir dan --id 21201 --name Dan --forget-peers --network-key club.key --from 9700 --to 9800";
	await (await startNode(old, dan)).logged("range settled");

	const { stderr } = await old.run("leave --data-dir dan");
	expect(stderr).toMatch(/leav|exit/);
	expect(stderr).not.toContain("warning");
});

test("the lock file of the lists does not hold up a node", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.9.0-home");
	const file = "gimps-data/host-lab2/machine.json";
	old.write(file, JSON.stringify({ ...JSON.parse(old.read(file)), host: hostname() }));

	const node = await startNode(old, `${LAN_NODE} --from 60000 --to 60800`);
	const key = "y1JcqNB35GkeoqyVeWKG3TRB_BGRWpvxAENYMEP69H0";
	await expect.poll(() => node.state()).toMatchObject({ key, search: { listed: { factors: 13 } } });
});
