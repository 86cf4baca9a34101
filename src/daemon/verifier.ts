// Verifies signatures for the core, in Node's thread pool. Each request is answered exactly once.
import type { Handlers } from "../node/driver.ts";
import type { Input, SignatureOutput } from "../node/events.ts";
import { byteLength, batchText } from "../search/batch.ts";
import { leaseText } from "../search/payloads.ts";
import type { VerifiedBatch } from "../search/shared/events.ts";
import { hashText, verifyText } from "../storage/signatures.ts";

/** Answers may block the event loop for this long before other events are handled. */
const TURN_MS = 4;

export function createVerifier(feed: (input: Input) => void): Handlers<SignatureOutput> {
	const answers: Input[] = [];
	/** Many checks end at once, and the core takes milliseconds for a batch of results. So messages are handled in between. */
	const answer = (input: Input): void => {
		answers.push(input);
		if (answers.length === 1) setImmediate(handleAnswers);
	};
	const handleAnswers = (): void => {
		const until = performance.now() + TURN_MS;
		let handled = 0;
		while (handled < answers.length && (handled === 0 || performance.now() < until)) feed(answers[handled++]!);
		answers.splice(0, handled);
		if (answers.length > 0) setImmediate(handleAnswers);
	};
	return {
		verify: ({ id, key, text, sig }) => void verifyText(key, text, sig).then((isValid) => answer({ type: "verified", id, isValid })),
		"verify-batches": ({ id, batches }) => {
			const checks = batches.map(async (batch): Promise<VerifiedBatch> => {
				const text = batchText(batch);
				return (await verifyText(batch.key, text, batch.sig)) ? { hash: hashText(text), bytes: byteLength(text) } : null;
			});
			void Promise.all(checks).then((all) => answer({ type: "batches-verified", id, answers: all }));
		},
		"verify-leases": ({ id, leases }) => {
			const checks = leases.map((lease) => verifyText(lease.key, leaseText(lease), lease.sig));
			void Promise.all(checks).then((all) => answer({ type: "leases-verified", id, answers: all }));
		},
	};
}
