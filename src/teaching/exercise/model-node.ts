// A minimal node for calling the student's functions. It has peers, a largest prime and the messages that it has seen.
// Unlike a real node it verifies nothing and corrects nothing, so every mistake shows. The caller delivers what it
// sends.
import type { Action, Message, State } from "../../protocol/respond.ts";

export class ModelNode {
	readonly id: number;
	/** For each peer, when it was last heard from, in seconds. */
	readonly lastHeard: Record<number, number> = {};
	readonly peers: number[];
	largest: { readonly exponent: number; readonly finder: number };
	readonly #seen = new Set<string>();
	readonly #memory: State["memory"];
	readonly #random: () => number;
	#nextMessageId = 100;

	constructor(id: number, peers: readonly number[], now: number, random: () => number, memory = {}) {
		this.id = id;
		this.peers = [...peers];
		for (const peer of peers) this.lastHeard[peer] = now;
		this.largest = { exponent: 2, finder: id };
		this.#random = random;
		this.#memory = memory;
	}

	/** The `state` argument for the student's functions. `now` is in seconds. */
	state(now: number): State {
		// A spread is many times slower than this loop for an object whose keys are large numbers.
		const last_heard: Record<number, number> = {};
		for (const peer of this.peers) last_heard[peer] = this.lastHeard[peer]!;
		return {
			id: this.id,
			peers: [...this.peers],
			biggest_prime: this.largest.exponent,
			biggest_prime_sender: this.largest.finder,
			msg_id: this.#nextMessageId++,
			hasSeen: (message) => message.msg_originator === this.id || this.#seen.has(keyOf(message)),
			now,
			last_heard,
			memory: this.#memory,
			random: this.#random,
		};
	}

	/** Performs the actions other than "send". The list of peers stays as it is. */
	perform(actions: readonly Action[], message: Message, now: number): void {
		for (const action of actions) {
			if (action.do === "remember") this.#seen.add(keyOf(message));
			else if (action.do === "hear" && action.peer in this.lastHeard) this.lastHeard[action.peer] = now;
			else if (action.do === "believe") this.largest = { exponent: action.exponent, finder: action.sender };
		}
	}
}

function keyOf({ msg_originator, msg_id }: Message): string {
	return `${msg_originator} ${msg_id}`;
}
