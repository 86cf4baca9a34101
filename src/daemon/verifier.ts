// Verifies Ed25519 signatures for the node's state machine (the core), in Node's thread pool: of single messages, of
// batches of results, and of leases (reservations of exponents). Each request gets exactly one reply, as an input of
// the core with the same id.
import type { Handlers } from "../peer/driver.ts";
import type { Input, SignatureOutput } from "../search/core/events.ts";
import { byteLength, batchText } from "../search/batch.ts";
import { leaseText } from "../search/payloads.ts";
import type { VerifiedBatch } from "../search/shared/events.ts";
import { hashText, verifyText } from "../storage/signatures.ts";

/**
 * The longest time spent passing signature results to the node's state machine before yielding to the event loop. Many
 * verifications can finish together, and processing each signed batch takes milliseconds.
 */
const MAX_TURN_MS = 4;

export function createVerifier(feed: (input: Input) => void): Handlers<SignatureOutput> {
	const answers: Input[] = [];
	const enqueue = (input: Input): void => {
		answers.push(input);
		if (answers.length === 1) setImmediate(feedAnswers);
	};
	const feedAnswers = (): void => {
		const deadline = performance.now() + MAX_TURN_MS;
		do feed(answers.shift()!);
		while (answers.length > 0 && performance.now() < deadline);
		if (answers.length > 0) setImmediate(feedAnswers);
	};
	return {
		verify: ({ id, key, text, sig }) =>
			void verifyText(key, text, sig).then((isValid) => enqueue({ type: "verified", id, isValid })),
		"verify-batches": ({ id, batches }) => {
			const checks = batches.map(async (batch): Promise<VerifiedBatch> => {
				const text = batchText(batch);
				return (await verifyText(batch.key, text, batch.sig))
					? { hash: hashText(text), bytes: byteLength(text) }
					: null;
			});
			void Promise.all(checks).then((all) => enqueue({ type: "batches-verified", id, answers: all }));
		},
		"verify-leases": ({ id, leases }) => {
			const checks = leases.map((lease) => verifyText(lease.key, leaseText(lease), lease.sig));
			void Promise.all(checks).then((all) => enqueue({ type: "leases-verified", id, answers: all }));
		},
	};
}
