// A node is killed at random moments. After each restart it has everything that it published, and
// no batch number is used twice. With GIMPS_KILLS=100 it is killed more often.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, expect, test, vi } from "vitest";
import { STEADY_SEARCH } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { freePorts } from "../../helpers/ports.ts";
import { storedBatches } from "../../helpers/stored-batches.ts";
import { until } from "../../helpers/until.ts";

const KILLS = Number(process.env["GIMPS_KILLS"] ?? 3);
/**
 * The longest time from its start until it is killed. A batch is signed every 5 s, and many tests
 * end every second.
 */
const MAX_LIFETIME_MS = 6_000;
/** The time in which a batch is announced, requested and sent. */
const AFTER_BATCH_MS = 400;

const bed = new TestBed();
afterEach(() => bed.close());
vi.setConfig({ testTimeout: 240_000 + KILLS * 30_000 });

test("a node that is killed again and again keeps its identity and everything that it published", async () => {
	const port = await freePorts(2);
	const folder = bed.folder();
	const common = ["--data-dir", folder, "--from", "8192", "--generate-every", "0"];
	const witness = await bed.run(["--port", String(port), ...common, "--workers", "0", "--http", "0"]).listening();
	const [witnessFolder, victimFolder] = [join(folder, `node-${port}`), join(folder, `node-${port + 1}`)];

	const start = async (): Promise<ReturnType<TestBed["run"]>> =>
		bed
			.run(["--port", String(port + 1), "--peers", String(port), ...common, "--workers", "1", ...STEADY_SEARCH])
			.listening();

	let victim = await start();
	const key = String((await victim.logged("listening"))["key"]);
	for (let kill = 0; kill < KILLS; kill++) {
		// It is killed alternately at any time, and about when a batch is signed.
		if (kill % 2 === 1) {
			await sleep(Math.random() * MAX_LIFETIME_MS);
		} else {
			const written = storedBatches(victimFolder, key).length;
			await until("a batch is written", () => storedBatches(victimFolder, key).length > written);
			await sleep(Math.random() * AFTER_BATCH_MS);
		}

		await victim.end("SIGKILL");
		const announced = storedBatches(witnessFolder, key);
		expect(storedBatches(victimFolder, key)).toEqual(expect.arrayContaining(announced));

		victim = await start();
		expect((await victim.logged("listening"))["key"]).toBe(key);
	}

	const before = storedBatches(victimFolder, key).length;
	const own = await until("it signs another batch", () => {
		const batches = storedBatches(victimFolder, key);
		return batches.length > before && batches;
	});
	await until("the witness has all its batches", () => storedBatches(witnessFolder, key).length >= own.length);
	expect(storedBatches(witnessFolder, key).slice(0, own.length)).toEqual(own);

	for (const node of [witness, victim]) {
		expect(node.log.filter(({ level, msg }) => level === "error" || msg === "key forked")).toEqual([]);
	}
});
