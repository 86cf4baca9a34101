// Detects a home folder on Linux that is decrypted only at login, for systemd.ts. If such a user has lingering enabled
// (user services that start at boot), systemd looks for their units at boot, finds none, and does not look again when
// they log in.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { runTool } from "./manager.ts";

const ENCRYPTING_TYPES = new Set(["ecryptfs", "fuse.encfs", "fuse.gocryptfs", "fuse.cryfs"]);

export function isEncryptedUntilLogin(home: string): boolean {
	// Compare the mount point with the home folder, because eCryptfs may encrypt only ~/Private.
	if (read(join(home, ".ecryptfs/Private.mnt")).trim() === home) return true;
	const isOfSystemdHomed = existsSync(join(home, ".identity"));
	return isOfSystemdHomed || hasEncryptingMount(home) || hasFscryptAttribute(home);
}

function hasEncryptingMount(home: string): boolean {
	const mounts = read("/proc/self/mounts").split("\n");
	return mounts.some((line) => {
		const [, point, type = ""] = line.split(" ");
		return point?.replaceAll(String.raw`\040`, " ") === home && ENCRYPTING_TYPES.has(type);
	});
}

function hasFscryptAttribute(home: string): boolean {
	return /^\S*E/.test(attempt(() => runTool("lsattr", ["-d", home]), ""));
}

function read(file: string): string {
	return attempt(() => readFileSync(file, "utf8"), "");
}
