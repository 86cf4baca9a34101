// The default ports of `gimps-node dht` lie among the ephemeral ports, which the system gives to
// any socket that asks for no particular one. A narrow range makes the rare collisions common.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test, type TestContext } from "vitest";
import { CLI, type DaemonProcess, ROOT } from "../../helpers/daemon-process.ts";
import { labSkipReason, NetworkLab } from "../../helpers/network-lab.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";
import { skipFor } from "../../helpers/skip.ts";

const hasDht = existsSync(`${ROOT}node_modules/hyperdht`);
const skipReason = hasDht ? labSkipReason() : "the optional package hyperdht is not installed";

/** Creates the host of one test, and returns the function that runs gimps-node on it. */
async function openHost({ onTestFinished }: TestContext, ephemeralPorts: string) {
	const bed = new TestBed();
	const cwd = bed.folder();
	const lab = await NetworkLab.open(["host"], join(cwd, "hosts"));
	onTestFinished(async () => {
		await bed.close();
		await lab.close();
	});
	lab.run(`ip netns exec host sh -c 'echo ${ephemeralPorts} >/proc/sys/net/ipv4/ip_local_port_range'`);
	return (line: string): DaemonProcess =>
		bed.run(line.split(" "), { cwd, program: [...lab.onNetworkOf("host"), process.execPath, CLI] });
}

test.concurrent(
	"gimps-node dht does not take its own ports for other sockets",
	skipFor(skipReason),
	async (context) => {
		const run = await openHost(context, "49738 49745");
		for (let start = 0; start < 6; start++) {
			const dht = await run("dht").printed("DHT bootstrap node on UDP ports 49737 to 49740");
			expect(await dht.end("SIGTERM")).toEqual({ code: 0, signal: null });
		}
	},
);

test.concurrent("gimps-node dht ends if only its last port is in use", skipFor(skipReason), async (context) => {
	const run = await openHost(context, "50000 50099");
	await run("dht").printed("DHT bootstrap node on");
	const second = run("dht --port 49734");
	expect(await second.ended).toEqual({ code: 1, signal: null });
	expect(second.stderr).toBe("gimps-node: one of the UDP ports 49734 to 49737 is in use: choose others with --port\n");
});

test.concurrent(
	"gimps-node dht ends if the ports run out after its first nodes",
	skipFor(skipReason),
	async (context) => {
		const run = await openHost(context, "50000 50001");
		const dht = run("dht");
		await until("it has ended", () => dht.hasEnded);
		expect(await dht.ended).toEqual({ code: 1, signal: null });
		expect(dht.stderr).toBe("gimps-node: cannot get enough UDP ports: stop a program that is using many of them\n");
	},
);

test.concurrent(
	"a node that gets no UDP port reports that it finds nobody, and stops as usual",
	skipFor(skipReason),
	async (context) => {
		const run = await openHost(context, "50000 50003");
		await run("dht").printed("DHT bootstrap node on");

		const node = run("--join lab --dht-bootstrap 127.0.0.1:49737 --workers 0 --data-dir data");
		await node.logged("DHT unreachable");
		expect(await node.end("SIGTERM")).toEqual({ code: 0, signal: null });
		expect(node.stderr).toBe("");
	},
);
