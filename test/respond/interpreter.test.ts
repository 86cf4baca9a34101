/** @module-tag long */
// Interpreters that start from the same snapshot.
import { expect, it, onTestFinished, vi } from "vitest";
import { readPython, startInterpreter } from "../../src/respond/interpreter.ts";
import { Python } from "../../src/respond/python/python-respond.ts";
import { ModelNode } from "../../src/teaching/exercise/model-node.ts";

const DRAWS = `import os, random, uuid
AT_IMPORT = random.random()
def respond(*args):
    print(AT_IMPORT, random.random(), random.getrandbits(64), random.Random().random(), uuid.uuid4(), os.urandom(8).hex(), sep="\\n")`;

it("each node draws its own random numbers", async () => {
	const printed = new Set<string>();
	for (const id of [5_001, 5_002]) {
		const python = new Python(await startInterpreter(() => {}), { now: Date.now, print: (line) => printed.add(line) });
		python.timeoutMs = Infinity;
		const ping = { msg_type: "PING", msg_id: 1, msg_forwarder: 7, msg_originator: 7, ttl: 0, data: null } as const;
		python.load(DRAWS, "respond.py", undefined, Infinity)(new ModelNode(id, [], 0, Math.random).state(0), ping);
	}
	expect(printed.size).toBe(12);
});

it("Python has the machine's time zone, not the snapshot's", async () => {
	vi.stubEnv("TZ", "Europe/Berlin");
	onTestFinished(() => {
		vi.unstubAllEnvs();
	});
	const zone = (await startInterpreter(() => {})).runPython(`import time
str([time.timezone, time.altzone, time.daylight, time.tzname, time.strftime("%H %Z", time.localtime(0))])`);
	expect(zone).toBe("[-3600, -7200, 1, ('UTC+0100', 'UTC+0200'), '01 UTC+0100']");
});

it("the snapshot, which is published, does not name the script that built it", async () => {
	expect(Buffer.from((await readPython()).memory).includes("pack-python.js")).toBe(false);
});
