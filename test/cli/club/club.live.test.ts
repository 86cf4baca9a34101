// Clubs on loopback, with a range that takes seconds.
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { parseInvitation } from "../../../src/cli/club/invitation.ts";
import type { NodeState } from "../../../src/status/node-state.ts";
import { loadDht, openDht } from "../../../src/net/swarm/dht.ts";
import { readPublicKey } from "../../../src/storage/identity.ts";
import { openSqlite } from "../../../src/storage/sqlite.ts";
import { freePorts } from "../../helpers/ports.ts";
import { type RunningNode, TestBed } from "../../helpers/test-bed.ts";
import { runGimpsNode } from "../gimps-node.ts";

const bed = new TestBed();
afterEach(() => bed.close());

async function invite(option: string, dataDir = bed.folder()): Promise<string> {
	const file = join(dataDir, "club.txt");
	expect(await runGimpsNode(["invite", file, "--from=9400", "--to=9700", option], { dataDir })).toMatchObject({
		code: 0,
	});
	return file;
}

async function membersOf(node: RunningNode): Promise<NonNullable<NodeState["members"]>> {
	return (await node.state()).members ?? [];
}

test("a member hunts with a mailed invitation to a DHT, and the founder sees who did what", async ({ skip }) => {
	const dht = await loadDht().catch((error: Error) => skip(error.message));
	const dhtPort = await freePorts(4);
	onTestFinished(await openDht({ package: dht, host: "127.0.0.1", port: dhtPort }));
	const dataDir = bed.folder();
	writeFileSync(join(dataDir, "list"), "9419,18839\n");
	await runGimpsNode(["known", join(dataDir, "list")], { dataDir });
	const file = await invite(`--dht-bootstrap=127.0.0.1:${dhtPort}`, dataDir);
	writeFileSync(file, `\uFEFF${readFileSync(file, "utf8").replaceAll("\n", "\r\n> ")}`, "utf16le");

	const founding = ["join", file, "--port", String(await freePorts()), "--data-dir", dataDir];
	const founder = await bed.node(founding);
	await founder.logged("table reached");
	const memberDir = bed.folder();
	const alert = join(memberDir, "alert");
	const onPrime = `--on-prime=echo $GIMPS_EXPONENT >${alert}`;
	const member = await bed.node(["join", file, "--data-dir", memberDir, "--workers", "1", "--name=Sophie", onPrime]);
	const testers = async (node: RunningNode) => (await membersOf(node)).filter(({ tests }) => tests > 0);
	await expect.poll(() => readFileSync(alert, "utf8")).toBe("9689\n");
	await expect.poll(() => testers(founder)).toMatchObject([{ name: "Sophie", is_connected: true }]);
	expect(member.log.map(({ msg }) => msg).join()).not.toMatch(/new prime|range far from peers/);
	await Promise.all([member.end("SIGTERM"), founder.end("SIGTERM")]);
	const restarted = await bed.node(founding);
	await expect.poll(() => testers(restarted)).toMatchObject([{ name: "Sophie", is_connected: false }]);

	const passedOn = parseInvitation(readFileSync(await invite("--peers=1", memberDir), "utf8"));
	expect(passedOn.facts).toMatchObject([{ exponent: 9_419, factor: "18839" }]);
});

test("clones of a member part without a DHT, and one keeps the key", async () => {
	const port = await freePorts(3);
	const file = await invite(`--peers=${port}`);
	const dataDir = bed.folder();
	const start = (at: number) => bed.node(["join", file, "--port", String(at), "--name=Lab", "--data-dir", dataDir]);
	const folders = [join(dataDir, `node-${port + 1}`), join(dataDir, `node-${port + 2}`)] as const;
	await (await start(port + 1)).end("SIGTERM");
	cpSync(...folders, { recursive: true });
	const key = readPublicKey(folders[0]);

	const founder = await start(port);
	// The founder introduces a newcomer to the members that it knows by then.
	await start(port + 1);
	await expect.poll(() => membersOf(founder)).toHaveLength(2);
	await start(port + 2);
	await expect.poll(() => folders.filter((folder) => readPublicKey(folder) === key)).toHaveLength(1);
	await expect.poll(() => membersOf(founder)).toHaveLength(3);
	expect(founder.log.map(({ msg }) => msg)).not.toContain("own id met");
});

test("a member keeps a folder that is named after a random id, and does not change clubs unasked", async () => {
	const port = await freePorts();
	const dataDir = bed.folder();
	const joining = ["join", await invite(`--peers=${port}`), "--port", String(port), "--data-dir", dataDir];
	const first = await bed.node(joining);
	const { key, node } = await first.logged("listening");
	await first.end("SIGTERM");
	renameSync(join(dataDir, `node-${port}`), join(dataDir, "node-123456789012"));

	const other = await runGimpsNode(["join", await invite(`--peers=${port}`)], { dataDir });
	expect(other).toMatchObject({ code: 1, stderr: expect.stringContaining("a club with a different key") });
	expect(await (await bed.node(joining)).logged("listening")).toMatchObject({ key, node });
});

test("members that join at the same moment wait for each other's import of the invitation's lists", async () => {
	const [founderDir, dataDir, port] = [bed.folder(), bed.folder(), await freePorts(4)];
	writeFileSync(join(founderDir, "list"), "9419,18839\n");
	await runGimpsNode(["known", join(founderDir, "list")], { dataDir: founderDir });
	const file = await invite(`--peers=${port}`, founderDir);

	// Holding the lock of the new database makes all of them meet it.
	using holder = openSqlite(join(dataDir, "known.sqlite"));
	holder.exec("BEGIN IMMEDIATE");
	// A member must not touch the temporary file of another, for which this folder stands in.
	mkdirSync(join(dataDir, "invitation.key.new"));
	const options = ["--data-dir", dataDir, "--workers=0"];
	const members = [0, 1, 2, 3].map((index) => bed.run(["join", file, `--port=${port + index}`, ...options]));
	// A node without lists takes as long to start as they take to reach the database.
	await bed.node();
	holder.exec("COMMIT");

	for (const member of members) await member.logged("node started");
	await expect.poll(() => readdirSync(dataDir)).toContain("invitation.txt");
	for (const member of members) expect((await member.end("SIGTERM")).code).toBe(0);
	expect(members.flatMap(({ log }) => log.filter(({ msg }) => msg === "storage problem"))).toEqual([]);
});

test("a join that cannot start stores no invitation", async () => {
	const port = await freePorts();
	await bed.node(["--port", String(port)]);

	const dataDir = bed.folder();
	const refused = await runGimpsNode(["join", await invite(`--peers=${port}`), "--port", String(port)], { dataDir });
	expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining(String(port)) });
	expect(readdirSync(dataDir).filter((name) => name.startsWith("invitation"))).toEqual([]);
});

test("invite says which club an invitation is for, and a club keeps its way of meeting", async () => {
	const port = await freePorts();
	const dataDir = bed.folder();
	const node = await bed.node(["join", await invite(`--peers=${port}`), "--port", String(port), "--data-dir", dataDir]);
	await node.end("SIGTERM");

	const next = async (folder: string, ...options: readonly string[]) => {
		const file = join(bed.folder(), "next.txt");
		const { stderr } = await runGimpsNode(["invite", file, "--from=9700", ...options], { dataDir: folder });
		return { ...parseInvitation(readFileSync(file, "utf8")), stderr };
	};

	const keyFile = join(dataDir, "invitation.key");
	const sameClub = { key: readFileSync(keyFile, "utf8"), peers: [`127.0.0.1:${port}`], usesDht: false };
	for (const folder of [dataDir, bed.folder()]) {
		const continued = await next(folder, "--network-key", keyFile);
		expect(continued).toMatchObject({ ...sameClub, stderr: expect.stringContaining("It continues the club") });
	}

	const moved = await next(dataDir, "--network-key", keyFile, "--peers=lab2:5001");
	expect(moved).toMatchObject({ peers: ["lab2:5001"], stderr: expect.stringContaining("This has changed") });

	const other = await next(dataDir);
	expect(other.key).not.toBe(sameClub.key);
	expect(other.stderr).toMatch(/a DIFFERENT club.*--network-key [^]*the public DHT/);
});
