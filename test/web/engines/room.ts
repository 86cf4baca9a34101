// A room for tests of the pages: a teacher's laptop and a phone on one virtual network, with
// Chromium, Firefox or WebKit on either. The phone reaches the laptop over plain HTTP at an address
// that is not loopback, as in a real room, so limits apply and the page is not a secure context.
// Nothing in the room can reach any other machine, and all its processes end with it.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { join } from "node:path";
import { CLI, type DaemonProcess, type ProcessOptions } from "../../helpers/daemon-process.ts";
import { isFullSweep } from "../../helpers/long.ts";
import { labSkipReason, NetworkLab } from "../../helpers/network-lab.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { DRIVERS, type Engine, missingProgram } from "./drivers.ts";
import { Tab } from "./tab.ts";

const HOSTS = ["laptop", "phone"] as const;
type Host = (typeof HOSTS)[number];
/** The laptop's address, as the phone sees it. */
export const LAPTOP = "10.77.0.1";

/**
 * The engines in which a case runs: all in the full sweeps, and otherwise the given ones. In the gate, each engine must
 * still open gossip.html, the dashboard and the page for phones, and a case keeps any engine in which it found a bug.
 */
export function enginesOf(...inGate: Engine[]): Engine[] {
	return isFullSweep ? (Object.keys(DRIVERS) as Engine[]) : inGate;
}

/** Why this machine cannot test the engine; undefined if it can. */
export function engineSkipReason(engine: Engine): string | undefined {
	return labSkipReason() ?? missingProgram(engine);
}

/**
 * Runs on a host. Receives a listening socket of the test, and connects each of its clients to the
 * same port on the host's loopback.
 */
const RELAY_SOURCE = `process.on("disconnect", process.exit).on("message", (port, server) => {
	server.on("connection", (outer) => {
		const inner = require("node:net").connect(port, "127.0.0.1");
		for (const [from, to] of [[outer, inner], [inner, outer]]) from.setNoDelay().on("error", () => to.destroy()).pipe(to);
	});
	process.send("listening");
})`;

export class Room {
	readonly lab: NetworkLab;
	readonly #bed: TestBed;
	readonly #relays: ChildProcess[] = [];
	readonly #tabs: Tab[] = [];

	static async open(): Promise<Room> {
		const bed = new TestBed();
		const lab = await NetworkLab.open(HOSTS, join(bed.folder(), "hosts"));

		// A link-local IPv6 address would become valid a second later, and Chromium aborts its requests at such a change.
		for (const host of HOSTS) {
			lab.run(`ip -n ${host} link set eth0 addrgenmode none && ip -n ${host} -6 address flush dev eth0`);
		}

		return new Room(bed, lab);
	}

	private constructor(bed: TestBed, lab: NetworkLab) {
		this.#bed = bed;
		this.lab = lab;
	}

	/** A folder that both hosts see, and that is removed with the room. */
	folder(): string {
		return this.#bed.folder();
	}

	/** Runs gimps-node on the laptop. */
	run(args: readonly (string | number)[], options: ProcessOptions = {}): DaemonProcess {
		return this.#bed.run(args.map(String), {
			program: [...this.lab.onNetworkOf("laptop"), process.execPath, CLI],
			...options,
		});
	}

	/**
	 * Returns a free port of a host. The test reaches whatever listens there at the same port of its
	 * own 127.0.0.1.
	 */
	async port(host: Host = "laptop"): Promise<number> {
		const port = await freePorts();
		const server = createServer().listen(port, "127.0.0.1");
		// Another test run on this machine may have just taken the port.
		if (!(await once(server, "listening").catch(() => false))) return this.port(host);

		const [file, ...args] = [...this.lab.onNetworkOf(host), process.execPath, "-e", RELAY_SOURCE];
		const relay = spawn(file, args, { stdio: ["ignore", "ignore", "inherit", "ipc"] });
		this.#relays.push(relay);
		relay.send(port, server);
		await once(relay, "message");
		server.close();
		return port;
	}

	/**
	 * Starts a browser with an empty profile. The live view is served on loopback only, so it needs a
	 * browser on the laptop. Animations keep a processor busy, so by default only the full sweeps show them.
	 */
	async browser(engine: Engine, host: Host = "phone", { isAnimated = isFullSweep } = {}): Promise<Tab> {
		const tab = new Tab(
			await DRIVERS[engine](
				{ prefix: this.lab.on(host), home: this.folder(), port: () => this.port(host) },
				isAnimated,
			),
		);
		this.#tabs.push(tab);
		return tab;
	}

	async close(): Promise<void> {
		await Promise.all(this.#tabs.splice(0).map((tab) => tab.close()));
		for (const relay of this.#relays.splice(0)) relay.kill();
		await this.lab.close();
		await this.#bed.close();
	}
}
