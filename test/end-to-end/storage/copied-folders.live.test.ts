// Real daemons whose data folders are cloned, or left behind by a change of the port.
import { cpSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { SaveStore, testsFolder } from "../../../src/engine/saves/saves.ts";
import { VERIFICATION_PREFIX } from "../../../src/engine/work-file.ts";
import { loadDht, openDht } from "../../../src/net/swarm/dht.ts";
import { recordsOf } from "../../../src/search/batch.ts";
import { DatabaseReader } from "../../../src/storage/reader.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

/** The exponents with a result in a journal that has not forked, and the number of forks. */
function contentsOf(folder: string) {
	const reader = new DatabaseReader(folder);
	try {
		const forked = new Set(reader.values().forks.map(({ key }) => key));
		const records = [...reader.batches()].filter(({ key }) => !forked.has(key)).flatMap(recordsOf);
		return { exponents: new Set(records.map(({ exponent }) => exponent)), forks: forked.size };
	} finally {
		reader.close();
	}
}

test("clones that join a network take keys of their own, and keep all results", async ({ skip }) => {
	const dht = await loadDht().catch((error: Error) => skip(error.message));
	const dhtPort = await freePorts(4);
	onTestFinished(await openDht({ package: dht, host: "127.0.0.1", port: dhtPort }));
	const dataDir = bed.folder();
	const ports = [await freePorts(), await freePorts()] as const;
	const folderOf = (port: number): string => join(dataDir, `node-${port}`);
	const search = (port: number, from: number) =>
		bed.run([
			`--port=${port}`,
			"--data-dir",
			dataDir,
			`--from=${from}`,
			`--to=${from + 100}`,
			"--nice=0",
			"--exit-when-done",
		]).ended;
	await search(ports[0], 5_000);
	cpSync(folderOf(ports[0]), folderOf(ports[1]), { recursive: true });
	await Promise.all([search(ports[0], 6_000), search(ports[1], 7_000)]);
	const exponents = new Set(ports.flatMap((port) => [...contentsOf(folderOf(port)).exponents]));

	// Without workers, no lost result can be computed again.
	const joining = ["--data-dir", dataDir, "--workers", "0", "--join", "lab", "--dht-bootstrap", `127.0.0.1:${dhtPort}`];
	for (const port of ports) await bed.node(["--port", String(port), ...joining]);
	for (const port of ports) await expect.poll(() => contentsOf(folderOf(port))).toEqual({ exponents, forks: 1 });
});

async function startIn(dataDir: string, port: number) {
	const node = await bed.node(["--port", String(port), "--data-dir", dataDir, "--workers", "0"]);
	const { key, folder } = await node.logged("listening");
	const leftBehind = node.log.filter(({ msg }) => msg === "tests left behind").map((line) => line["folder"]);
	return { node, key, folder: String(folder), leftBehind };
}

async function writeSave(folder: string, name = "M756839-ll"): Promise<void> {
	const exponent = 756_839;
	const point = { iteration: 1_000, shift: 1, residue: new Uint8Array(Math.ceil(exponent / 8)).fill(7) };
	await new SaveStore(testsFolder(folder), name, expect.unreachable).write({
		iterations: exponent - 2,
		state: { kind: "LL", exponent, current: point, verified: point },
		history: { seconds: 1, errors: 0, roundOff: 0 },
	});
}

test("a new node names the saved tests of a stopped one, and its remedy keeps the key", async () => {
	const dataDir = bed.folder();
	const start = (port: number) => startIn(dataDir, port);
	const port = await freePorts(3);
	const first = await start(port);
	await writeSave(first.folder);
	expect((await start(port + 1)).leftBehind).toEqual([]);
	await first.node.end("SIGKILL");

	const moved = await start(port + 2);
	expect(moved.leftBehind).toEqual([first.folder]);
	await moved.node.end("SIGTERM");
	rmSync(moved.folder, { recursive: true });
	renameSync(first.folder, moved.folder);
	expect(await start(port + 2)).toMatchObject({ key: first.key, leftBehind: [] });
});

test("a new node does not warn of other files, or of a save that a running node has too", async () => {
	const [dataDir, port] = [bed.folder(), await freePorts(4)];
	const [stopped, running] = [await startIn(dataDir, port), await startIn(dataDir, port + 1)];
	await stopped.node.end("SIGTERM");
	await writeSave(stopped.folder, `${VERIFICATION_PREFIX}M756839`);
	writeFileSync(join(testsFolder(stopped.folder), ".DS_Store"), "");
	expect.soft((await startIn(dataDir, port + 2)).leftBehind).toEqual([]);

	for (const { folder } of [stopped, running]) await writeSave(folder);
	expect((await startIn(dataDir, port + 3)).leftBehind).toEqual([]);
});
