// Decides whether a clone needs `npm ci`, by comparing its lock file with the record that npm writes after each
// installation.
import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

interface LockedPackage {
	readonly version: string;
	readonly optional?: boolean;
	readonly optionalDependencies?: Readonly<Record<string, string>>;
	readonly os?: readonly string[];
	readonly cpu?: readonly string[];
}

export function arePackagesInstalled(root: string): boolean {
	const lockFile = join(root, "package-lock.json");
	const record = join(root, "node_modules/.package-lock.json");
	const locked = readPackages(lockFile);
	const installed = readPackages(record);
	const isComplete = [...locked].every(([folder, { version, optional }]) => {
		if (!installed.has(folder)) return folder === "" || optional === true;
		return installed.get(folder)?.version === version && existsSync(join(root, folder));
	});
	// Require at least one optional package: most are for other platforms, but the build tools' binaries are needed.
	if (!isComplete || !installed.values().some(({ optional }) => optional === true)) return false;
	// Look for missing optional dependencies only if the lock file changed after the last installation. An unavailable
	// one then causes just one attempt to install it.
	if (statSync(record).mtimeMs >= statSync(lockFile).mtimeMs) return true;
	return Object.keys(locked.get("")?.optionalDependencies ?? {})
		.map((name) => `node_modules/${name}`)
		.every((folder) => installed.has(folder) || !isForThisPlatform(locked.get(folder)!));
}

function isForThisPlatform({ os = [process.platform], cpu = [process.arch] }: LockedPackage): boolean {
	return os.includes(process.platform) && cpu.includes(process.arch);
}

/** Returns the packages by their folders. The folder "" is the project itself. */
function readPackages(path: string): Map<string, LockedPackage> {
	return new Map(existsSync(path) ? Object.entries(JSON.parse(readFileSync(path, "utf8")).packages) : []);
}
