// The one loop in which every core runs, in a daemon, in a simulation and in a browser:
//
//	an input happens -> core.handle() -> its outputs are performed in their order -> a timer is set for core.timerAt()
//
// What differs between these environments is passed in: the clock, and the functions that perform the outputs.
// The driver also enforces write-ahead order. A message that may refer to data still being written waits in a queue until all earlier writes have finished,
// so that peers do not learn of a result that a crash could make this node forget.
import type { AcceptedPrime } from "../protocol/base/events.ts";
import { KINDS } from "../protocol/messages/kinds.ts";
import type { SearchChange } from "../search/shared/events.ts";
import type { Core } from "./core.ts";
import type { ConnectionOutput, EngineOutput, Input, Output, ProofOutput, SignatureOutput } from "./events.ts";

/** The system's clock in a daemon, virtual time in a simulation. */
export interface Clock {
	now(): number;
	/** Sets the one timer of the core, replacing its previous setting. */
	setTimer(time: number, onTimer: () => void): void;
	after(delayMs: number, callback: () => void): void;
}

/** An object with one function for each output of a group, such as { send(output) {…}, dial(output) {…} }. events.ts lists the groups. */
export type Handlers<Group extends Output> = { readonly [Member in Group as Member["type"]]: (output: Member) => void };

interface Storage extends Handlers<Extract<Output, { readonly type: "read-batches" }>> {
	/** Calls back once: with an error, or with null when the records would survive a crash. If isDurable is set, they must also survive a power cut. */
	write(records: Records, isDurable: boolean, done: Done): void;
}

/** What one write stores: accepted primes from the protocol, or changes from the search. */
export interface Records extends SearchChange {
	readonly primes?: readonly AcceptedPrime[];
}

export type Done = (error: Error | null) => void;

interface Observer {
	/** Called after each output is performed. `at` is a time from before that, so that no message appears to be received before it was sent. */
	performed(output: Output, at: number): void;
	/** Logs that storage has started to fail, or that it works again. lost: the number of messages that were dropped meanwhile. */
	write(name: "keeping-failed" | "keeping-recovered", facts: { readonly reason: string } | { readonly lost: number }): void;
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

/** Marks the place of a write in the queue. Writes may finish in any order. */
interface PendingWrite {
	readonly type: "writing";
	isStored: boolean;
}
type Send = Extract<Output, { readonly type: "send" }>;
type AnyHandlers = Readonly<Partial<Record<Output["type"], (output: Output) => void>>>;

export class Driver {
	/** Tests pass a wrapper that observes the core. */
	readonly #core: Pick<Core, "handle" | "timerAt">;
	readonly #dependencies: DriverDependencies;
	readonly #handlers: AnyHandlers;
	/** Writes and the messages that wait for them, in the order in which the core emitted them. */
	readonly #queue: (PendingWrite | Send)[] = [];
	#isFailing = false;
	#droppedMessages = 0;
	#isStopped = false;
	readonly #onTimer = (): void => this.feed({ type: "timer" });

	constructor(core: Pick<Core, "handle" | "timerAt">, dependencies: DriverDependencies) {
		const { connections, storage, signatures, engine, proofs } = dependencies;
		this.#core = core;
		this.#dependencies = dependencies;
		this.#handlers = { ...connections, ...storage, ...signatures, ...engine, ...proofs } as AnyHandlers;
	}

	feed(input: Input): void {
		if (this.#isStopped) return;
		const { clock } = this.#dependencies;
		const now = clock.now();
		for (const output of this.#core.handle(now, input)) this.#perform(output, now);
		clock.setTimer(this.#core.timerAt(), this.#onTimer);
	}

	/** From here on inputs are ignored and no message is sent. */
	stop(): void {
		this.#isStopped = true;
	}

	#perform(output: Output, now: number): void {
		if (output.type === "send")
			return KINDS[output.message.msg_type].waitsForRecords ? this.#sendAfterRecords(output) : this.#send(output, now);
		if (output.type === "record") this.#store({ primes: [output] }, /* isDurable */ true);
		else if (output.type === "store") this.#store(output.change, output.isDurable);
		else this.#handlers[output.type]?.(output);
		this.#dependencies.observer.performed(output, now);
	}

	#send(output: Send, now: number): void {
		if (this.#isStopped) return;
		this.#dependencies.connections.send(output);
		this.#dependencies.observer.performed(output, now);
	}

	/** Sends once all earlier writes have finished. If the queue is full, the message is dropped; after a failure, "keeping-recovered" reports how many were. */
	#sendAfterRecords(output: Send): void {
		if (this.#queue.length === 0) this.#send(output, this.#dependencies.clock.now());
		else if (this.#queue.length < MAX_QUEUE_LENGTH) this.#queue.push(output);
		else this.#droppedMessages++;
	}

	#store(records: Records, isDurable: boolean): void {
		const { storage, clock, observer } = this.#dependencies;
		if (storage === undefined) return;
		const writing: PendingWrite = { type: "writing", isStored: false };
		this.#queue.push(writing);
		// A failed write is repeated until it succeeds.
		const onDone: Done = (error) => {
			if (error === null) {
				writing.isStored = true;
				return this.#flushQueue();
			}
			if (!this.#isFailing) {
				observer.write("keeping-failed", { reason: error.message });
				this.feed({ type: "storage", works: false });
			}
			this.#isFailing = true;
			clock.after(WRITE_RETRY_INTERVAL_MS, () => storage.write(records, isDurable, onDone));
		};
		storage.write(records, isDurable, onDone);
	}

	/** Sends the messages up to the first unfinished write. Reports that storage has recovered once no write is left. */
	#flushQueue(): void {
		while (this.#queue.length > 0) {
			const first = this.#queue[0]!;
			if (first.type === "writing" && !first.isStored) return;
			this.#queue.shift();
			if (first.type === "send") this.#send(first, this.#dependencies.clock.now());
		}
		if (!this.#isFailing) return;
		this.#isFailing = false;
		this.#dependencies.observer.write("keeping-recovered", { lost: this.#droppedMessages });
		this.feed({ type: "storage", works: true });
		this.#droppedMessages = 0;
	}
}
