// Temporary folders, and the processes that may still write to them. A test never removes its folder: the children of
// a process that it has ended can run a moment longer. setup/runner.ts calls cleanUp() after each test file, and a
// script does when it exits.
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { descendants, HAS_PROC, isAlive, killAndWait, processesWithVariable } from "./process-tree.ts";

/** Vitest may evaluate this module again for each file of a worker. */
const { mark, folders } = ((globalThis as { toCleanUp?: ToCleanUp }).toCleanUp ??= {
	mark: `GIMPS_TEST_OWNER_${randomUUID().replaceAll("-", "")}`,
	folders: [],
});

interface ToCleanUp {
	/** The name of an environment variable, which identifies our processes even after their parent has ended. */
	readonly mark: string;
	readonly folders: string[];
}

process.env[mark] = "1";

/** Creates an empty folder, whose path is `prefix` and six random characters. */
export function temporaryFolder(prefix: string = join(tmpdir(), "gimps-node-test-")): string {
	if (folders.length === 0) process.once("exit", cleanUp);
	const folder = mkdtempSync(prefix);
	folders.push(folder);
	return folder;
}

/** Kills what this process has started, directly or not, and then removes its temporary folders. */
export function cleanUp(): void {
	process.off("exit", cleanUp);
	// A process can start another one until it is dead, so the list is read again.
	for (let left = ownProcesses(); left.length > 0; left = ownProcesses()) killAndWait(left);
	// Without /proc, a last write can still be under way.
	const maxRetries = HAS_PROC ? 0 : 5;
	for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true, maxRetries });
}

function ownProcesses(): number[] {
	return HAS_PROC ? [...descendants(process.pid), ...processesWithVariable(mark)].filter(isAlive) : [];
}
