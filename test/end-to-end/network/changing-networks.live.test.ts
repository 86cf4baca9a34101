// The link and the class on real networks: laptops with several adapters and changing addresses,
// and nginx in front of the page.
import { spawnSync } from "node:child_process";
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { ClusterState } from "../../../src/http/contract.ts";
import type { NodeState } from "../../../src/status/node-state.ts";
import { CLI, type DaemonProcess, ROOT } from "../../helpers/daemon-process.ts";
import { HttpClient, labSkipReason, NetworkLab } from "../../helpers/network-lab.ts";
import { descendants } from "../../helpers/process-tree.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";
import { skipFor, skipIf } from "../../helpers/skip.ts";

const skipReason = labSkipReason();
const hasNginx = spawnSync("nginx", ["-v"]).error === undefined;

describe("a teacher and a student", skipFor(skipReason), () => {
	const bed = new TestBed();
	let lab: NetworkLab;
	let client: HttpClient;
	const on = (host: string, ...command: readonly string[]): DaemonProcess =>
		bed.run(command, { program: lab.on(host) });
	const gimps = (host: string, ...args: readonly string[]): DaemonProcess => on(host, process.execPath, CLI, ...args);
	const ask = <T>(path: string): Promise<T> => client.json<T>(`http://127.0.0.1:8080/${path}`);

	beforeEach(async () => {
		lab = await NetworkLab.open(["teacher", "student"], join(bed.folder(), "hosts"));
		client = new HttpClient(lab.on("teacher"));
	});
	afterEach(async () => {
		await lab.close();
		await bed.close();
	});

	test("the invitation follows the default route, and moves to the next port if the usual one is in use", async () => {
		const other = on(
			"teacher",
			process.execPath,
			"-e",
			'require("node:net").createServer().listen(8090, () => console.log("open"))',
		);
		await until("the usual port is in use", () => other.stdout.includes("open"));

		const teacher = gimps("teacher", "class", "--data-dir", bed.folder());
		await until("the first address is printed", () => teacher.stderr.includes("http://10.77.0.1:8091/"));
		lab.run(`ip -n teacher link add wlan0 type veth peer name air; ip -n teacher link set air up; ip -n teacher link set wlan0 up
			ip -n teacher address add 10.78.0.5/24 dev wlan0; ip -n teacher route add default dev wlan0`);
		await until("the new address is printed", () => teacher.stderr.includes("--join 10.78.0.5:7200"));
		expect((await ask<ClusterState>("cluster")).lesson!.invitation).toContain("--join 10.78.0.5:7200");
		expect(await ask("visitors")).toMatchObject({ url: "http://10.78.0.5:8091/" });
	});

	test("a student without a user name reconnects from a new address, and keeps the id with another adapter", async () => {
		gimps("teacher", "class", "--data-dir", bed.folder());
		await until("the class is open", () => ask("cluster"));
		const folder = bed.folder();
		// In a new user namespace this process has a user id that no passwd file lists.
		const asNobody = ["unshare", "--user", "--map-user=54321", process.execPath, CLI];
		const attend = (): DaemonProcess =>
			on("student", ...asNobody, "class", "--join", "10.77.0.1:7200", "--data-dir", folder);
		const first = attend();
		await until("the student has joined", () => first.stderr.includes("you are node 7004"));
		lab.run("ip -n student address flush dev eth0; ip -n student address add 10.77.0.22/24 dev eth0");
		await until("the student is back", () => first.stderr.includes("you are back in the class, as node 7004"));

		lab.run(`ip -n student link add usb0 type veth peer name phone; ip -n student link set phone up; ip -n student link set usb0 up
			ip -n student address add 10.79.0.2/24 dev usb0; ip -n student address flush dev eth0`);
		process.kill(descendants(first.pid)[0]!, "SIGINT");
		await first.ended;
		lab.run("ip -n student address add 10.77.0.23/24 dev eth0");
		const second = attend();
		expect(await until("the student has joined again", () => /you are node (\d+)/.exec(second.stderr)?.[1])).toBe(
			"7004",
		);
	});

	test(
		"behind nginx, a visitor joins at the public URL and is known by its own address",
		skipIf(!hasNginx, "nginx is not installed"),
		async () => {
			const folder = bed.folder();
			chmodSync(folder, 0o755);
			const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
				.map((kind) => `${kind}_temp_path ${folder};`)
				.join(" ");
			const location = `location /primes/ {
			proxy_pass http://127.0.0.1:8090/;
			proxy_http_version 1.1;
			proxy_set_header Upgrade $http_upgrade;
			proxy_set_header Connection upgrade;
			proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
		}`;
			const server = `http { access_log off; ${temporary} server { listen 80; ${location} } }`;
			writeFileSync(
				join(folder, "nginx.conf"),
				`daemon off; master_process off; pid ${folder}/pid; events {} ${server}`,
			);
			on("teacher", "nginx", "-e", "stderr", "-c", join(folder, "nginx.conf"));
			const options = ["--http", "8080", "--visitors", "8090", "--workers", "0", "--data-dir", folder];
			const node = gimps("teacher", ...options, "--public-url", "http://teacher/primes");
			const browser = new HttpClient(lab.on("student"));
			await until("the page is served", () => browser.json("http://teacher/primes/network"));
			expect(await ask("visitors")).toMatchObject({ url: "http://teacher/primes/" });

			const visit = (origin: string): DaemonProcess => {
				const ping = JSON.stringify({
					msg_type: "PING",
					msg_id: 1,
					msg_forwarder: 77,
					msg_originator: 77,
					ttl: 0,
					data: null,
				});
				const source = `const options = { origin: "${origin}", headers: { "x-forwarded-for": "127.0.0.1" } };
				const socket = new (require(${JSON.stringify(join(ROOT, "node_modules/ws"))}))("ws://teacher/primes/connect/5001", options);
				socket.on("open", () => socket.send('${ping}')).on("error", (error) => console.log(error.message));`;
				return on("student", process.execPath, "-e", source);
			};
			visit("http://teacher");
			const link = await until("the visitor is linked", async () =>
				(await ask<NodeState>("state")).links.find(({ peer }) => peer === 77),
			);
			expect(link.address).toMatch(/^10\.77\.0\.2:/);
			const stranger = visit("http://other.example");
			await until("a page of another site is refused", () => stranger.stdout.includes("403"));
			await until("the operator is told what to do", () => node.stdout.includes("pass it with --public-url"));
		},
	);
});
