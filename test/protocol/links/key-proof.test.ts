// Tests a man-in-the-middle attack: an attacker dials two connected nodes, pretends to each of them
// to be the other, and lets each sign the other's challenge. The nodes must keep their own link.
import { expect, it } from "vitest";
import { keyOf, signature } from "../../simulation/simulated-crypto.ts";
import type { NodeInput } from "../../../src/protocol/events.ts";
import { idOfKey } from "../../../src/protocol/links/key-proof.ts";
import type { AnyMessage } from "../../../src/protocol/messages/kinds.ts";
import { parseMessage } from "../../../src/protocol/messages/parse.ts";
import { Node } from "../../../src/protocol/node.ts";
import { TIMING } from "../../../src/protocol/base/routines.ts";

const [DIRECT_LINK, ATTACKER_LINK] = [1, 2];

/** A node whose signatures are created and verified synchronously. */
class Party {
	readonly id: number;
	readonly key: string;
	readonly #node: Node;
	readonly #onSend: (link: number, message: AnyMessage) => void;

	constructor(id: number, onSend: (link: number, message: AnyMessage) => void) {
		this.id = id;
		this.key = keyOf(`node ${id}`);
		this.#onSend = onSend;

		const options = {
			id,
			key: this.key,
			peers: [],
			advertise: null,
			timing: TIMING,
			primeTtl: 2,
			firstMessageId: 1,
			searches: false,
		};
		const challenge = (): string => keyOf(`challenge of ${id}`);
		this.#node = new Node(options, {
			random: () => 0.5,
			refutes: () => false,
			secondsPerCheck: () => 1,
			challenge,
			sign: (text) => signature(this.key, text),
		});
		this.feed({ type: "start", restored: { primes: [], peers: [] } });
	}

	/** The link on which this node sends messages to the other. */
	linkTo(id: number): number | null | undefined {
		return this.#node.links.linkTo(id)?.opened.link;
	}

	open(link: number, direction: "dialled" | "accepted"): void {
		const host = `10.0.0.${link}`;
		this.feed({ type: "opened", opened: { link, direction, address: `${host}:5001`, host, loopback: false } });
	}

	receive(link: number, message: object): void {
		this.feed({ type: "received", link, received: parseMessage(JSON.stringify(message)) });
	}

	feed(input: NodeInput): void {
		for (const output of this.#node.handle(0, input)) {
			if (output.type === "verify") {
				this.feed({ type: "verified", id: output.id, isValid: signature(output.key, output.text) === output.sig });
			}
			if (output.type === "send") {
				for (const { link } of output.to) this.#onSend(link, output.message);
			}
		}
	}
}

it.for([
	[5_001, 5_002],
	[5_002, 5_001],
])("rejects proofs relayed between %i and %i", ([dialler, listener]) => {
	const inFlight: (() => void)[] = [];
	const parties: Party[] = [];
	// Both links forward every message unchanged.
	const forwardFrom = (index: number) => (link: number, message: AnyMessage) =>
		inFlight.push(() => parties[1 - index]!.receive(link, message));
	const deliverAll = (): void => {
		for (let next = inFlight.shift(); next !== undefined; next = inFlight.shift()) next();
	};

	const [one, other] = [new Party(dialler!, forwardFrom(0)), new Party(listener!, forwardFrom(1))];
	parties.push(one, other);

	const greet = (link: number): void => {
		for (const [from, to] of [
			[one, other],
			[other, one],
		] as const) {
			const envelope = { msg_id: 1_000 + link, msg_forwarder: from.id, msg_originator: from.id, ttl: 0 };
			to.receive(link, { msg_type: "PING", ...envelope, data: null });
			to.receive(link, { msg_type: "HAVE", ...envelope, data: { heads: [], forks: [] } });
		}
		deliverAll();
	};

	other.open(DIRECT_LINK, "accepted");
	one.open(DIRECT_LINK, "dialled");
	greet(DIRECT_LINK);
	for (const party of parties) party.open(ATTACKER_LINK, "accepted");
	greet(ATTACKER_LINK);
	expect(one.linkTo(other.id)).toEqual(DIRECT_LINK);
	expect(other.linkTo(one.id)).toEqual(DIRECT_LINK);
});

it("derives the same ids as earlier releases", () => {
	// Bits 53 and 54 are set in both keys, and bit 1 only in the second.
	expect(idOfKey("AAAAAAAAD".padEnd(43, "A"))).toBe(2 ** 52);
	expect(idOfKey("gAAAAAAAD".padEnd(43, "A"))).toBe(2 ** 52 + 2 ** 51 + 1);
});
