// test.json, with what a node needs to continue a test that runs on an external program.
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { isMissingFile } from "../platform/file-error.ts";
import { readTextSync } from "../platform/locked-files.ts";

export const STATE_FILE = "test.json";

export interface TestState {
	/** The format of the test's save files. Only a program with the same Program.saveFormat can resume it. */
	readonly saveFormat: string;
	/** The proof power. It is fixed for the whole test, because it determines which residues the program stores. */
	readonly power: number;
	/** The test's progress from 0 to 1, as reported by the external program. */
	readonly done: number;
	readonly seconds: number;
}

/**
 * Undefined if the test has not started or the file is damaged. Throws if the file cannot be read, because a test that
 * has not started gets an empty folder.
 */
export function readTestState(folder: string): TestState | undefined {
	const text = attempt(() => readTextSync(join(folder, STATE_FILE)), "", isMissingFile);
	const state: TestState = Object(attempt(() => JSON.parse(text), {}));
	return [state.power, state.done, state.seconds].every(Number.isFinite) ? state : undefined;
}
