// The command gimps-node on an old Node: it runs the program with the Node that set-up has fetched,
// and ends together with it.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { afterEach, expect, test } from "vitest";
import { type DaemonProcess, ROOT } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { freePorts } from "../../helpers/ports.ts";
import { descendants, HAS_PROC, isAlive } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

/**
 * The Node of this machine's login shell, not that of the test, and the Node that the launcher
 * would use there.
 */
const shell = spawnSync(
	"bash",
	[
		"-lc",
		`node -e 'import("${ROOT}bin/runtime.js").then((r) => console.log(JSON.stringify([process.execPath, r.findNode()])))'`,
	],
	{
		encoding: "utf8",
		env: { HOME: process.env["HOME"] ?? "/", PATH: "/usr/local/bin:/usr/bin:/bin" },
	},
);
const [oldNode, chosenNode]: [string?, (string | null)?] = JSON.parse(shell.stdout || "[]");

function findSkipReason(): string | false {
	if (oldNode === undefined) return "a login shell finds no Node here";
	if (chosenNode === oldNode) return "the Node of a login shell is new enough here";
	if (chosenNode === null) return "set-up has fetched no Node here";
	return !existsSync(`${ROOT}dist/cli/main.js`) && "the command line is not built";
}

const skipReason = findSkipReason();
if (skipReason !== false) process.stderr.write(`skipped: the launcher on an old Node, because ${skipReason}\n`);

const program = [oldNode ?? "", `${ROOT}bin/gimps-node.js`] as const;

async function launch(): Promise<{ launcher: DaemonProcess; pids: number[] }> {
	const port = String(await freePorts());
	const args = ["--port", port, "--data-dir", bed.folder(), "--generate-every", "0.3", "--nice", "0"];
	const launcher = bed.run(args, { program, tied: false });
	await launcher.logged("prime found");
	return { launcher, pids: HAS_PROC ? descendants(launcher.pid) : [] };
}

test.skipIf(skipReason !== false)(
	"an old Node runs the program with the fetched one, and passes on arguments, output and exit code",
	async () => {
		const [help, misuse] = [
			bed.run(["--help"], { program, tied: false }),
			bed.run(["--prot", "1"], { program, tied: false }),
		];
		expect((await help.ended).code).toBe(0);
		expect(help.stdout).toContain("gimps-node --port 5001");
		expect((await misuse.ended).code).toBe(2);
		expect(misuse.stderr).toMatch(/^gimps-node: .*prot.*\n$/);
	},
);

test.skipIf(skipReason !== false).for(["SIGTERM", "SIGINT"] as const)(
	"%s passes through to the node, which shuts down cleanly",
	async (signal) => {
		const { launcher, pids } = await launch();
		expect(await launcher.end(signal)).toEqual({ code: 0, signal: null });
		expect(launcher.log.at(-1)?.msg).toBe("node stopped");
		await until("no process is left", () => !pids.some(isAlive));
	},
);

test.skipIf(skipReason !== false || !HAS_PROC)("a node ends if its launcher is killed", async () => {
	const { launcher, pids } = await launch();
	expect(pids.length).toBeGreaterThanOrEqual(2);
	await launcher.end("SIGKILL");
	await until("no process is left", () => !pids.some(isAlive));
});
