// The default ports of `gimps-node dht` lie among the ephemeral ports, which the system gives to
// any socket that asks for no particular one. A narrow range makes the rare collisions common.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { CLI, type DaemonProcess, ROOT } from "../../helpers/daemon-process.ts";
import { labSkipReason, NetworkLab } from "../../helpers/network-lab.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";
import { skipFor } from "../../helpers/skip.ts";

const hasDht = existsSync(`${ROOT}node_modules/hyperdht`);
const skipReason = hasDht ? labSkipReason() : "the optional package hyperdht is not installed";

const bed = new TestBed();
let lab: NetworkLab | undefined;
afterEach(async () => {
	await bed.close();
	await lab?.close();
});

async function openHost(ephemeralPorts: string): Promise<void> {
	lab = await NetworkLab.open(["host"], join(bed.folder(), "hosts"));
	lab.run(`ip netns exec host sh -c 'echo ${ephemeralPorts} >/proc/sys/net/ipv4/ip_local_port_range'`);
}

function startDht(...args: readonly string[]): DaemonProcess {
	return bed.run(["dht", ...args], { program: [...lab!.onNetworkOf("host"), process.execPath, CLI] });
}

test("gimps-node dht does not take its own ports for other sockets", skipFor(skipReason), async () => {
	await openHost("49738 49745");
	for (let start = 0; start < 6; start++) {
		const dht = await startDht().printed("DHT bootstrap node on UDP ports 49737 to 49740");
		expect(await dht.end("SIGTERM")).toEqual({ code: 0, signal: null });
	}
});

test("gimps-node dht ends if only its last port is in use", skipFor(skipReason), async () => {
	await openHost("50000 50099");
	await startDht().printed("DHT bootstrap node on");
	const second = startDht("--port", "49734");
	expect(await second.ended).toEqual({ code: 1, signal: null });
	expect(second.stderr).toBe("gimps-node: one of the UDP ports 49734 to 49737 is in use: choose others with --port\n");
});

test("gimps-node dht ends if the ports run out after its first nodes", skipFor(skipReason), async () => {
	await openHost("50000 50001");
	const dht = startDht();
	await until("it has ended", () => dht.hasEnded);
	expect(await dht.ended).toEqual({ code: 1, signal: null });
	expect(dht.stderr).toBe("gimps-node: cannot get enough UDP ports: stop a program that is using many of them\n");
});

test("a node that gets no UDP port reports that it finds nobody, and stops as usual", skipFor(skipReason), async () => {
	await openHost("50000 50003");
	await startDht().printed("DHT bootstrap node on");
	const args = ["--join", "lab", "--dht-bootstrap", "127.0.0.1:49737", "--workers", "0", "--data-dir", bed.folder()];
	const node = bed.run(args, { program: [...lab!.onNetworkOf("host"), process.execPath, CLI] });
	await node.logged("table unreachable");
	expect(await node.end("SIGTERM")).toEqual({ code: 0, signal: null });
	expect(node.stderr).toBe("");
});
