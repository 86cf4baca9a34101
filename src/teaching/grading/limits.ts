// What one submission may use. docs/course/grading.md states these limits, and the report on a
// submission names the one that it has exceeded.

/** For each file. The original's whole node.py has about a hundredth of this. */
export const MAX_SOURCE_BYTES = 1_000_000;
export const MAX_IMPORTED_FILES = 50;
/** Of one student. */
export const MAX_SOLUTIONS = 10;
/** Levels below the chosen folder: enough for a clone inside a few unpacked archives. */
export const MAX_DEPTH = 16;
/** With this limit, grading fits into a machine or CI job with 2 GiB. */
export const MAX_MEMORY_MIB = 512;

export const ARCHIVE_LIMITS = {
	/** Enough for a clone with its node_modules. */
	entries: 100_000,
	/** A clone of this repository has about a tenth of this. */
	codeBytes: 50e6,
	/** The archive that the lecturer has chosen holds a whole class. */
	codeBytesOfDownload: 1e9,
	/** Of a student's archive and those inside it. */
	totalCodeBytes: 500e6,
	/** A student's archive inside the download, and those inside it. A built clone has 230 MB. */
	innerBytes: 2e9,
	/** What is held in memory of a compressed archive inside another one: its code and its archives. */
	keptBytes: 200e6,
	nesting: 4,
} as const;

export const TOO_LARGE = `it is larger than ${MAX_SOURCE_BYTES / 1e6} MB`;
export const OUT_OF_MEMORY = `The code exceeded the memory limit of ${MAX_MEMORY_MIB} MiB.`;

export function describeTimeLimit(limitMs: number): string {
	return `The time limit is ${limitMs / 1_000} s.`;
}
