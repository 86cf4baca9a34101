// Measures what a simulated network did: its tests and how many of them were useful, gaps, and what was sent.
import type { Clock } from "../../src/simulation/clock.ts";
import type { SimulatedDaemon } from "./simulated-daemon.ts";
import { lineLength, sharedLength } from "./line-length.ts";
import { refutes } from "./nature.ts";
import type { Output } from "../../src/node/events.ts";
import { blockOf } from "../../src/search/blocks.ts";
import { MIN_LEASE_SECONDS } from "../../src/search/limits.ts";
import { recordsOf } from "../../src/search/batch.ts";

export interface TallyOptions {
	readonly from: number;
	readonly doubleCheck: number;
	/** Nothing before this time is counted, in ms. */
	readonly since: number;
}

export class Tally {
	readonly #options: TallyOptions;
	readonly #clock: Clock;
	readonly #bytes = new Map<string, number>();
	/** How often each exponent was tested. */
	readonly #tests = new Map<number, number>();
	readonly #settledAt = new Map<number, number>();
	/** How many tests were repeated, by reason. */
	readonly again = new Map<string, number>();
	#lowest: number;
	#highest = 0;
	#leftSince = new Map<number, number>();
	/** The longest time that no node worked on an open exponent below a finished one, in leases. */
	longestLeft = 0;
	/** How many tests all nodes could have made while they were running. */
	capacity = 0;
	#lookedAt = 0;
	#fresh = 0;
	#batchBytes = 0;
	#batches = 0;
	tests = 0;

	constructor(options: TallyOptions, clock: Clock) {
		this.#options = options;
		this.#lowest = options.from;
		this.#clock = clock;
	}

	watch(daemon: SimulatedDaemon): void {
		daemon.onTested = (exponent) => this.#tested(exponent, daemon.core.shared!.tests.reasonOf(exponent) ?? "cancelled");
		daemon.onSent = (message, copies) => {
			const { msg_type } = message;
			if (this.#counts) this.#bytes.set(msg_type, (this.#bytes.get(msg_type) ?? 0) + lineLength(message) * copies);
		};
		daemon.onOutput = (output) => this.#output(output);
	}

	get settled(): number {
		return this.#fresh;
	}

	/** The share of useful tests: the first test of each exponent, and double checks up to their share. */
	get useful(): number {
		if (this.tests === 0) return 0;
		const again = this.tests - this.#fresh;
		return (this.#fresh + Math.min(again, this.#fresh * this.#options.doubleCheck)) / this.tests;
	}

	/** The bytes received per finished exponent and node, by kind of message. */
	bytes(nodes: number): { readonly kind: string; readonly bytes: number }[] {
		return [...this.#bytes].map(([kind, bytes]) => ({ kind, bytes: bytes / this.#fresh / nodes })).sort((a, b) => b.bytes - a.bytes);
	}

	/** The bytes sent for batches, including announcements and requests, relative to the bytes of the batches themselves. */
	get overhead(): number {
		const kinds = ["HAVE", "WANT", "RESULT"];
		return kinds.reduce((sum, kind) => sum + (this.#bytes.get(kind) ?? 0), 0) / this.#batchBytes;
	}

	/** The average size of a batch. */
	get bytesPerBatch(): number {
		return this.#batchBytes / this.#batches;
	}

	/** Called regularly. Looks for open exponents below a finished one on which no node works. */
	look(daemons: readonly SimulatedDaemon[]): void {
		const { now } = this.#clock;
		const up = daemons.filter(({ isUp }) => isUp);
		const seconds = this.#counts ? (now - this.#lookedAt) / 1_000 : 0;
		this.#lookedAt = now;
		this.capacity += up.reduce((sum, daemon) => sum + seconds / daemon.secondsPerTest(this.#options.from), 0);
		while (this.#lowest < this.#highest && (this.#settledAt.has(this.#lowest) || refutes(this.#lowest))) this.#lowest++;
		const held = new Set(up.flatMap(({ core }) => core.shared!.scheduler.own.blocks));
		const left = new Map<number, number>();
		for (let exponent = this.#lowest; exponent < this.#highest; exponent++) {
			if (this.#settledAt.has(exponent) || held.has(blockOf(exponent).start) || refutes(exponent)) continue;
			const since = this.#leftSince.get(exponent) ?? now;
			left.set(exponent, since);
			this.longestLeft = Math.max(this.longestLeft, (now - since) / (MIN_LEASE_SECONDS * 1_000));
		}
		this.#leftSince = left;
	}

	/** The longest time that an exponent stayed open after a higher one was finished, in leases. */
	oldestGap(): number {
		const settled = [...this.#settledAt.keys()].sort((a, b) => b - a);
		const { now } = this.#clock;
		let firstAbove = Number.POSITIVE_INFINITY;
		let oldest = 0;
		for (let exponent = settled[0] ?? 0; exponent >= this.#options.from; exponent--) {
			const at = this.#settledAt.get(exponent);
			if (at === undefined && refutes(exponent)) continue;
			oldest = Math.max(oldest, (at ?? now) - firstAbove);
			firstAbove = Math.min(firstAbove, at ?? Number.POSITIVE_INFINITY);
		}
		return oldest / (MIN_LEASE_SECONDS * 1_000);
	}

	get #counts(): boolean {
		return this.#clock.now >= this.#options.since;
	}

	#tested(exponent: number, reason: string): void {
		const before = this.#tests.get(exponent) ?? 0;
		this.#tests.set(exponent, before + 1);
		if (!this.#counts) return;
		this.tests++;
		if (before === 0) this.#fresh++;
		else this.again.set(reason, (this.again.get(reason) ?? 0) + 1);
	}

	#output(output: Output): void {
		if (output.type !== "store") return;
		for (const { batch } of output.change.batches ?? []) {
			if (!output.isDurable && this.#counts) {
				this.#batchBytes += sharedLength(batch);
				this.#batches++;
			} else if (output.isDurable) for (const { exponent } of recordsOf(batch)) this.#settled(exponent);
		}
	}

	#settled(exponent: number): void {
		if (!this.#settledAt.has(exponent)) this.#settledAt.set(exponent, this.#clock.now);
		this.#highest = Math.max(this.#highest, exponent);
	}
}
