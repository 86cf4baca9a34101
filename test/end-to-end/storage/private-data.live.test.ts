// What a private network stores stays private by default: from other networks, over HTTP, and from other users.
import { chmodSync, cpSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { PORT_OFFSET } from "../../../src/teaching/classroom/programs.ts";
import { backUp, restoreBackup } from "../../helpers/backup-guide.ts";
import type { DaemonProcess } from "../../helpers/daemon-process.ts";
import { contentsOf } from "../../helpers/folder-contents.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const modeOf = (...path: string[]): string => (statSync(join(...path)).mode & 0o777).toString(8);
const login = (file: string) => ({
	headers: { authorization: `Basic ${btoa(`me:${readFileSync(file, "utf8").trim()}`)}` },
});
const dashboardOf = (command: DaemonProcess): Promise<string> =>
	until("it prints its address", () => /^dashboard: (\S+?)\/?$/m.exec(command.stderr)?.[1]);

/** A folder with an invitation and two keys, and a way to run commands there. */
async function openClub() {
	const [cwd, port] = [bed.folder(), await freePorts(2)];
	const start = (line: string): DaemonProcess => bed.run(line.split(" "), { cwd });
	const run = async (line: string) => {
		const command = start(line);
		return { code: (await command.ended).code, stdout: command.stdout, stderr: command.stderr };
	};
	await Promise.all([`invite club.txt --from 9700 --peers ${port}`, "key a.key", "key b.key"].map(run));
	return { cwd, port, start, run, node: `--port ${port} --workers 0 --http 0` };
}

async function startAndStop(node: DaemonProcess): Promise<void> {
	await node.logged("node started");
	await node.end("SIGTERM");
}

test("a club's folder opens only with the club's key", async () => {
	const { port, start, run, node } = await openClub();
	await startAndStop(start(`join club.txt ${node}`));

	const refused = (reason: string) => ({ code: 1, stderr: expect.stringContaining(reason) });
	expect(await run(node)).toMatchObject(refused("private club"));
	expect(await run(`cluster --nodes 1 --http 0 --base-port ${port}`)).toMatchObject(refused("private club"));
	expect(await run(`${node} --network-key a.key`)).toMatchObject(refused("different key"));
	await startAndStop(start(`${node} --network-key gimps-data/invitation.key`));
});

test.for(["run", "join", "cluster"] as const)(
	"a folder that %s has used with a key refuses every other key, and no file changes",
	async (first) => {
		const { cwd, port, start, run, node } = await openClub();
		await Promise.all(
			["a", "b"].map((key) => run(`invite ${key}.txt --from 9700 --peers ${port} --network-key ${key}.key`)),
		);
		const cluster = `cluster --nodes 1 --workers 0 --http 0 --base-port ${port}`;
		const withKey = (key: string) => ({
			run: `${node} --network-key ${key}.key`,
			join: `join ${key}.txt ${node}`,
			cluster: `${cluster} --network-key ${key}.key`,
		});
		await startAndStop(start(node));
		await startAndStop(start(withKey("a")[first]));

		const before = contentsOf(cwd);
		const refused = await Promise.all([node, cluster, ...Object.values(withKey("b"))].map(run));
		for (const each of refused) {
			expect(each).toMatchObject({ code: 1, stderr: expect.stringContaining("belongs to a") });
		}
		expect(contentsOf(cwd)).toEqual(before);

		for (const line of Object.values(withKey("a"))) await startAndStop(start(line));
	},
);

test.for([
	["1.12.0", undefined],
	["2.0.0", "This node belongs to a private network, and does not start without a network key.\n"],
])("a private folder of %s records its key when it is opened", async ([, marker]) => {
	const { cwd, port, start, run, node } = await openClub();
	await startAndStop(start(node));
	if (marker !== undefined) {
		writeFileSync(join(cwd, "gimps-data", `node-${port}`, "private.txt"), marker);
		expect(await run(`join club.txt ${node}`)).toMatchObject({ code: 1, stderr: expect.stringContaining("private") });
	}

	await startAndStop(start(`${node} --network-key a.key`));
	expect(await run(`${node} --network-key b.key`)).toMatchObject({
		code: 1,
		stderr: expect.stringContaining("different key"),
	});
});

test("all nodes of a club's folder get its new key once invitation.key is deleted, but no other node does", async () => {
	const { cwd, port, start, run, node } = await openClub();
	const [second, lab] = [`${node} --id 2`, `${node} --id 3`];
	await startAndStop(start(`${lab} --network-key a.key`));
	for (const options of [node, second]) await startAndStop(start(`join club.txt ${options}`));
	await run(`invite new.txt --from 9700 --peers ${port}`);

	rmSync(join(cwd, "gimps-data", "invitation.key"));
	expect(await run(`join new.txt ${lab}`)).toMatchObject({ code: 1 });
	for (const options of [node, second]) await startAndStop(start(`join new.txt ${options}`));
	for (const line of [`join club.txt ${node}`, `join new.txt ${lab}`]) {
		expect(await run(line)).toMatchObject({ code: 1 });
	}
	await startAndStop(start(`${lab} --network-key a.key`));
});

test("a restored node keeps its password and stays private, and a damaged password is not replaced", async () => {
	const { cwd, port, start, run, node } = await openClub();
	const [folder, home] = [join(cwd, "gimps-data", `node-${port}`), bed.folder()];
	const file = join(folder, "http-password.txt");
	await startAndStop(start(`${node} --network-key a.key`));
	const password = readFileSync(file, "utf8");

	backUp(folder, home);
	restoreBackup(folder, home);
	expect(await run(node)).toMatchObject({ code: 1, stderr: expect.stringContaining("private network") });
	await startAndStop(start(`${node} --network-key a.key`));
	expect(readFileSync(file, "utf8")).toBe(password);

	writeFileSync(file, "");
	expect(await run(`${node} --network-key a.key`)).toMatchObject({ code: 1, stderr: expect.stringContaining(file) });
});

test("a private node, and a dashboard that shows it, ask for the password that only the owner has", async () => {
	const { cwd, start, run, node: options } = await openClub();
	const dashboard = start("dashboard --http 0");
	const page = await dashboardOf(dashboard);
	const earlyVisitor = (await fetch(`${page}/nodes/events`)).text();
	earlyVisitor.catch(() => {});

	const node = await start(`join club.txt --name Sophie ${options}`).listening();
	const file = String((await node.logged("password stored"))["file"]);
	await dashboard.printed("showing node-");
	expect(dashboard.stderr).toContain(file);
	await expect(earlyVisitor).rejects.toThrow();

	const { node: id } = await node.logged("listening");
	const named = await dashboardOf(start(`dashboard --http 0 --nodes ${node.url}`));
	for (const root of [node.url, page, named]) {
		expect((await fetch(`${root}/healthz`)).status).toBe(200);
		expect((await fetch(`${root}/${id}/state`)).status).toBe(401);
		expect((await fetch(`${root}/${id}/sleep`, { method: "POST" })).status).toBe(401);
		expect(await (await fetch(`${root}/${id}/state`, login(file))).text()).toContain("Sophie");
	}
	for (const line of ["status", `status ${node.url}`]) expect((await run(line)).stdout).toContain("Sophie");
	expect([modeOf(file), modeOf(file, ".."), modeOf(cwd, "gimps-data")]).toEqual(["600", "700", "700"]);

	const password = login(file);
	await node.end("SIGTERM");
	const again = await start(`join club.txt ${options}`).listening();
	expect((await fetch(`${again.url}/state`, password)).status).toBe(200);
	await again.end("SIGTERM");
	const open = await start(`join club.txt ${options} --http-no-password`).listening();
	expect((await fetch(`${open.url}/state`)).status).toBe(200);
});

test("a private cluster has one password, which status finds", async () => {
	const { cwd, port, start, run } = await openClub();
	const cluster = start(`cluster --nodes 1 --workers 0 --http 0 --base-port ${port} --network-key a.key`);
	const page = await dashboardOf(cluster);
	await cluster.logged("node started");

	const password = login(join(cwd, "gimps-data", "http-password.txt"));
	for (const url of [`${page}/${port}/state`, `${cluster.url}/state`]) {
		expect([(await fetch(url)).status, (await fetch(url, password)).status]).toEqual([401, 200]);
	}
	expect((await run("status")).stdout).toContain(String(port));
});

test("a shared project folder keeps its group's access to data, but not to a class's grades", async () => {
	const { cwd, port, start, node } = await openClub();
	mkdirSync(join(cwd, "project"));
	chmodSync(join(cwd, "project"), 0o2775);

	await startAndStop(start(`join club.txt ${node} --data-dir project/data`));
	expect([modeOf(cwd, "project/data"), modeOf(cwd, `project/data/node-${port}`)].join()).toMatch(/^7[57]0,7[57]0$/);

	const ports = `--port ${await freePorts()} --base-port ${await freePorts(PORT_OFFSET + 3)}`;
	await dashboardOf(start(`class --http 0 --visitors off ${ports} --data-dir project/class`));
	expect(modeOf(cwd, "project/class")).toBe("700");
});

test("a private folder of 1.12.0 does not start without a key, until its owner deletes what marks it", async () => {
	const { cwd, port, start, run, node } = await openClub();
	const folder = join(cwd, "gimps-data", `node-${port}`);
	cpSync(join(import.meta.dirname, "../../old-data/1.12.0/dan/gimps-data/node-19201"), folder, { recursive: true });

	for (const line of [node, `join club.txt ${node}`]) {
		expect(await run(line)).toMatchObject({
			code: 1,
			stderr: expect.stringMatching(/private network.*contacts\.json/),
		});
	}

	rmSync(join(folder, "contacts.json"));
	await startAndStop(start(node));
});
