// The whole node as one state machine without I/O (sans-I/O). It connects two smaller ones, the protocol (`node`) and the search for primes: it routes each
// input to one or both of them, passes outputs that are meant for the other one across, and returns the remaining outputs to the caller.
// events.ts lists the inputs and outputs, and driver.ts performs the outputs.
import type { NodeInput } from "../protocol/events.ts";
import type { Node } from "../protocol/node.ts";
import type { SoloSearch, SoloInput } from "../search/alone.ts";
import { MIN_SHARED_EXPONENT } from "../search/limits.ts";
import type { SharedInput } from "../search/shared/events.ts";
import type { SharedSearch } from "../search/shared/shared-search.ts";
import type { Input, Output } from "./events.ts";

export class Core {
	readonly node: Node;
	/** At most one of these is set: the node searches either on its own or together with its peers. */
	readonly alone: SoloSearch | null;
	readonly shared: SharedSearch | null;
	#outputs: Output[] = [];

	/** Without a search, the node only verifies and forwards what others find. create-core.ts builds a core with a search. */
	constructor(node: Node, search: { readonly alone?: SoloSearch; readonly shared?: SharedSearch } = {}) {
		this.node = node;
		this.alone = search.alone ?? null;
		this.shared = search.shared ?? null;
	}

	handle(now: number, input: Input): Output[] {
		this.#outputs = [];
		this.#dispatch(now, input);
		return this.#outputs;
	}

	/** When the caller must send the next "timer" input. */
	timerAt(): number {
		return this.node.base.awake ? Math.min(this.node.timerAt(), this.shared?.timerAt() ?? Infinity) : Infinity;
	}

	/** Whether the search range is finished and the node may exit. In a shared search it first waits a while for its peers to receive its results. */
	get isDone(): boolean {
		return this.shared?.isDone ?? this.alone?.isDone ?? false;
	}

	/** Whether the exponent is known to need no further test. A node that searches alone knows this only while its search is running. */
	isResolved(exponent: number): boolean {
		return this.shared?.evidence.isResolved(exponent) ?? exponent <= (this.alone?.above ?? 0);
	}

	#dispatch(now: number, input: Input): void {
		switch (input.type) {
			case "start":
				this.#toNode(now, { type: "start", restored: input.restored.node });
				if (input.restored.search !== null) this.#toSearch(now, { type: "start", restored: input.restored.search });
				return;
			case "timer":
				this.#toNode(now, input);
				return this.node.base.awake ? this.#toSearch(now, input) : undefined;
			case "opened":
			case "received":
			case "closed":
			case "dial-failed":
			case "addresses-found":
			case "verified":
			case "rumour":
			case "sleep":
			case "wake-up":
			case "reset":
				return this.#toNode(now, input);
			case "verdict":
				this.#toNode(now, input);
				return this.#toSearch(now, { type: "claim-tested", exponent: input.exponent, outcome: input.outcome });
			default:
				return this.#toSearch(now, input);
		}
	}

	#toNode(now: number, input: NodeInput): void {
		for (const output of this.node.handle(now, input))
			switch (output.type) {
				case "search":
				case "stop-search":
				case "linked":
				case "unlinked":
				case "shared-message":
					this.#toSearch(now, output);
					break;
				case "check":
					this.#outputs.push(output);
					this.#toSearch(now, { type: "claim-test-started", exponent: output.exponent });
					break;
				default:
					// The search needs to know which primes were announced, to work out who found them.
					if (output.type === "message-received" && output.message.msg_type === "PRIME")
						this.shared?.finders.onPrimeClaimed(now, output.message.data);
					this.#outputs.push(output);
			}
	}

	#toSearch(now: number, input: SharedInput | SoloInput): void {
		for (const output of this.shared?.handle(now, input) ?? this.alone?.handle(input) ?? [])
			switch (output.type) {
				case "found": {
					// As in the base protocol, a prime is announced at once, and the node normally pauses before it searches again.
					const isOutOfOrder = this.shared !== null && output.exponent >= MIN_SHARED_EXPONENT;
					this.#toNode(now, { ...output, isOutOfOrder });
					if (!this.node.base.primes.isSearching) this.#toSearch(now, { type: "pause" });
					// A shared search pauses by itself after a small prime, and resumes here if the find was outdated.
					else if (this.shared !== null && !isOutOfOrder) this.#toSearch(now, { type: "search" });
					break;
				}
				case "confirmed":
					this.#toNode(now, { ...output, claimant: this.shared?.evidence.claimantOf(output.exponent) });
					// If the claimant has been rejected meanwhile, this was a find.
					if (!this.node.base.primes.isSearching) this.#toSearch(now, { type: "pause" });
					break;
				case "search-ended":
				case "bad-signature":
					this.#toNode(now, output);
					break;
				case "send":
					// A node that is asleep sends nothing.
					if (this.node.base.awake) this.#toNode(now, output);
					break;
				default:
					this.#outputs.push(output);
			}
	}
}
