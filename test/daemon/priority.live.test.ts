// Which of a node's computations give way to other programs. The tests read the priorities of real processes.
import { readFileSync } from "node:fs";
import { getPriority } from "node:os";
import { afterEach, beforeEach, expect, it } from "vitest";
import { attempt } from "../../src/common/attempt.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());
beforeEach(({ skip }) => {
	skip(process.platform !== "linux", "only Linux lists the children of a process in /proc");
	skip(getPriority() !== 0, "the tests do not run at normal priority");
});

/** Empty if the process has just ended. */
const priorityOf = (pid: string): number[] => attempt(() => [getPriority(Number(pid))], []);

/** Starts a node without the --nice that the test bed would add. */
async function start(options: string) {
	const port = await freePorts();
	const args = ["--port", String(port), "--data-dir", bed.folder(), "--generate-every", "0", ...options.split(" ")];
	const node = await bed.run(args, { env: { GIMPS_NODE_NICE: undefined } }).listening();
	const children = () => readFileSync(`/proc/${node.pid}/task/${node.pid}/children`, "utf8").match(/\d+/g) ?? [];
	return Object.assign(node, { port, priorities: () => children().flatMap(priorityOf) });
}

it("searches the exercise's range at normal priority, and goes on at the lowest", async () => {
	const node = await start("--from 3100 --to 4400");
	await node.logged("prime found", { exponent: 3_217 });
	expect(node.priorities()[0]).toBe(0);
	await expect.poll(node.priorities).toContain(19);
});

it("checks a small claim without a process, and a larger one at normal priority", async () => {
	const node = await start("--workers 0");
	const peer = await bed.peer(node, 9);
	peer.send("PRIME", { data: 4_423 });
	await node.logged("prime confirmed", { exponent: 4_423 });
	expect(node.priorities()).toEqual([]);

	// The process lowers its priority before it reports anything, and outlives its test by two seconds.
	const seen = new Set<number>();
	peer.send("PRIME", { data: 44_497 });
	await expect
		.poll(() => {
			for (const priority of node.priorities()) seen.add(priority);
			return node.log.some(({ msg, exponent }) => msg === "prime confirmed" && exponent === 44_497);
		})
		.toBe(true);
	expect([...seen]).toEqual([0]);
});

it.each(["--workers 0", "--from 2000 --to 4000"])("applies --nice to everything, with %s", async (options) => {
	const node = await start(`${options} --nice 1`);
	if (options === "--workers 0") (await bed.peer(node, 9)).send("PRIME", { data: 2_203 });
	await expect.poll(node.priorities).toEqual([1]);
});
