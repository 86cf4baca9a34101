// The judge's test scenarios about PRIME messages (levels 4, 6 and 7, and one check of level 5a): a user's node must
// forward them correctly, send its largest prime to new peers, find primes itself, and verify those that others claim.
// The `data` of a PRIME is the exponent p of the prime 2^p - 1. Each exported function is one scenario (a "trial",
// ../trial.ts): it starts a copy of the node, connects fake peers to it, and runs checks, whose rules are in
// ../checks.ts. assert(condition, reason, ...evidence) fails a check; the evidence is the entries of the transcript
// that the user is then shown.
import { attempt } from "../../../common/attempt.ts";
import { CATCH_UP_INTERVAL_MS, PRIME_TTL } from "../../../protocol/base/limits.ts";
import type { PrimeMessage } from "../../../protocol/messages/kinds.ts";
import type { CheckId } from "../checks.ts";
import { type Entry, primeOf } from "../conversation.ts";
import type { FakePeer, Fields } from "../fake-peer.ts";
import { assert, JITTER_MS, NotReached, PERIOD_FACTOR, QUIET_MS, RESPONSE_MS, SLACK_MS, type Trial } from "../trial.ts";

/**
 * The ttl of most PRIMEs that the judge sends at level 4. With 1, a forwarded copy would have ttl 0, like the PRIME
 * with which a node greets new peers. Above 2, gimps-node lowers the ttl itself, which would mask a --respond function
 * that forgets to.
 */
const TTL = 2;
const NEW_PEER_INTERVAL_MS = 500;

/**
 * Tests forwarding. One peer passes on to the node a PRIME that a second peer has originated. The node must forward it
 * to the two remaining peers only.
 */
export async function gossiping(trial: Trial): Promise<void> {
	await trial.start();
	const [sender, receiver, secondReceiver, originator] = [
		await trial.join(),
		await trial.join(),
		await trial.join(),
		await trial.join(),
	];

	// "colour" is a field that the protocol does not know.
	const fields = { msg_originator: originator.id, msg_id: 41, data: 61, ttl: TTL, colour: "blue" };
	const sent = sender.link.send("PRIME", fields);
	await trial.check("forwards", async () => {
		for (const peer of [receiver, secondReceiver]) await waitForCopy(trial, peer, sent);
	});

	const [copy] = copiesOf(sent, receiver);
	await trial.check("forward-ttl", () => assertFields(copy, { ttl: TTL - 1 }, sent));
	await trial.check("forward-forwarder", () => assertFields(copy, { msg_forwarder: trial.id }, sent));
	await trial.check("forward-id", () => assertFields(copy, { msg_id: fields.msg_id }, sent));
	await trial.check("forward-originator", () => assertFields(copy, { msg_originator: originator.id }, sent));
	await trial.check("forward-fields", () => assertFields(copy, { colour: undefined }, sent));

	await trial.sync(sender.link);
	await trial.check("not-back", () => assertNoCopy(sender, sent, "it is sent back"));
	await trial.check("not-to-originator", () => assertNoCopy(originator, sent, "it is sent to its originator"));

	const assertDuplicateDropped = async (from: FakePeer): Promise<void> => {
		const earlierCopies = copiesOf(sent, receiver);
		if (earlierCopies.length === 0) throw new NotReached("it was not forwarded the first time");

		const duplicate = from.link.send("PRIME", fields);
		await trial.sync(from.link);

		const newCopy = copiesOf(sent, receiver)[earlierCopies.length];
		assert(newCopy === undefined, "it is forwarded again", sent, earlierCopies[0], duplicate, newCopy);
	};

	await trial.check("once", () => assertDuplicateDropped(sender));
	await trial.check("once-from-others", () => assertDuplicateDropped(secondReceiver));
	await trial.check("ping-once", async () => {
		const { link } = receiver;
		const msg_id = receiver.nextMessageId++;
		const ping = link.send("PING", { msg_id });
		await trial.sync(link);
		await trial.assertUnanswered(link, "both are answered", ping, link.sendUnanswerable("PING", { msg_id }));
	});

	// Runs a check that sends a PRIME from the peer `from` and expects it to be forwarded. Callers vary that peer, since
	// a node may limit the unverified primes that it accepts from each one.
	const checkForwarded = (id: CheckId, from: FakePeer, prime: Fields, expected: Fields = {}): Promise<void> =>
		trial.check(id, async () => {
			const original = from.link.send("PRIME", { ttl: TTL, ...prime });
			assertFields(await waitForCopy(trial, receiver, original), expected, original);
		});

	const checkNotForwarded = (id: CheckId, prime: Fields): Promise<void> =>
		trial.check(id, async () => {
			const original = sender.link.send("PRIME", { ttl: TTL, ...prime });
			await trial.sync(sender.link);
			assertNoCopy(receiver, original, "it is forwarded");
		});

	const address = { msg_originator_addr: `127.0.0.1:${trial.newId()}` };
	const largestId = { msg_id: Number.MAX_SAFE_INTEGER };

	await checkForwarded("same-id", sender, { data: 89, msg_id: fields.msg_id });
	await checkNotForwarded("own-back", { data: 107, msg_originator: trial.id, msg_id: 999_999_999 });
	await checkForwarded(
		"forward-large-id",
		sender,
		{ data: 127, msg_originator: trial.newId(), ...largestId },
		largestId,
	);
	await checkForwarded("forward-address", secondReceiver, { data: 521, ...address }, address);
	await checkForwarded("ttl-one", secondReceiver, { data: 607, ttl: 1 }, { ttl: 0 });
	await checkForwarded("forward-smaller", originator, { data: 17 });
	await checkNotForwarded("ttl-zero", { data: 19, ttl: 0 });
}

/**
 * Returns the copies of a PRIME that the node has forwarded to a peer. They are recognised by their exponent, since any
 * other field may be wrong.
 */
function copiesOf(sent: Entry, peer: FakePeer): Entry[] {
	const original = fieldsOf(sent);
	return peer.received.filter((entry) => {
		const copy = fieldsOf(entry);
		if (copy["msg_type"] !== "PRIME" || copy["data"] !== original["data"] || entry.at < sent.at) return false;
		// Ignore a PRIME with ttl 0 if the original's ttl was above 1. It is not a forwarded copy, but the node
		// periodically resending its largest prime.
		return !isOwnFind(copy) && (copy["ttl"] !== 0 || Number(original["ttl"]) <= 1);
	});
}

/**
 * Parses a line without validating it, so that even an invalid copy, for example one with a negative ttl, can be
 * examined.
 */
function fieldsOf(entry: Entry): Fields {
	return attempt(() => ({ ...JSON.parse(entry.text) }), {});
}

/** Whether the sender of this PRIME announces a prime that it has just found itself. */
function isOwnFind(prime: Fields | PrimeMessage): boolean {
	return prime["msg_originator"] === prime["msg_forwarder"] && prime["ttl"] === PRIME_TTL;
}

function waitForCopy(trial: Trial, peer: FakePeer, sent: Entry): Promise<Entry> {
	return trial.eventually(() => copiesOf(sent, peer)[0], RESPONSE_MS, `peer ${peer.id} did not receive it`, sent);
}

function assertNoCopy(peer: FakePeer, sent: Entry, reason: string): void {
	const [copy] = copiesOf(sent, peer);
	assert(copy === undefined, reason, sent, copy);
}

/**
 * Fails if a field of the copy has another value than expected. An expected value of undefined means that the field
 * must be absent.
 */
function assertFields(copy: Entry | undefined, expected: Fields, sent: Entry): void {
	if (copy === undefined) throw new NotReached("it was not forwarded");
	for (const [name, value] of Object.entries(expected)) {
		const actual = fieldsOf(copy)[name];
		assert(
			actual === value,
			`${name} should be ${JSON.stringify(value) ?? "omitted"}, but is ${JSON.stringify(actual)}`,
			sent,
			copy,
		);
	}
}

/** Returns the first PRIME that the node has sent to this peer and that satisfies the predicate. */
function findPrime(peer: FakePeer, predicate: (prime: PrimeMessage) => boolean): Entry | undefined {
	return peer.received.find((entry) => primeOf(entry) !== null && predicate(primeOf(entry)!));
}

/**
 * Keeps adding peers until one receives a PRIME that satisfies the predicate. This reveals the node's largest prime,
 * which it sends to each new peer.
 */
function waitForNewPeerToReceive(
	trial: Trial,
	predicate: (prime: PrimeMessage) => boolean,
	withinMs: number,
): Promise<Entry | undefined> {
	const newPeers: FakePeer[] = [];
	return trial.poll(async () => {
		newPeers.push(await trial.join());
		return trial.poll(() => newPeers.flatMap((peer) => findPrime(peer, predicate) ?? [])[0], NEW_PEER_INTERVAL_MS);
	}, withinMs);
}

/**
 * Primes that the judge announces to make them the node's largest. It tries the next one only if the node's own search
 * has already found a larger one.
 */
const LARGEST_PRIME_EXPONENTS = [1_279, 2_281, 4_253] as const;
/** How long the node may take to verify one of LARGEST_PRIME_EXPONENTS. */
const VERIFY_LARGEST_MS = 16_000;

/** Tests that a new peer receives the node's largest prime, with the original finder as its originator. */
export async function handingOver(trial: Trial): Promise<void> {
	await trial.start();
	const sender = await trial.join();
	const originator = trial.newId();
	let sent!: Entry;
	let received: Entry | undefined;
	for (const data of LARGEST_PRIME_EXPONENTS) {
		sent = sender.link.send("PRIME", { data, ttl: TTL, msg_originator: originator });
		// Wait until the node has handled the PRIME. A peer that joined sooner would receive it by ordinary forwarding,
		// which is not what this scenario tests.
		await trial.sync(sender.link);
		received = await waitForNewPeerToReceive(
			trial,
			(prime) => prime.data >= data && !isOwnFind(prime),
			VERIFY_LARGEST_MS,
		);
		if (received === undefined || primeOf(received)?.data === data) break;
	}

	const original = JSON.parse(sent.text) as PrimeMessage;
	await trial.check("hands-over", () =>
		assert(received !== undefined, "new peers do not receive it", sent, trial.peers.at(-1)),
	);

	/**
	 * Returns the PRIME that the node sent to a new peer. Throws NotReached unless it is the prime that the judge
	 * announced.
	 */
	const requireReceivedPrime = (): PrimeMessage => {
		const prime = received === undefined ? null : primeOf(received);
		if (prime === null) throw new NotReached("new peers received no prime");
		if (prime.data !== original.data) throw new NotReached("the node found a larger one itself");
		return prime;
	};

	await trial.check("hand-over-original", () => {
		const { ttl, msg_forwarder, msg_originator, msg_id } = requireReceivedPrime();
		assert(ttl === 0, `ttl is ${ttl}`, sent, received);
		assert(msg_forwarder === trial.id, `msg_forwarder is ${msg_forwarder}`, sent, received);
		// Compare msg_id only if the originator is right. The "credit" check reports a wrong originator.
		assert(msg_originator !== originator || msg_id === original.msg_id, `msg_id is ${msg_id}`, sent, received);
	});
	await trial.check("credit", () => {
		const { msg_originator } = requireReceivedPrime();
		assert(msg_originator === originator, `${msg_originator} is credited, but ${originator} found it`, sent, received);
	});
	await trial.check("hand-over-originator", async () => {
		requireReceivedPrime();
		const peer = await trial.join(originator);
		await trial.eventually(
			() => findPrime(peer, ({ data }) => data >= original.data),
			RESPONSE_MS,
			"it does not receive it",
			sent,
			peer,
		);
	});
	await trial.check("hand-over-known", async () => {
		requireReceivedPrime();
		const peer = trial.createPeer();
		const link = await peer.dial(trial.id);
		// A new peer sends the node's largest prime, which the node must not send back. The ttl of 0 rules out ordinary
		// forwarding as the cause if it does.
		link.send("PRIME", { ...original, msg_forwarder: peer.id, ttl: 0 });
		await trial.sync(link);

		const copy = findPrime(peer, ({ data }) => data === original.data);
		assert(copy === undefined, "the peer receives the prime that it has just sent", ...peer.entries.slice(0, 4));
	});
}

/**
 * Tests anti-entropy: at regular intervals a node sends its largest prime to one peer from which it has not received
 * that prime.
 */
export async function catchingUp(trial: Trial): Promise<void> {
	await trial.start();
	const [sender, other] = [await trial.join(), await trial.join()];
	const [exponent] = LARGEST_PRIME_EXPONENTS;
	const sent = sender.link.send("PRIME", { data: exponent, ttl: 0 });

	// If the node finds a larger prime itself, it may send that one to either peer.
	const isResent = (): boolean =>
		[other, sender].some((peer) => findPrime(peer, ({ data, ttl }) => data >= exponent && ttl === 0));
	const reason = `peer ${other.id} received no prime within ${CATCH_UP_INTERVAL_MS / 1_000} s`;
	await trial.checkEventually("catch-up", isResent, CATCH_UP_INTERVAL_MS + JITTER_MS + SLACK_MS, reason, sent);
}

/**
 * The first Mersenne exponents. The judge has its own list, independent of search/exponents.ts, because it also tests
 * gimps-node.
 */
const MERSENNE_EXPONENTS: readonly number[] = [
	2, 3, 5, 7, 13, 17, 19, 31, 61, 89, 107, 127, 521, 607, 1_279, 2_203, 2_281, 3_217, 4_253, 4_423, 9_689, 9_941,
	11_213, 19_937,
];
/** How long one search may take, even in a slow language. */
const SEARCH_MS = 8_000;

/** Tests that the node finds one prime after another, and continues above those that others have found. */
export async function finding(trial: Trial): Promise<void> {
	const searchEveryMs = trial.periods["generate-every"];
	const findWithinMs = searchEveryMs * PERIOD_FACTOR.max + SEARCH_MS;
	await trial.start();

	const [peer, other] = [await trial.join(), await trial.join()];
	// Primes that the node found while the peers were still joining are skipped, because only one peer may have received
	// them.
	const earlyFinds = findsSentTo(trial, peer).length;
	const finds = (): Entry[] => findsSentTo(trial, peer).slice(earlyFinds);
	await trial.check("finds-first", async () => {
		const found = await trial.eventually(() => finds()[0], JITTER_MS + findWithinMs, "it announced no prime");
		const exponent = primeOf(found)!.data;
		assert(MERSENNE_EXPONENTS.includes(exponent), `2^${exponent} - 1 is not prime`, found);
		// The first exponent seen may be as high as 7, since the node may have found 3 and 5 before the peers joined.
		assert(exponent <= 7, `the first prime found is 2^${exponent} - 1`, found);
	});

	const [first] = finds();
	if (first === undefined) throw new NotReached("it announced no prime");

	const { ttl, msg_forwarder, msg_id, data: firstExponent } = primeOf(first)!;
	await trial.check("find-fields", () => {
		assert(ttl === PRIME_TTL, `ttl is ${ttl}`, first);
		assert(msg_forwarder === trial.id, `msg_forwarder is ${msg_forwarder}`, first);
	});

	const otherHasIt = (): boolean => findsSentTo(trial, other).some((entry) => primeOf(entry)?.msg_id === msg_id);
	await trial.checkEventually(
		"find-to-all",
		otherHasIt,
		RESPONSE_MS,
		`peer ${peer.id} received it, and peer ${other.id} did not`,
		first,
	);

	await trial.check("finds-next", async () => {
		const second = await trial.eventually(
			() => finds()[1],
			findWithinMs,
			`no other prime followed in ${findWithinMs / 1_000} s`,
			first,
		);
		const expected = MERSENNE_EXPONENTS.find((exponent) => exponent > firstExponent);
		const actual = primeOf(second)!.data;
		assert(actual === expected, `after ${firstExponent} comes ${expected}, not ${actual}`, first, second);

		const gapMs = second.at - first.at;
		assert(
			gapMs > searchEveryMs * PERIOD_FACTOR.min - SLACK_MS,
			`it came after only ${(gapMs / 1_000).toFixed(1)} s`,
			first,
			second,
		);
	});
	await trial.check("finds-above", async () => {
		const sent = other.link.send("PRIME", { data: 127, ttl: 0 });
		const findLarger = (): Entry | undefined => finds().find((entry) => primeOf(entry)!.data > 127);
		const larger = await trial.eventually(findLarger, 2 * findWithinMs, "it announced no prime above 127", sent);
		assert(primeOf(larger)!.data === 521, "the next one above 127 is 521", sent, larger);
	});
}

/**
 * Returns the node's announcements of new finds, each once. A PRIME with ttl 0 repeats an old find, and one for the
 * exponent 2 only introduces the node.
 */
function findsSentTo(trial: Trial, peer: FakePeer): Entry[] {
	const own = peer.received.filter(
		(entry) => primeOf(entry)?.msg_originator === trial.id && primeOf(entry)?.data !== 2,
	);
	const firstCopies = [...Map.groupBy(own, (entry) => primeOf(entry)!.msg_id).values()].map((copies) => copies[0]!);
	return firstCopies.filter((entry) => primeOf(entry)!.ttl > 0);
}

/** False claims that trial division refutes: 2^23 - 1 has the factor 47, and 15 is not prime. */
const OBVIOUSLY_FALSE_EXPONENTS = [23, 15] as const;
/**
 * False claims that survive a quick trial division: the smallest factor of 2^67 - 1 is 193707721, and that of
 * 2^8191 - 1 is 338193759479.
 */
const SMALL_FALSE_EXPONENT = 67;
const LARGE_FALSE_EXPONENT = 8_191;
const TRUE_EXPONENT = 61;
/** How long a node may take to test exponents below 10,000, in any language. */
const TEST_MS = 10_000;
/**
 * Test cases in which two nodes claim the same prime. `isLowerFirst` says whether the node with the lower id announces
 * it first.
 */
const CONTESTED_FINDS = [
	{ data: 1_279, isLowerFirst: false },
	{ data: 2_203, isLowerFirst: true },
] as const;

/**
 * Tests that the node verifies a claimed prime before it accepts it as its largest, and before it searches above it.
 */
export async function verifying(trial: Trial): Promise<void> {
	await trial.start();
	const [liar, witness] = [await trial.join(), await trial.join()];
	await trial.check("false-dropped", async () => {
		for (const data of OBVIOUSLY_FALSE_EXPONENTS) {
			const claim = liar.link.send("PRIME", { data, ttl: 3 });
			await trial.sync(liar.link);
			const copy = findPrime(witness, (prime) => prime.data === data);
			assert(copy === undefined, "it is forwarded", claim, copy);
		}
	});

	const largeClaim = liar.link.send("PRIME", { data: LARGE_FALSE_EXPONENT, ttl: 3, msg_originator: trial.newId() });
	await trial.check("unmoved", async () => {
		const earlierFinds = findsSentTo(trial, witness).length;
		const withinMs = JITTER_MS + 2 * trial.periods["generate-every"] * PERIOD_FACTOR.max + TEST_MS;
		const find = await trial.eventually(
			() => findsSentTo(trial, witness)[earlierFinds],
			withinMs,
			"it found no other prime",
			largeClaim,
		);
		assert(primeOf(find)!.data < LARGE_FALSE_EXPONENT, "the search continued above it", largeClaim, find);
	});

	const trueClaim = liar.link.send("PRIME", { data: TRUE_EXPONENT, ttl: 0 });
	await trial.check("true-claim", async () => {
		const received = await waitForNewPeerToReceive(trial, ({ data }) => data >= TRUE_EXPONENT, TEST_MS);
		assert(received !== undefined, "new peers do not receive it", trueClaim);
	});

	const smallClaim = liar.link.send("PRIME", { data: SMALL_FALSE_EXPONENT, ttl: 0, msg_originator: trial.newId() });
	await trial.check("false-claim", async () => {
		const isFalse = ({ data }: PrimeMessage): boolean => data === SMALL_FALSE_EXPONENT || data === LARGE_FALSE_EXPONENT;
		const received = await waitForNewPeerToReceive(trial, isFalse, RESPONSE_MS);
		assert(received === undefined, "new peers receive it as the largest prime", smallClaim, received);
	});
	await trial.check("lowest-credited", async () => {
		for (const { data, isLowerFirst } of CONTESTED_FINDS) {
			const [lowId, highId] = [trial.newId(), trial.newId()];
			const finders = isLowerFirst ? [lowId, highId] : [highId, lowId];
			const claims = finders.map((msg_originator) => witness.link.send("PRIME", { data, ttl: 0, msg_originator }));

			// Wait until the node credits the lower id. Also stop if it announces a larger prime, because new peers then no
			// longer see who is credited for the contested one.
			const received = await waitForNewPeerToReceive(
				trial,
				(prime) => prime.data > data || prime.msg_originator === lowId,
				TEST_MS,
			);
			const wrongCredit = trial.conversation.entries.find((entry) => primeOf(entry)?.msg_originator === highId);
			assert(received !== undefined, "the higher id is credited", ...claims, wrongCredit);
			if (primeOf(received)!.data <= data || wrongCredit === undefined) continue;

			// The node credited the wrong finder, and then moved on to a larger prime. Tolerate that only if it moved on too
			// soon to correct the credit.
			assert(received.at - wrongCredit.at <= RESPONSE_MS, "the higher id is credited", ...claims, wrongCredit);
		}
	});
}

/**
 * The exponent of the largest known Mersenne prime. Trial division cannot refute it, and a full test takes far longer
 * than the judge waits.
 */
const HUGE_EXPONENT = 136_279_841;
/**
 * How long to watch for the node to stop answering. A test of HUGE_EXPONENT on its main thread should block it by then,
 * since the residue doubles in length with each squaring.
 */
const BLOCKED_WITHIN_MS = 10_000;

/** Tests that the node keeps answering after it receives a claim that it cannot test in a reasonable time. */
export async function stayingResponsive(trial: Trial): Promise<void> {
	await trial.start();
	const [{ link }, witness] = [await trial.join(), await trial.join()];
	await trial.check("long-claim", async () => {
		const claim = link.send("PRIME", { data: HUGE_EXPONENT, ttl: 3 });
		await trial.eventually(
			() => findPrime(witness, ({ data }) => data === HUGE_EXPONENT),
			RESPONSE_MS,
			"it is not forwarded",
			claim,
		);
		while (trial.msUntil(claim.at + BLOCKED_WITHIN_MS) > 0) {
			await trial.assertAnswered(link, "the node stops answering PINGs", claim);
			await trial.wait(QUIET_MS);
		}
	});
}
