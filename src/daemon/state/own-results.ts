// The latest results that this node has computed, taken from the stored batches of its journal (its signed log of
// results), for `status` and the dashboard. Imported factors and checked proofs are in that journal too, but are the
// work of others.
import { isComputedByOthers } from "../../gimps/result.ts";
import { type HuntState, LATEST_RESULTS } from "../../status/node-state.ts";
import { type Batch, decoded, recordsOf } from "../../search/batch.ts";
import { claimsPrime, type ResultRecord } from "../../search/record.ts";
import type { NodeDatabase } from "../../storage/node-database.ts";

type OwnResult = HuntState["results"][number];

/**
 * The most batches of this node's journal to scan for recent results at startup. Many batches contain no result: one
 * long test adds a few dozen just to renew its reservation.
 */
const MAX_BATCHES_READ = 1_000;

export class OwnResults {
	/** This node's latest results, newest first. */
	latest: readonly OwnResult[] = [];

	onStored(batch: Batch): void {
		this.latest = [...resultsIn(batch), ...this.latest].slice(0, LATEST_RESULTS);
	}

	/** Reads the journal backwards from its last batch. A batch that cannot be read ends the list. */
	async restore(database: Pick<NodeDatabase, "batches">, key: string, lastSeq: number): Promise<void> {
		const end = Math.max(0, lastSeq - MAX_BATCHES_READ);
		for (let seq = lastSeq; seq > end && this.latest.length < LATEST_RESULTS; seq--) {
			const read = await database.batches([[key, seq, 1]]).catch(() => null);
			if (read === null) return;
			this.latest = [...this.latest, ...read.batches.flatMap(resultsIn)].slice(0, LATEST_RESULTS);
		}
	}
}

function resultsIn(batch: Batch): OwnResult[] {
	const computed = recordsOf(decoded(batch)).filter((record) => !isComputedByOthers(record));
	return computed
		.slice(-LATEST_RESULTS)
		.toReversed()
		.map((record) => ({ exponent: record.exponent, ...outcomeOf(record), timestamp: batch.time }));
}

function outcomeOf(record: ResultRecord): Pick<OwnResult, "outcome" | "value"> {
	if (record.kind === "factor") return { outcome: "factor", value: record.factor };
	return { outcome: claimsPrime(record) ? "prime" : "composite", value: record.res64 };
}
