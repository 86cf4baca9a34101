// A member's options survive everything that happens to its node, and never come from another member.
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, sep } from "node:path";
import { expect } from "vitest";
import { freePorts } from "../../helpers/ports.ts";
import type { TestBed } from "../../helpers/test-bed.ts";
import { test } from "../../helpers/test-with-bed.ts";

const OPTIONS = "--name Bob --workers 0 --on-prime true --on-warning false --hours 0-23 --nice 3";
const KEPT = { name: "Bob", workers: 0, hours: 23, alerts: "--on-prime: exit code 0\n--on-warning: exit code 1\n" };

async function openClub(bed: TestBed) {
	const [cwd, port] = [bed.folder(), await freePorts(3)];
	const run = async (line: string) => {
		const command = bed.run(line.split(" "), { cwd });
		return { code: (await command.ended).code, stdout: command.stdout, stderr: command.stderr };
	};
	/** Runs a node for a moment, and returns the effects of its options. */
	const start = async (line: string, folder = cwd) => {
		const node = bed.run(line.split(" "), { cwd: folder });
		const { node_name: name, key } = await node.logged("listening");
		expect(node.stdout.split("\n")[0]).toContain(`"node_name":"${String(name)}"`);
		await node.logged("node started");
		const [status, alerts] = await Promise.all([run("status --json"), run("test-alerts")]);
		await node.end("SIGTERM");

		const { search, hunt } = JSON.parse(status.stdout);
		const { workers, from, to } = search;
		return { name, key, workers, from, to, hours: hunt.hours_per_day, alerts: alerts.stdout, said: node.stderr };
	};
	await run(`invite club.txt --from 20000 --to 30000 --peers 127.0.0.1:${port + 2}`);
	return { port, run, start, path: (name: string) => join(cwd, "gimps-data", name) };
}

test("the options survive a restart, a new invitation and a restore, until they are removed", async ({ bed }) => {
	const { port, run, start, path } = await openClub(bed);
	const { key, ...first } = await start(`join club.txt --port ${port} --to 25000 ${OPTIONS}`);
	expect(first).toMatchObject({ ...KEPT, to: 25_000, said: "" });

	// As in a folder of 3.0.0.
	rmSync(path(`joined-node-${port}`));
	const said = /^repeating the stored options --port, --name, --on-prime, --on-warning, --hours, [^\n]*\n$/;
	expect(await start("join")).toMatchObject({ ...KEPT, key, to: 25_000, said: expect.stringMatching(said) });

	await run("invite next.txt --from 30000 --to 40000 --network-key gimps-data/invitation.key");
	const moved = { ...KEPT, key, from: 30_000, to: 40_000 };
	expect(await start("join next.txt")).toMatchObject({ ...moved, said: expect.stringContaining("replaces --to") });

	await run("backup BACKUP");
	rmSync(path(""), { recursive: true });
	await run("restore BACKUP");
	expect(await start("join")).toMatchObject(moved);

	const changed = { name: "Ada", workers: 1, hours: 24, alerts: "--on-prime: exit code 0\n--on-warning: not set\n" };
	await start("join --no-on-warning --no-hours --name Ada --cores 1");
	expect(await start("join next.txt")).toMatchObject(changed);
	expect(await run("join --no-port")).toMatchObject({ code: 2, stderr: expect.stringContaining("cannot be removed") });
});

test("options that are lost with their file stay in the backup, even after a restart", async ({ bed }) => {
	const { port, run, start, path } = await openClub(bed);
	await start(`join club.txt --port ${port} ${OPTIONS}`);
	await run("backup BACKUP");

	rmSync(path(`node-${port}/join-options.json`));
	await start("join --name Ada --cores 1");
	expect(await run("backup BACKUP")).toMatchObject({ code: 1, stderr: expect.stringContaining("join-options.json") });
	await run("restore BACKUP");
	expect(await start("join --no-hours")).toMatchObject({ ...KEPT, name: "Ada", workers: 1, hours: 24 });
	expect(await run("backup BACKUP")).toMatchObject({ code: 0 });
});

test("stored paths lead to the same files from any folder, and a node outlasts its config file", async ({ bed }) => {
	const { port, start, path } = await openClub(bed);
	const [home, elsewhere] = [path(".."), bed.folder()];
	writeFileSync(join(home, "c.json"), JSON.stringify({ port, name: "Bob", workers: 0 }));
	writeFileSync(join(elsewhere, "c.json"), '{"name": "Sophie"}');
	for (const folder of [home, elsewhere]) {
		writeFileSync(join(folder, "alert.cmd"), `exit ${folder === home ? 0 : 1}`, { mode: 0o755 });
	}
	const kept = { name: "Bob", workers: 0, alerts: KEPT.alerts };

	const { key } = await start(`join club.txt --config c.json --on-prime true&&.${sep}alert.cmd`);
	expect(await start(`join --data-dir ${path("")} --on-warning .${sep}alert.cmd`, elsewhere)).toMatchObject(kept);
	expect(await start("join")).toMatchObject(kept);
	expect(JSON.parse(readFileSync(path(`node-${port}/join-options.json`), "utf8")).config).not.toContain(home);

	expect(await start("join --no-config --workers 0")).toMatchObject({ key });
});

test("a command in a config file runs where the file was given, and outlasts that folder", async ({ bed }) => {
	const { port, start, path } = await openClub(bed);
	const elsewhere = bed.folder();
	const config = join(path(".."), "c.json");
	writeFileSync(config, JSON.stringify({ "on-prime": "echo", "on-warning": "echo>sent" }));
	await start(
		`join ${path("../club.txt")} --port ${port} --workers 0 --data-dir ${path("")} --config ${config}`,
		elsewhere,
	);
	rmSync(join(elsewhere, "sent"));

	await start("join");
	expect(readdirSync(elsewhere)).toEqual(["sent"]);

	rmSync(elsewhere, { recursive: true });
	expect((await start("join")).alerts).toBe("--on-prime: exit code 0\n--on-warning: exit code 0\n");
});

test("--exit-when-done is repeated only without an invitation file", async ({ bed }) => {
	const { port, run, start } = await openClub(bed);
	await run(`invite own.txt --from 9697 --to 9697 --peers ${port}`);
	await run(`join own.txt --port ${port} --name Bob --nice 0 --exit-when-done`);

	expect(await run("join")).toMatchObject({ code: 0, stderr: expect.stringContaining("--exit-when-done") });
	expect((await start("join own.txt")).said).toMatch(/options --port, --name, --nice \(/);
});

test("a node without stored options keeps its folder and its name, but takes nothing from others", async ({ bed }) => {
	const { port, run, start, path } = await openClub(bed);
	await start(`join club.txt --port ${port + 1} --name Sophie --workers 0 --on-prime true`);
	const sophie = bed.folder();
	cpSync(path(`node-${port + 1}`), sophie, { recursive: true });
	rmSync(path(""), { recursive: true });

	const { key } = await start(`join club.txt --port ${port} --name Bob --workers 0`);
	const file = path(`node-${port}/join-options.json`);
	writeFileSync(file, "{");
	expect((await run("join")).stderr).toContain("join-options.json is damaged");

	// As after an upgrade from 2.0.0.
	rmSync(file);
	for (const name of ["node-sophie", `node-${port + 1}`]) cpSync(sophie, path(name), { recursive: true });
	expect(await start("join club.txt --workers 0")).toMatchObject({
		key,
		name: "Bob",
		alerts: expect.stringContaining("--on-prime: not set"),
		said: expect.stringContaining("running with the defaults"),
	});
	expect(readFileSync(file, "utf8")).not.toContain("Sophie");

	// Without the marker, nothing tells the two numbered folders apart.
	for (const name of readdirSync(path("")).filter((each) => each.startsWith("joined-"))) rmSync(path(name));
	expect(await run("join")).toMatchObject({ code: 2, stderr: expect.stringContaining("repeat the --port or --id") });
	expect(existsSync(path("node-5001"))).toBe(false);
});
