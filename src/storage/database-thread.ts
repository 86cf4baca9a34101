// Owns the SQLite database, and answers the daemon's requests in the order in which they arrive. Usually runs as a
// worker thread (see node-database.ts). Consecutive writes that are waiting go into one transaction (group commit), so
// that they share one fsync. The SQL itself is in store.ts.
import { type Stats, statSync } from "node:fs";
import { type MessagePort, receiveMessageOnPort, workerData } from "node:worker_threads";
import type { Want } from "../search/payloads.ts";
import { databasePath, markDamaged, openDatabase } from "./database.ts";
import { StorageError, type StorageErrorCode } from "./types.ts";
import { toStorageError } from "./sqlite.ts";
import { type RowChange, Store } from "./store.ts";

export type Request =
	| { readonly type: "write"; readonly change: RowChange }
	| { readonly type: "batches"; readonly wants: readonly Want[] }
	| { readonly type: "records"; readonly afterId: number }
	| { readonly type: "close" };

/**
 * A message from the database thread. The first reports the opening of the database. After that there is one reply for
 * each request.
 */
export type Reply =
	| { readonly type: "done"; readonly value: unknown }
	| { readonly type: "error"; readonly code: StorageErrorCode; readonly message: string };

/** A write that was committed without an fsync gets one within about this time. */
const SYNC_DELAY_MS = 1_000;

/** Opens the database, and answers the requests that arrive at the port. */
export function serveDatabase(folder: string, port: MessagePort): void {
	try {
		const { database, restored, report } = openDatabase(folder);
		answerRequests(folder, port, new Store(database));
		port.postMessage(success({ restored, report }), []);
	} catch (error) {
		port.postMessage(handleError(folder, error), []);
	}
}

function answerRequests(folder: string, port: MessagePort, store: Store): void {
	const path = databasePath(folder);
	const opened = statSync(path);
	let syncTimer: NodeJS.Timeout | undefined;

	const sync = (): void => {
		clearTimeout(syncTimer);
		syncTimer = undefined;
		try {
			if (store.needsSync) store.sync();
		} catch (error) {
			// Retry the fsync later. Nothing is lost yet, and nobody waits for a reply. If the disk stays full, the next
			// write fails too, and its caller reports that.
			handleError(folder, error);
			syncTimer = setTimeout(sync, SYNC_DELAY_MS);
		}
	};
	const write = (changes: readonly RowChange[]): void => {
		if (changes.length === 0) return;

		let reply = success(null);
		try {
			assertSameFile(path, opened);
			store.write(changes);
		} catch (error) {
			reply = handleError(folder, error);
		}

		// A "gap" error means that one change has a batch of results whose predecessor is not stored. Retry the changes one
		// by one, so that only that change fails.
		if (reply.type === "error" && reply.code === "gap" && changes.length > 1) {
			return changes.forEach((change) => write([change]));
		}

		for (const _ of changes) port.postMessage(reply, []);
		if (store.needsSync) syncTimer ??= setTimeout(sync, SYNC_DELAY_MS);
	};
	const answer = (request: Exclude<Request, { readonly type: "write" }>): void => {
		try {
			if (request.type === "batches") return port.postMessage(success(store.batches(request.wants)), []);
			if (request.type === "records") {
				const chunk = store.records(request.afterId);
				return port.postMessage(success(chunk), [chunk.records.rows.buffer as ArrayBuffer]);
			}

			// The request is "close". If this last sync fails, writing the data to the disk is left to the operating system.
			sync();
			clearTimeout(syncTimer);
			store.close();
			port.postMessage(success(null), []);
		} catch (error) {
			port.postMessage(handleError(folder, error), []);
		}
	};
	// Takes all requests that are waiting at the port, so that consecutive writes can be combined.
	port.on("message", (first: Request) => {
		const changes: RowChange[] = [];
		for (
			let request: Request | undefined = first;
			request !== undefined;
			request = receiveMessageOnPort(port)?.message
		) {
			if (request.type === "write") {
				changes.push(request.change);
			} else {
				write(changes.splice(0));
				answer(request);
			}
		}
		write(changes);
	});
}

/**
 * Throws StorageError if the database file was deleted or replaced since it was opened. Writes would still succeed, but
 * could never be read again.
 */
function assertSameFile(path: string, opened: Stats): void {
	const current = statSync(path, { throwIfNoEntry: false });
	if (current?.ino === opened.ino) return;
	// If the device number has changed, the disk was remounted. Don't report the database as "lost" then, because the
	// node reopens its files.
	const code = current === undefined || current.dev === opened.dev ? "lost" : "unusable";
	throw new StorageError(code, `${path} was deleted or replaced while the node ran: start it again`);
}

const success = (value: unknown): Reply => ({ type: "done", value });

/**
 * If the error shows damage, marks the database for replacement at the next start. Returns the reply for the daemon.
 * Rethrows bugs.
 */
function handleError(folder: string, error: unknown): Reply {
	const { code, message } = toStorageError(error, databasePath(folder));
	if (code === "damaged") markDamaged(folder, message);
	return { type: "error", code, message };
}

// Serve only if node-database.ts started this thread. Another program may import this file in its own worker.
const { databaseFolder, port: threadPort } = (workerData ?? {}) as { databaseFolder?: string; port?: MessagePort };
if (databaseFolder !== undefined && threadPort !== undefined) serveDatabase(databaseFolder, threadPort);
