// An entry of a work folder's write-ahead log, with the data for each of the four steps of WorkFolder's #apply(). The
// names of its fields are part of the file format.
import { checksumOf } from "../engine/checksums.ts";
import type { TestAssignment } from "./assignment.ts";
import type { ByteString } from "./byte-string.ts";

export type FactoringDone = Pick<TestAssignment, "tfBits" | "testsSaved">;

export interface Recording {
	/**
	 * The text to append to the results file. `offset` is that file's length before the first try; a replay looks for the
	 * text from there on.
	 */
	readonly result: { readonly line: ByteString; readonly offset: number | null } | null;
	/** The key of the assignment's line in worktodo.txt (see keyOf). */
	readonly key: string;
	/** The new values for the assignment's line in worktodo.txt, or null to remove it. */
	readonly rest: FactoringDone | null;
	/**
	 * How many lines of worktodo.txt matched `key` before the file was changed. If the count differs during crash
	 * recovery, the change is assumed to be complete.
	 */
	readonly count: number | null;
	/** The line to add to the list of unconfirmed primes. */
	readonly unconfirmed?: string | undefined;
	/** The exponent of a finished test, whose save files are deleted. */
	readonly tested: number | null;
	/** The input file to delete after a "Cert=" assignment has finished. */
	readonly used?: string | undefined;
	/** A checksum of the other fields. */
	checksum: number;
}

export function checksumOfRecording(recording: Omit<Recording, "checksum">): number {
	return checksumOf(JSON.stringify({ ...recording, checksum: undefined }));
}

export function isIntact(recording: Recording): boolean {
	return recording.checksum === checksumOfRecording(recording);
}
