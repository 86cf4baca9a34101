// A room full of phones joins a real node over a virtual network. CROWD_SECONDS sets how long they
// stay.
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { LAPTOP, Room } from "../../web/engines/room.ts";
import type { DaemonProcess } from "../../helpers/daemon-process.ts";
import { labSkipReason } from "../../helpers/network-lab.ts";
import { until } from "../../helpers/until.ts";
import { skipFor } from "../../helpers/skip.ts";

const PHONES = fileURLToPath(new URL("../../helpers/scripted-phones.ts", import.meta.url));
const SECONDS = process.env["CROWD_SECONDS"] ?? "3";
const skipReason = labSkipReason();

describe("a crowd of phones", skipFor(skipReason), () => {
	let room: Room;
	beforeEach(async () => {
		room = await Room.open();
	});
	afterEach(() => room.close());

	/** The phones connect to the node 5001 of this command. */
	async function visit(
		command: readonly string[],
		addresses: readonly string[],
	): Promise<{ server: DaemonProcess; outcome: unknown }> {
		const distinct = [...new Set(addresses)];
		room.lab.run(distinct.map((address) => `ip -n phone address add ${address}/32 dev eth0`).join("\n"));
		// The laptop looks for every address on the virtual network, which has no other exit.
		room.lab.run("ip -n laptop route add default dev eth0");

		const visitors = await room.port();
		const server = room.run([...command, "--visitors", visitors, "--workers", 0, "--data-dir", room.folder()]);
		await server.logged("listening", { node: 5001 });
		await until("the node is offered", async () =>
			(await (await fetch(`http://127.0.0.1:${visitors}/network`)).text()).includes("5001"),
		);

		const program = [...room.lab.onNetworkOf("phone"), process.execPath, PHONES] as const;
		const phones = room.run([`ws://${LAPTOP}:${visitors}/connect/5001`, SECONDS, ...addresses], { program });
		expect((await phones.ended).code, phones.stderr).toBe(0);

		return { server, outcome: JSON.parse(phones.stdout) };
	}

	test("on one Wi-Fi stays connected, and the faulty one may come back", async () => {
		const addresses = Array.from({ length: 100 }, (_, index) => `10.77.0.${index + 10}`);
		const { outcome } = await visit(["run"], addresses);
		expect(outcome).toEqual({ connected: 100, isLateOneConnected: true });
	});

	test("from public addresses stays connected, and the faulty one is banned", async () => {
		const addresses = Array.from({ length: 100 }, (_, index) => `203.0.113.${index + 10}`);
		const { server, outcome } = await visit(["run", "--remote-room"], addresses);
		expect(outcome).toEqual({ connected: 100, isLateOneConnected: false });
		await server.logged("visitor refused", { level: "warn", reason: "banned" });
	});

	test("behind one router stays connected to a cluster, and is not banned for the faulty one", async () => {
		const { outcome } = await visit(["cluster", "--nodes", "2"], Array(100).fill("10.77.0.9"));
		expect(outcome).toEqual({ connected: 100, isLateOneConnected: true });
	});

	test("from one public address is refused with the remedy in the log", async () => {
		const { server, outcome } = await visit(["run"], Array(40).fill("203.0.113.9"));
		expect((outcome as { connected: number }).connected).toBeLessThanOrEqual(8);
		expect((await server.logged("visitor refused"))["hint"]).toContain("--remote-room");
	});

	test("from one public address stays connected with --remote-room", async () => {
		const { outcome } = await visit(["cluster", "--nodes", "1", "--remote-room"], Array(40).fill("203.0.113.9"));
		expect(outcome).toEqual({ connected: 40, isLateOneConnected: true });
	});
});
