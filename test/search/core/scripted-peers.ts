// The others around a ScriptedNode. A Peer is at the other end of a link. An Author is a key that
// signs batches and leases, which any peer may carry.
import { type AnyMessage, type MessageOf, type MessageType, primeText } from "../../../src/protocol/messages/kinds.ts";
import { parseMessage } from "../../../src/protocol/messages/parse.ts";
import { type Batch, batchText } from "../../../src/search/batch.ts";
import { blockOf } from "../../../src/search/blocks.ts";
import { PROOF_PIECE_BYTES } from "../../../src/search/limits.ts";
import { base64Length, headOf, type Head, leaseText, type SignedLease } from "../../../src/search/payloads.ts";
import type { JournalRecord } from "../../../src/search/record.ts";
import { prpResidueOf, residueOf } from "../../simulation/residues.ts";
import { hashOf, keyOf, signature } from "../../simulation/simulated-crypto.ts";
import { factorOf, refutes } from "../../simulation/small-factors.ts";
import type { ScriptedNode } from "./scripted-node.ts";

export class Peer {
	readonly #node: ScriptedNode;
	readonly link: number;
	readonly id: number;
	isPartner = false;
	answersPings = true;
	/** Whether it answers a WANT with the batches that the authors have signed. */
	servesBatches = true;
	/** Called for each message that the node sends to it. */
	listen: (message: AnyMessage) => void = () => {};
	static #lastMessageId = 0;

	constructor(node: ScriptedNode, link: number, id: number) {
		this.#node = node;
		this.link = link;
		this.id = id;
	}

	get isOpen(): boolean {
		return this.#node.peers.has(this.link);
	}

	/** What the node has sent to it since its outputs were cleared. */
	got<Type extends MessageType>(type: Type): MessageOf<Type>[] {
		const sent = this.#node.of("send").filter(({ to }) => to.some(({ link }) => link === this.link));
		return sent
			.map(({ message }) => message)
			.filter((message): message is MessageOf<Type> => message.msg_type === type);
	}

	/** Returns the message, so that it can be repeated. */
	send(msg_type: string, data: unknown = null, fields: object = {}): object {
		const envelope = { msg_id: ++Peer.#lastMessageId, msg_forwarder: this.id, msg_originator: this.id, ttl: 0 };
		const message = { msg_type, ...envelope, data, ...fields };
		this.sendLine(JSON.stringify(message));
		return message;
	}

	sendLine(line: string): void {
		this.#node.feed({ type: "received", link: this.link, received: parseMessage(line) });
	}

	/** Sends a PRIME that this key has signed. */
	sendSigned(data: number, key: string, fields: object = {}): object {
		const prime = { msg_originator: this.id, msg_id: ++Peer.#lastMessageId, data, ...fields };
		const msg_originator_sig = signature(key, primeText(prime as never, key));
		return this.send("PRIME", data, { msg_originator_key: key, msg_originator_sig, ...prime });
	}

	have(have: object = {}): void {
		this.isPartner = true;
		this.send("HAVE", { heads: [], forks: [], version: 2, ...have });
	}

	/** Reports that it has stored all of the node's journal. */
	confirmJournal(): void {
		const last = this.#node.database.batchesOf(this.#node.key).at(-1)!;
		this.have({ heads: [headOf(last.key, last.seq, hashOf(batchText(last)))] });
	}

	proveKey(key = keyOf(`peer ${this.id}`), binding = ""): void {
		const { key: other, options } = this.#node;
		this.send("KEY", { key, challenge: keyOf("own challenge") });
		const text = JSON.stringify([
			"gimps-node link",
			key,
			this.id,
			other,
			options.id ?? 5000,
			keyOf("challenge"),
			binding,
		]);
		this.send("PROOF", { sig: signature(key, text) });
	}

	/** Answers a request for a piece of a file of this size. */
	sendPiece(request: { readonly at: number }, fileBytes: number): void {
		const length = Math.max(0, Math.min(PROOF_PIECE_BYTES, fileBytes - request.at));
		this.send("PIECE", { ...request, bytes: "A".repeat(base64Length(length)) });
	}

	/** From now on it delivers the files that proof() describes. It ignores requests for others. */
	serveProofs(exponents: readonly number[], power?: number): void {
		this.listen = ({ msg_type, data }) => {
			const exponent = msg_type === "PIECE" ? exponents.find((each) => proofHash(each) === data.hash) : undefined;
			if (exponent !== undefined) this.sendPiece(data, proofBytes(exponent, power));
		};
	}

	close(): void {
		this.#node.peers.delete(this.link);
		this.#node.feed({ type: "closed", link: this.link, reason: "ended" });
	}

	onMessage(message: AnyMessage): void {
		this.listen(message);
		if (message.msg_type === "PING" && this.answersPings) this.send("PONG");
		if (message.msg_type !== "WANT" || !this.servesBatches) return;
		const batches = message.data.flatMap(
			([key, from, count]) => this.#node.authors.get(key)?.batches.slice(from - 1, from - 1 + count) ?? [],
		);
		if (batches.length > 0) this.send("RESULT", batches);
	}
}

export class Author {
	readonly #node: ScriptedNode;
	readonly key: string;
	readonly batches: Batch[] = [];
	#leaseNumber = 0;

	constructor(node: ScriptedNode, key: string) {
		this.#node = node;
		this.key = key;
	}

	/** What the node reports about this key. */
	get status() {
		return this.#node.shared.keys.find(({ key }) => key === this.key);
	}

	get trust(): string | undefined {
		return this.status?.trust;
	}

	get head(): Head {
		return [this.key, this.batches.length, hashOf(batchText(this.batches.at(-1))).slice(0, 6)];
	}

	/** Adds a batch to its journal, without telling anybody. */
	sign(records: readonly JournalRecord[] = [[3, "X"]], fields: Partial<Batch> = {}): Batch {
		const { key, batches } = this;
		const prev = batches.length === 0 ? "" : hashOf(batchText(batches.at(-1)));
		const time = Math.floor((this.#node.now + this.#node.clockLagMs) / 1_000);
		const batch = { key, seq: batches.length + 1, prev, time, records, ...fields };
		batches.push({ sig: signature(key, batchText(batch)), ...batch });
		return batches.at(-1);
	}

	/** Signs a batch, and lets time pass until the node has fetched it. */
	publish(...records: JournalRecord[]): void {
		this.sign(records);
		this.deliver();
	}

	deliver(): void {
		const node = this.#node;
		const { carrier } = node;
		const before = node.events("page-taken").length;
		carrier.have({ heads: [this.head] });
		node.msUntil(() => node.events("page-taken").length > before, 1_000);
	}

	/** Delivers the proof that it has signed two versions of its first batch. */
	fork(): void {
		const { carrier } = this.#node;
		const versions = [3, 5].map((exponent) => new Author(this.#node, this.key).sign([[exponent, "X"]]));
		carrier.have({ forks: [this.key] });
		carrier.send("RESULT", versions);
	}

	signLease(exponents: readonly number[], seconds = 60): SignedLease {
		const cells = [...new Set(exponents.map((exponent) => blockOf(exponent).start))].sort((a, b) => a - b);
		const lease = { key: this.key, number: ++this.#leaseNumber, cells, seconds };
		return { ...lease, sig: signature(this.key, leaseText(lease)) };
	}

	/** Leases the blocks of these exponents. */
	lease(exponents: readonly number[], seconds?: number): void {
		this.#node.carrier.send("LEASE", [this.signLease(exponents, seconds)]);
	}
}

// Exponents and records

/** The first exponents from this one up that need a test. */
export function openFrom(from: number, count: number): number[] {
	const open: number[] = [];
	for (let exponent = from; open.length < count; exponent++) {
		if (!refutes(exponent)) open.push(exponent);
	}
	return open;
}

/** The first exponents of the default range. */
export const OPEN = openFrom(300_000, 400);
/** Some of them have a factor that the quick check does not find. */
export const FACTORABLE = OPEN.filter((exponent) => factorOf(exponent) !== null);
export const WRONG = "00000000DEADBEEF";
export const PRIME_RESIDUE = "0000000000000000";

export const ll = (exponent: number, res64 = residueOf(exponent)): JournalRecord => [exponent, "L", res64, 2];
export const prp = (exponent: number, res64 = prpResidueOf(exponent)): JournalRecord => [exponent, "R", res64, 2];
export const checked = (exponent: number, res64 = prpResidueOf(exponent)): JournalRecord => [exponent, "V", res64];
export const factor = (exponent: number): JournalRecord => [exponent, "F", factorOf(exponent)!];
export const proofBytes = (exponent: number, power = 5): number => (power + 1) * Math.ceil(exponent / 8) + 100;
export const proofHash = (exponent: number): string => keyOf(`file ${exponent}`);
export const proof = (exponent: number, power = 5): JournalRecord => [
	exponent,
	"P",
	power,
	proofBytes(exponent, power),
	proofHash(exponent),
];
/** A false factor, for which a key is rejected at once. */
export const LIE: JournalRecord = [299_993, "F", "7"];

export function times<Item>(count: number, make: (index: number) => Item): Item[] {
	return Array.from({ length: count }, (_, index) => make(index));
}
