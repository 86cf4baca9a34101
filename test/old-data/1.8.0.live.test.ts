// Machines that share a home folder keep their keys of 1.8.0, and a club above 280 million keeps its results. lab1
// owns gimps-data/node-22200. lab2 has a host folder, a new name (lab9) and a killed node. The tests give this machine
// either role by replacing a host name or a boot id.
import { rmSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { thisMachine } from "../../src/platform/machine.ts";
import type { DaemonProcess } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { test } from "../helpers/test-with-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const LAB1_KEY = "MA5sNR4e4vg0xzLkukyBdMrnYgwX5JBjMHzjz7kGTAo";
const LAB2_KEY = "bNLI0b0FvQJZ9X3Nr7cXsigZcMVc0VJCCTbwj4ZaWe0";
const SOPHIE_KEY = "E-dVfSfWutMzkA1yH8qEYDs_QvFwMSTAHzdf36ylfgM";
const LAB2 = "gimps-data/host-lab2";
const LEASE = `${LAB2}/node-22200/lock.lease`;
const LAB_NODE = "--lan --id 22200 --workers 0";
const RANGE = "--from 332192897 --to 332193119";
const { boot, uts } = thisMachine(import.meta.dirname);
/** A renamed machine is recognized only on Linux, and outside containers. */
const IS_RECOGNIZED = uts === "uts:[4026531838]";

async function startNode(old: OldFolder, line: string): Promise<DaemonProcess> {
	const node = old.start(`${line} --host 127.0.0.1 --http 0 --port ${await freePorts()}`);
	await node.logged("node started");
	return node;
}

function replaceFields(old: OldFolder, file: string, fields: object): void {
	old.write(file, JSON.stringify({ ...JSON.parse(old.read(file)), ...fields }));
}

async function factorCount(node: DaemonProcess): Promise<number | undefined> {
	return (await node.state()).search.settled?.factored;
}

test("a renamed machine keeps its key after a reboot, and imports the lists only once", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.8.0");
	rmSync(join(old.path, LEASE));
	replaceFields(old, `${LAB2}/machine.json`, { host: hostname() });

	const node = await startNode(old, LAB_NODE);
	await expect.poll(() => node.state()).toMatchObject({ key: LAB2_KEY, search: { listed: { factors: 2 } } });

	await node.end("SIGTERM");
	using lists = new DatabaseSync(join(old.path, LAB2, "known.sqlite"));
	expect(lists.prepare("SELECT * FROM readings").all()).toHaveLength(1);
});

test("the owner is recognized by its boot id", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.8.0");
	replaceFields(old, "gimps-data/node-22200/machine.json", { boot });
	const node = await startNode(old, LAB_NODE);
	expect((await node.state()).key === LAB1_KEY).toBe(IS_RECOGNIZED);
});

test("a renamed machine does not wait for the lease of its killed node", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.8.0");
	const statOf = (name: string) => statSync(join(old.path, LAB2, "node-22200", name), { bigint: true });
	const [folder, lock] = [statOf("."), statOf("lock.sqlite")];
	replaceFields(old, `${LAB2}/machine.json`, { boot });
	replaceFields(old, LEASE, { boot, device: `${folder.dev}`, folderInode: `${folder.ino}`, lockInode: `${lock.ino}` });

	const node = await startNode(old, LAB_NODE);
	expect((await node.state()).key === LAB2_KEY).toBe(IS_RECOGNIZED);
	expect(node.stdout).not.toContain("folder locked");
});

test("a member keeps its key and its large results", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.8.0-club");
	const { stdout } = await old.run("results --node 22200 --all");
	expect(parseResults(stdout)).toMatchObject(old.resultsIn("expected-results.txt"));

	const node = await startNode(
		old,
		`join gimps-data/invitation.txt --name Sophie --workers 0 --id 22200 --peers ${await freePorts()}`,
	);
	const search = { settled: { factored: 3 } };
	await expect.poll(() => node.state()).toMatchObject({ key: SOPHIE_KEY, search });
});

test("large factors that 1.7.0 has stored under the exponent 3 are found", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.8.0-club");
	const { stdout } = await old.run(`results --data-dir relay --node 22201 ${RANGE}`);
	for (const factor of ["1046407663351", "32461893021881", "1993823100239"]) expect(stdout).toContain(factor);
	const node = await startNode(
		old,
		`--data-dir relay --id 22201 ${RANGE} --workers 0 --network-key gimps-data/invitation.key`,
	);
	await expect.poll(() => factorCount(node)).toBe(3);
});

test("an invitation of version 2 has the range, the factors and the club's key", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.8.0-club");
	const node = await startNode(old, `join club.txt --data-dir new --workers 0 --peers ${await freePorts()}`);
	const search = { from: 332_192_897, to: 332_193_119, settled: { factored: 2 } };
	await expect.poll(() => node.state()).toMatchObject({ search });
	expect(old.read("new/invitation.key")).toBe(old.read("gimps-data/invitation.key"));
});
