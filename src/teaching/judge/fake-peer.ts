// The peers that the judge impersonates in order to test a user's node, and their links to that node. By default a fake
// peer answers PINGs, and otherwise sends only what a check asks it to send. What happens on a link is recorded in the
// transcript (conversation.ts).
import { attempt } from "../../common/attempt.ts";
import { mistakeIn, mistakeInRest, parseMessage } from "../../protocol/messages/parse.ts";
import { type Conversation, type Entry, messageOf } from "./conversation.ts";
import type { Connection, TrialDependencies } from "./dependencies.ts";

/**
 * The longest line accepted from the node. A longer one closes its link, so that an endless line cannot fill the
 * judge's memory.
 */
const MAX_LINE_BYTES = 1_048_576;
const LINE_FEED = 10;
/** A fake peer's first msg_id is its id multiplied by this number, so that two peers rarely use the same msg_id. */
const MESSAGE_IDS_PER_PEER = 1_000;

/** Some or all fields of a message. */
export type Fields = Readonly<Record<string, unknown>>;

export class FakePeer {
	readonly id: number;
	readonly port: number;
	readonly links: FakeLink[] = [];
	answersPings = true;
	nextMessageId: number;
	readonly conversation: Conversation;
	readonly #dependencies: TrialDependencies;
	#stopListening = (): void => {};

	constructor(id: number, port: number, conversation: Conversation, dependencies: TrialDependencies) {
		this.id = id;
		this.port = port;
		this.conversation = conversation;
		this.#dependencies = dependencies;
		this.nextMessageId = MESSAGE_IDS_PER_PEER * id;
	}

	/** Lets the node under test connect to this peer. */
	async listen(): Promise<this> {
		const onConnection = (connection: Connection): void => {
			this.links.push(new FakeLink(connection, "node", this));
		};
		this.#stopListening = await this.#dependencies.listen(this.port, onConnection);
		return this;
	}

	/** Connects to the node under test. */
	async dial(port: number): Promise<FakeLink> {
		this.links.push(new FakeLink(await this.#dependencies.connect(port), "judge", this));
		return this.link;
	}

	/** The latest link. Most peers have only one. */
	get link(): FakeLink {
		return this.links[this.links.length - 1]!;
	}

	/** The lines that the node has sent to this peer, on all links. */
	get received(): Entry[] {
		return this.links.flatMap((link) => link.received).sort((a, b) => a.at - b.at);
	}

	/** This peer's part of the transcript, in both directions. */
	get entries(): Entry[] {
		return this.conversation.entries.filter(({ peer }) => peer === this.id);
	}

	close(): void {
		this.#stopListening();
		for (const link of this.links) link.close();
	}
}

/** One connection between a fake peer and the node under test. */
export class FakeLink {
	/** Whether PINGs on this link are answered. FakePeer.answersPings must be true as well. */
	answersPings = true;
	readonly number: number;
	/** The lines that the node has sent on this link. */
	readonly received: Entry[] = [];
	closedAt: number | null = null;
	/**
	 * How many PINGs from send() are still unanswered. A PONG does not say which PING it answers, so only a count is
	 * kept.
	 */
	owedPongs = 0;
	readonly #connection: Connection;
	readonly #peer: FakePeer;
	/** The bytes of a line that has not ended yet. */
	readonly #partialLine: number[] = [];

	constructor(connection: Connection, openedBy: Entry["by"], peer: FakePeer) {
		this.#connection = connection;
		this.#peer = peer;
		this.number = peer.conversation.nextLinkNumber++;
		this.#record(openedBy, "dials");
		connection.read(
			(bytes) => this.#onBytes(bytes),
			() => this.#onClosed("node"),
		);
	}

	get isOpen(): boolean {
		return this.closedAt === null;
	}

	/** Describes a common beginner's mistake, such as a missing newline, if the node has made one on this link. */
	get mistake(): string | undefined {
		const mistakes = this.received
			.filter(({ parsed }) => parsed?.kind === "fault")
			.flatMap(({ text }) => mistakeIn(text) ?? []);
		return mistakes[0] ?? mistakeInRest(new TextDecoder().decode(Uint8Array.from(this.#partialLine)));
	}

	/**
	 * Returns the messages of this type that the node has sent on this link, optionally only those after a given time.
	 */
	messages(type: "PING" | "PONG", after = 0): Entry[] {
		return this.received.filter((entry) => entry.at > after && messageOf(entry)?.msg_type === type);
	}

	/**
	 * Builds the peer's next message. `fields` override the defaults, and a field that is undefined is omitted from the
	 * JSON.
	 */
	createMessage(msg_type: string, fields?: Fields): Fields {
		const { id } = this.#peer;
		return {
			msg_type,
			msg_id: this.#peer.nextMessageId++,
			msg_forwarder: id,
			msg_originator: id,
			ttl: 0,
			data: null,
			...fields,
		};
	}

	/** Sends the peer's next message, and returns its entry in the transcript. */
	send(msg_type: string, fields?: Fields): Entry {
		if (msg_type === "PING") this.owedPongs++;
		return this.sendUnanswerable(msg_type, fields);
	}

	/** Like send(), but a PING sent this way is not counted as awaiting a PONG. */
	sendUnanswerable(msg_type: string, fields?: Fields): Entry {
		const text = JSON.stringify(this.createMessage(msg_type, fields));
		return this.write(`${text}\n`, text);
	}

	/** Sends arbitrary bytes. The transcript shows the label instead of them. */
	write(bytes: string | Uint8Array, label: string): Entry {
		if (this.isOpen) this.#connection.write(bytes);
		return this.#record("judge", "says", label);
	}

	close(): void {
		if (!this.isOpen) return;
		this.#onClosed("judge");
		this.#connection.close();
	}

	#onBytes(bytes: Uint8Array): void {
		for (const byte of bytes) {
			if (byte === LINE_FEED) this.#onLine(Uint8Array.from(this.#partialLine.splice(0)));
			else this.#partialLine.push(byte);
		}
		if (this.#partialLine.length > MAX_LINE_BYTES) this.#connection.close();
	}

	#onLine(bytes: Uint8Array): void {
		// "ignoreBOM" keeps a byte-order mark in the text, so that it can be reported as a mistake.
		const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes).replace(/\r$/, "");
		if (text === "" || !this.isOpen) return;

		const isUtf8 = attempt(() => new TextDecoder("utf-8", { fatal: true }).decode(bytes), null) !== null;
		const entry = this.#record(
			"node",
			"says",
			text,
			isUtf8 ? parseMessage(text) : { kind: "fault", fault: { code: "invalid-utf8" } },
		);
		this.received.push(entry);
		if (messageOf(entry)?.msg_type === "PONG" && this.owedPongs > 0) this.owedPongs--;
		if (messageOf(entry)?.msg_type === "PING" && this.answersPings && this.#peer.answersPings) this.send("PONG");
	}

	#onClosed(by: Entry["by"]): void {
		this.closedAt ??= this.#record(by, "hangs up").at;
	}

	#record(by: Entry["by"], what: Entry["what"], text = "", parsed: Entry["parsed"] = null): Entry {
		return this.#peer.conversation.add({ by, peer: this.#peer.id, link: this.number, what, text, parsed });
	}
}
