// What each key has published, in a few numbers, and the name that it has given itself. A name is a
// record of the journal, so it is signed, and known while its owner is switched off. Nodes of
// earlier releases pass it on without reading it.
import { printableName } from "../common/printable-name.ts";
import type { Batch } from "./batch.ts";
import type { WireRecord } from "./record.ts";

const MAX_NAME_LENGTH = 64;

export interface JournalSummary {
	readonly key: string;
	readonly name: string;
	/** The number of the batch with that name; 0 if there is none. */
	readonly nameSeq: number;
	readonly tests: number;
	readonly factors: number;
	readonly checks: number;
	/** When the latest batch was written, by its owner's clock: Unix seconds. */
	readonly time: number;
}

/** Every record begins with an exponent. No journal has a result for this one. */
export function nameToWire(name: string): WireRecord {
	return [3, "N", name];
}

export function summarize({ key, seq, time, records }: Batch): JournalSummary {
	const count = (wanted: string): number => records.filter(([, kind]) => kind === wanted).length;
	const name = records.findLast(([, kind]) => kind === "N")?.[2];
	const hasName = typeof name === "string";
	return {
		key,
		name: hasName ? printableName(name, MAX_NAME_LENGTH) : "",
		nameSeq: hasName ? seq : 0,
		tests: count("L") + count("R"),
		factors: count("F"),
		checks: count("V"),
		time,
	};
}

/** Adds the summary of further batches to that of their key. The order does not matter. */
export function addSummary(byKey: Map<string, JournalSummary>, added: JournalSummary): void {
	const old = byKey.get(added.key);
	if (old === undefined) return void byKey.set(added.key, added);
	byKey.set(added.key, {
		...(added.nameSeq > old.nameSeq ? added : old),
		tests: old.tests + added.tests,
		factors: old.factors + added.factors,
		checks: old.checks + added.checks,
		time: Math.max(old.time, added.time),
	});
}
