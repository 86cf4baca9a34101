// Reads the signed batches of a journal from a node's folder, as their numbers and signatures.
import { DatabaseReader } from "../../src/storage/reader.ts";

export function storedBatches(folder: string, key: string): string[] {
	const reader = new DatabaseReader(folder);
	try {
		return [...reader.batches({ key })].filter(({ seq }) => seq > 0).map(({ seq, sig }) => `${seq} ${sig}`);
	} finally {
		reader.close();
	}
}
