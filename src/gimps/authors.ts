// Says who has computed a stored result: the member's name, and the version of gimps-node. The journal has both for a
// member of a club, and for a node with a name. Other nodes publish no status, so each node also notes its own versions
// in a file.
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { memberNames } from "../common/member-names.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { appendFileSync } from "../platform/retrying-files.ts";
import { VERSION } from "../platform/version.ts";
import type { DecodedBatch } from "../search/batch.ts";
import { NAME_EXPONENT, summarize } from "../search/journal-summaries.ts";
import { provenanceIn } from "../search/provenance.ts";
import { readPublicKey, VERSIONS_FILE } from "../storage/identity.ts";
import { DatabaseReader } from "../storage/reader.ts";

const NAMES_AND_STATUSES = { from: NAME_EXPONENT, to: NAME_EXPONENT };

type Reader = Pick<DatabaseReader, "batches">;

export function namesIn(reader: Reader): (key: string) => string {
	const names = new Map<string, string>();
	for (const { key, name } of reader.batches(NAMES_AND_STATUSES).map(summarize)) {
		if (name !== undefined) names.set(key, name);
	}
	return memberNames(Array.from(names, ([key, name]) => ({ key, name })));
}

/** The name that a folder's node has published last; "" if none. Throws StorageError. */
export function publishedNameIn(folder: string): string {
	using reader = new DatabaseReader(folder);
	const summaries = Array.from(reader.batches({ ...NAMES_AND_STATUSES, key: readPublicKey(folder) }), summarize);
	return summaries.findLast(({ name }) => name !== undefined)?.name ?? "";
}

/** Returns a function that gives the version that has computed a batch's result; "" if that is not recorded. */
export function versionsIn(
	reader: Reader,
	folders: readonly string[],
): (batch: DecodedBatch, exponent: number) => string {
	const signed = Array.from(reader.batches(NAMES_AND_STATUSES), summarize).flatMap(({ key, time, status }) =>
		status === undefined ? [] : { key, time, version: status.version ?? "" },
	);
	const statements = [...signed, ...folders.flatMap(readVersions)].sort((a, b) => a.time - b.time);
	const byKey = Map.groupBy(statements, ({ key }) => key);

	return ({ key, time, records }, exponent) => {
		const [run] = records.filter(([each]) => each === exponent).flatMap((record) => provenanceIn(record) ?? []);
		if (run !== undefined && "version" in run) return run.version;
		return byKey.get(key)?.findLast((statement) => statement.time <= time)?.version ?? "";
	};
}

/** Call this when a node starts. Write errors are ignored, because a node also runs on a full disk. */
export function noteVersion(folder: string, key: string): void {
	const last = readVersions(folder).at(-1);
	if (last?.key === key && last.version === VERSION) return;

	const line = `${Math.floor(Date.now() / 1_000)} ${key} ${VERSION}\n`;
	attempt(() => appendFileSync(join(folder, VERSIONS_FILE), line), undefined);
}

/** The keys with which the folder's node has run, even if their files are lost. */
export function notedKeys(folder: string): string[] {
	return readVersions(folder).map(({ key }) => key);
}

/** Each line says from when on a key has run which version: Unix seconds, the key, and the version. */
function readVersions(folder: string): { key: string; time: number; version: string }[] {
	const lines = attempt(() => readTextSync(join(folder, VERSIONS_FILE)), "").matchAll(/^(\d+) (\S+) (\S+)$/gm);
	return Array.from(lines, ([, time, key, version]) => ({ key: key!, time: Number(time), version: version! }));
}
