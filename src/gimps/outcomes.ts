// Looks up what has become of some exponents in a node's folder, with one pass over its database. The node may be running.
import { attempt } from "../common/attempt.ts";
import { recordsOf } from "../search/batch.ts";
import { uploadIn } from "../search/notices.ts";
import { isPrivate } from "../storage/private-network.ts";
import { DatabaseReader } from "../storage/reader.ts";
import { readRows, Reported } from "./reported.ts";
import { exponentsWithRuns } from "./run-details.ts";

export interface Outcomes {
	/** The exponents whose tests the node will not continue, because they have a result or were dropped. */
	readonly over: Set<number>;
	/** The exponents whose proofs GIMPS has, from this node or its club, or does not need because of a factor. */
	readonly released: Set<number>;
}

/** `database` is a folder with the node's database or a copy. What cannot be read from it counts as still open. */
export function readOutcomes(nodeFolder: string, database: string, exponents: Iterable<number>): Outcomes {
	const wanted = new Set(exponents);
	wanted.delete(0);
	const outcomes = { over: new Set<number>(), released: new Reported(readRows(nodeFolder)).released };
	const { over, released } = outcomes;
	if (wanted.size === 0) return outcomes;

	// The node's own result is in runs.jsonl at once, and in the database only after some seconds.
	const tested = exponentsWithRuns(nodeFolder);
	using reader = attempt(() => new DatabaseReader(database), undefined);
	const { agenda, primes = [] } = attempt(() => reader?.values(), undefined) ?? {};

	const isInClub = isPrivate(nodeFolder);
	const scan = (): void => {
		for (const batch of reader?.batchesFor(wanted) ?? []) {
			for (const { exponent, kind } of recordsOf(batch).filter((record) => wanted.has(record.exponent))) {
				over.add(exponent);
				if (kind === "factor") released.add(exponent);
			}
			for (const upload of isInClub ? batch.records.map(uploadIn) : []) {
				if (upload?.isAnswered === true) released.add(upload.exponent);
			}
		}
	};
	attempt(scan, undefined);
	for (const exponent of [...tested, ...primes.map((prime) => prime.exponent)]) over.add(exponent);

	// A double check continues despite another node's result, and a second run despite this node's own.
	for (const { exponent, reason } of agenda?.tests ?? []) {
		if (!tested.has(exponent) || reason === "confirmation" || reason === "dispute") over.delete(exponent);
	}
	for (const exponent of agenda?.dropped ?? []) over.add(exponent);

	return outcomes;
}
