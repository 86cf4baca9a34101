// The sentences with which the exercise describes a run of the visitor's function: what it did to the network, or why it failed.
import { defaultName } from "../../common/node-names.ts";
import { formatInt, sum } from "../common/format.ts";
import type { Failure } from "./runner.ts";
import { connectedCounts, DURATION_MS, FIRST_ID, NODE_COUNT, type PrimeSpread, spreadOfPrimes } from "./trace.ts";
import type { FunctionError, Result } from "./worker.ts";

/** Primes that were found less than this long before the end are left out, because they had no time to spread. */
const MIN_SPREAD_MS = 4_000;

/** The hint tells a beginner what to do first. */
export function headlineOf({ trace, verdicts, errors }: Result, hint: string): readonly [title: string, caption: string] {
	const primes = spreadOfPrimes(trace).filter(({ at }) => at < DURATION_MS - MIN_SPREAD_MS);
	if (trace.floodedAt !== null) {
		const traffic = `${formatInt(trace.messages.length)} messages in ${Math.round(trace.floodedAt / 1_000)} s`;
		return ["They drown in copies.", `${traffic}, and only ${sum(primes.map(({ reached }) => reached))} of them brought news.`];
	}
	if ((connectedCounts(trace).at(-1)?.count ?? 0) < NODE_COUNT / 2)
		return ["They forget each other.", `A node evicts a peer after 10 seconds of silence, and your function records no contact. ${hint}`];
	if (errors.length > 0)
		return ["It fails now and then.", "When your function fails, the message stays unanswered and the node carries on."];
	const { reached = 0, messages = 0 } = typicalSpread(primes) ?? {};
	const others = NODE_COUNT - 1;
	// The limited ttl may keep a prime from the most distant node, even if the function is correct.
	if (reached < others - 1)
		return ["They stay in touch, but news does not travel.", `A new prime reaches ${reached} of ${others} other nodes.`];
	const cost = `It takes ${formatInt(messages)} messages to tell ${reached} others about a prime.`;
	const unmet = verdicts.filter(({ status }) => status !== "holds").length;
	if (unmet > 0) return ["They gossip.", `${unmet === 1 ? "One rule is" : `${unmet} rules are`} not met yet. ${cost}`];
	return [`Your function runs a network of ${NODE_COUNT}.`, cost];
}

/** Returns the prime with the median number of messages among the last five. Earlier ones are not typical, since the nodes did not know each other yet. */
function typicalSpread(primes: readonly PrimeSpread[]): PrimeSpread | undefined {
	const sorted = primes.slice(-5).toSorted((a, b) => a.messages - b.messages);
	return sorted[Math.floor(sorted.length / 2)];
}

export function describeError({ reason, line, messageType, count }: FunctionError): string {
	return withLine(line, `${reason} (on a ${messageType}${count > 1 ? `, ${count} times` : ""})`);
}

export function describeFailure(failure: Failure): string {
	if (failure.type === "load-error") return withLine(failure.line, `The function cannot be loaded: ${failure.reason}`);
	const { message } = failure;
	if (message === null) return "The function never ends. Is there an infinite loop?";
	const type = message.msg_type === "PRIME" ? `PRIME with ttl ${message.ttl}` : message.msg_type;
	// Senders with higher ids belong to the judge's checks, and have no names.
	const from = message.msg_forwarder < FIRST_ID + NODE_COUNT ? ` from ${defaultName(message.msg_forwarder)}` : "";
	return `The function never ends when it gets a ${type}${from}. Is there an infinite loop?`;
}

function withLine(line: number | null, text: string): string {
	return line === null ? text : `Line ${line}: ${text}`;
}
