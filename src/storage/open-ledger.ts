// The node's database, called the ledger. It holds the lock of the data folder. Usually a thread does the work, so that the event loop never waits for
// the disk: with a disk that takes 100 ms for an fsync, as SD cards do, the event loop would otherwise stop for 100 ms at each durable write. The
// thread takes up to 20 MB, and a cluster of 12 nodes would need half as much memory again, so nodes with --throttle below 100 do without it.
import { once } from "node:events";
import { extname } from "node:path";
import { setImmediate } from "node:timers/promises";
import { MessageChannel, type MessagePort, Worker } from "node:worker_threads";
import type { PackedRecords } from "../search/knowledge/table.ts";
import type { BatchesRead } from "../search/shared/events.ts";
import type { Want } from "../search/payloads.ts";
import { hasRoomForThread } from "../platform/thread-limit.ts";
import { type FolderLock, lockFolder } from "./data-folder.ts";
import { type Change, LedgerError, type Remembered } from "./ledger.ts";
import type { Reply, Request } from "./database-thread.ts";
import { type BatchTexts, type RecordsPart, toBatch, toRow } from "./store.ts";

const THREAD = new URL(`./database-thread${extname(import.meta.url)}`, import.meta.url);

interface LedgerOptions {
	/** Created if it is missing. */
	readonly folder: string;
	/** Receives one line for the log if a damaged database was moved aside. */
	readonly onReport: (line: string) => void;
	/** Default true. Without a thread the caller waits for the disk. */
	readonly hasThread?: boolean;
}

/** Rejects with LedgerError if the folder cannot be used or is in use. */
export async function openLedger(options: LedgerOptions): Promise<Ledger> {
	const { folder, onReport, hasThread = true } = options;
	if (hasThread && !hasRoomForThread())
		throw new LedgerError("unusable", "a node needs 3 GiB of address space, and the limit of this system is lower: raise ulimit -v");
	const lock = lockFolder(folder);
	const thread = hasThread ? new Worker(THREAD, { workerData: folder }) : await openHere(folder);
	try {
		const [reply] = (await once(thread as Worker, "message")) as [Reply];
		if (reply.type === "refused") throw new LedgerError(reply.code, reply.message);
		const { remembered, report } = reply.value as { readonly remembered: Remembered; readonly report?: string };
		if (report !== undefined) onReport(report);
		return new Ledger(thread, lock, remembered);
	} catch (error) {
		await end(thread);
		lock.release();
		throw error;
	}
}

async function end(thread: Worker | MessagePort): Promise<void> {
	if (thread instanceof Worker) await thread.terminate();
	else thread.close();
}

/** Runs the code of the thread in this thread. Requests and replies take the same way. */
async function openHere(folder: string): Promise<MessagePort> {
	const { open } = await import("./database-thread.ts");
	const { port1, port2 } = new MessageChannel();
	open(folder, port2);
	return port1;
}

/** What keep() has acknowledged survives any end of the process. */
export class Ledger {
	readonly remembered: Remembered;
	readonly #thread: Worker | MessagePort;
	readonly #lock: FolderLock;
	/** The requests that wait for a reply, in order. */
	readonly #waiting: PromiseWithResolvers<unknown>[] = [];
	#closing: Promise<void> | undefined;
	/** Why every further request is refused: the ledger is closed, or a bug ended the thread. */
	#refusal: unknown;

	constructor(thread: Worker | MessagePort, lock: FolderLock, remembered: Remembered) {
		this.remembered = remembered;
		this.#thread = thread;
		this.#lock = lock;
		thread.on("message", (reply: Reply) => this.#onReply(reply));
		thread.on("error", (error) => this.#onFault(error));
	}

	/**
	 * Writes a change completely or not at all, in the order of the calls. Resolves when the change survives a power cut; with durable: false when it
	 * survives the end of the process, and a power cut about a second later. Rejects with LedgerError if nothing was written; a later change may succeed.
	 */
	async keep(change: Change, { durable = true }: { readonly durable?: boolean } = {}): Promise<void> {
		await this.#ask({ type: "keep", order: { ...change, durable, batches: (change.batches ?? []).map(toRow) } });
	}

	/** Reads the wanted batches, journal by journal, until a RESULT message is full. */
	async batches(wants: readonly Want[]): Promise<BatchesRead> {
		const { texts, ...read } = (await this.#ask({ type: "pages", wants })) as BatchTexts;
		return { ...read, batches: texts.map(toBatch) };
	}

	/**
	 * Passes on the records of all batches that existed at the opening, in the order in which the batches arrived, in chunks of some thousand. Their keys
	 * are indexes into remembered.journals. Unknown kinds of records are left out. Call it once, before any journal is dropped.
	 */
	async records(onChunk: (chunk: PackedRecords) => void): Promise<void> {
		// The thread prepares one chunk ahead. setImmediate() lets other events have their turn: Node would handle closely following messages of a
		// thread without a break.
		for (let after: number | null = 0, asked = this.#askRecords(0); after !== null;) {
			const part: RecordsPart = await asked;
			({ after } = part);
			if (after !== null) asked = this.#askRecords(after);
			if (part.chunk.rows.length > 0 || part.chunk.finders.length > 0) onChunk(part.chunk);
			await setImmediate();
		}
	}

	/** Writes what is waiting and releases the folder. May be called any number of times. */
	close(): Promise<void> {
		this.#closing ??= this.#close();
		return this.#closing;
	}

	async #close(): Promise<void> {
		try {
			if (this.#refusal === undefined) {
				const closed = this.#ask({ type: "close" });
				this.#refusal = new LedgerError("unusable", "the ledger is closed");
				await closed;
			}
		} finally {
			await end(this.#thread);
			this.#lock.release();
		}
	}

	#askRecords(after: number): Promise<RecordsPart> {
		const asked = this.#ask({ type: "records", after }) as Promise<RecordsPart>;
		// If onChunk() throws, nobody handles a rejection.
		asked.catch(() => undefined);
		return asked;
	}

	#ask(request: Request): Promise<unknown> {
		if (this.#refusal !== undefined) return Promise.reject(this.#refusal);
		const waiting = Promise.withResolvers<unknown>();
		this.#waiting.push(waiting);
		// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread, not a window
		this.#thread.postMessage(request, []);
		return waiting.promise;
	}

	#onReply(reply: Reply): void {
		const waiting = this.#waiting.shift();
		if (reply.type === "done") waiting?.resolve(reply.value);
		else waiting?.reject(new LedgerError(reply.code, reply.message));
	}

	#onFault(error: unknown): void {
		this.#refusal = error;
		for (const { reject } of this.#waiting.splice(0)) reject(error);
	}
}
