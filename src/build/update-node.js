// `npm run update:node`: pins in runtimes.json the newest Node that npm has for each platform, with the hash of its
// package, and prints what changed. It stays within the major versions that are pinned: to move to another, change the
// first number of a version by hand, then run this.
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { RUNTIMES_FILE } from "../../bin/runtime.js";

/** For each version of Node: the hashes of its npm packages, by package name. */
const newest = {};
for (const { version, integrity } of JSON.parse(readFileSync(RUNTIMES_FILE, "utf8"))) {
	for (const name of Object.keys(integrity)) {
		const found = newestOf(name, Number.parseInt(version, 10));
		(newest[found.version] ??= {})[name] = found["dist.integrity"];
		process.stdout.write(
			`${name} ${version}${found.version === version ? " is npm's newest" : ` -> ${found.version}`}\n`,
		);
	}
}
const runtimes = Object.keys(newest)
	.toSorted((a, b) => compare(b, a))
	.map((version) => ({ version, integrity: newest[version] }));
writeFileSync(RUNTIMES_FILE, `${JSON.stringify(runtimes, null, 2)}\n`);

function newestOf(name, major) {
	const args = ["view", `${name}@${major}`, "version", "dist.integrity", "--json"];
	const shell = process.platform === "win32";
	const { status, stdout } = spawnSync("npm", args, { encoding: "utf8", stdio: ["ignore", "pipe", "inherit"], shell });
	if (status !== 0) {
		process.stderr.write(`npm did not list the versions of ${name}@${major}: runtimes.json is unchanged\n`);
		process.exit(1);
	}
	// If there is only one version, npm prints it without a list.
	return [JSON.parse(stdout)].flat().toSorted((a, b) => compare(b.version, a.version))[0];
}

function compare(a, b) {
	return a.localeCompare(b, "en", { numeric: true });
}
