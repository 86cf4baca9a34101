// A real node with --program, and a stand-in for PrMers.
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, expect, it } from "vitest";
import { formatInvitation } from "../../../src/cli/club/invitation.ts";
import { formatNetworkKey } from "../../../src/net/network-key.ts";
import { processStat } from "../../../src/platform/process-stat.ts";
import { StandIn } from "../../daemon/compute/cards/stand-in.ts";
import { FAST_TIMERS } from "../../helpers/fast-timers.ts";
import { freePorts } from "../../helpers/ports.ts";
import { HAS_PROC, isAlive } from "../../helpers/process-tree.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";

const PRIME = 9_941;
const RANGE = ["--from", `${PRIME}`, "--to", `${PRIME}`];
const KEY = formatNetworkKey(Buffer.alloc(32, 1));
const absentPeer = await freePorts();
const bed = new TestBed();
afterEach(() => bed.close());

const sharedBed = new TestBed();
afterAll(() => sharedBed.close());
let selfTested: ReturnType<typeof passSelfTest> | undefined;

/** Starts a node once with an exponent that is too small for the program, so that the self-test is done. */
async function passSelfTest() {
	const standIn = new StandIn("PrMers", sharedBed.folder());
	const [template, config] = [sharedBed.folder(), join(sharedBed.folder(), "config.json")];
	writeFileSync(config, JSON.stringify({ program: [`${standIn.path} -d 1`] }));

	const options = ["--port", `${await freePorts()}`, "--config", config];
	const first = await bed.node([...options, "--data-dir", template, "--from", "3217", "--to", "3217"]);
	await first.logged("program ready");
	await until("it has found the prime", async () => (await first.state()).biggest_prime === 3_217);
	await first.end("SIGTERM");
	expect(standIn.events).toEqual(["began 9689"]);

	return { standIn, template, options };
}

/** Gives a test its own copy of the data folder in which the program has passed its self-test. */
async function prepare() {
	const { standIn, template, options } = await (selfTested ??= passSelfTest());
	const dataDir = bed.folder();
	cpSync(template, dataDir, { recursive: true });
	standIn.reset();

	const command = async (...args: string[]): Promise<string> => {
		const started = bed.run([...args, "--data-dir", dataDir]);
		expect((await started.ended).code, started.stderr).toBe(0);
		return args[0] === "resume" ? started.stderr : started.stdout;
	};

	const start = (args = RANGE) => bed.node([...options, "--data-dir", dataDir, ...args], { env: FAST_TIMERS });
	return { standIn, dataDir, command, start };
}

it("a test survives a pause and two kills, and is exported in the program's name", async ({ skip }) => {
	skip(!HAS_PROC, "needs /proc");
	const { standIn, dataDir, command, start } = await prepare();
	standIn.setFault("slow");
	let node = await start();
	await until("the state has the progress", async () => (await node.state()).search.testing[0]!.done > 0.49);
	expect((await node.state()).search).toMatchObject({ workers: 1, testing: [{ exponent: PRIME, program: "PrMers" }] });
	await command("pause");
	await standIn.untilLatest(`saved ${PRIME}`);
	await command("resume");
	await standIn.untilLatest(`resumed ${PRIME}`);

	await node.end("SIGKILL");
	await standIn.untilLatest(`saved ${PRIME}`);
	await until("the program has ended", () => !isAlive(standIn.pid));
	node = await start();
	await standIn.untilLatest(`resumed ${PRIME}`);

	// This time the supervisor is killed too.
	const orphan = standIn.pid;
	node.child.kill("SIGSTOP");
	process.kill(processStat(orphan)!.group!, "SIGKILL");
	await node.end("SIGKILL");
	node = await start();
	await until("the orphan has ended", () => !isAlive(orphan));
	standIn.setFault("");
	await node.logged("second run agrees", { exponent: PRIME });
	await node.end("SIGTERM");

	expect(await command("results", "--mine")).toContain('"program":{"name":"PrMers"}');
	const folder = bed.folder();
	for (let times = 0; times < 2; times++) await command("results", "--export", folder);
	const lines = readFileSync(join(folder, "results.json.txt"), "utf8").trim().split("\n");
	expect(lines.map((line) => JSON.parse(line))).toMatchObject([
		{ status: "P", exponent: PRIME, program: { name: "PrMers" } },
		{ status: "P", exponent: PRIME, worktype: "LL", program: { name: "gimps-node" } },
	]);
	expect(readdirSync(join(folder, "proof"))).toHaveLength(1);

	// The files of a prime are kept, but they are no unfinished test.
	const newcomer = await bed.node(["--data-dir", dataDir]);
	expect(newcomer.log.map(({ msg }) => msg)).not.toContain("tests left behind");
});

it("wrong proofs are not published, and the node says why it pauses the program", async () => {
	const { standIn, command, start } = await prepare();
	standIn.setFault("wrong proof");

	const node = await start();
	expect((await node.logged("program paused"))["reason"]).toContain("PrMers left a wrong proof");
	expect((await node.state()).hunt!.warnings).toContainEqual(expect.stringContaining("PrMers is paused"));

	await node.end("SIGTERM");
	expect(await command("results")).not.toContain(`${PRIME}`);
});

it("names a test at which the program crashes, and how to drop it", async () => {
	const { standIn, start } = await prepare();
	standIn.setFault("crash");

	const node = await start();
	const warning = new RegExp(`^M${PRIME} is on hold after .*gimps-node drop ${PRIME}`, "m");
	await until("it warns", async () => warning.test((await node.state()).hunt!.warnings.join("\n")));
	standIn.setFault("");
	await node.logged("second run agrees", { exponent: PRIME });
	expect((await node.state()).hunt!.warnings.join("\n")).not.toMatch(warning);
});

it("resume tries a paused program, and a result waits until its proof can be stored", async () => {
	const { standIn, dataDir, command, start } = await prepare();
	standIn.setFault("no device");
	const node = await start();
	await node.logged("program paused");
	// The fault must outlast the command: the program stays paused only while its automatic retries fail.
	expect(await command("resume")).toBe("the node is retrying PrMers\n");

	const nodeFolder = readdirSync(dataDir).find((name) => name.startsWith("node-"))!;
	const proofs = join(dataDir, nodeFolder, "proofs");
	rmSync(proofs, { recursive: true, force: true });
	writeFileSync(proofs, "not a folder");
	standIn.setFault("");
	await until("the result is withheld", () => node.stdout.includes("withheld until its proof can be stored"));
	expect((await node.state()).biggest_prime).not.toBe(PRIME);
	rmSync(proofs);
	mkdirSync(proofs);
	await node.logged("second run agrees", { exponent: PRIME });
	expect(standIn.events.filter((event) => event === `began ${PRIME}`)).toHaveLength(1);
});

function joinWith(additions: object, args: readonly string[]) {
	const file = join(bed.folder(), "club.txt");
	const club = { network: "club", key: KEY, usesDht: false, peers: [`127.0.0.1:${absentPeer}`], bootstrap: [] };
	writeFileSync(file, formatInvitation({ ...club, from: PRIME, to: PRIME, facts: [], ...additions }));
	return bed.run(["join", file, "--data-dir", bed.folder(), ...args]);
}

it("an invitation cannot name a program", async () => {
	const standIn = new StandIn("PrMers", bed.folder());
	await joinWith({ program: standIn.path }, ["--port", `${await freePorts()}`]).listening();
	expect(standIn.events).toEqual([]);
});

it("a failed self-test of one of a member's programs ends the start with the program's last lines", async () => {
	const [good, bad] = [new StandIn("PrMers", bed.folder()), new StandIn("PRPLL", bed.folder())];
	bad.setFault("no device");

	const programs = ["--program", good.path, "--program", `${bad.path} -use A,B`];
	const node = joinWith({}, ["--port", `${await freePorts()}`, ...programs]);
	expect((await node.ended).code).toBe(1);
	expect(node.stderr).toMatch(/^.*failed its self-test.*PRPLL left no proof for M859433.*No device found\n$/);
});

it("status answers during a self-test, in which the program gets no other test", async () => {
	const standIn = new StandIn("PrMers", bed.folder());
	standIn.setFault("slow");
	const dataDir = bed.folder();
	await bed.node([...RANGE, "--data-dir", dataDir, "--program", standIn.path]);
	await standIn.untilLatest("began 9689");

	const status = bed.run(["status", "--data-dir", dataDir]);
	expect((await status.ended).code).toBe(0);
	expect(status.stdout).toContain("PrMers is running its self-test.");
	expect(standIn.events).toEqual(["began 9689"]);
});
