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
	// If no optional package is installed, reinstall: the build tools' native binaries are optional packages.
	if (!isComplete || !installed.values().some(({ optional }) => optional === true)) return false;

	// Check for missing optional dependencies only if the lock file is newer than the installation. Otherwise a package
	// that cannot be installed would trigger `npm ci` on every build.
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
