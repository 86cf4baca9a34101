// The one loop in which every core runs, in a daemon, in a simulation and in a browser:
//
//	an input happens -> core.handle() -> its outputs are performed in their order -> a timer is set for core.timerAt()
//
// What differs between these environments is passed in: the clock, and the functions that perform
// the outputs. The driver also enforces write-ahead order. Writes run one at a time. A message that
// may refer to data still being written waits in a queue until all earlier writes have finished, so
// that peers do not learn of a result that a crash could make this node forget.
import type { AcceptedPrime } from "../protocol/base/events.ts";
import type { NodeOutput } from "../protocol/events.ts";
import { KINDS } from "../protocol/messages/kinds.ts";

export interface AnyOutput {
	readonly type: string;
}

/** A core: the protocol (protocol/node.ts), or the protocol with the search (search/core/core.ts). */
export interface StateMachine<Input, Output> {
	handle(now: number, input: Input): readonly Output[];
	/** When the core wants the next input "timer". */
	timerAt(): number;
}

/** The system's clock in a daemon, virtual time in a simulation. */
export interface Clock {
	now(): number;
	/** Sets the one timer of the core, replacing its previous setting. */
	setTimer(time: number, onTimer: () => void): void;
	after(delayMs: number, callback: () => void): void;
}

/**
 * An object with one function for each output of a group, such as { send(output) {…}, dial(output)
 * {…} }.
 */
export type Handlers<Group extends AnyOutput> = {
	readonly [Member in Group as Member["type"]]: (output: Member) => void;
};

export interface Storage {
	/**
	 * Calls back once: with an error, or with null when the records would survive a crash. If
	 * isDurable is set, they must also survive a power cut.
	 */
	write(records: Records, isDurable: boolean, done: Done): void;
	"read-batches"(output: Read): void;
}

/** What one write stores: accepted primes, or the `change` of an output "store" of the search. */
interface Records {
	readonly primes?: readonly AcceptedPrime[];
}

export type Done = (error: Error | null) => void;

export interface Observer<Output> {
	/** Called with the outputs for one input, before they are performed. */
	decided?(outputs: readonly Output[], now: number): void;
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

type ConnectionOutput = Extract<
	NodeOutput,
	{ readonly type: "send" | "dial" | "trust" | "credit" | "close-link" | "ban" }
>;

interface Dependencies<Output extends AnyOutput> {
	readonly clock: Clock;
	readonly connections: Handlers<ConnectionOutput>;
	/** Without storage nothing is stored, and messages need not wait. */
	readonly storage?: Storage | undefined;
	/** For all other outputs. One without a handler is ignored. */
	readonly handlers: Partial<Handlers<Output>>;
	readonly observer: Observer<Output>;
	/** Called when the outputs for an input have been performed. */
	readonly afterInput?: (() => void) | undefined;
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
type Send = Extract<NodeOutput, { readonly type: "send" }>;
type Read = { readonly type: "read-batches" };
type Queued = Write | Send | Read;
/** The outputs whose order the driver must guard. Only a search emits "store" and "read-batches". */
type Ordered =
	| Extract<NodeOutput, { readonly type: "send" | "record" }>
	| { readonly type: "store"; readonly change: Records; readonly isDurable: boolean }
	| Read;
/** The inputs that the driver itself produces. A core without a search ignores "storage". */
type OwnInput = { readonly type: "timer" } | { readonly type: "storage"; readonly works: boolean };
type AnyHandlers = Readonly<Partial<Record<string, (output: AnyOutput) => void>>>;

export class Driver<Input, Output extends AnyOutput> {
	readonly #core: StateMachine<Input | OwnInput, Output>;
	readonly #dependencies: Omit<Dependencies<AnyOutput>, "handlers">;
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

	constructor(core: StateMachine<Input, Output>, dependencies: Dependencies<Output>) {
		this.#core = core;
		this.#dependencies = dependencies;
		this.#handlers = { ...dependencies.connections, ...dependencies.handlers } as AnyHandlers;
	}

	get isStorageFailing(): boolean {
		return this.#isFailing;
	}

	/** Returns a function that says whether everything that the core has stored so far is written. */
	checkpoint(): () => boolean {
		const requested = this.#dependencies.storage === undefined ? 0 : this.#writesRequested;
		return () => this.#writesDone >= requested;
	}

	feed(input: Input | OwnInput): void {
		if (this.#isStopped) return;
		const { clock, observer, afterInput } = this.#dependencies;
		const now = clock.now();
		const outputs = this.#core.handle(now, input);
		observer.decided?.(outputs, now);
		for (const output of outputs) this.#perform(output, now);
		clock.setTimer(this.#core.timerAt(), this.#onTimer);
		afterInput?.();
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

	#perform(any: AnyOutput, now: number): void {
		const output = any as Ordered;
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
		else this.#handlers[any.type]?.(any);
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
