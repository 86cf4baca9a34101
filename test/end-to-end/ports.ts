// Free TCP ports on loopback. They lie below the ports that the system uses for outgoing
// connections, and below those of the judge and of clusters, and no browser blocks them. Test files
// that run at the same time use different ranges, and a port is not returned again soon, since it
// may not be in use yet.
import { once } from "node:events";
import { createServer } from "node:net";

const LOWEST = 7_200;
const RANGES = 8;
const PORTS_PER_RANGE = 350;

const lowest = LOWEST + (Number(process.env["VITEST_POOL_ID"] ?? 0) % RANGES) * PORTS_PER_RANGE;
let offset = Math.floor(Math.random() * PORTS_PER_RANGE);

/** Returns the first of `count` consecutive free ports. */
export async function freePorts(count = 1): Promise<number> {
	for (;;) {
		if (offset + count > PORTS_PER_RANGE) offset = 0;
		const first = lowest + offset;
		offset += count;
		const checks = Array.from({ length: count }, (_, index) => isFree(first + index));
		if ((await Promise.all(checks)).every(Boolean)) return first;
	}
}

async function isFree(port: number): Promise<boolean> {
	const server = createServer().listen(port, "127.0.0.1");
	try {
		await once(server, "listening");
		return true;
	} catch {
		return false;
	} finally {
		server.close();
	}
}
