// Stores the batches of all journals of a simulated network, each only once however many nodes have it. A node's copy of a journal is a shared chain of batches
// and the number of them that the node has. If a key forks its journal, each version is a chain of its own.
import type { HashedBatch } from "../../src/search/batch.ts";
import { byteLength, recordsOf, batchText } from "../../src/search/batch.ts";
import { packRecord } from "../../src/search/record.ts";

export interface ArchivedBatch extends HashedBatch {
	/** The length of this batch's text. */
	readonly bytes: number;
	/** The length of all texts of the chain up to this batch. */
	readonly bytesSoFar: number;
	/** The exponent, kind, residue halves and shift of each record. */
	readonly records: readonly (readonly number[])[];
}

/** A node's copy of the journal of one key. */
export interface Chain {
	readonly batches: ArchivedBatch[];
	length: number;
}

export class Archive {
	readonly #chains = new Map<string, ArchivedBatch[]>();

	/** The copy of a journal before the node has any batch of it. */
	emptyChain(key: string): Chain {
		let batches = this.#chains.get(key);
		if (batches === undefined) this.#chains.set(key, (batches = []));
		return { batches, length: 0 };
	}

	/** Returns the chain with one more batch. */
	append(chain: Chain, hashed: HashedBatch): Chain {
		const { batches, length } = chain;
		const next = batches[length];
		if (next !== undefined && next.hash !== hashed.hash) return this.append({ batches: batches.slice(0, length), length }, hashed);
		if (next === undefined) batches.push(archived(hashed, batches[length - 1]?.bytesSoFar ?? 0));
		chain.length++;
		return chain;
	}
}

function archived({ batch, hash }: HashedBatch, bytesBefore: number): ArchivedBatch {
	const bytes = byteLength(batchText(batch));
	const records = recordsOf(batch).map((record) => {
		const { kind, high, low, shift } = packRecord(record);
		return [record.exponent, kind, high, low, shift];
	});
	return { batch, hash, bytes, bytesSoFar: bytesBefore + bytes, records };
}
