// Which node a command addresses, if several run in one data folder.
import { once } from "node:events";
import { createServer } from "node:http";
import { afterEach, expect, it } from "vitest";
import { defaultName } from "../../../src/common/node-names.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { runGimpsNode } from "../gimps-node.ts";

const bed = new TestBed();
afterEach(() => bed.close());

it("status PORT shows the node that listens for peers there, and sends it no HTTP", async () => {
	const dataDir = bed.folder();
	const http = await freePorts();
	const nodes = await Promise.all([
		bed.node(["--data-dir", dataDir, "--http", String(http)]),
		bed.node(["--data-dir", dataDir, "--id", "7"]),
	]);
	await Promise.all(nodes.map((node) => node.logged("node started")));

	const portsShown = async (port: number): Promise<number[]> => {
		const { out } = await runGimpsNode(["status", String(port), "--json"], { dataDir });
		return out.split("\n").flatMap((line) => (line === "" ? [] : JSON.parse(line).port));
	};
	for (const { port } of nodes) expect(await portsShown(port)).toEqual([port]);
	expect(await portsShown(http)).toEqual([nodes[0].port]);
	expect(nodes.flatMap(({ log }) => log.filter(({ msg }) => msg === "protocol violation"))).toEqual([]);
});

it("--node takes a port or an id in every command, and a wrong one is answered with the folder's nodes", async () => {
	const dataDir = bed.folder();
	const nodes = await Promise.all([bed.node(["--data-dir", dataDir, "--id", "7"]), bed.node(["--data-dir", dataDir])]);
	await Promise.all(nodes.map((node) => node.logged("node started")));

	const [chosen, other] = nodes;
	const run = (command: string, node: number) =>
		runGimpsNode([...command.split(" "), "--node", String(node)], { dataDir });
	for (const node of [7, chosen.port]) {
		expect(JSON.parse((await run("status --json", node)).out)).toMatchObject({ id: 7 });
		expect(await run("results", node)).toMatchObject({ code: 0, stderr: expect.stringContaining("node-7:") });
		expect(await run("pause", node)).toMatchObject({ code: 0 });
	}

	expect(JSON.parse((await run("status --json", 7)).out).hunt.paused).toBe("until gimps-node resume");
	expect(JSON.parse((await run("status --json", other.port)).out).hunt.paused).toBeNull();

	const advice = expect.stringContaining(`has node-7 (running here), node-${other.port} (running here)`);
	for (const command of ["status", "results", "resume", "leave", "drop 9689"]) {
		expect(await run(command, 8)).toMatchObject({ code: 1, stderr: advice });
	}
});

it("the JSON of another program is not taken for the state of a node", async () => {
	const port = await freePorts();
	await using server = createServer((_, response) => response.end('{"ok":true,"name":"shop","port":80}'));
	await once(server.listen(port, "127.0.0.1"), "listening");
	expect(await runGimpsNode(["status", "--json", "--http", String(port)], { dataDir: bed.folder() })).toEqual({
		code: 1,
		out: "",
		stderr: expect.stringContaining("another program is listening"),
	});
});

it("status opens with the largest prime and its finder, whom both nodes call alike, and never idle", async () => {
	const dataDir = bed.folder();
	const finder = await bed.node(["--data-dir", dataDir, "--workers", "1", "--generate-every", "600"]);
	const peer = await bed.node(["--data-dir", dataDir, "--name", "Ada", "--peers", String(finder.port)]);
	const status = async (port: number, ...args: string[]) =>
		(await runGimpsNode(["status", String(port), ...args], { dataDir })).out;
	const label = `${finder.port} ${defaultName(finder.port)}`;
	const opening = (node: string, peers: string): RegExp =>
		new RegExp(`^Largest prime +2\\^3 - 1 \\(1 digit\\), found by ${label}\nThis node +${node}.*\nPeers +${peers}\n`);
	await expect.poll(() => status(finder.port)).toMatch(opening(`${label} will search again`, `${peer.port} Ada`));
	await expect.poll(() => status(peer.port)).toMatch(opening(`${peer.port} Ada is not searching`, label));

	const [own] = JSON.parse(await status(finder.port, "--json")).club.members;
	expect(own).toMatchObject({ label, machines: [{ activity: "working" }] });
});
