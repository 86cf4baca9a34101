// The one loop in which every core runs, in a daemon, in a simulation and in a browser:
//
//	an input happens -> core.handle() -> its outputs are performed in their order -> a timer is set for core.timerAt()
//
// What differs between these environments is passed in: the clock, and the functions that perform
// the outputs. The driver also enforces write-ahead order. Writes run one at a time. A message that
// may refer to data still being written waits in a queue until all earlier writes have finished, so
// that peers do not learn of a result that a crash could make this node forget.
import type { AcceptedPrime } from "../protocol/base/events.ts";
import { KINDS } from "../protocol/messages/kinds.ts";
import type { SearchChange } from "../search/shared/events.ts";
import type { Core } from "../node/core.ts";
import type { ConnectionOutput, EngineOutput, Input, Output, ProofOutput, SignatureOutput } from "../node/events.ts";

/** The system's clock in a daemon, virtual time in a simulation. */
export interface Clock {
	now(): number;
	/** Sets the one timer of the core, replacing its previous setting. */
	setTimer(time: number, onTimer: () => void): void;
	after(delayMs: number, callback: () => void): void;
}

/**
 * An object with one function for each output of a group, such as { send(output) {…}, dial(output)
 * {…} }. events.ts lists the groups.
 */
export type Handlers<Group extends Output> = { readonly [Member in Group as Member["type"]]: (output: Member) => void };

interface Storage extends Handlers<Extract<Output, { readonly type: "read-batches" }>> {
	/**
	 * Calls back once: with an error, or with null when the records would survive a crash. If
	 * isDurable is set, they must also survive a power cut.
	 */
	write(records: Records, isDurable: boolean, done: Done): void;
}

/** What one write stores: accepted primes from the protocol, or changes from the search. */
export interface Records extends SearchChange {
	readonly primes?: readonly AcceptedPrime[];
}

export type Done = (error: Error | null) => void;

interface Observer {
	/**
	 * Called after each output is performed. `at` is a time from before that, so that no message
	 * appears to be received before it was sent.
	 */
	performed(output: Output, at: number): void;
	/**
	 * Logs that storage has started to fail, or that it works again. lost: the number of messages
	 * that were dropped meanwhile.
	 */
	write(
		name: "keeping-failed" | "keeping-recovered",
		facts: { readonly reason: string } | { readonly lost: number },
	): void;
}

export interface DriverDependencies {
	readonly clock: Clock;
	readonly connections: Handlers<ConnectionOutput>;
	/** Without storage nothing is stored, and messages need not wait. */
	readonly storage?: Storage;
	/** An output without a handler is ignored. */
	readonly signatures?: Handlers<SignatureOutput>;
	readonly engine?: Handlers<EngineOutput>;
	readonly proofs?: Handlers<ProofOutput>;
	readonly observer: Observer;
}

/** A write usually fails because the disk is full, and nobody frees space faster than this. */
const WRITE_RETRY_INTERVAL_MS = 5_000;
/** Enough for minutes of gossip in a busy network. */
const MAX_QUEUE_LENGTH = 10_000;

interface Write {
	readonly type: "write";
	records: Records;
	readonly isDurable: boolean;
}
type Send = Extract<Output, { readonly type: "send" }>;
type Queued = Write | Send | Extract<Output, { readonly type: "read-batches" }>;
type AnyHandlers = Readonly<Partial<Record<Output["type"], (output: Output) => void>>>;

export class Driver {
	/** Tests pass a wrapper that observes the core. */
	readonly #core: Pick<Core, "handle" | "timerAt">;
	readonly #dependencies: DriverDependencies;
	readonly #handlers: AnyHandlers;
	/**
	 * The writes, reads and messages that wait for the current write, in the order in which the core
	 * emitted them.
	 */
	#queue: Queued[] = [];
	#currentWrite: Write | null = null;
	#isWaitingForRetry = false;
	/** Guards #workOffQueue() against storage that answers at once. */
	#isWorking = false;
	#isFailing = false;
	#droppedMessages = 0;
	#writesRequested = 0;
	#writesDone = 0;
	#isStopped = false;
	readonly #onTimer = (): void => this.feed({ type: "timer" });

	constructor(core: Pick<Core, "handle" | "timerAt">, dependencies: DriverDependencies) {
		const { connections, signatures, engine, proofs } = dependencies;
		this.#core = core;
		this.#dependencies = dependencies;
		this.#handlers = { ...connections, ...signatures, ...engine, ...proofs } as AnyHandlers;
	}

	get isStorageFailing(): boolean {
		return this.#isFailing;
	}

	/** Returns a function that says whether everything that the core has stored so far is written. */
	checkpoint(): () => boolean {
		const requested = this.#dependencies.storage === undefined ? 0 : this.#writesRequested;
		return () => this.#writesDone >= requested;
	}

	feed(input: Input): void {
		if (this.#isStopped) return;
		const { clock } = this.#dependencies;
		const now = clock.now();
		for (const output of this.#core.handle(now, input)) this.#perform(output, now);
		clock.setTimer(this.#core.timerAt(), this.#onTimer);
	}

	/**
	 * From here on inputs are ignored and no message is sent. The remaining writes are handed to the
	 * storage, which gets one last chance for each.
	 */
	stop(): void {
		if (this.#isStopped) return;
		this.#isStopped = true;
		const failed = this.#isWaitingForRetry ? this.#currentWrite : null;
		for (const item of [failed, ...this.#queue.splice(0)]) {
			if (item?.type === "write") this.#dependencies.storage?.write(item.records, item.isDurable, () => {});
		}
	}

	#perform(output: Output, now: number): void {
		if (output.type === "send") {
			return KINDS[output.message.msg_type].waitsForRecords ? this.#sendAfterRecords(output) : this.#send(output, now);
		}
		if (output.type === "record") this.#storePrime(output);
		else if (output.type === "store") {
			this.#enqueue({ type: "write", records: output.change, isDurable: output.isDurable });
		}
		// A read must see the earlier writes. But a full disk does not keep peers from fetching what is
		// on it.
		else if (output.type === "read-batches" && !this.#isFailing) this.#enqueue(output);
		else if (output.type === "read-batches") this.#dependencies.storage?.["read-batches"](output);
		else this.#handlers[output.type]?.(output);
		this.#dependencies.observer.performed(output, now);
	}

	/** Peers can move the credit for a prime faster than a disk writes, so only its latest waits. */
	#storePrime(prime: AcceptedPrime): void {
		const records = { primes: [prime] };
		const waiting = this.#queue.find(
			(item) => item.type === "write" && item.records.primes?.[0]?.exponent === prime.exponent,
		);
		if (waiting?.type === "write") waiting.records = records;
		else this.#enqueue({ type: "write", records, isDurable: true });
	}

	#send(output: Send, now: number): void {
		if (this.#isStopped) return;
		this.#dependencies.connections.send(output);
		this.#dependencies.observer.performed(output, now);
	}

	/**
	 * Sends once all earlier writes have finished. If the queue is full, the message is dropped;
	 * after a failure, "keeping-recovered" reports how many were.
	 */
	#sendAfterRecords(output: Send): void {
		if (this.#queue.length < MAX_QUEUE_LENGTH) this.#enqueue(output);
		else this.#droppedMessages++;
	}

	#enqueue(item: Queued): void {
		if (item.type === "write") this.#writesRequested++;
		this.#queue.push(item);
		this.#workOffQueue();
	}

	/**
	 * Performs what is queued, in order, until a write has to be waited for. Reports that storage has
	 * recovered once nothing is left.
	 */
	#workOffQueue(): void {
		if (this.#isWorking) return;
		const { clock, observer, storage } = this.#dependencies;
		this.#isWorking = true;
		while (this.#currentWrite === null && this.#queue.length > 0) {
			const item = this.#queue.shift()!;
			if (item.type === "send") this.#send(item, clock.now());
			else if (item.type === "write") this.#write(item);
			else storage?.["read-batches"](item);
		}
		this.#isWorking = false;
		if (!this.#isFailing || this.#currentWrite !== null) return;
		this.#isFailing = false;
		observer.write("keeping-recovered", { lost: this.#droppedMessages });
		this.#droppedMessages = 0;
		this.feed({ type: "storage", works: true });
	}

	/**
	 * A failed write is repeated until it succeeds. No later one starts meanwhile, or the repetition
	 * could replace a newer value by an older one.
	 */
	#write(write: Write): void {
		const { storage, clock, observer } = this.#dependencies;
		if (storage === undefined || this.#isStopped) return;
		this.#currentWrite = write;
		this.#isWaitingForRetry = false;
		storage.write(write.records, write.isDurable, (error) => {
			if (error === null) {
				this.#currentWrite = null;
				this.#writesDone++;
				return this.#workOffQueue();
			}
			this.#isWaitingForRetry = true;
			clock.after(WRITE_RETRY_INTERVAL_MS, () => this.#write(write));
			if (this.#isFailing) return;
			this.#isFailing = true;
			observer.write("keeping-failed", { reason: error.message });
			const { reads = [], others = [] } = Object.groupBy(this.#queue, ({ type }) =>
				type === "read-batches" ? "reads" : "others",
			);
			this.#queue = others;
			for (const read of reads) if (read.type === "read-batches") storage["read-batches"](read);
			this.feed({ type: "storage", works: false });
		});
	}
}
