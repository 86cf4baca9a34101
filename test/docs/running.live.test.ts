// Runs the commands of the guides in docs/running as they are written, in virtual networks, where
// their ports are free and there is no internet.
import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { CLI, QUICK_START, ROOT } from "../helpers/daemon-process.ts";
import { labSkipReason, NetworkLab } from "../helpers/network-lab.ts";
import { SystemdMachine, systemdSkipReason } from "../helpers/systemd-machine.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { until } from "../helpers/until.ts";
import { skipFor } from "../helpers/skip.ts";

const bed = new TestBed();
afterAll(() => bed.close());

const HOSTS = ["lab1", "lab2"];
const SLOWLY = { interval: 1_000 };
const FOLLOWED = ["cluster", "control", "dashboard", "lab", "monitoring", "networks", "resources", "services"];
const NOT_FOLLOWED = {
	backups: "test/helpers/backup-guide.ts runs its commands",
	docker: "needs a Docker engine: npm run verify:compose",
	install: "needs a registry; test/end-to-end/install installs from npm's cache",
	windows: "needs Wine: npm run verify -- windows",
};

const missingTool = ["jq", "logrotate"].find((tool) => spawnSync(tool, ["--version"]).error !== undefined);
const skipReason = labSkipReason() ?? (missingTool && `there is no ${missingTool} here`);

test("every guide is followed here, or has a reason why not", () => {
	const known = [...FOLLOWED, ...Object.keys(NOT_FOLLOWED)].map((name) => `${name}.md`);
	expect(readdirSync(`${ROOT}docs/running`).toSorted()).toEqual(known.toSorted());
});

describe("the commands of", skipFor(skipReason), () => {
	test("cluster.md start four nodes, and a fifth that status shows too", async () => {
		const { find, start, run } = await openGuide("cluster");
		await start(find("gimps-node cluster")).prints("localhost:8080");
		await start(find("--peers")).prints('"gossip"');
		const shownPorts = async () => (await run(find("gimps-node status"))).match(/^\d{4}(?= )/gm);
		await expect.poll(shownPorts, SLOWLY).toEqual(["5001", "5002", "5003", "5004", "5005"]);
	});

	test("control.md show a node, pause it and let it leave", async () => {
		const { text, find, start, run } = await openGuide("control");
		const node = start("gimps-node --port 5002");
		await node.prints("prime found");
		expect(await run(find("gimps-node status"))).toContain("Largest prime");
		expect(await run(find("status --node"))).toContain("This node      5002 Robinson");
		expect(text).toContain(`\`\`\`\n${await run(find("gimps-node pause"))}\`\`\``);

		await run(find("gimps-node resume"));
		await run(find("gimps-node leave"));
		expect(await node.exitCode).toBe(0);
	});

	test("dashboard.md show a node that was started without --http", async () => {
		const { find, start, run } = await openGuide("dashboard");
		start("gimps-node --port 5002 --workers 0");
		await start(find("gimps-node dashboard")).prints("showing node-5002");
		expect(await run("gimps-node status --http 8080")).toContain("5002 Robinson");
	});

	test("lab.md let two computers find each other, and show them on one page", async () => {
		const { find, start, run } = await openGuide("lab");
		await run(find("gimps-node key"));
		await start(find("gimps-node dht")).prints("49737");
		await run("umask 077 && echo secret > password.txt && cp club.key password.txt ../lab2");

		const command = `${find("gimps-node --join")} ${find("--http-allow")}`;
		for (const host of HOSTS) await start(command.replace("NAME", host), host).prints("table reached");
		await start(find("gimps-node dashboard")).prints("8090");

		const peerCounts = async () => {
			const lines = await run("gimps-node status --json --http 8090 --http-password-file password.txt");
			return lines.match(/^\{.*/gm)?.map((line) => Object.keys(JSON.parse(line).peers).length);
		};
		await expect.poll(peerCounts, SLOWLY).toEqual([1, 1]);
	});

	test("monitoring.md filter, search and rotate a log, and write the metrics of work", async () => {
		const { text, folder, find, start, run } = await openGuide("monitoring");
		const log = () => readFileSync(join(folder, "5001.log"), "utf8");
		const sendJunk = () => run("echo junk > /dev/tcp/127.0.0.1/5001");
		start(`GIMPS_NODE_WORKERS=0 GIMPS_NODE_STALE_AFTER=6 ${find("gimps-node --port")}`);
		await expect.poll(log).toContain("listening");
		start("gimps-node --port 5002 --peers 5001 --to 13 --generate-every 1 --ping-every 1");
		await expect.poll(() => run(find("jq -sc")), SLOWLY).toContain('{"node":5001,"originator":5002,"forwarder":5002');

		await run(`${find("gimps-node --port")} || true`);
		expect(await run(find("cannot run"))).toMatch(/^the data folder .* is in use/);
		await run("kill -9 $(cut -d ' ' -f 1 gimps-data/node-5002/lock.pid)");
		await expect.poll(() => run(find("no peers")), SLOWLY).toMatch(/^\d{4}-\d\d-\d\dT/);
		expect(await run(find("silent_seconds"))).toMatch(/"link closed","reason":"\w[^]*"peer evicted"/);

		const warnings = start(find("pino-pretty"));
		await expect.poll(() => sendJunk().then(warnings.output), SLOWLY).toContain("not-json");
		expect(warnings.output()).not.toContain("INFO");

		const [settings] = /^\/home\/you[^`]*/m.exec(text)!;
		writeFileSync(join(folder, "rotate.conf"), settings.replace("/home/you", folder), { mode: 0o644 });
		await run(`${find("logrotate")} -f`);
		expect(existsSync(join(folder, "5001.log.1.gz"))).toBe(true);
		await expect.poll(() => sendJunk().then(log), SLOWLY).toMatch(/^\{/);

		start(find("--metrics").replace("/var/lib/prometheus/node-exporter", folder));
		await expect.poll(() => readFileSync(join(folder, "gimps.prom"), "utf8")).toMatch(/^gimps_work_running\{.*\} 1$/m);
	});

	test("networks.md connect two computers, and join a public and a private network", async () => {
		const { find, start, run } = await openGuide("networks");
		await start(find("--lan")).prints("listening");
		await start(find("--lan"), "lab2").prints('"gossip"');
		await expect.poll(() => run(find("status --addresses")), SLOWLY).toMatch(/10.77.0.2:5001 +learned +connected/);

		await start("gimps-node dht").prints("49737");
		await run(find("gimps-node key"));
		// The lab's DHT stands in for the public one, and the first node still has the default port.
		const joiners = [find("gimps-node --join"), find("--join club")].map((command, index) =>
			start(`GIMPS_NODE_DHT_BOOTSTRAP=lab1:49737 GIMPS_NODE_PORT=${6001 + index} ${command}`),
		);
		for (const node of joiners) await node.prints("table reached");
	});

	test("resources.md pause a node by day", async () => {
		const { find, start } = await openGuide("resources");
		const hoursAfterNoon = new Date().getUTCHours() - 12;
		const zoneAtNoon = `Etc/GMT${hoursAfterNoon < 0 ? "" : "+"}${hoursAfterNoon}`;
		const node = start(`TZ=${zoneAtNoon} ${find("gimps-node --cores")}`);
		await expect.poll(node.output).toContain("until 22:00");
	});
});

test("the commands of services.md install and remove the service of an ordinary user", async ({ skip }) => {
	const reason = systemdSkipReason();
	if (reason !== undefined) skip(reason);

	const { find } = readGuide("services");
	const machine = new SystemdMachine();
	onTestFinished(() => machine.close());
	await machine.boot();

	const run = async (part: string) => (await machine.run("member", `GIMPS_NODE_NICE=0 ${find(part)}`)).out;
	expect(await run("--service")).toContain("The service is running");
	expect(await run("gimps-node status")).toContain("5001 Cole");
	await expect.poll(() => run("journalctl --user-unit"), SLOWLY).toContain("listening");
	expect(await run("remove-service")).toContain("The data remains");
});

/** The test fails unless it uses every command in the guide's code blocks. */
function readGuide(name: string) {
	const text = readFileSync(`${ROOT}docs/running/${name}.md`, "utf8");
	const inBlocks = [...text.matchAll(/^```sh\n([^`]*)\n```/gm)].flatMap(([, code]) => code!.split("\n"));
	const inSentences = [...text.matchAll(/`([^`\n]+)`/g)].map(([, code]) => code!);
	const unused = new Set(inBlocks);
	onTestFinished(() => expect([...unused], "commands that were not run").toEqual([]));

	/** Returns the guide's first command that contains this text. */
	function find(part: string): string {
		const command = [...inBlocks, ...inSentences].find((each) => each.includes(part));
		if (command === undefined) throw new Error(`${name}.md has no command with ${part}`);
		unused.delete(command);
		return command;
	}
	return { text, find };
}

/** Reads the guide, and creates the hosts on which its commands run. */
async function openGuide(name: string) {
	const home = bed.folder();
	for (const host of HOSTS) mkdirSync(join(home, host), 0o755);
	symlinkSync(`${ROOT}node_modules`, join(home, "node_modules"));
	writeFileSync(join(home, "gimps-node"), `#!/bin/sh\nexec node "${CLI}" "$@"\n`, { mode: 0o755 });
	const PATH = [home, dirname(process.execPath), process.env["PATH"]].join(":");
	const env = {
		...QUICK_START,
		PATH,
		HOME: home,
		GIMPS_NODE_NICE: "0",
		npm_config_offline: "true",
		npm_config_update_notifier: "false",
	};
	const lab = await NetworkLab.open(HOSTS, join(home, "hosts"));
	onTestFinished(() => lab.close());

	function start(command: string, host = "lab1") {
		const [file, ...args] = [...lab.on(host), "bash", "-c", `cd ~/${host} && ${command}`];
		const shell = spawn(file, args, { env, stdio: ["ignore", "pipe", "pipe"] });
		let output = "";
		for (const stream of [shell.stdout, shell.stderr]) stream.on("data", (data) => (output += data));

		const lastWords = () => (shell.exitCode === null ? undefined : output);
		return {
			output: () => output,
			exitCode: new Promise((resolve) => shell.on("close", resolve)),
			prints: (part: string) => until(`${command} prints ${part}`, () => output.includes(part), undefined, lastWords),
		};
	}

	async function run(command: string): Promise<string> {
		const { exitCode, output } = start(command);
		expect(await exitCode, `${command}: ${output()}`).toBe(0);
		return output();
	}

	return { ...readGuide(name), folder: join(home, "lab1"), start, run };
}
