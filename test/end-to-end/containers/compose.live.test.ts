// Tests docker-compose.yml without Docker: runs its commands on four hosts in a virtual network.
import { spawn, spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { loadCommands } from "../../../src/cli/commands.ts";
import type { NodeState } from "../../../src/status/node-state.ts";
import { commandOf, readComposeFile, readImage, type Service } from "../../helpers/compose-file.ts";
import { ROOT, type DaemonProcess } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { HttpClient, labSkipReason, NetworkLab } from "../../helpers/network-lab.ts";
import { freePorts } from "../../helpers/ports.ts";
import { descendants } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";
import { skipFor } from "../../helpers/skip.ts";

const { services, volumes } = readComposeFile();
const image = readImage();
const names = Object.keys(services);

describe("docker-compose.yml", () => {
	test("has four nodes on ports 5001 to 5004, each given only the one before it", () => {
		expect(names).toEqual(["node1", "node2", "node3", "node4"]);
		for (const [index, name] of names.entries()) {
			const command = commandOf(services[name]!).join(" ");
			expect(command).toContain(`--port ${5_001 + index} `);
			expect(command).toContain(`--advertise ${name}:${5_001 + index} `);
			expect(/--peers (\S+)/.exec(command)?.[1]).toBe(index === 0 ? undefined : `${names[index - 1]}:${5_000 + index}`);
		}
	});

	test("publishes node1's peer port and dashboard, and only on this machine", () => {
		expect(names.flatMap((name) => (services[name] as { ports?: string[] }).ports ?? [])).toEqual([
			"127.0.0.1:5001:5001",
			"127.0.0.1:8080:8080",
		]);
	});

	test("gives each service an environment block of its own, so that adding a variable keeps the shared ones", () => {
		const unmerged = parse(readFileSync(`${ROOT}docker-compose.yml`, "utf8"));
		for (const name of names) {
			expect(unmerged.services[name].environment["<<"]).toHaveProperty("GIMPS_NODE_HTTP_PASSWORD");
			expect(services[name]).toMatchObject({ read_only: true, tmpfs: ["/tmp"] });
		}
	});

	test("has one service build the image that all use", () => {
		expect(Object.values(services).filter((service) => "build" in service)).toHaveLength(1);
		for (const { image: used, build, pull_policy: pull } of Object.values(services)) {
			expect(used).toBe("gimps-node");
			expect(build === undefined ? pull : "never").toBe("never");
		}
	});

	test("gives each node a health check, a restart policy and a volume", () => {
		for (const [name, service] of Object.entries(services)) {
			expect(service).toMatchObject({
				init: true,
				restart: "unless-stopped",
				stop_grace_period: expect.any(String),
				user: image.user,
			});
			expect(service.healthcheck.test).toEqual(["CMD", ...image.health]);
			expect(service.volumes).toEqual([`${name}:${image.environment["GIMPS_NODE_DATA_DIR"]}`]);
			expect(volumes).toHaveProperty(name);
		}
		expect(image).toMatchObject({ entrypoint: ["gimps-node"], user: "node" });
		// A published port must accept connections from outside the container.
		expect(image.environment).toMatchObject({
			GIMPS_NODE_HOST: "0.0.0.0",
			GIMPS_NODE_HTTP_HOST: "0.0.0.0",
			GIMPS_NODE_HTTP: "8080",
		});
	});
});

// The health check passes at once for commands without an HTTP server ("healthy"), and otherwise
// sends a request ("asked").
describe("the image", async () => {
	// The script has its own list of flags, which must not miss a new one.
	const [work] = await loadCommands("work");
	const flags = Object.keys(work!.options).filter((name) => work!.options[name]!.isFlag);

	test.each([
		...flags.map((flag): [string, string] => [`gimps-node --${flag} work`, "healthy"]),
		["node /usr/local/bin/gimps-node work --dir /data", "healthy"],
		["/sbin/docker-init -- gimps-node dht", "healthy"],
		["node /usr/local/bin/gimps-node class --name Ada --join lab1:7200", "healthy"],
		["gimps-node --dir . work", "healthy"],
		["gimps-node --primenet --user=me --hours mon-fri_18-8 --pause-on-battery work", "healthy"],
		["gimps-node --json test 61", "healthy"],
		["gimps-node --join lab1:7200 class", "healthy"],
		["sh -c gimps-node_work_--dir_.", "healthy"],
		["docker-init -- sh -c exec_$0 gimps-node work", "healthy"],
		["gimps-node --name work", "asked"],
		["gimps-node --lan --name work", "asked"],
		["gimps-node --name my_work --on-prime echo_test_passed", "asked"],
		["gimps-node --join class", "asked"],
		["node /usr/local/bin/gimps-node class", "asked"],
		["node /usr/local/bin/gimps-node run --name work", "asked"],
		["node /usr/local/bin/gimps-node", "asked"],
	])("with the command %s is %s", async (command, health) => {
		// An underscore stands for a space within an argument.
		const words = command.split(" ").map((word) => word.replaceAll("_", " "));
		const first = spawn("bash", ["-c", "read -r", ...words]);
		const env = { ...process.env, GIMPS_NODE_HTTP: String(await freePorts()) };
		const { status, stderr } = spawnSync("bash", [`${ROOT}bin/healthcheck.sh`, String(first.pid)], {
			env,
			encoding: "utf8",
		});

		first.kill();
		expect(status).toBe(health === "healthy" ? 0 : 1);
		expect(stderr).toMatch(health === "healthy" ? /^$/ : `/127.0.0.1/${env.GIMPS_NODE_HTTP}`);
	});
});

const skipReason =
	labSkipReason() ?? (existsSync(`${ROOT}dist/cli/main.js`) ? undefined : "the command line is not built");

describe("the composed nodes on a network of their own", skipFor(skipReason), () => {
	const bed = new TestBed();
	let lab: NetworkLab | undefined;
	afterAll(async () => {
		await lab?.close();
		await bed.close();
	});

	test("agree on a prime, evict a node whose network fails, and reconnect to it afterwards", async () => {
		const folder = bed.folder();
		lab = await NetworkLab.open(names, join(folder, "hosts"));
		const hosts = names.map((name) => new Host(name, services[name]!, { lab: lab!, bed }));
		await untilConverged(hosts);
		for (const host of hosts) expect(host.health(), host.name).toEqual({ status: 0, stderr: "" });
		expect(hosts.flatMap(({ daemon }) => daemon.log.filter(({ level }) => level !== "info"))).toEqual([]);
		// The page of the first node shows all of them.
		for (const { id } of hosts) expect(await hosts[0]!.stateOf(id)).toMatchObject({ id, awake: true });

		const [cutOff, ...others] = hosts.toReversed() as [Host, ...Host[]];
		lab.cut(cutOff.name);
		const evictions = await Promise.all([
			...others.map((host) => host.daemon.logged("peer evicted", { peer: cutOff.id })),
			...others.map((host) => cutOff.daemon.logged("peer evicted", { peer: host.id })),
		]);
		for (const eviction of evictions) {
			expect(eviction["silent_seconds"]).toBeGreaterThanOrEqual(10);
			// A node is evicted after 10 s, checked every second. The rest is for a busy machine.
			expect(eviction["silent_seconds"]).toBeLessThan(30);
		}
		for (const host of others) {
			expect(new Set([host.id, ...(await host.peers())])).toEqual(new Set(others.map(({ id }) => id)));
		}
		expect(await cutOff.peers()).toEqual([]);

		lab.heal(cutOff.name);
		await untilConverged(hosts);
		for (const { daemon } of hosts) expect(daemon.log.filter(({ level }) => level === "error")).toEqual([]);

		expect(await Promise.all(hosts.map((host) => host.stop()))).toEqual(hosts.map(() => "node stopped"));
		expect(hosts[0]!.health().status).not.toBe(0);
	});
});

/** A service on its host. */
class Host {
	readonly name: string;
	readonly id: number;
	readonly daemon: DaemonProcess;
	readonly #client: HttpClient;
	readonly #health: readonly string[];
	readonly #on: readonly [string, ...string[]];
	readonly #http: string;

	/**
	 * Starts a service as described in the file, but with this clone instead of the image, and with a
	 * folder as its volume.
	 */
	constructor(name: string, service: Service, { lab, bed }: { readonly lab: NetworkLab; readonly bed: TestBed }) {
		const target = service.volumes[0]!.split(":")[1]!;
		const data = bed.folder();
		const localPath = (text: string): string => (text === target ? data : text);
		const command = commandOf(service).map(localPath);
		const environment = Object.entries({ ...image.environment, ...service.environment }).map(([key, text]) => [
			key,
			localPath(text),
		]);
		const env = Object.fromEntries(environment) as Record<string, string>;

		this.name = name;
		this.id = Number(command[command.indexOf("--port") + 1]);
		this.#http = command[command.indexOf("--http") + 1]!;
		this.#on = lab.on(name);
		const bin = bed.folder();
		const script = `#!/bin/sh\nexec "${process.execPath}" "${ROOT}bin/gimps-node.js" "$@"\n`;
		writeFileSync(join(bin, "gimps-node"), script, { mode: 0o755 });
		this.daemon = bed.run(command, {
			tied: false,
			env: { ...env, PATH: `${bin}:${process.env["PATH"]}` },
			program: [...this.#on, ...service.entrypoint],
		});
		this.#client = new HttpClient(this.#on);
		this.#health = service.healthcheck.test.slice(1).map((word) => word.replace("/app/", ROOT));
	}

	state(): Promise<NodeState> {
		return this.#client.json(`http://127.0.0.1:${this.#http}/state`);
	}

	/** Reads the state of another node through this node's page. */
	stateOf(id: number): Promise<NodeState> {
		return this.#client.json(`http://127.0.0.1:${this.#http}/${id}/state`);
	}

	async peers(): Promise<number[]> {
		return Object.keys((await this.state()).peers).map(Number);
	}

	/** Runs the health check as Docker does, and returns its result. */
	health(): { status: number | null; stderr: string } {
		const [program, ...args] = this.#health;
		const [file, ...first] = this.#on;
		const { status, stderr } = spawnSync(file, [...first, program!, ...args], {
			env: { ...process.env, ...image.environment },
			encoding: "utf8",
		});
		return { status, stderr };
	}

	/**
	 * Stops a service as Docker does, with SIGTERM to the program itself and not to the command that
	 * entered its namespace. Returns its last log line.
	 */
	async stop(): Promise<string | undefined> {
		process.kill(descendants(this.daemon.pid)[0]!, "SIGTERM");
		expect((await this.daemon.ended).code).toBe(0);
		return this.daemon.log.at(-1)?.msg;
	}
}

/** Waits until each node lists the three others, and all have the same largest prime and finder. */
function untilConverged(hosts: readonly Host[]): Promise<true> {
	return until("all nodes list each other and agree", async () => {
		const states = await Promise.all(hosts.map((host) => host.state()));
		const ids = hosts.map(({ id }) => id);
		for (const { id, peers } of states) {
			expect(Object.keys(peers).map(Number)).toEqual(ids.filter((other) => other !== id));
		}
		const primes = new Set(
			states.map(({ biggest_prime, biggest_prime_sender }) => `${biggest_prime} ${biggest_prime_sender}`),
		);
		return primes.size === 1 && states[0]!.biggest_prime > 2;
	});
}
