// On Debian a machine's own name resolves to 127.0.1.1. The commands for a lab must work there.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { CLI } from "../../helpers/daemon-process.ts";
import { labSkipReason, NetworkLab } from "../../helpers/network-lab.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { skipFor } from "../../helpers/skip.ts";

const skipReason = labSkipReason();

describe("on a machine whose name is a loopback address", skipFor(skipReason), () => {
	const bed = new TestBed();
	let lab: NetworkLab;
	let debianHosts = "";
	beforeAll(async () => {
		lab = await NetworkLab.open(["lab1", "lab2"], join(bed.folder(), "hosts"));
		debianHosts = join(bed.folder(), "hosts");
		writeFileSync(debianHosts, "127.0.0.1 localhost\n127.0.1.1 lab1\n");
	});
	afterAll(async () => {
		await lab.close();
		await bed.close();
	});

	function run(host: string, line: string) {
		const ownHosts =
			host === "lab1"
				? ["unshare", "--mount", "sh", "-c", `mount --bind ${debianHosts} /etc/hosts && exec "$@"`, "sh"]
				: [];
		const env = { GIMPS_NODE_DATA_DIR: bed.folder(), GIMPS_NODE_WORKERS: "0" };
		return bed.run(line.split(" "), {
			tied: false,
			env,
			program: [...lab.on(host), ...ownHosts, process.execPath, CLI],
		});
	}

	test("--host NAME warns that nobody can connect", async () => {
		const node = run("lab1", "--host lab1 --port 5011 --advertise [fd00::1]:5011");
		await node.logged("not reachable", {
			hint: "lab1 is 127.0.1.1 here, which is a loopback address; pass --host 0.0.0.0",
		});
		await node.logged("not reachable", {
			hint: "it advertises the IPv6 address fd00::1, but listens only on IPv4; pass --host ::",
		});
		expect(node.log.map(({ msg }) => msg)).not.toContain("open to all");
	});

	test("a node with --dht-bootstrap NAME is found by the others", async () => {
		const dht = run("lab1", "dht");
		await expect.poll(() => dht.stderr).toContain("DHT bootstrap node");

		const first = run("lab1", "--join club --dht-bootstrap lab1:49737");
		await first.logged("table reached");

		// A quiet node accepts no connections, so it has to reach the first one.
		const second = run("lab2", "--join club --dht-bootstrap lab1:49737 --quiet");
		expect(await second.logged("peer joined")).toMatchObject({ peer: (await first.logged("listening"))["node"] });
	});
});
