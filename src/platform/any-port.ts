// Lets the system choose a port for a server that must know its port before it listens, such as a node, whose id and
// folder name derive from its port.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";

const MAX_ATTEMPTS = 5;
/** Ports whose servers are still starting. The system may offer them again in the meantime. */
const starting = new Set<number>();

/** Calls `start` with a free port, and again with another if some program takes that one first. */
export async function withFreePort<Result>(host: string, start: (port: number) => Promise<Result>): Promise<Result> {
	for (let attempt = 1; ; attempt++) {
		const port = await findFreePort(host);
		if (starting.has(port)) continue;
		starting.add(port);
		try {
			return await start(port);
		} catch (error) {
			const failure = ((error as Error).cause ?? error) as { readonly code?: string; readonly port?: number };
			if (failure.code !== "EADDRINUSE" || failure.port !== port || attempt >= MAX_ATTEMPTS) throw error;
		} finally {
			starting.delete(port);
		}
	}
}

async function findFreePort(host: string): Promise<number> {
	const server = createServer((socket) => socket.destroy()).listen({ host, port: 0, exclusive: true });
	await once(server, "listening");
	const { port } = server.address() as AddressInfo;
	await once(server.close(), "close");
	return port;
}
