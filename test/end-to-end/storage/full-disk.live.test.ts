// The disk is full or read-only while a node runs. The node logs one clear line, continues its
// search, and publishes only results that are stored. When there is space again, it stores the
// others. A node whose database is deleted ends.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { DatabaseReader } from "../../../src/storage/reader.ts";
import { CLI, type DaemonProcess } from "../../helpers/daemon-process.ts";
import { FAST_TIMERS } from "../../helpers/fast-timers.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { freePorts } from "../../helpers/ports.ts";
import { suspend } from "../../helpers/process-tree.ts";
import { SmallDisk, diskSkipReason } from "../../helpers/small-disk.ts";
import { until } from "../../helpers/until.ts";
import { skipFor } from "../../helpers/skip.ts";

const skipReason = diskSkipReason();

const TIMEOUT_MS = 100_000;
vi.setConfig({ testTimeout: 2 * TIMEOUT_MS });

describe("a disk", skipFor(skipReason), () => {
	const bed = new TestBed();
	let disk: SmallDisk;
	let port = 0;
	let witness: DaemonProcess;
	let folder = "";

	beforeEach(async () => {
		folder = bed.folder();
		mkdirSync(join(folder, "disk"));
		disk = await SmallDisk.open(join(folder, "disk"), 4_096);
		port = await freePorts(2);
		witness = await bed.run(["--port", String(port), "--data-dir", folder, ...COMMON, "--workers", "0"]).listening();
	});
	afterEach(async () => {
		await bed.close();
		await disk.close();
	});

	const start = (): Promise<DaemonProcess> =>
		bed
			.run(
				["--port", String(port + 1), "--peers", String(port), "--data-dir", disk.folder, ...COMMON, "--workers", "1"],
				{
					program: [...disk.program, process.execPath, CLI],
					env: FAST_TIMERS,
				},
			)
			.listening();
	const published = async (): Promise<number> => batchesIn(join(folder, `node-${port}`)).length;
	const tests = async (node: DaemonProcess): Promise<number> => (await node.state()).search.tests_done;
	let copies = 0;
	/**
	 * Checks that everything the other node has received is on the disk. The node is suspended while
	 * its database is copied, so that the copy is consistent.
	 */
	const expectStored = async (node: DaemonProcess): Promise<void> => {
		const copy = join(folder, `copy-${copies++}`);
		const received = batchesIn(join(folder, `node-${port}`));
		const wake = await suspend(node.pid);
		disk.copyTo(copy);
		wake();
		expect(batchesIn(join(copy, `node-${port + 1}`))).toEqual(expect.arrayContaining(received));
	};

	test("that is full: the search continues, only stored results are published, and the others follow when there is space", async () => {
		const node = await start();
		await until("a batch is published", async () => (await published()) > 0, TIMEOUT_MS);
		disk.fill();
		await until(
			"it reports that it cannot store results",
			() => node.log.some(({ msg }) => msg === "database write failed"),
			TIMEOUT_MS,
		);

		const before = await tests(node);
		await until("the search continues", async () => (await tests(node)) > before + 20, TIMEOUT_MS);
		await expectStored(node);

		const received = await published();
		const warnings = async (): Promise<string> => (await node.state()).hunt!.warnings.join("\n");
		expect(await warnings()).toMatch(/Results cannot be stored.*full/);

		disk.empty();
		await node.logged("keeping again", { lost: 0 });
		expect(await warnings()).not.toContain("Results cannot be stored");

		await until("the withheld results are published", async () => (await published()) > received, TIMEOUT_MS);
		await expectStored(node);

		const lines = node.log.filter(({ level, msg }) => level === "error" || msg === "storage problem");
		expect(lines).toEqual([
			expect.objectContaining({ msg: "database write failed", reason: expect.stringContaining("full") }),
		]);
	});

	test("that is full: a node does not exit at the end of its range until it has stored the results", async () => {
		const line = `--port ${port + 1} --from 9000 --to 9400 --nice 0 --throttle 50 --exit-when-done`;
		const node = bed.run([...line.split(" "), "--data-dir", disk.folder], {
			program: [...disk.program, process.execPath, CLI],
		});
		await node.listening();
		disk.fill();
		await node.logged("range settled");
		await sleep(3_000);
		disk.empty();
		expect(await node.ended).toEqual({ code: 0, signal: null });

		await node.logged("keeping again");
		disk.copyTo(join(folder, "copy"));
		expect(batchesIn(join(folder, "copy", `node-${port + 1}`))).not.toHaveLength(0);
	});

	test("that is read-only: the node continues with its open files", async () => {
		const node = await start();
		await until("a batch is published", async () => (await published()) > 0, TIMEOUT_MS);
		disk.setReadOnly();

		const received = await published();
		await until("another batch is published", async () => (await published()) > received, TIMEOUT_MS);
		disk.setWritable();
		await expectStored(node);
		expect(node.log.filter(({ level }) => level === "error")).toEqual([]);
	});

	test("whose database is deleted: the node ends with 1, one line says what to do, and no batch number is used twice", async () => {
		const node = await start();
		await until("a batch is published", async () => (await published()) > 0, TIMEOUT_MS);
		disk.remove(join(`node-${port + 1}`, "ledger.sqlite"));

		const line = await until(
			"it reports that it cannot store results",
			() => node.log.find(({ msg }) => msg === "database write failed"),
			TIMEOUT_MS,
		);
		expect(line["reason"]).toContain("start it again");
		expect(await node.ended).toMatchObject({ code: 1 });
		expect(node.stderr).toMatch(/^gimps-node: .*ledger.sqlite was deleted.*start it again\n$/);

		const received = await published();
		const again = await start();
		await until(
			"it has its journal again",
			() => again.log.some((each) => each.msg === "journal recovered" && Number(each["seq"]) >= received),
			TIMEOUT_MS,
		);
		await until("it publishes another batch", async () => (await published()) > received, TIMEOUT_MS);

		for (const each of [witness, again]) {
			expect(each.log.filter(({ msg }) => msg === "key forked" || msg === "batch refused")).toEqual([]);
		}
	});
});

const COMMON = ["--generate-every", "0", "--http", "0", "--from", "12000", "--throttle", "10"];

function batchesIn(folder: string): string[] {
	const reader = new DatabaseReader(folder);
	try {
		return [...reader.batches()].map(({ key, seq, sig }) => `${key} ${seq} ${sig}`);
	} finally {
		reader.close();
	}
}
