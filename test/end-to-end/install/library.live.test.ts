// Programs that start a node through the library in less usual ways.
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { afterEach, expect, it } from "vitest";
import { ROOT } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

it("a throttled node of the library starts in a worker thread", async () => {
	const [port, dataDir] = [await freePorts(), bed.folder()];
	const code = `import("${ROOT}dist/library/node.js")
		.then(({ startNode }) => startNode(${JSON.stringify({ port, dataDir, workers: 0, throttle: 50 })}))
		.then((node) => node.stop())`;
	expect(await once(new Worker(code, { eval: true, execArgv: [] }), "exit")).toEqual([0]);
});

it("a node of the library starts in a program that is given with --input-type", async () => {
	const [port, dataDir] = [await freePorts(), bed.folder()];
	const code = `import { startNode } from "${ROOT}dist/library/node.js";
		await (await startNode(${JSON.stringify({ port, dataDir, workers: 0 })})).stop()`;
	const program = bed.run([], { program: [process.execPath, "--input-type=module", "-e", code] });
	await program.ended;
	expect(program.stderr).toBe("");
});
