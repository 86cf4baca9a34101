// The command gimps-node on an old Node: it runs the program with the Node that set-up has fetched,
// and ends together with it.
import { afterEach, expect, test } from "vitest";
import { fetchedNode } from "../../../bin/runtime.js";
import { HAS_OLD_NODE, OLD_NODE } from "../../helpers/old-node.ts";
import { type DaemonProcess, ROOT } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { freePorts } from "../../helpers/ports.ts";
import { descendants, HAS_PROC, isAlive } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";
import { skipIf } from "../../helpers/skip.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const skipReason = !(HAS_OLD_NODE && fetchedNode()) && "needs a Node below 24 and a fetched Node";

const program = [OLD_NODE, `${ROOT}bin/gimps-node.js`] as const;

async function launch(): Promise<{ launcher: DaemonProcess; pids: number[] }> {
	const port = String(await freePorts());
	// Smaller exponents need no compute process.
	const args = ["--port", port, "--data-dir", bed.folder(), "--from", "2200", "--nice", "0"];
	const launcher = bed.run(args, { program, tied: false });
	await launcher.logged("prime found");
	return { launcher, pids: HAS_PROC ? descendants(launcher.pid) : [] };
}

test("an old Node runs the program with the fetched one, and passes on arguments, output and exit code", async ({
	skip,
}) => {
	skip(skipReason !== false, String(skipReason));
	const [help, misuse] = [
		bed.run(["--help"], { program, tied: false }),
		bed.run(["--prot", "1"], { program, tied: false }),
	];
	expect((await help.ended).code).toBe(0);
	expect(help.stdout).toContain("gimps-node --port 5001");
	expect((await misuse.ended).code).toBe(2);
	expect(misuse.stderr).toMatch(/^gimps-node: .*prot.*\n$/);
});

test.for(["SIGTERM", "SIGINT"] as const)(
	"%s passes through to the node, which shuts down cleanly",
	skipIf(skipReason !== false, String(skipReason)),
	async (signal) => {
		const { launcher, pids } = await launch();
		expect(await launcher.end(signal)).toEqual({ code: 0, signal: null });
		expect(launcher.log.at(-1)?.msg).toBe("node stopped");
		await until("no process is left", () => !pids.some(isAlive));
	},
);

test("a node ends if its launcher is killed", async ({ skip }) => {
	skip(skipReason !== false || !HAS_PROC, skipReason || "needs /proc");
	const { launcher, pids } = await launch();
	expect(pids.length).toBeGreaterThanOrEqual(2);
	await launcher.end("SIGKILL");
	await until("no process is left", () => !pids.some(isAlive));
});

test("the launcher ends with its child, also if a supervisor's code runs in it", async ({ skip }) => {
	skip(skipReason !== false, String(skipReason));
	const agent = 'data:text/javascript,process.on("message", () => {})';
	const launcher = bed.run(["--prot", "1"], { program: [OLD_NODE, "--import", agent, program[1]] });
	expect((await launcher.ended).code).toBe(2);
});

test("a node stops cleanly when its supervisor closes the launcher's channel", async ({ skip }) => {
	skip(skipReason !== false, String(skipReason));
	const launcher = await bed.node([], { program });
	launcher.child.disconnect();
	expect(await launcher.ended).toEqual({ code: 0, signal: null });
	expect(launcher.log.at(-1)?.msg).toBe("node stopped");
});
