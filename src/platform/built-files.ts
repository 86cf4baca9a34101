// Lets code wait for a file that is still being built, because `npm start` runs the cluster before the kernels,
// gossip.html and Python are ready. A running build rewrites its lock file regularly, so the stale lock of a killed
// build causes only a short wait.
import { existsSync, rmSync, statSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { isSystemError } from "./file-error.ts";

const LOCK = new URL("../../dist/.building", import.meta.url);
const REFRESH_INTERVAL_MS = 1_000;
const STALE_AFTER_MS = 15_000;
const POLL_INTERVAL_MS = 100;

/** Resolves with true once the file exists, or with false if it is missing and no build runs. */
export async function waitForBuiltFile(file: URL | string): Promise<boolean> {
	while (!existsSync(file) && isBuilding()) await sleep(POLL_INTERVAL_MS);
	return existsSync(file);
}

/** Like waitForBuiltFile(), but blocks the thread. */
export function waitForBuiltFileSync(file: URL | string): boolean {
	while (!existsSync(file) && isBuilding()) {
		Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_INTERVAL_MS);
	}
	return existsSync(file);
}

/** Waits until no other build runs, and then holds the lock until this process exits. */
export async function lockBuild(onWait: () => void): Promise<void> {
	if (isBuilding()) onWait();
	while (!tryLock()) {
		if (isBuilding()) await sleep(POLL_INTERVAL_MS);
		else rmSync(LOCK, { force: true });
	}
	setInterval(() => writeFileSync(LOCK, `${process.pid}\n`), REFRESH_INTERVAL_MS).unref();
	process.on("exit", () => rmSync(LOCK, { force: true }));
}

function tryLock(): boolean {
	try {
		writeFileSync(LOCK, `${process.pid}\n`, { flag: "wx" });
		return true;
	} catch (error) {
		if (isSystemError(error) && error.code === "EEXIST") return false;
		throw error;
	}
}

export function isBuilding(): boolean {
	const refreshedAt = statSync(LOCK, { throwIfNoEntry: false })?.mtimeMs ?? 0;
	return Math.abs(Date.now() - refreshedAt) < STALE_AFTER_MS;
}
