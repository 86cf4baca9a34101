// Reads the batches of a journal from a node's folder, as their numbers and signatures.
import { LedgerReader } from "../../src/storage/reader.ts";

export function keptBatches(folder: string, key: string): string[] {
	const reader = new LedgerReader(folder);
	try {
		return [...reader.batches({ key })].map(({ seq, sig }) => `${seq} ${sig}`);
	} finally {
		reader.close();
	}
}
