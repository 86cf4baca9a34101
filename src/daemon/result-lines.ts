// Reads the results in the databases of nodes as GIMPS JSON lines, for `gimps-node results` and for the library. Results
// are stored in batches, each signed with the key of the node that published it. By default a batch counts only if its
// key is our own or trusted. Each line says whether its result was verified here, or only reported by another node.
import { namesIn, versionsIn } from "../gimps/authors.ts";
import { gimpsRecordResult, type GimpsResult, isComputedByOthers } from "../gimps/result.ts";
import { readRunDetails } from "../gimps/run-details.ts";
import { type DecodedBatch, recordsOf } from "../search/batch.ts";
import { dividesMersenne } from "../search/exponents.ts";
import type { ResidueRecord, ResultRecord } from "../search/record.ts";
import { readPublicKey } from "../storage/identity.ts";
import { MergedReader } from "../storage/merged-reader.ts";
import type { BatchRange } from "../storage/reader.ts";
import { shortKey } from "./logging/log-lines.ts";

/** `onOmitted` gets the numbers of the results whose keys do not count. Throws StorageError. */
export async function* readResultLines(
	folders: readonly string[],
	{ from, to, all, mine }: Readonly<{ from: number; to: number | null; all: boolean; mine: boolean }>,
	{ onSkipped, onOmitted }: { onSkipped?: (problem: Error) => void; onOmitted?: (reasons: string) => void } = {},
): AsyncGenerator<GimpsResult> {
	const range = { from, ...(to === null ? {} : { to }) };
	const reader = new MergedReader(folders);
	for (const problem of reader.problems) onSkipped?.(problem);

	try {
		// Called only to fail early if the node's key file is missing, since the node's own results cannot be identified
		// without it.
		if (folders.length === 1 && (mine || !all)) readPublicKey(folders[0]!);

		const batches = (): Iterable<DecodedBatch> =>
			reader.batches(range).filter(({ key }) => !mine || reader.ownKeys.has(key));
		const exclusionReason = all || mine ? () => null : excludeUntrusted(reader);
		const selection = { ...range, mine };
		const { repeatedExponents, excluded } = scan(batches(), selection, exclusionReason);
		const reasons = [...excluded].map(([reason, { records, keys }]) => `${records} from ${reason} keys (${keys.size})`);
		if (reasons.length > 0) onOmitted?.(reasons.join(", "));

		const isVerifiedHere = verifierOf(reader, range);
		const nameOf = namesIn(reader);
		const versionOf = versionsIn(reader, folders);
		const details: Awaited<ReturnType<typeof readRunDetails>>[] = [];
		for (const folder of folders) details.push(await readRunDetails(folder));

		const detailsOf = (record: ResultRecord) =>
			details
				.values()
				.map((ofFolder) => ofFolder(record))
				.find((found) => found !== undefined);

		for (const batch of batches()) {
			if (exclusionReason(batch.key) !== null) continue;
			for (const record of recordsIn(batch, selection)) {
				const result = gimpsRecordResult(record, {
					time: new Date(batch.time * 1_000),
					version: versionOf(batch, record.exponent),
				});
				const key = repeatedExponents.has(record.exponent) ? shortKey(batch.key) : undefined;

				// Name no member for a factor from an imported list, because the node that published it did not find it.
				const member = record.kind === "factor" && record.isListed === true ? undefined : nameOf(batch.key);
				const programLine = isComputedByOthers(record) ? undefined : detailsOf(record)?.programLine;
				const program: unknown = programLine ? JSON.parse(programLine).program : result["program"];
				yield { ...result, program, key, "verified-here": isVerifiedHere(record), member };
			}
		}
	} finally {
		reader.close();
	}
}

/**
 * Returns a predicate for the `verified-here` field. A factor is verified by division. A residue is verified if one of
 * the user's nodes has obtained the same one, by a test or by checking a proof, with a key that it has not retired for
 * a wrong result.
 */
function verifierOf(reader: MergedReader, range: BatchRange): (record: ResultRecord) => boolean {
	const textOf = ({ exponent, kind, res64 }: ResidueRecord): string => `${exponent} ${kind} ${res64}`;
	const ownResidues = new Set<string>();
	for (const batch of reader.batches(range)) {
		if (!reader.ownKeys.has(batch.key) || reader.mistakenKeys.has(batch.key)) continue;
		for (const record of recordsOf(batch)) {
			if (record.kind !== "factor") ownResidues.add(textOf(record));
		}
	}
	return (record) =>
		record.kind === "factor" ? dividesMersenne(record.exponent, record.factor) : ownResidues.has(textOf(record));
}

type Selection = BatchRange & { readonly mine: boolean };

/** Returns why the results of a key are left out, or null if they are printed. */
type ExclusionReason = (key: string) => string | null;

/**
 * Leaves out the results of keys that are not trusted yet, that published a false result, or that signed two versions
 * of one batch ("forked").
 */
function excludeUntrusted({ forkedKeys, rejectedKeys, trustedKeys, ownKeys }: MergedReader): ExclusionReason {
	return (key) => {
		if (forkedKeys.has(key)) return "forked";
		if (rejectedKeys.has(key)) return "rejected";
		return trustedKeys.has(key) || ownKeys.has(key) ? null : "untrusted";
	};
}

/**
 * Scans the batches before printing. Counts the results that are left out for each reason, and finds the exponents that
 * have several results.
 */
function scan(batches: Iterable<DecodedBatch>, selection: Selection, exclusionReason: ExclusionReason) {
	const seen = new Set<number>();
	const repeatedExponents = new Set<number>();
	const excluded = new Map<string, { records: number; readonly keys: Set<string> }>();
	for (const batch of batches) {
		const records = recordsIn(batch, selection);
		const reason = exclusionReason(batch.key);
		if (reason === null) {
			for (const { exponent } of records) (seen.has(exponent) ? repeatedExponents : seen).add(exponent);
		} else if (records.length > 0) {
			const total = excluded.get(reason) ?? { records: 0, keys: new Set() };
			excluded.set(reason, { records: total.records + records.length, keys: total.keys.add(batch.key) });
		}
	}

	return { repeatedExponents, excluded };
}

/**
 * Returns the results in a batch that belong to the range. With --mine, imported factors and verified proofs are left
 * out: others computed them.
 */
function recordsIn(batch: DecodedBatch, { from = 0, to = Number.MAX_SAFE_INTEGER, mine }: Selection) {
	const inRange = recordsOf(batch).filter(({ exponent }) => exponent >= from && exponent <= to);
	return mine ? inRange.filter((record) => !isComputedByOthers(record)) : inRange;
}
