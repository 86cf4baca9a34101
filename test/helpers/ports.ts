// Free TCP ports on loopback. They lie below the ports that the system uses for outgoing
// connections, and below those of the judge and of clusters, and no browser blocks them. Test files
// that run at the same time use different ranges, also in different clones, and a port is not
// returned again soon, since it may not be in use yet.
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { until } from "./until.ts";

/** Above the default ports of nodes (5001 and up) and of a class (7200). */
const LOWEST = 7_220;
const RANGES = 8;
const PORTS_PER_RANGE = 346;
/** A cluster's dashboard and a class's page open ports in this range unless a test gives them others. */
const DEFAULT_PORTS = { lowest: 8_080, highest: 8_099 };

/** Vitest may evaluate this module again for each file of a worker. */
const worker = globalThis as { portRange?: Promise<number> };
let offset = Math.floor(Math.random() * PORTS_PER_RANGE);
let passes = 0;

/** Returns the first of `count` consecutive free ports. */
export async function freePorts(count = 1): Promise<number> {
	const lowest = await (worker.portRange ??= claimRange());
	return until(`${count} consecutive ports are free`, async () => {
		// Each pass starts one port later. Otherwise a few ports in use could block the same long runs in every pass.
		if (offset + count > PORTS_PER_RANGE) offset = passes++ % count;
		const first = lowest + offset;
		offset += count;
		const checks = Array.from({ length: count }, (_, index) => isFree(first + index));
		return (await Promise.all(checks)).every(Boolean) && first;
	});
}

/**
 * Returns the first port of a range. This process keeps it by listening on the port before it. If
 * all ranges are taken, one is shared.
 */
async function claimRange(): Promise<number> {
	const locks = Array.from({ length: RANGES }, (_, index) => LOWEST + index * (PORTS_PER_RANGE + 1));
	for (const port of locks) {
		if ((await listen(port)) !== undefined) return port + 1;
	}
	return locks[process.pid % RANGES]! + 1;
}

async function isFree(port: number): Promise<boolean> {
	if (port >= DEFAULT_PORTS.lowest && port <= DEFAULT_PORTS.highest) return false;
	const server = await listen(port);
	server?.close();
	return server !== undefined;
}

function listen(port: number): Promise<Server | undefined> {
	const server = createServer((socket) => socket.destroy()).listen(port, "127.0.0.1");
	return once(server, "listening").then(
		() => server.unref(),
		() => undefined,
	);
}
