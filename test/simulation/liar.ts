// A hostile peer that claims false primes in its own name and in those of others, floods, replays
// messages, breaks the rules, and disconnects.
import { hashOf, keyOf } from "./simulated-crypto.ts";
import { FIRST_LIAR } from "./invariants.ts";
import type { SimulationDependencies } from "./simulated-daemon.ts";
import type { Host } from "./connections.ts";
import type { LinkOpened } from "../../src/protocol/events.ts";
import type { AnyMessage } from "../../src/protocol/messages/kinds.ts";
import { parseMessage, type Received } from "../../src/protocol/messages/parse.ts";

/** Exponents that pass the quick check but give no prime. */
const PLAUSIBLE_EXPONENTS = [
	67, 101, 103, 109, 137, 139, 149, 157, 199, 227, 241, 257, 263, 269, 271, 293, 347, 379, 401, 449, 1_277, 5_003,
	5_009, 7_919,
];
const REFUTED_EXPONENTS = [11, 23, 29, 2 ** 40, 999_999];
const MERSENNE_EXPONENTS = [3, 5, 7, 13, 17, 19, 31, 61, 89];
/**
 * The messages that a flood sends on each link every 100 ms. This is within the rate limit of one
 * link; only the sum over all links is too high.
 */
const FLOOD_MESSAGES = 8;
const FLOOD_ROUNDS = 50;

export class Liar implements Host {
	readonly port: number;
	readonly #simulation: SimulationDependencies;
	readonly #victims: readonly number[];
	readonly #links = new Set<number>();
	readonly #receivedPrimes: AnyMessage[] = [];
	incarnation = 1;
	isUp = true;
	#messageId = 0;

	constructor(port: number, victims: readonly number[], simulation: SimulationDependencies) {
		this.port = port;
		this.#victims = victims;
		this.#simulation = simulation;
		simulation.connections.attach(this);
		this.#act();
	}

	get openLinks(): number {
		return this.#links.size;
	}

	leave(): void {
		this.isUp = false;
		this.incarnation++;
		this.#simulation.connections.drop(this, true);
	}

	opened(opened: LinkOpened): void {
		this.#links.add(opened.link);
	}

	dialFailed(): void {
		// It dials again anyway.
	}

	closed(link: number): void {
		this.#links.delete(link);
	}

	received(_link: number, received: Received): void {
		if (received.kind === "message" && received.message.msg_type === "PRIME") {
			this.#receivedPrimes.push(received.message);
		}
	}

	#act(): void {
		if (!this.isUp) return;

		const { random, clock, connections } = this.#simulation;
		if (this.#links.size < 4) connections.dial(this, `127.0.0.1:${random.pick(this.#victims)}`);
		if (random.happens(0.0005)) this.#flood(FLOOD_ROUNDS);

		if (this.#links.size > 0) {
			const link = random.pick([...this.#links]);
			if (random.happens(0.02)) {
				connections.hangUp(link, "whim");
			} else {
				for (let count = random.happens(0.05) ? 100 : 1; count > 0; count--) connections.send(link, this.#lie());
			}
		}
		clock.after(random.between(5, 400), () => this.#act());
	}

	/** Sends true PRIMEs of many originators on all links at once. */
	#flood(rounds: number): void {
		const { random, clock, connections } = this.#simulation;
		if (!this.isUp || rounds === 0) return;
		for (const link of this.#links) {
			for (let count = 0; count < FLOOD_MESSAGES; count++) {
				const envelope = {
					msg_forwarder: this.port,
					msg_originator: FIRST_LIAR + random.integer(100, 200),
					msg_id: this.#messageId++,
				};
				connections.send(
					link,
					this.#asReceived({ msg_type: "PRIME", ...envelope, ttl: 3, data: random.pick(MERSENNE_EXPONENTS) }),
				);
			}
		}
		clock.after(100, () => this.#flood(rounds - 1));
	}

	#lie(): Received {
		const { random } = this.#simulation;
		const own = { msg_forwarder: this.port, msg_originator: this.port, msg_id: this.#messageId++ };
		const prime = { ...own, msg_type: "PRIME" as const, ttl: random.integer(0, 64) };
		switch (random.integer(0, 10)) {
			case 0:
				return parseMessage("]".repeat(random.integer(1, 30)));
			case 1:
				return this.#asReceived({ ...prime, data: random.pick(REFUTED_EXPONENTS) });
			case 2:
				return this.#asReceived({ ...prime, data: random.pick(MERSENNE_EXPONENTS) });
			case 3:
				return this.#asReceived({
					...prime,
					data: random.pick(PLAUSIBLE_EXPONENTS),
					msg_originator: random.pick(this.#victims),
				});
			case 4:
				return this.#asReceived({
					...prime,
					data: random.pick(PLAUSIBLE_EXPONENTS),
					msg_originator: FIRST_LIAR + random.integer(100, 999),
				});
			case 5:
				return this.#receivedPrimes.length === 0
					? this.#asReceived({ ...prime, data: 67 })
					: this.#asReceived({ ...random.pick(this.#receivedPrimes), msg_forwarder: this.port, ttl: 64 });
			case 6:
				return parseMessage(JSON.stringify({ ...own, msg_type: "HELLO", data: {} }));
			case 7:
				return this.#asReceived({ ...own, msg_type: "PING", ttl: 0, data: null });
			case 9: {
				// A PRIME in the name of an honest node with an invalid signature, which any node may
				// forward.
				const msg_originator = random.pick(this.#victims);
				const signature = {
					msg_originator_key: keyOf(`key ${msg_originator}`),
					msg_originator_sig: hashOf("no").repeat(2),
				};
				return this.#asReceived({ ...prime, data: random.pick(MERSENNE_EXPONENTS), msg_originator, ...signature });
			}
			case 8:
				return this.#asReceived({ ...own, msg_type: "PONG", msg_id: random.integer(0, 5), ttl: 9, data: null });
			default:
				return this.#asReceived({
					...prime,
					data: random.pick(PLAUSIBLE_EXPONENTS),
					msg_originator_addr: `127.0.0.1:${random.integer(1, 65_535)}`,
				});
		}
	}

	#asReceived(message: AnyMessage): Received {
		return parseMessage(JSON.stringify(message));
	}
}
