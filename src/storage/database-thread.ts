// The thread that owns the database. It performs requests in the order in which they arrive, and writes all changes that are waiting in one
// transaction (group commit), so that they share one fsync.
import { statSync } from "node:fs";
import { type MessagePort, parentPort, receiveMessageOnPort, workerData } from "node:worker_threads";
import type { Want } from "../search/payloads.ts";
import { databasePath, markDamaged, openDatabase } from "./database.ts";
import { LedgerError, type LedgerErrorCode } from "./ledger.ts";
import { toLedgerError } from "./sqlite.ts";
import { Store, type WriteOrder } from "./store.ts";

export type Request =
	| { readonly type: "keep"; readonly order: WriteOrder }
	| { readonly type: "pages"; readonly wants: readonly Want[] }
	| { readonly type: "records"; readonly after: number }
	| { readonly type: "close" };

/** The first one answers the opening, each later one the next request in order. */
export type Reply =
	| { readonly type: "done"; readonly value: unknown }
	| { readonly type: "refused"; readonly code: LedgerErrorCode; readonly message: string };

/** A write that need not be durable at once becomes durable after this time. */
const DURABLE_AFTER_MS = 1_000;

/** Opens the database, and answers the requests that arrive at the port. */
export function open(folder: string, port: MessagePort): void {
	const done = (value: unknown, transferred: ArrayBuffer[] = []): void =>
		port.postMessage({ type: "done", value } satisfies Reply, transferred);
	/** Throws errors that are bugs. */
	const refuse = (error: unknown): void => {
		const { code, message } = markIfDamaged(folder, error);
		port.postMessage({ type: "refused", code, message } satisfies Reply);
	};
	try {
		const { database, ...opened } = openDatabase(folder);
		answerRequests(port, { folder, store: new Store(database), done, refuse });
		done(opened);
	} catch (error) {
		refuse(error);
	}
}

interface Answers {
	readonly folder: string;
	readonly store: Store;
	readonly done: (value: unknown, transferred?: ArrayBuffer[]) => void;
	readonly refuse: (error: unknown) => void;
}

function answerRequests(port: MessagePort, { folder, store, done, refuse }: Answers): void {
	const path = databasePath(folder);
	const inode = inodeOf(path);
	let durabilityTimer: NodeJS.Timeout | undefined;
	const makeDurable = (): void => {
		clearTimeout(durabilityTimer);
		durabilityTimer = undefined;
		try {
			if (store.isVolatile) store.makeDurable();
		} catch (error) {
			// Nothing is lost yet. If the disk is still full, the next write fails, too, and its caller reports that.
			markIfDamaged(folder, error);
			durabilityTimer = setTimeout(makeDurable, DURABLE_AFTER_MS);
		}
	};
	const write = (orders: readonly WriteOrder[]): void => {
		if (orders.length === 0) return;
		try {
			// Writing to a deleted file would succeed, but nobody could open it again.
			if (inodeOf(path) !== inode) throw new LedgerError("unusable", `${path} was deleted or replaced while the node ran: start it again`);
			store.write(orders);
			for (const _ of orders) done(null);
		} catch (error) {
			// If one change leaves a gap, only that one is refused.
			if (error instanceof LedgerError && error.code === "gap" && orders.length > 1) for (const order of orders) write([order]);
			else for (const _ of orders) refuse(error);
		}
		durabilityTimer ??= store.isVolatile ? setTimeout(makeDurable, DURABLE_AFTER_MS) : undefined;
	};
	const answer = (request: Exclude<Request, { readonly type: "keep" }>): void => {
		try {
			if (request.type === "pages") done(store.batches(request.wants));
			else if (request.type === "records") {
				const part = store.records(request.after);
				done(part, [part.chunk.rows.buffer as ArrayBuffer]);
			} else {
				// If this write cannot be made durable, the operating system still writes it later.
				makeDurable();
				clearTimeout(durabilityTimer);
				store.close();
				done(null);
			}
		} catch (error) {
			refuse(error);
		}
	};
	port.on("message", (first: Request) => {
		const orders: WriteOrder[] = [];
		for (let next: Request | undefined = first; next !== undefined; next = receiveMessageOnPort(port)?.message)
			if (next.type === "keep") orders.push(next.order);
			else {
				write(orders.splice(0));
				answer(next);
			}
		write(orders);
	});
}

/** If the error shows that the database is damaged, the next start will move it aside. Throws errors that are bugs. */
function markIfDamaged(folder: string, error: unknown): LedgerError {
	const refusal = toLedgerError(error, databasePath(folder));
	if (refusal.code === "damaged") markDamaged(folder, refusal.message);
	return refusal;
}

function inodeOf(path: string): number {
	return statSync(path, { throwIfNoEntry: false })?.ino ?? 0;
}

if (parentPort !== null) open(workerData as string, parentPort);
