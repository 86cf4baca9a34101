// Hosts in network namespaces that all run the same --lan command, and name servers that fail.
import { cpSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { test, type TestContext } from "vitest";
import type { NodeState } from "../../../src/status/node-state.ts";
import { type DaemonProcess, seededProgram } from "../../helpers/daemon-process.ts";
import { HttpClient, labSkipReason, NetworkLab } from "../../helpers/network-lab.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { createLogFormatter } from "../../../src/cli/terminal/log-sentences.ts";
import { createPaint } from "../../../src/cli/terminal/style.ts";

const HOSTS = ["lab1", "lab2", "lab3", "lab4", "lab5"];
const COMMAND = "--lan --peers lab1:5001";
/** Answers for slow.test after 6 s, which is longer than a connection may take, and never for other names. */
const NAME_SERVER = `const server = require("node:dgram").createSocket("udp4").on("message", (query, { port, address }) => {
	const question = query.subarray(12, query.indexOf(0, 12) + 5);
	const record = Buffer.from(question.at(-3) === 1 ? "c00c000100010000000000040a4d0001" : "", "hex");
	const header = Buffer.from([query[0], query[1], 0x81, 0x80, 0, 1, 0, Math.sign(record.length), 0, 0, 0, 0]);
	if (question.includes("slow")) setTimeout(() => server.send([header, question, record], port, address), 6000);
}).bind(53, "127.0.0.1", () => console.error("ready"))`;

/** Creates the hosts of one test, and the functions that run commands on them. */
async function openLan({ skip, onTestFinished }: TestContext) {
	const reason = labSkipReason();
	skip(reason !== undefined, reason);
	const bed = new TestBed();
	const folder = bed.folder();
	const lab = await NetworkLab.open(HOSTS, join(folder, "hosts"));
	onTestFinished(async () => {
		await bed.close();
		await lab.close();
	});
	// An unanswered lookup takes 150 s, so a test that waits for one fails.
	writeFileSync(join(folder, "resolv.conf"), "nameserver 127.0.0.1\noptions timeout:30 attempts:5\n");

	/** Each host has its own home folder, unless one is given. */
	function run(host: string, line: string, home = host): DaemonProcess {
		const mounts = ["hosts", "resolv.conf"]
			.map((file) => `mount --bind ${join(folder, file)} /etc/${file}`)
			.join(" && ");
		const cwd = join(folder, home);
		mkdirSync(cwd, { recursive: true });

		const env = line.startsWith("-") ? { GIMPS_NODE_WORKERS: "0", GIMPS_NODE_HTTP: "8080" } : {};
		const shell = ["unshare", "--mount", "--uts", "sh", "-c", `hostname ${host} && ${mounts} && exec "$@"`, "sh"];
		return bed.run(line.split(" "), { cwd, env, program: [...lab.onNetworkOf(host), ...shell, ...seededProgram()] });
	}

	function start(host: string, line: string, home = host): Promise<DaemonProcess> {
		return run(host, line, home).listening();
	}

	async function status(host: string, home = host): Promise<string> {
		const command = run(host, "status", home);
		await command.ended;
		return command.stdout;
	}

	function stateReader(host: string): () => Promise<NodeState> {
		const client = new HttpClient(lab.on(host));
		return () => client.json("http://127.0.0.1:8080/state");
	}

	return { bed, folder, lab, run, start, status, stateReader };
}

test.concurrent("five hosts share a search, and stay connected without the first", async (context) => {
	const { expect } = context;
	const { lab, start, status, stateReader } = await openLan(context);
	const line = `${COMMAND} --workers 1 --from 9000 --to 10000 --generate-every 0`;
	const nodes = await Promise.all(HOSTS.map((host) => start(host, line)));
	const states = HOSTS.map(stateReader);
	for (const node of nodes) await node.logged("range settled");
	expect(nodes[0]!.log.filter(({ msg, level }) => msg === "own id met" && level !== "info")).toEqual([]);
	for (const state of states) await expect.poll(state).toMatchObject({ biggest_prime: 9_941, links: { length: 4 } });
	await expect.poll(async () => (await states[0]!()).search.journals).toBeGreaterThan(1);

	for (const node of nodes) {
		const readable = node.stdout
			.split("\n")
			.map(createLogFormatter(createPaint(false)))
			.join("\n");
		expect(readable).toMatch(/lab\d received PRIME \d+ .*from lab\d/);
		expect(readable).not.toMatch(/\d{16}/);
	}

	const seed = await status("lab1");
	expect(seed).toMatch(/found by lab\d.*Peers +(lab\d\W+){4}/s);
	expect(seed).not.toMatch(/Not connected|Warning|key /);
	// No journal has a name.
	expect((await states[0]!()).members!.slice(1).map(({ name }) => name)).toEqual(["", "", "", ""]);

	lab.cut("lab1");
	for (const state of states.slice(1)) await expect.poll(state).toMatchObject({ links: { length: 3 } });
});

test.concurrent("suggests --lan, and keeps the folder and the key when it is added", async (context) => {
	const { expect } = context;
	const { start } = await openLan(context);
	const [before, node] = await Promise.all([start("lab1", "--port 5001"), start("lab2", COMMAND)]);
	expect((await node.logged("dial failed"))["hint"]).toContain("--lan");

	await before.end("SIGTERM");
	const after = await (await start("lab1", COMMAND)).logged("listening");
	expect(await before.logged("listening")).toMatchObject({ key: after["key"], folder: after["folder"] });
	await node.logged("link opened", { peer: after.node });
});

test.concurrent("explicit options take precedence over --lan", async (context) => {
	const { expect } = context;
	const { start } = await openLan(context);
	const node = await start("lab1", "--lan --id 7 --host 10.77.0.1 --advertise lab1:6001");
	expect(await node.logged("listening")).toMatchObject({ node: 7, host: "10.77.0.1", advertise: "lab1:6001" });
});

test.concurrent("advertises the address that reaches its peers, and follows a new one", async (context) => {
	const { expect } = context;
	const { lab, start, stateReader } = await openLan(context);
	lab.run(`ip -n lab2 link add eth1 type veth peer name uplink
		ip -n lab2 address add 10.78.0.2/24 dev eth1
		ip -n lab2 link set uplink up && ip -n lab2 link set eth1 up
		ip -n lab2 route add default dev eth1`);
	await start("lab1", COMMAND);

	const node = await start("lab2", COMMAND);
	expect(await node.logged("listening")).toMatchObject({ advertise: "10.78.0.2:5001" });

	const state = stateReader("lab1");
	const learned = async () =>
		(await state()).addresses!.filter((each) => each.state === "connected").map(({ address }) => address);
	await expect.poll(learned).toEqual(["10.77.0.2:5001"]);

	lab.run("ip -n lab2 address flush dev eth0 && ip -n lab2 address add 10.77.0.22/24 dev eth0");
	await expect.poll(learned).toEqual(["10.77.0.22:5001"]);
});

test.concurrent("dead names delay neither a slow name nor the shutdown", async (context) => {
	const { expect } = context;
	const { bed, lab, start } = await openLan(context);
	await bed
		.run(["-e", NAME_SERVER], { tied: false, program: [...lab.onNetworkOf("lab2"), process.execPath] })
		.printed("ready");
	await start("lab1", "--lan --id 1 --http-host 0.0.0.0 --http-allow slow.test");

	const dead = Array.from({ length: 40 }, (_, index) => `dead${index}.test:5001`).join();
	const node = await start("lab2", `--lan --peers ${dead},slow.test:5001 --http-peers dead.test:8080,slow.test:8080`);
	await node.logged("link opened", { peer: 1, address: "slow.test:5001" });

	const client = new HttpClient(lab.on("lab2"));
	await expect.poll(() => client.json("http://127.0.0.1:8080/1/state")).toMatchObject({ id: 1 });

	node.child.kill("SIGTERM");
	await expect.poll(() => node.child.exitCode).toBe(0);
});

test.concurrent("machines with a shared home keep their own folders, in whatever order they start", async (context) => {
	const { expect } = context;
	const { run, start, status } = await openLan(context);
	const nodes = await Promise.all(["lab1", "lab2"].map((host) => start(host, COMMAND, "home")));
	await nodes[0]!.logged("link opened", { peer_label: "lab2" });
	expect(await status("lab2", "home")).toMatch(/This node +lab2/);

	const refused = run("lab3", `${COMMAND} --data-dir gimps-data`, "home");
	expect((await refused.ended).code).toBe(1);
	expect(refused.stderr).toContain("its own --data-dir");

	const resume = run("lab3", "resume", "home");
	expect((await resume.ended).code).toBe(0);
	expect(resume.stderr).toMatch(/this node runs on lab[12], not on this machine/);

	for (const node of nodes) await node.end("SIGTERM");
	await start("lab3", COMMAND, "home");

	for (const index of [1, 0]) {
		const again = await start(HOSTS[index]!, COMMAND, "home");
		expect(await again.logged("listening")).toMatchObject({ key: (await nodes[index]!.logged("listening"))["key"] });
	}
});

test.concurrent("a refused start changes nothing, and an open dashboard sees the node that moves", async (context) => {
	const { expect } = context;
	const { folder, run, start } = await openLan(context);
	await start("lab1", COMMAND, "home");

	const dashboard = run("lab2", "dashboard --http 8080", "home");
	await expect.poll(() => dashboard.stdout + dashboard.stderr).toContain("not showing node-5001");

	const list = (): string[] => ["", "node-5001"].flatMap((name) => readdirSync(join(folder, "home/gimps-data", name)));
	const refused = run("lab2", COMMAND, "home");
	expect((await refused.ended).code).toBe(1);
	expect(refused.stderr).toContain("port 8080 is in use");
	expect(list().filter((name) => name.startsWith("host"))).toEqual([]);

	await start("lab2", `${COMMAND} --http 8081`, "home");
	await expect.poll(() => dashboard.stdout + dashboard.stderr).toMatch(/(?<!not )showing node-5001/);
});

test.concurrent("a machine that is renamed while its node runs is not taken for another one", async (context) => {
	const { expect } = context;
	const { bed, folder, start } = await openLan(context);
	const node = await start("lab1", "--lan --id 7");
	const onMachine = ["nsenter", `--target=${node.child.pid}`, "--uts", "--net"];

	// Suspend the node, so that no heartbeat reports the new name.
	node.child.kill("SIGSTOP");
	execFileSync(onMachine[0]!, [...onMachine.slice(1), "hostname", "dhcp-17"]);

	const options = { cwd: join(folder, "lab1"), program: [...onMachine, ...seededProgram()] };
	const second = bed.run("--lan --id 7 --port 5002 --workers 0".split(" "), options);
	await expect.poll(() => second.child.exitCode).toBe(1);

	node.child.kill("SIGCONT");
	expect(readdirSync(join(folder, "lab1/gimps-data"))).toEqual(["node-7"]);
});

test.concurrent("connects to a name that has only an IPv6 address", async (context) => {
	const { folder, lab, start } = await openLan(context);
	for (const n of [1, 2]) lab.run(`ip -n lab${n} address add fd07::${n}/64 dev eth0 nodad`);
	writeFileSync(join(folder, "hosts"), "fd07::1 lab1\n");
	await start("lab1", COMMAND);
	await (await start("lab2", COMMAND)).logged("link opened", { peer_label: "lab1" });
});

test.concurrent("two clones and their seed all report the copied folder", async (context) => {
	const { expect } = context;
	const { folder, start, status } = await openLan(context);
	await (await start("lab2", "--lan")).end("SIGTERM");
	cpSync(join(folder, "lab2"), join(folder, "lab3"), { recursive: true });

	const nodes = await Promise.all(HOSTS.slice(0, 3).map((host) => start(host, `${COMMAND} --ping-every 0.5`)));
	for (const node of nodes) await node.logged("clone found");
	expect(await status("lab1")).toContain("the nodes at 10.77.0.2 and 10.77.0.3 have the same key");
});
