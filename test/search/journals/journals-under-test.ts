// Runs the journals of a node in virtual time, with fake partners that the test controls. There is
// no cryptography: all signatures are valid, and the hash of a batch contains its key and number.
import type { JournalsOutput } from "../../../src/search/journals/dependencies.ts";
import { headOf, type JournalsPayload } from "../../../src/search/payloads.ts";
import { Journals } from "../../../src/search/journals/journals.ts";
import { SEARCH_TIMING } from "../../../src/search/limits.ts";
import type { Batch } from "../../../src/search/batch.ts";
import type { Ask, BatchesRead, Partner } from "../../../src/search/shared/events.ts";

type Output<Type extends JournalsOutput["type"]> = Extract<JournalsOutput, { readonly type: Type }>;

export function hashOf(key: string, seq: number): string {
	return seq === 0 ? "" : `page-${seq}-of-${key}`;
}

export function batchOf(key: string, seq: number): Batch {
	return { key, seq, prev: hashOf(key, seq - 1), time: 0, records: [[300_007, "X"]], sig: "" };
}

type Question = Parameters<Ask>[0];

/**
 * Handlers for the asynchronous requests of the journals, such as signature checks and database
 * reads. A request without a handler is never answered.
 */
type Answers = {
	readonly [Type in Question["type"]]?: (question: Extract<Question, { readonly type: Type }>) => object;
};

export function fakeAsk(answers: Answers, schedule: (answer: (now: number) => void) => void): Ask {
	return (question, onAnswer) => {
		const answer = answers[question.type]?.(question as never) as never;
		if (answer !== undefined) schedule((now) => onAnswer(now, answer));
	};
}

interface Message<Type extends JournalsPayload["msg_type"]> {
	readonly to: readonly Partner[];
	readonly data: Extract<JournalsPayload, { readonly msg_type: Type }>["data"];
}

/** The messages of this type among the outputs. */
export function messagesIn<Type extends JournalsPayload["msg_type"]>(
	outputs: readonly JournalsOutput[],
	type: Type,
): Message<Type>[] {
	return outputs.flatMap((output) =>
		output.type === "send" && output.payload.msg_type === type
			? [{ to: output.to, data: output.payload.data as Message<Type>["data"] }]
			: [],
	);
}

export class JournalsUnderTest {
	readonly journals: Journals;
	/** All outputs so far. */
	readonly outputs: JournalsOutput[] = [];
	/** How many batches the node has signed. */
	signedCount = 0;
	now = 0;
	/** The size that the fake signature check reports for each batch. */
	batchBytes = 1_000;
	/** What the database returns for any request for batches. */
	read: Pick<BatchesRead, "batches" | "bytes"> = { batches: [], bytes: 0 };
	/** Callbacks that run after the current call has returned. */
	readonly #queue: (() => void)[] = [];

	constructor(restored: Partial<Parameters<Journals["restore"]>[1]> = {}) {
		const answers: Answers = {
			"verify-batches": ({ batches }) => ({
				type: "batches-verified",
				answers: batches.map(({ key, seq }) => ({ hash: hashOf(key, seq), bytes: this.batchBytes })),
			}),
			"read-batches": () => ({ type: "batches-read", ...this.read, remaining: [] }),
		};
		this.journals = new Journals("own", {
			timing: SEARCH_TIMING,
			random: () => 0,
			unixMs: (time) => time,
			sign: () => {
				this.signedCount++;
				return "";
			},
			hash: () => hashOf("own", this.journals.table.own.seq + 1),
			isConfirmed: ({ key }) => key.startsWith("confirmed"),
			ask: fakeAsk(answers, (answer) => this.#queue.push(() => answer(this.now))),
			emit: (output) => {
				this.outputs.push(output);
				this.#queue.push(() => this.onOutput(output));
			},
		});
		this.run(() => {
			this.journals.restore(this.now, { journals: [], forks: [], needsRecovery: false, unwritten: [], ...restored });
			this.journals.start(this.now);
		});
	}

	/** Runs an action on the journals, and then all callbacks that it causes. */
	run(action: () => void): void {
		this.#queue.push(action);
		for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) next();
	}

	/** The reaction of partners and of the database to an output. */
	onOutput: (output: JournalsOutput) => void = () => {};

	/** Connects a partner that takes part in the search. */
	connect(link: number): Partner {
		const partner = { link, peer: link };
		this.run(() => this.journals.announcer.greet(this.journals.partners.add(partner), 0));
		this.announce(partner);
		return partner;
	}

	/**
	 * The partner announces that it has these journals up to this batch, and proofs of these forks.
	 */
	announce(from: Partner, keys: readonly string[] = [], seq = 1, forks: readonly string[] = []): void {
		const heads = keys.map((key) => headOf(key, seq, hashOf(key, seq)));
		this.run(() => this.journals.onHave(this.now, from, { heads, forks }));
	}

	/** The partner sends these batches. */
	deliver(from: Partner, batches: readonly Batch[]): void {
		this.run(() => this.journals.fetcher.onResult(this.now, from, batches));
	}

	/** From now on partners deliver all batches that are requested. */
	deliverOnRequest(): void {
		this.onOutput = (output) => {
			for (const { to, data } of messagesIn([output], "WANT")) {
				const batches = data.flatMap(([key, from, count]) =>
					Array.from({ length: count }, (_, index) => batchOf(key, from + index)),
				);
				this.journals.fetcher.onResult(this.now, to[0]!, batches);
			}
		};
	}

	/**
	 * Advances the clock, and fires the timer of the journals at regular intervals. Returns the
	 * outputs of that period.
	 */
	advance(ms: number, everyMs = 100): readonly JournalsOutput[] {
		const before = this.outputs.length;
		for (const end = this.now + ms; this.now < end;) {
			this.now = Math.min(end, this.now + everyMs);
			this.run(() => this.journals.onTimer(this.now));
		}
		return this.outputs.slice(before);
	}

	/**
	 * Like advance(), but fires the timer only when it is due. Throws if it is then still due, which
	 * would keep a real node busy.
	 */
	sleep(ms: number): readonly JournalsOutput[] {
		const [before, end] = [this.outputs.length, this.now + ms];
		while (this.journals.timerAt <= end) {
			this.now = Math.max(this.now, this.journals.timerAt);
			this.run(() => this.journals.onTimer(this.now));
			if (this.journals.timerAt <= this.now) throw new Error("the timer is still due");
		}
		this.now = end;
		return this.outputs.slice(before);
	}

	/** All outputs of this type so far. */
	outputsOfType<Type extends JournalsOutput["type"]>(type: Type): Output<Type>[] {
		return this.outputs.filter((output): output is Output<Type> => output.type === type);
	}
}
