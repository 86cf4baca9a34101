// Files that were damaged while a node was stopped. The node starts without help, logs what has
// happened, and gets its published results back from its peers. If its key is damaged, it does not
// start, and does not change the file.
import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import type { DaemonProcess } from "../../helpers/daemon-process.ts";
import { FAST_TIMERS } from "../../helpers/fast-timers.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { freePorts } from "../../helpers/ports.ts";
import { storedBatches } from "../../helpers/stored-batches.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterAll(() => bed.close());

/** All files in the folder and its subfolders. */
function files(folder: string): string[] {
	const all = readdirSync(folder, { recursive: true, withFileTypes: true });
	return all.filter((file) => file.isFile()).map(({ parentPath, name }) => join(parentPath, name));
}

test.concurrent(
	"a node with a truncated database and damaged saves keeps its identity and its published results; without its key it does not start",
	{ tags: "long" },
	async () => {
		const port = await freePorts(2);
		const folder = bed.folder();
		// All waits are for signed batches, which are written at fixed times, however many tests run.
		const common = ["--data-dir", folder, "--from", "8192", "--generate-every", "0", "--throttle", "5", "--nice", "0"];
		await bed.run(["--port", String(port), ...common, "--workers", "0"]).listening();
		const [witnessFolder, victimFolder] = [join(folder, `node-${port}`), join(folder, `node-${port + 1}`)];
		const start = (): DaemonProcess =>
			bed.run(["--port", String(port + 1), "--peers", String(port), ...common, "--workers", "1"]);
		const victim = await start().listening();
		const key = String((await victim.logged("listening"))["key"]);
		await until("the witness has one of its batches", () => storedBatches(witnessFolder, key).length > 0);
		await victim.end("SIGKILL");
		const published = storedBatches(witnessFolder, key);

		for (const file of files(victimFolder).filter((name) => name.includes("/tests/"))) writeFileSync(file, "garbage");
		const database = join(victimFolder, "ledger.sqlite");
		// The latest data is in the write-ahead log. Without that and the header the database cannot be
		// read.
		writeFileSync(`${database}-wal`, "");
		truncateSync(database, 100);
		const again = start();
		expect(await again.logged("listening")).toMatchObject({ key });
		expect(String((await again.logged("storage problem"))["ledger"])).toContain("damaged");
		await until(
			"it has its own journal back, and signs more batches",
			() => storedBatches(victimFolder, key).length > published.length,
		);
		expect(storedBatches(victimFolder, key).slice(0, published.length)).toEqual(published);
		expect(again.log.filter(({ level, msg }) => level === "error" || msg === "key forked")).toEqual([]);
		await again.end("SIGTERM");

		const identity = join(victimFolder, "identity.pem");
		const truncated = readFileSync(identity, "utf8").slice(0, 60);
		writeFileSync(identity, truncated);
		const keyless = start();
		expect(await keyless.ended).toMatchObject({ code: 1 });
		const remedy = "restore it from a backup, or move it elsewhere to continue with a new key";
		expect(keyless.stderr).toBe(`gimps-node: cannot use the key ${identity}: it is damaged; ${remedy}\n`);
		expect(readFileSync(identity, "utf8")).toBe(truncated);
	},
);

test.concurrent(
	"a node without peers that lost its database continues with a new key, and completes its range",
	{ tags: ["long"] },
	async () => {
		const port = await freePorts();
		const folder = bed.folder();
		const own = join(folder, `node-${port}`);
		const search = ["--workers", "1", "--nice", "0", "--from", "20000", "--to", "20100", "--exit-when-done"];
		const options = ["--port", String(port), "--data-dir", folder, ...search];
		expect(await bed.run(options, { env: FAST_TIMERS }).ended).toMatchObject({ code: 0 });

		const [first] = readdirSync(own).filter((name) => name.startsWith("identity.pem"));
		const keyFile = readFileSync(join(own, first!), "utf8");
		for (const name of readdirSync(own).filter((each) => each.startsWith("ledger.sqlite"))) rmSync(join(own, name));

		const again = bed.run(options, { env: FAST_TIMERS });
		expect(await again.ended).toMatchObject({ code: 0 });

		const [before, after] = again.log.filter(({ msg }) => msg === "listening").map(({ key }) => String(key));
		expect(after).not.toBe(before);
		expect(storedBatches(own, after!)).not.toEqual([]);

		const oldKeyFile = readdirSync(own).find((name) => name.startsWith("identity.pem.given-up-"));
		expect(readFileSync(join(own, oldKeyFile!), "utf8")).toBe(keyFile);
	},
);
