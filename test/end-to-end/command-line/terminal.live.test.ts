// The output on a real terminal, which the program script of util-linux provides, and that the
// terminal is restored afterwards.
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import type { ClusterState } from "../../../src/http/contract.ts";
import { QUICK, type DaemonProcess, CLI, idleClusterArgs } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { freePorts } from "../../helpers/ports.ts";
import { until } from "../../helpers/until.ts";
import { skipIf } from "../../helpers/skip.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const hasScript = /util-linux/.test(spawnSync("script", ["--version"], { encoding: "utf8" }).stdout ?? "");

const ENTER_ALTERNATE_SCREEN = "\u001B[?1049h";
const LEAVE_ALTERNATE_SCREEN = "\u001B[?1049l";
const SHOW_CURSOR = "\u001B[?25h";
const CTRL_C = "\u0003";

/**
 * Runs a command on a terminal with 100 columns and 30 rows, and prints the terminal's settings at
 * the end.
 */
function onTerminal(args: readonly string[], env: Readonly<Record<string, string>> = {}): DaemonProcess {
	const command = [process.execPath, CLI, ...args].map((arg) => `'${arg}'`).join(" ");
	// The shell must not end on Ctrl-C.
	const line = `trap : INT; stty cols 100 rows 30; ${command}; echo "ended with $?"; stty -a`;
	return bed.run(["-qefc", line, "/dev/null"], {
		program: ["script"],
		tied: false,
		hasStdin: true,
		env: { TERM: "xterm-256color", SHELL: "/bin/sh", NO_COLOR: "", ...env },
	});
}

async function cluster(
	env: Readonly<Record<string, string>> = {},
): Promise<{ started: DaemonProcess; port: number; folder: string }> {
	const [port, folder] = [await freePorts(2), bed.folder()];
	const args = [...idleClusterArgs(port, folder), ...QUICK];
	return { started: onTerminal(args, env), port, folder };
}

const untilShown = (started: DaemonProcess, what: RegExp): Promise<unknown> =>
	until(`it shows ${what}`, () => {
		if (what.test(started.stdout)) return true;
		throw new Error(`not in ${JSON.stringify(started.stdout)}`);
	});

test("a cluster shows the live view, and restores the terminal", async ({ skip }) => {
	skip(!hasScript, "needs `script` from util-linux");
	const { started, port, folder } = await cluster();
	await untilShown(started, /\d+ \w+ and \d+ \w+\S* \S*connected/);
	await untilShown(started, /2 nodes, all active/);
	expect(started.stdout).toContain(ENTER_ALTERNATE_SCREEN);
	expect(started.stdout).toMatch(/http:\/\/localhost:\d+.*Ctrl-C to stop/);
	expect(started.stdout).not.toContain('"level"');

	started.child.stdin!.write(CTRL_C);
	await started.ended;

	const after = started.stdout.split(LEAVE_ALTERNATE_SCREEN)[1];
	expect(after).toMatch(/^no primes in \d+ s; logs in .*node-\*\.log\r\nended with 0\r\n/);
	expect(after).toMatch(/isig icanon .* echo /);
	expect(started.stdout).toContain(SHOW_CURSOR + LEAVE_ALTERNATE_SCREEN);

	const lines = readFileSync(join(folder, `node-${port}.log`), "utf8")
		.trimEnd()
		.split("\n");
	expect(lines.map((line): { msg: string } => JSON.parse(line)).at(-1)?.msg).toBe("node stopped");
});

test("the live view counts down to the eviction of a silent node", async ({ skip }) => {
	skip(!hasScript, "needs `script` from util-linux");
	const { started } = await cluster();
	await untilShown(started, /\d+ \w+ and \d+ \w+\S* \S*connected/);

	const dashboardPort = /http:\/\/localhost:(\d+)/.exec(started.stdout)![1];
	const { nodes } = (await (await fetch(`http://127.0.0.1:${dashboardPort}/cluster`)).json()) as ClusterState;
	const pid = nodes[0]!.pid!;
	process.kill(pid, "SIGSTOP");

	try {
		await untilShown(started, /silent for \d+ s, will be evicted in \d s/);
	} finally {
		process.kill(pid, "SIGCONT");
	}

	started.child.stdin!.write(CTRL_C);
	await started.ended;
});

test("a cluster writes plain lines on a dumb terminal", async ({ skip }) => {
	skip(!hasScript, "needs `script` from util-linux");
	const { started } = await cluster({ TERM: "dumb" });
	await untilShown(started, new RegExp(`\\d\\d:\\d\\d:\\d\\d \\d+ \\w+ met \\d+( \\w+)?\r\n`));
	started.child.stdin!.write(CTRL_C);
	await started.ended;
	expect(started.stdout).not.toContain("\u001B");
	expect(started.stdout).toContain("ended with 0");
});

test("a cluster that cannot start prints the reason below the earlier output", async ({ skip }) => {
	skip(!hasScript, "needs `script` from util-linux");
	const busy = createServer().listen(0, "127.0.0.1");
	await once(busy, "listening");

	const port = String((busy.address() as AddressInfo).port);
	const started = onTerminal([
		"cluster",
		"--nodes",
		"1",
		"--base-port",
		port,
		"--http",
		"0",
		"--data-dir",
		bed.folder(),
	]);
	await started.ended;
	busy.close();
	expect(started.stdout.split(LEAVE_ALTERNATE_SCREEN)[1]).toMatch(
		/^gimps-node: node \d+ did not start: port \d+ is in use: .*\r\nended with 1/,
	);
});

test("a node writes coloured lines, or JSON with --log-format json", async ({ skip }) => {
	skip(!hasScript, "needs `script` from util-linux");
	const args = ["--workers", "0", "--data-dir", bed.folder(), "--port"];
	const pretty = onTerminal([...args, String(await freePorts())]);
	const json = onTerminal([...args, String(await freePorts()), "--log-format", "json"]);
	await untilShown(
		pretty,
		// oxlint-disable-next-line no-control-regex -- the pattern matches colour codes
		/\d\d:\d\d:\d\d \[\d+\]\u001B\[22m \u001B\[32m(\w+ )?is listening on port \d+/,
	);
	await untilShown(json, /^\{"level":"info","time":"[^"]+","node":\d+,"host":/m);
	for (const started of [pretty, json]) started.child.stdin!.write(CTRL_C);

	for (const started of [pretty, json]) {
		await started.ended;
		expect(started.stdout).toContain("ended with 0");
	}
});

test.for([
	[[], "stopped: range finished"],
	[["--log-format", "pretty"], " ended: range finished\r"],
	[["--log-level", "debug"], " ended: range finished\r"],
] as const)("with the options %j, a node's log ends with %j", async ([options, ending], { skip }) => {
	skip(!hasScript, "needs `script` from util-linux");
	const search = ["--from=5003", "--to=5003", "--nice=0", "--exit-when-done", "--data-dir", bed.folder()];
	const node = onTerminal([...search, `--port=${await freePorts()}`, ...options], { NO_COLOR: "1" });
	await node.ended;
	expect(node.stdout).toContain(ending);
});

test("status --watch runs until Ctrl-C, also if no node answers yet", async ({ skip }) => {
	skip(!hasScript, "needs `script` from util-linux");
	const watched = onTerminal(["status", "--watch", "--http", String(await freePorts())]);
	await untilShown(watched, /no response/);
	watched.child.stdin!.write(CTRL_C);
	await watched.ended;
	expect(watched.stdout.split(LEAVE_ALTERNATE_SCREEN)[1]).toMatch(/^ended with 0/);
});

test("--log-format pretty writes sentences to a pipe", async () => {
	const node = bed.run([
		"--port",
		String(await freePorts()),
		"--workers",
		"0",
		"--data-dir",
		bed.folder(),
		"--log-format",
		"pretty",
	]);
	await untilShown(node, /^\d\d:\d\d:\d\d \d+ \w+ is listening on port \d+, with its data in .*\n.* started$/m);
	expect(await node.end("SIGTERM")).toEqual({ code: 0, signal: null });
});

test("the stack trace of an error is printed after the terminal was restored", async ({ skip }) => {
	skip(!hasScript, "needs `script` from util-linux");
	const file = join(bed.folder(), "bug.ts");
	const screen = new URL("../../../src/cli/terminal/screen.ts", import.meta.url).href;
	writeFileSync(
		file,
		`import { openScreen } from "${screen}";
const screen = openScreen({ onRedraw: () => {}, onQuit: () => {} });
screen.draw(["a picture"]);
throw new Error("a bug");\n`,
	);

	const started = bed.run(["-qefc", `'${process.execPath}' '${file}'; stty -a`, "/dev/null"], {
		program: ["script"],
		tied: false,
		hasStdin: true,
		env: { TERM: "xterm-256color", SHELL: "/bin/sh" },
	});
	await started.ended;

	const [picture, after] = started.stdout.split(LEAVE_ALTERNATE_SCREEN);
	expect(picture).toContain("a picture");
	expect(after).toMatch(/Error: a bug[^]*isig icanon .* echo /);
});

test.for([
	["foreground", "", "true"],
	["background", "& wait", "false"],
] as const)(
	"without /proc, a job knows that it is in the %s",
	skipIf(!hasScript, "needs `script` from util-linux"),
	async ([, ending, expected]) => {
		const style = new URL("../../../src/cli/terminal/style.ts", import.meta.url);
		const program = join(bed.folder(), "job.cjs");
		writeFileSync(
			program,
			`const fs = require("node:fs"), read = fs.readFileSync;
		fs.readFileSync = (path, ...rest) => read(String(path).startsWith("/proc/") ? "/absent" : path, ...rest);
		require("node:module").syncBuiltinESMExports();
		import("${style.href}").then((style) => console.log("full screen: " + style.canUseFullScreen()));`,
		);

		const line = `set -m; '${process.execPath}' '${program}' ${ending}`;
		const env = { TERM: "xterm", SHELL: "/bin/sh" };
		const shell = bed.run(["-qefc", line, "/dev/null"], { program: ["script"], tied: false, hasStdin: true, env });
		await shell.ended;
		expect(shell.stdout).toContain(`full screen: ${expected}`);
	},
);
