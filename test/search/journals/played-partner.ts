// Runs the journals of a node in virtual time, with partners that the test plays. There is no cryptography: all signatures are valid, and the hash of a
// batch contains its key and number.
import { headOf, type JournalsPayload } from "../../../src/search/payloads.ts";
import { Journals, type JournalsOutput } from "../../../src/search/journals/journals.ts";
import type { Batch } from "../../../src/search/batch.ts";
import type { Ask, Partner } from "../../../src/search/shared/events.ts";

type Output<Type extends JournalsOutput["type"]> = Extract<JournalsOutput, { readonly type: Type }>;

export function hashOf(key: string, seq: number): string {
	return seq === 0 ? "" : `page-${seq}-of-${key}`;
}

export function batchOf(key: string, seq: number): Batch {
	return { key, seq, prev: hashOf(key, seq - 1), time: 0, records: [[300_007, "X"]], sig: "" };
}

type Question = Parameters<Ask>[0];

/** The answers to the questions of the journals. A question without an answer here waits forever. */
type Answers = { readonly [Type in Question["type"]]?: (question: Extract<Question, { readonly type: Type }>) => object };

export function answering(answers: Answers, later: (answer: (now: number) => void) => void): Ask {
	return (question, onAnswer) => {
		const answer = answers[question.type]?.(question as never) as never;
		if (answer !== undefined) later((now) => onAnswer(now, answer));
	};
}

interface Message<Type extends JournalsPayload["msg_type"]> {
	readonly to: readonly Partner[];
	readonly data: Extract<JournalsPayload, { readonly msg_type: Type }>["data"];
}

/** The messages of this type among the outputs. */
export function messagesIn<Type extends JournalsPayload["msg_type"]>(outputs: readonly JournalsOutput[], type: Type): Message<Type>[] {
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
	signed = 0;
	now = 0;
	/** The length that the text of each batch is said to have. */
	batchBytes = 1_000;
	/** What is still to be done after the current call. */
	readonly #next: (() => void)[] = [];

	constructor(restored: Partial<Parameters<Journals["restore"]>[1]> = {}) {
		const answers: Answers = {
			"verify-batches": ({ batches }) => ({
				type: "batches-verified",
				answers: batches.map(({ key, seq }) => ({ hash: hashOf(key, seq), bytes: this.batchBytes })),
			}),
		};
		this.journals = new Journals("own", {
			random: () => 0,
			sign: () => {
				this.signed++;
				return "";
			},
			hash: () => hashOf("own", this.journals.table.own.seq + 1),
			isConfirmed: ({ key }) => key.startsWith("confirmed"),
			ask: answering(answers, (answer) => this.#next.push(() => answer(this.now))),
			emit: (output) => {
				this.outputs.push(output);
				this.#next.push(() => this.onOutput(output));
			},
		});
		this.do(() => {
			this.journals.restore(this.now, { journals: [], forks: [], needsRecovery: false, unwritten: [], ...restored });
			this.journals.start(this.now);
		});
	}

	/** Calls the journals, and then performs everything that follows from it. */
	do(act: () => void): void {
		this.#next.push(act);
		for (let next = this.#next.shift(); next !== undefined; next = this.#next.shift()) next();
	}

	/** The reaction of partners and of the database to an output. */
	onOutput: (output: JournalsOutput) => void = () => {};

	/** Connects a partner that takes part in the search. */
	connect(link: number): Partner {
		const partner = { link, peer: link };
		this.do(() => this.journals.announcer.greet(this.journals.partners.add(partner), 0));
		this.announce(partner);
		return partner;
	}

	/** The partner announces that it has these journals up to this batch, and proofs of these forks. */
	announce(from: Partner, keys: readonly string[] = [], seq = 1, forks: readonly string[] = []): void {
		const heads = keys.map((key) => headOf(key, seq, hashOf(key, seq)));
		this.do(() => this.journals.onHave(this.now, from, { heads, forks }));
	}

	/** The partner sends these batches. */
	deliver(from: Partner, batches: readonly Batch[]): void {
		this.do(() => this.journals.fetcher.onResult(this.now, from, batches));
	}

	/** From now on partners deliver all batches that are requested. */
	deliverBatches(): void {
		this.onOutput = (output) => {
			for (const { to, data } of messagesIn([output], "WANT")) {
				const batches = data.flatMap(([key, from, count]) => Array.from({ length: count }, (_, index) => batchOf(key, from + index)));
				this.journals.fetcher.onResult(this.now, to[0]!, batches);
			}
		};
	}

	/** Lets time pass and wakes the journals regularly. Returns the outputs of this time. */
	pass(ms: number, everyMs = 100): readonly JournalsOutput[] {
		const before = this.outputs.length;
		for (const end = this.now + ms; this.now < end;) {
			this.now = Math.min(end, this.now + everyMs);
			this.do(() => this.journals.onTimer(this.now));
		}
		return this.outputs.slice(before);
	}

	/** All outputs of this type so far. */
	all<Type extends JournalsOutput["type"]>(type: Type): Output<Type>[] {
		return this.outputs.filter((output): output is Output<Type> => output.type === type);
	}
}
