// What the owner of a node that runs for months relies on: alerts, a log that is all JSON, and commands typed by habit.
import { exec } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect } from "vitest";
import { PORT_OFFSET } from "../../../src/teaching/classroom/programs.ts";
import { CLI, type DaemonProcess, ROOT } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import type { TestBed } from "../../helpers/test-bed.ts";
import { test } from "../../helpers/test-with-bed.ts";

const WITH_STDERR = { program: ["sh", "-c", 'exec "$@" >> all.log 2>&1', "sh", process.execPath, CLI] } as const;
const textOf = (file: string): string => (existsSync(file) ? readFileSync(file, "utf8") : "");
/** Throws if a complete line is not JSON. */
const recordsIn = (cwd: string) =>
	textOf(join(cwd, "all.log"))
		.split("\n")
		.slice(0, -1)
		.map((line) => JSON.parse(line));

async function finished(bed: TestBed, cwd: string, line: string, code = 0): Promise<DaemonProcess> {
	const command = bed.run(line.split(" "), { cwd });
	expect((await command.ended).code, command.stderr).toBe(code);
	return command;
}

test.for([
	"--peer 5002",
	"--port",
	"run --workers",
	"cluster --nods 3",
	"join",
	"join missing.txt",
	"--peers 5002, 5003",
])("with 2>&1, the failure of `%s` is one fatal log line", async (line, { bed }) => {
	const cwd = bed.folder();
	expect((await bed.run(line.split(" "), { cwd, ...WITH_STDERR }).ended).code).not.toBe(0);
	expect(recordsIn(cwd)).toMatchObject([{ level: 60, msg: "cannot run" }]);
});

test.for([
	["an old Node", 'Object.defineProperty(process.versions, "node", { value: "12.22.9" })', /too old/],
	["Bun", 'process.versions.bun = "1"', /^Bun cannot/],
	["a missing build", "", /not built yet/],
] as const)("with 2>&1, the launcher logs %s as the program would", async ([, imitation, reason], { bed }) => {
	const clone = bed.folder();
	for (const name of ["bin", "package.json"]) cpSync(ROOT + name, join(clone, name), { recursive: true });
	const launcher = [`--import=data:text/javascript,${imitation}`, join(clone, "bin/gimps-node.js")];
	const fail = async (line: string): Promise<string> => {
		const cwd = bed.folder();
		const program = ["sh", ...WITH_STDERR.program.slice(1, -1), ...launcher] as const;
		expect((await bed.run(line.split(" "), { cwd, program }).ended).code).toBe(1);
		return textOf(join(cwd, "all.log"));
	};

	const record = { msg: "cannot run", reason: expect.stringMatching(reason) };
	for (const line of ["--port 5001", "join club.txt", "cluster"]) {
		expect(JSON.parse(await fail(line))).toMatchObject({ ...record, level: 60 });
	}
	expect(JSON.parse(await fail("run --log-format json"))).toMatchObject({ ...record, level: "fatal" });
	for (const line of ["status", "--help", "run --log-format=pretty", "run --log-level silent"]) {
		expect(await fail(line)).toMatch(/^gimps-node: .*\n$/);
	}
});

test("what a respond file or an --on-prime command prints is JSON too, even after the node has ended", async ({
	bed,
}) => {
	const cwd = bed.folder();
	writeFileSync(join(cwd, "respond.mjs"), 'console.log("loaded"); export function respond() { return []; }');
	const command = "until [ -e ended ]; do sleep 0.1; done; echo found $GIMPS_EXPONENT; echo late >&2";
	const range = "--from 521 --to 521 --nice 0 --exit-when-done --respond respond.mjs".split(" ");
	const node = bed.run(["--port", `${await freePorts()}`, ...range, "--on-prime", command], { cwd, ...WITH_STDERR });

	expect((await node.ended).code).toBe(0);
	writeFileSync(join(cwd, "ended"), "");
	await expect.poll(() => recordsIn(cwd).flatMap(({ text }) => text ?? [])).toEqual(["loaded", "found 521", "late"]);
});

test("a node that has lost its peers runs --on-warning, and its first summary counts none", async ({ bed }) => {
	const cwd = bed.folder();
	const command = 'echo "$GIMPS_WARNING_KIND: $GIMPS_WARNING" >> alerts';
	const node = await bed.node(["--peers", `${await freePorts()}`, "--on-warning", command], {
		cwd,
		env: { GIMPS_TEST_TIMER_SCALE: "0.005" },
	});

	await expect
		.poll(() => textOf(join(cwd, "alerts")))
		.toMatch(/^no_peers: No peer is connected: could not reach .*\n$/);
	expect(await node.logged("summary")).toMatchObject({ peer_count: 0 });
});

test("the log says how a long test ended, and status names its proof's file", async ({ bed }) => {
	const cwd = bed.folder();
	const node = await bed.node("--data-dir gimps-data --workers 1 --from M9,689 --to m9697 --prove-above 0".split(" "), {
		cwd,
	});

	expect(await node.logged("test finished", { exponent: 9_689 })).toMatchObject({
		result: "prime",
		res64: "0000000000000001",
	});
	expect(await node.logged("test finished", { exponent: 9_697 })).toMatchObject({ result: "composite", kind: "PRP" });
	expect(node.log.filter(({ msg }) => msg === "proof planned")).toEqual([]);

	const fileInStatus = async () =>
		/its proof is in (.*)/.exec((await finished(bed, cwd, "status --exponent M9697")).stdout)?.[1];
	await expect.poll(async () => existsSync((await fileInStatus()) ?? "")).toBe(true);
});

test("a bare join resumes the club, and a pause ends by itself after a restart", async ({ bed }) => {
	const [cwd, port] = [bed.folder(), await freePorts(2)];
	await finished(bed, cwd, `invite club.txt --from 20000 --to 30000 --peers 127.0.0.1:${port + 1}`);
	const options = ["--port", `${port}`, "--host", "127.0.0.1", "--workers", "0"];
	const first = bed.run(["join", "club.txt", ...options], { cwd });
	await first.logged("node started");
	await expect.poll(() => existsSync(join(cwd, "gimps-data/invitation.txt"))).toBe(true);

	expect((await finished(bed, cwd, "pause --for 2", 2)).stderr).toMatch(/--for.*such as 30m, 2h or 1d/);
	expect((await finished(bed, cwd, "pause --for 1h --for 2h", 2)).stderr).toMatch(/--for.*not "1h,2h"/);
	expect((await finished(bed, cwd, "pause --for 1h30m")).stderr).toMatch(/until \d+ \w+ \d{4}/);
	await first.end("SIGTERM");

	const second = bed.run(["join"], { cwd });
	expect((await second.logged("node paused"))["reason"]).toMatch(/^until \d+ \w+ \d{4}/);
	expect((await finished(bed, cwd, "status")).stdout).toMatch(/is paused \(until \d+ \w+ \d{4}/);

	expect((await finished(bed, cwd, "pause")).stderr).toContain("until gimps-node resume");
	await finished(bed, cwd, "pause --for 1s");
	await second.logged("node resumed");
});

test("work retries --on-prime, shows the failure, and lets its owner try both commands", async ({ bed }) => {
	const cwd = bed.folder();
	expect((await finished(bed, cwd, "test-alerts", 1)).stderr).toContain("no node is running");

	writeFileSync(join(cwd, "worktodo.txt"), "Test=4423,99,1\n");
	const hooks = [
		"--on-prime",
		"test -e online && echo $GIMPS_EXPONENT >> alerts",
		"--on-warning",
		'echo "$GIMPS_WARNING" >> warnings',
	];
	const work = bed.run(["work", "--nice", "0", ...hooks], { cwd, env: { GIMPS_TEST_TIMER_SCALE: "0.1" } });
	await expect.poll(() => work.stderr).toContain("--on-prime failed: exit code 1");
	expect((await finished(bed, cwd, "status")).stdout).toContain("The --on-prime command failed (exit code 1)");
	expect((await finished(bed, cwd, "test-alerts", 1)).stdout).toBe(
		"--on-prime: exit code 1\n--on-warning: exit code 0\n",
	);

	writeFileSync(join(cwd, "online"), "");
	await expect.poll(() => textOf(join(cwd, "alerts"))).toBe("4423\n");
	await finished(bed, cwd, "test-alerts");
	expect(textOf(join(cwd, "alerts"))).toBe("4423\nTEST\n");
	expect(textOf(join(cwd, "warnings"))).toMatch(/^(TEST .*\n){2}$/);
});

test("the commands that are suggested for work repeat its options, and no secret", async ({ bed }) => {
	const [cwd, elsewhere] = [bed.folder(), bed.folder()];
	mkdirSync(join(cwd, "Ann's"));
	writeFileSync(join(cwd, "Ann's/worktodo.txt"), "Test=4423,99,1\n");
	const dir = ["--dir", join(cwd, "Ann's")];
	const inShell = (line: string) =>
		promisify(exec)(line.replace("gimps-node", `"${process.execPath}" "${CLI}"`), { cwd: elsewhere });
	const status = async (): Promise<string> => (await inShell(`gimps-node status --dir "${dir[1]}"`)).stdout;
	await bed.run(["pause", ...dir]).ended;

	const options = "--user Ann --nice 0 --status shown.json --exit-when-done --on-warning true#TOKEN".split(" ");
	const work = bed.run(["work", ...dir, ...options], { cwd, env: { GIMPS_NODE_COMPUTER: "attic" } });
	await expect.poll(() => textOf(join(cwd, "Ann's/gimps-data/last-command"))).not.toBe("");
	const [resume] = /gimps-node resume[^,\n]*/.exec(await status())!;
	await work.end("SIGKILL");
	rmSync(join(cwd, "shown.json"));

	const advice = await status();
	expect(advice).toContain("add your --on-warning");
	expect(advice).not.toContain("TOKEN");
	await inShell(resume);
	await inShell(/gimps-node work.*/.exec(advice)![0]);
	expect(JSON.parse(textOf(join(cwd, "Ann's/results.json.txt")))).toMatchObject({ user: "Ann", computer: "attic" });
	expect(existsSync(join(cwd, "shown.json"))).toBe(true);
});

test.for([
	["work --gpu 0 --no-gpu", "contradict each other"],
	["work --no-user", "--no-user is not an option"],
])("`%s` is refused", async ([line, message], { bed }) => {
	expect((await finished(bed, bed.folder(), line!, 2)).stderr).toContain(message);
});

test("--no-gpu and --no-visitors switch off what they name", async ({ bed }) => {
	const cwd = bed.folder();
	expect((await finished(bed, cwd, "test 127 --no-gpu", 0)).stderr).toContain("M127 is prime");

	const [http, port, basePort] = [await freePorts(), await freePorts(), await freePorts(PORT_OFFSET + 3)];
	const teacher = bed.run(`class --no-visitors --http ${http} --port ${port} --base-port ${basePort}`.split(" "), {
		cwd,
	});
	await expect.poll(() => teacher.stderr).toMatch(/dashboard: |is not an option/);
	expect(teacher.stderr).toContain("students join");
	expect(teacher.stderr).not.toContain("in a browser");
});

test("a refused start leaves no new folder, and keeps an old one", async ({ bed }) => {
	const cwd = bed.folder();
	const busy = (await bed.node(["--workers", "0"])).port;
	const port = await freePorts();
	const refused = [`--port ${busy}`, `--port ${port} --http ${busy}`, `--port ${port} --program missing`];
	for (const line of refused) {
		const start = bed.run(line.split(" "), { cwd });
		expect((await start.ended).code).toBeGreaterThan(0);
		expect(start.stdout + start.stderr).not.toContain("rename");
	}
	expect(readdirSync(cwd)).toEqual([]);

	await finished(bed, cwd, `--port ${port} --from 3 --to 5 --exit-when-done --nice 0`);
	await finished(bed, cwd, refused[1]!, 1);
	expect(readdirSync(join(cwd, `gimps-data/node-${port}`))).toContain("identity.pem");
});
