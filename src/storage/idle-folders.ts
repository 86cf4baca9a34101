// A node's folder is named after its port or id, so another --port starts a new node. This finds the
// work that its user may have left behind in that way.
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { attempt } from "../common/attempt.ts";

/** The folders next to this one that have saves of tests, and whose nodes are not running. */
export function idleFoldersBeside(folder: string): string[] {
	const names = namesIn(dirname(folder)).filter((name) => /^node-\d+$/.test(name));
	const others = names.map((name) => join(dirname(folder), name)).filter((other) => other !== folder);
	return others.filter((other) => namesIn(join(other, "tests")).length > 0 && !isInUse(other));
}

/** Trying the lock instead could make a node fail that is starting at this moment. */
function isInUse(folder: string): boolean {
	const pid = attempt(() => Number.parseInt(readFileSync(join(folder, "lock.pid"), "utf8")), 0);
	// Signal 0 is not sent. The system only checks whether it could be.
	return pid > 0 && attempt(() => process.kill(pid, 0), false);
}

function namesIn(folder: string): string[] {
	return attempt(() => readdirSync(folder), []);
}
