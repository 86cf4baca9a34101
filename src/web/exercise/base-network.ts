// The network of the exercise, in virtual time: nodes that run the base protocol alone (src/protocol/base), and answer by the visitor's function.
// A node reaches exactly the peers on its list, and nothing reconnects it, so the visitor sees what the function forgets.
import type { Respond } from "../../protocol/respond.ts";
import { BASE_RULES, type Input, type Output } from "../../protocol/base/events.ts";
import type { Message } from "../../protocol/base/messages.ts";
import { BaseNode } from "../../protocol/base/node.ts";
import { TIMING } from "../../protocol/base/routines.ts";
import { respondBy } from "../../protocol/custom-respond.ts";
import { exponentsAbove, isKnown } from "../../search/exponents.ts";
import { Clock, Timer } from "../../simulation/clock.ts";
import { Chance } from "../../simulation/random.ts";
import { FIRST_ID, type LargestPrime, NODES, type PeerChange, type Trace, type Transmission } from "./trace.ts";

/** Long enough that several primes spread, and that nodes evict the peers that the function forgets. */
const DURATION_MS = 45_000;
/** Slow enough that one sees a message travel. */
const DELAY_MS = [250, 900] as const;
/** A "search" waits this long, and then takes the next exponent from the list of known Mersenne primes. */
const SEARCH_MS = [2_000, 28_000] as const;
/** A correct function sends 1,500 messages. */
const FLOOD = 25_000;

/** The nodes form a line: each is configured with the one before it. */
export function playNetwork(respond: Respond): Trace {
	const [clock, chance] = [new Clock(), new Chance(11)];
	const messages: Transmission[] = [];
	const peerChanges: PeerChange[] = [];
	const largestPrimes: LargestPrime[] = [];
	const isFlooded = (): boolean => messages.length >= FLOOD;

	const nodes = Array.from({ length: NODES }, (_, node) => {
		const id = FIRST_ID + node;
		const assumedAlive = node === 0 ? [] : [id - 1];
		// Nodes do not repeat their largest prime, which would hide that the function does not forward it.
		const timing = { ...TIMING, catchUpEveryMs: Number.POSITIVE_INFINITY };
		/** The verdict on a claim comes at once (see perform), so no quick check is needed. */
		const refutes = (): boolean => false;
		const options = { id, firstMessageId: 1, primeTtl: 2, timing, searches: true, assumedAlive };
		const base = new BaseNode(options, { random: chance.next, refutes, rules: BASE_RULES });
		const timer = new Timer(clock);
		/** Only the latest search may report. Counting up cancels the one that runs. */
		let latestSearch = 0;

		const feed = (input: Input): void => {
			const before = base.primes.largest;
			for (const output of base.handle(clock.now, input)) perform(output);
			const { exponent: prime, finder } = base.primes.largest;
			if (prime !== before.exponent || finder !== before.finder)
				largestPrimes.push({ at: clock.now, node, prime, finder: finder - FIRST_ID });
			timer.set(base.timerAt(), () => feed({ type: "timer" }));
		};
		const perform = (output: Output): void => {
			if (output.type === "send") for (const to of output.to) send(to, output.message);
			else if (output.type === "check") {
				const { claim } = output;
				feed({ type: "verdict", claim, verdict: isKnown(claim.data) ? "prime" : "composite" });
			} else if (output.type === "search") search(output.above);
			else if (output.type === "stop-search") latestSearch++;
			else if (output.type === "event" && output.event === "peer-joined") addPeer(output.facts.peer);
			else if (output.type === "event" && output.event === "peer-evicted")
				peerChanges.push({ at: clock.now, node, peer: output.facts.peer - FIRST_ID, isAdded: false });
		};
		const search = (above: number): void => {
			const number = ++latestSearch;
			clock.in(chance.between(...SEARCH_MS), () => number === latestSearch && feed({ type: "found", exponent: nextPrime(above) }));
		};
		/** There are no connections here, so a peer on the list can be reached at once. */
		const addPeer = (peer: number): void => {
			base.peers.get(peer)!.isLinked = true;
			peerChanges.push({ at: clock.now, node, peer: peer - FIRST_ID, isAdded: true });
		};
		const send = (to: number, message: Message): void => {
			const receiver = nodes[to - FIRST_ID];
			if (receiver === undefined || to === id || isFlooded()) return;
			const { msg_type: type, msg_originator, data } = message;
			const arrivesAt = clock.now + chance.between(...DELAY_MS);
			const ends = { from: node, to: to - FIRST_ID };
			messages.push({ sentAt: clock.now, arrivesAt, ...ends, type, originator: msg_originator - FIRST_ID, prime: data ?? 0 });
			clock.at(arrivesAt, () => receiver.receive(message));
		};
		const receive = (message: Message): void => {
			if (!isFlooded()) respondBy(respond, message, { id, base, refutes, ...BASE_RULES, toBase: feed, perform });
		};
		const start = (): void => {
			feed({ type: "start" });
			for (const peer of assumedAlive) addPeer(peer);
		};
		return { start, receive };
	});
	for (const { start } of nodes) start();
	while (!isFlooded() && clock.now < DURATION_MS && clock.step());
	return { durationMs: DURATION_MS, messages, peerChanges, largestPrimes, floodedAt: isFlooded() ? clock.now : null };
}

function nextPrime(above: number): number {
	for (const exponent of exponentsAbove(above)) if (isKnown(exponent)) return exponent;
	return above;
}
