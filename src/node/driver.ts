// The one loop in which every core runs, in a daemon, in a simulation and in a browser:
//
//	an input happens -> core.handle() -> its outputs are performed in their order -> a timer is set for core.timerAt()
//
// What differs between these places is passed in: the clock, and one function for each output. Write-ahead: a record is stored before any message
// that depends on it is sent.
import type { AcceptedPrime } from "../protocol/base/events.ts";
import { KINDS } from "../protocol/messages/kinds.ts";
import type { SearchChange } from "../search/shared/events.ts";
import type { Core } from "./core.ts";
import type { ConnectionOutput, EngineOutput, Input, Output, ProofOutput, SignatureOutput, StorageOutput } from "./events.ts";

/** The system's clock in a daemon, virtual time in a simulation. */
export interface Clock {
	now(): number;
	/** Calls back once at that time, which replaces the time of an earlier call. */
	setTimer(time: number, onTimer: () => void): void;
	after(forMs: number, call: () => void): void;
}

/** One function for each output of a group. events.ts says what it must do, and by which input it answers. */
export type Handlers<Group extends Output> = { readonly [One in Group as One["type"]]: (output: One) => void };

interface Storage extends Handlers<Extract<StorageOutput, { readonly type: "read-batches" }>> {
	/** Calls back once: with null when the records would survive (durable: also a power cut), with an error if they could not be written. */
	write(records: Records, isDurable: boolean, done: Done): void;
}

/** Records of the protocol and of the search. */
export interface Records extends SearchChange {
	readonly primes?: readonly AcceptedPrime[];
}

export type Done = (error: Error | null) => void;

interface Observer {
	/** Each output, once it was performed. at: when that began, so that no message is reported as sent after it was received. */
	performed(output: Output, at: number): void;
	/** Records cannot be written, so messages that depend on them wait; or they can again, and this many messages were dropped meanwhile. */
	write(name: "keeping-failed" | "keeping-recovered", facts: { readonly reason: string } | { readonly lost: number }): void;
}

export interface DriverDependencies {
	readonly clock: Clock;
	readonly connections: Handlers<ConnectionOutput>;
	/** Without it nothing is stored, and messages need not wait. */
	readonly storage?: Storage;
	/** A node that neither searches nor signs needs none of these three. */
	readonly signatures?: Handlers<SignatureOutput>;
	readonly engine?: Handlers<EngineOutput>;
	readonly proofs?: Handlers<ProofOutput>;
	readonly observer: Observer;
}

/** Time between two attempts to write: nobody frees space on a full disk sooner. */
const RETRY_MS = 5_000;
/** Messages that may wait for storage: minutes of a busy network's gossip. */
const WAITING_MESSAGES = 10_000;

/** A record on its way to the disk. Later ones may be stored before it. */
interface Writing {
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
	/** Records being written, each followed by the messages that may depend on it. */
	readonly #queue: (Writing | Send)[] = [];
	#isFailing = false;
	#lost = 0;
	#isStopped = false;
	readonly #onTimer = (): void => this.feed({ type: "timer" });

	constructor(core: Pick<Core, "handle" | "timerAt">, dependencies: DriverDependencies) {
		const { connections, storage, signatures, engine, proofs } = dependencies;
		[this.#core, this.#dependencies] = [core, dependencies];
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
		if (output.type === "record") this.#store({ primes: [output] }, true);
		else if (output.type === "store") this.#store(output.change, output.isDurable);
		else this.#handlers[output.type]?.(output);
		this.#dependencies.observer.performed(output, now);
	}

	#send(output: Send, now: number): void {
		if (this.#isStopped) return;
		this.#dependencies.connections.send(output);
		this.#dependencies.observer.performed(output, now);
	}

	/** Waits until every earlier record is stored. Messages beyond the limit are dropped, and their number is reported. */
	#sendAfterRecords(output: Send): void {
		if (this.#queue.length === 0) this.#send(output, this.#dependencies.clock.now());
		else if (this.#queue.length < WAITING_MESSAGES) this.#queue.push(output);
		else this.#lost++;
	}

	#store(records: Records, isDurable: boolean): void {
		const { storage } = this.#dependencies;
		if (storage === undefined) return;
		const writing: Writing = { type: "writing", isStored: false };
		this.#queue.push(writing);
		this.#write(storage, writing, records, isDurable);
	}

	/** Repeats a failed write until it succeeds. */
	#write(storage: Storage, writing: Writing, records: Records, isDurable: boolean): void {
		storage.write(records, isDurable, (error) => {
			if (error === null) {
				writing.isStored = true;
				return this.#drain();
			}
			if (!this.#isFailing) {
				this.#dependencies.observer.write("keeping-failed", { reason: error.message });
				this.feed({ type: "storage", works: false });
			}
			this.#isFailing = true;
			this.#dependencies.clock.after(RETRY_MS, () => this.#write(storage, writing, records, isDurable));
		});
	}

	#drain(): void {
		for (let [first] = this.#queue; first !== undefined && (first.type === "send" || first.isStored); [first] = this.#queue) {
			this.#queue.shift();
			if (first.type === "send") this.#send(first, this.#dependencies.clock.now());
		}
		if (!this.#isFailing || this.#queue.some(({ type }) => type === "writing")) return;
		this.#isFailing = false;
		this.#dependencies.observer.write("keeping-recovered", { lost: this.#lost });
		this.feed({ type: "storage", works: true });
		this.#lost = 0;
	}
}
