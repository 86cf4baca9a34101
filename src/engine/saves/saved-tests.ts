// Lists the saves (checkpoint files) in a folder. Only their headers are read, since a save can be 60 MB.
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { isMissingFile } from "../../platform/file-error.ts";
import { open } from "../../platform/retrying-files.ts";
import { HEADER_BYTES, InvalidSaveError, summaryOf } from "./save-file.ts";
import { workFileAt } from "../work-file.ts";

/**
 * The exponents with a save of a whole test or of P-1, each with the completed share of the test. An exponent occurs
 * once for each save, including the one before the latest.
 */
export async function savedTests(folder: string): Promise<{ readonly exponent: number; readonly done: number }[]> {
	const tests = [];
	for (const name of await namesIn(folder)) {
		const file = workFileAt(name);
		if (file.kind !== "save" || !/^(ll|prp|p-1-\d+)$/.test(file.run)) continue;
		// Unreadable saves are skipped here. The engine reports them when it tries to resume.
		const summary = await readSummary(join(folder, name)).catch(() => undefined);
		const hasTestBegun = file.run === "ll" || file.run === "prp";
		if (summary !== undefined) tests.push({ exponent: file.exponent, done: hasTestBegun ? summary.done : 0 });
	}

	return tests;
}

export function namesIn(folder: string, options = { recursive: false }): Promise<string[]> {
	return readdir(folder, options).catch(() => []);
}

/** Reads a save's header. Returns undefined if the file is missing or is not a save. */
export async function readSummary(path: string): Promise<ReturnType<typeof summaryOf> | undefined> {
	try {
		await using file = await open(path, "r");
		const { buffer, bytesRead } = await file.read(Buffer.alloc(HEADER_BYTES), 0, HEADER_BYTES, 0);
		return summaryOf(buffer.subarray(0, bytesRead));
	} catch (error) {
		if (error instanceof InvalidSaveError || isMissingFile(error)) return undefined;
		throw error;
	}
}
