// The system clock is set forward and back while a node runs and while it is stopped. No peers are
// evicted, the node continues to publish its results, and it keeps its identity.
import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { type DaemonProcess, STEADY_SEARCH } from "./daemon-process.ts";
import { TestBed } from "./test-bed.ts";
import { storedBatches } from "./stored-batches.ts";
import { freePorts } from "./ports.ts";
import { until } from "./until.ts";

/** Debian installs the library in /usr/lib/MACHINE/faketime. */
const library = (existsSync("/usr/lib") ? readdirSync("/usr/lib") : [])
	.map((name) => `/usr/lib/${name}/faketime/libfaketime.so.1`)
	.find((path) => existsSync(path));
if (library === undefined) {
	process.stderr.write(
		"skipped: a clock that is set back and forth, because there is no libfaketime here (faketime)\n",
	);
}

const bed = new TestBed();
afterEach(() => bed.close());

describe.skipIf(library === undefined)("a node", () => {
	test("stays connected and trusted when its clock is set forward and back", async () => {
		const [port, folder] = [await freePorts(2), bed.folder()];
		const clock = join(folder, "clock");
		const set = (offset: string): void => writeFileSync(clock, `${offset}\n`);
		// A restart can take long on a busy machine. By the node's clock, its peer was silent for a
		// year.
		const common = ["--data-dir", folder, "--from", "8192", "--generate-every", "0", "--stale-after", "120"];
		const witness = await bed.run(["--port", `${port}`, ...common, "--workers", "0", "--http", "0"]).listening();
		const env = {
			LD_PRELOAD: library!,
			FAKETIME_TIMESTAMP_FILE: clock,
			FAKETIME_NO_CACHE: "1",
			FAKETIME_DONT_FAKE_MONOTONIC: "1",
		};
		const start = (): Promise<DaemonProcess> =>
			bed
				.run(["--port", `${port + 1}`, "--peers", `${port}`, ...common, "--workers", "1", ...STEADY_SEARCH], { env })
				.listening();
		set("+0");
		let node = await start();
		const key = String((await node.logged("listening"))["key"]);
		const published = (): number => storedBatches(join(folder, `node-${port}`), key).length;
		const untilNextBatch = (offset: string): Promise<true> => {
			const before = published();
			return until(`it publishes another batch at ${offset}`, () => published() > before, 60_000);
		};
		set("+400d");
		await untilNextBatch("+400d");
		await node.end("SIGKILL");
		set("-9000d");
		node = await start();
		await untilNextBatch("-9000d");
		expect((await node.logged("listening"))["key"]).toBe(key);
		const bad = ["peer evicted", "key forked", "page refused", "banned", "fault"];
		for (const { log } of [witness, node]) {
			expect(log.filter(({ level, msg }) => level === "error" || bad.includes(msg))).toEqual([]);
		}
	});
});
