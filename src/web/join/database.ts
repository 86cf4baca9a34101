// The IndexedDB database of a visitor's node, as a map for each object store. stored-format.ts says what is in it. This
// file deals with three things that browsers do:
//
// - They close the connection while the tab is open, as iOS does in the background. A transaction
//   that fails is therefore repeated once on a new connection.
// - They delete the database, when the user clears the site's data or space runs out. It is then
//   written again from the node's memory.
// - They share it between tabs. If two tabs published results with the same key, its signed log would
//   fork, and peers would reject the key. So only the tab that opened the database last can write: it
//   stores a random token as "owner", and each write checks that token in its own transaction. Web
//   Locks cannot be used instead, because browsers do not offer them over plain HTTP.
import { DATABASE_NAME, FORMAT_VERSION, STORES } from "./stored-format.ts";

export type Stores = Readonly<Record<(typeof STORES)[number], IDBObjectStore>>;
/**
 * A callback that issues the IndexedDB requests of one transaction. It is called again if the transaction is retried.
 */
export type Requests<Result = void> = (stores: Stores) => Result;

const OWNER = "owner";

export class Database {
	readonly #token = String(crypto.getRandomValues(new Uint32Array(4)));
	readonly #writeEverything: Requests;
	#connection: Promise<IDBDatabase> | undefined;
	/**
	 * The tail of the transaction queue. Transactions run one at a time, so that a retried write cannot overwrite a newer
	 * one.
	 */
	#queue: Promise<unknown> = Promise.resolve();

	/** `writeEverything` is called to refill the database if the browser has deleted it. */
	constructor(writeEverything: Requests) {
		this.#writeEverything = writeEverything;
	}

	/** Takes the database over from any other tab. Rejects if the browser has no IndexedDB or forbids its use. */
	takeOver(): Promise<void> {
		return this.#transact("readwrite", "strict", ({ values }) => {
			values.put(this.#token, OWNER);
		});
	}

	/** Whether another tab has taken the database over. Resolves after all earlier writes have ended. */
	async isTakenOver(): Promise<boolean> {
		const [owner] = await this.read(({ values }) => [values.get(OWNER)]);
		return owner !== undefined && owner !== this.#token;
	}

	/** Runs the requests in a read-only transaction, and resolves with their results. */
	async read(requests: Requests<IDBRequest[]>): Promise<IDBRequest["result"][]> {
		return (await this.#transact("readonly", "default", requests)).map(({ result }) => result);
	}

	/**
	 * Runs the requests in a write transaction. Resolves when it is committed or, with `isDurable`, when it would survive
	 * a power loss. Rejects if another tab has taken the database over.
	 */
	write(isDurable: boolean, requests: Requests): Promise<void> {
		return this.#transact("readwrite", isDurable ? "strict" : "relaxed", (stores) => {
			const { values } = stores;
			requests(stores);
			const owner = values.get(OWNER);
			owner.addEventListener("success", () => {
				if (owner.result === undefined) {
					values.put(this.#token, OWNER);
					this.#writeEverything(stores);
				} else if (owner.result !== this.#token) {
					values.transaction.abort();
				}
			});
		});
	}

	#transact<Result>(
		mode: IDBTransactionMode,
		durability: IDBTransactionDurability,
		requests: Requests<Result>,
	): Promise<Result> {
		const attempt = async (): Promise<Result> => {
			const connection = (this.#connection ??= connect());
			try {
				const transaction = (await connection).transaction(STORES, mode, { durability });
				const result = requests({ pages: transaction.objectStore("pages"), values: transaction.objectStore("values") });
				await finished(transaction, "complete", "abort");
				return result;
			} catch (error) {
				this.#connection = undefined;
				void connection.then(
					(failed) => failed.close(),
					() => {},
				);
				throw error;
			}
		};
		const outcome = this.#queue.then(attempt).catch(attempt);
		this.#queue = outcome.catch(() => {});
		return outcome;
	}
}

async function connect(): Promise<IDBDatabase> {
	const request = indexedDB.open(DATABASE_NAME, FORMAT_VERSION);
	request.addEventListener("upgradeneeded", () => STORES.forEach((store) => request.result.createObjectStore(store)));
	await finished(request, "success", "error");

	const connection = request.result;
	// Close the connection when a tab with a later version needs to upgrade the database, which it would otherwise block.
	connection.addEventListener("versionchange", () => connection.close());
	return connection;
}

function finished(operation: IDBRequest | IDBTransaction, success: string, failure: string): Promise<void> {
	return new Promise((resolve, reject) => {
		operation.addEventListener(success, () => resolve());
		operation.addEventListener(failure, () => reject(operation.error ?? new Error("the browser's database failed")));
	});
}
