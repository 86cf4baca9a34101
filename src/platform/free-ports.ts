// Finds consecutive free ports on the loopback address, for starting several nodes. The range of ports is divided into
// "rows" of equal length. We reserve a row by listening on its last port until close() or the end of the process, so
// that other processes that do the same get other rows.
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { UserError } from "../common/user-error.ts";

/** No row of ports could be reserved. The message is written for the user. */
class NoFreePortsError extends UserError {
	override readonly name = "NoFreePortsError";
}

/**
 * Creates an allocator of `rowLength` consecutive ports at a time. `highest` is exclusive. The range should lie below
 * the ports that the system assigns to outgoing connections.
 */
export function createPortAllocator(
	rowLength: number,
	{ lowest, highest }: { readonly lowest: number; readonly highest: number },
) {
	const rows = Math.floor((highest - lowest) / rowLength);
	let next = Math.floor(Math.random() * rows);
	const reservations: Server[] = [];
	return {
		/**
		 * Reserves `rowLength` consecutive ports and returns the first. The caller can use all of them except the last.
		 * Rejects with NoFreePortsError if no such range is free.
		 */
		row: async (): Promise<number> => {
			for (let tried = 0; tried < rows; tried++) {
				const first = lowest + (next++ % rows) * rowLength;
				const reservation = await tryListen(first + rowLength - 1);
				if (reservation === undefined) continue;

				reservations.push(reservation.unref());
				const others = await Promise.all(Array.from({ length: rowLength - 1 }, (_, index) => tryListen(first + index)));
				for (const server of others) server?.close();
				if (others.every((server) => server !== undefined)) return first;
			}

			throw new NoFreePortsError(
				`no ${rowLength} consecutive free ports from ${lowest} to ${highest - 1}: ` +
					"run fewer judges or clusters at once, or check that programs may listen on 127.0.0.1",
			);
		},
		close: (): void => {
			for (const server of reservations) server.close();
		},
	};
}

/** A free port to suggest in place of one that is busy or privileged; 0, meaning any port, if none is nearby. */
export async function freePortNear(unusable: number): Promise<number> {
	const first = unusable < 1_024 || unusable > 65_000 ? 8_080 : unusable + 1;
	for (let port = first; port < first + 100; port++) {
		if ((await tryListen(port))?.close() !== undefined) return port;
	}
	return 0;
}

/** Listens on the port. Returns undefined if that fails, usually because the port is in use. */
async function tryListen(port: number): Promise<Server | undefined> {
	const server = createServer().listen(port, "127.0.0.1");
	try {
		await once(server, "listening");
		return server;
	} catch {
		return undefined;
	}
}
