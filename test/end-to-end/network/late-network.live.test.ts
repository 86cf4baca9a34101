// Nodes and a DHT bootstrap node on machines whose network starts late, changes its address, or
// cannot be listed.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { CLI, ROOT } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { labSkipReason, NetworkLab } from "../../helpers/network-lab.ts";
import { freePorts } from "../../helpers/ports.ts";
import { skipFor, skipIf } from "../../helpers/skip.ts";

const hasDht = existsSync(`${ROOT}node_modules/hyperdht`);
const skipReason = hasDht ? labSkipReason() : "the optional package hyperdht is not installed";
const withoutNetlink = ["python3", `${ROOT}test/helpers/without-netlink.py`, process.execPath, CLI] as const;
const canHideNetworks = hasDht && spawnSync(withoutNetlink[0], [withoutNetlink[1], "true"]).status === 0;

const bed = new TestBed();
let lab: NetworkLab | undefined;
afterEach(async () => {
	await lab?.close();
	await bed.close();
});

test(
	"gimps-node dht uses an address that appears later, and the next one after a change",
	skipFor(skipReason),
	async () => {
		lab = await NetworkLab.open(["early"], join(bed.folder(), "hosts"));
		lab.run("ip -n early address flush dev eth0");
		const dht = bed.run(["dht"], { tied: false, program: [...lab.on("early"), process.execPath, CLI] });
		await dht.printed("--dht-bootstrap 127.0.0.1:49737");
		for (const address of ["10.77.0.8", "10.77.0.9"]) {
			lab.run(`ip -n early address flush dev eth0 && ip -n early address add ${address}/24 dev eth0`);
			await dht.printed(`--dht-bootstrap ${address}:49737`);
		}
	},
);

test(
	"a node that may not list the networks of its machine still finds others",
	skipIf(!canHideNetworks, "needs hyperdht, python3 and seccomp"),
	async () => {
		const port = await freePorts(4);
		const dht = bed.run(["dht", "--port", String(port)], { program: withoutNetlink });
		await dht.printed("DHT bootstrap node on");

		const joining = ["--join", "lab", "--dht-bootstrap", `127.0.0.1:${port}`];
		const [node, other] = await Promise.all([bed.node(joining, { program: withoutNetlink }), bed.node(joining)]);
		await node.logged("link opened");
		expect(node.stderr).toMatch(/^this system does not allow listing [^\n]*\n$/);
		expect(other.stderr).toBe("");
	},
);
