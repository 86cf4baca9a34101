// The transcript of one test scenario of the judge (a "trial", see trial.ts): the lines between the node under test and
// the judge's fake peers, in order and with their times. Checks search it for the messages that they expect, and a
// failed check shows the relevant entries to the user.
import type { AnyMessage, PrimeMessage } from "../../protocol/messages/kinds.ts";
import { mistakeIn, type Received } from "../../protocol/messages/parse.ts";

/** One event on a link. All fields but `parsed` are public, as part of the report of `judge --json`. */
export interface Entry {
	/** Milliseconds since the trial began. */
	readonly at: number;
	readonly by: "node" | "judge";
	/** The id of the fake peer, and the number of the link. */
	readonly peer: number;
	readonly link: number;
	/** Whether a line was sent, the link was opened, or the link was closed. */
	readonly what: "says" | "dials" | "hangs up";
	readonly text: string;
	/** The parsed line, if the node sent it; otherwise null. */
	readonly parsed: Received | null;
}

export class Conversation {
	readonly #clock: () => number;
	readonly #startedAt: number;
	readonly entries: Entry[] = [];
	nextLinkNumber = 0;

	constructor(clock: () => number) {
		this.#clock = clock;
		this.#startedAt = clock();
	}

	now(): number {
		return this.#clock() - this.#startedAt;
	}

	add(entry: Omit<Entry, "at">): Entry {
		const added = { at: this.now(), ...entry };
		this.entries.push(added);
		return added;
	}
}

/** Returns the entry's message if it is a valid one from the node, otherwise null. */
export function messageOf(entry: Entry): AnyMessage | null {
	return entry.parsed?.kind === "message" ? entry.parsed.message : null;
}

export function primeOf(entry: Entry): PrimeMessage | null {
	const message = messageOf(entry);
	return message?.msg_type === "PRIME" ? message : null;
}

/** Explains to the user why a line is not a valid message. */
export function explainInvalid({ parsed, text }: Entry): string {
	if (parsed?.kind !== "fault") return "its msg_type is unknown";
	const field = "field" in parsed.fault ? parsed.fault.field : undefined;
	return [parsed.fault.code, field, mistakeIn(text)].filter((part) => part !== undefined).join(": ");
}
