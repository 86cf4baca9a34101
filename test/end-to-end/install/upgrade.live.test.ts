// An ordinary user with an old Node installs the package, starts a service with a real systemd, and
// installs the next version while offline.
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { cpSync, globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import manifest from "../../../package.json" with { type: "json" };
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { ROOT } from "../../helpers/daemon-process.ts";
import { HAS_OLD_NODE, OLD_NODE } from "../../helpers/old-node.ts";
import { SystemdMachine, systemdSkipReason } from "../../helpers/systemd-machine.ts";

const NODE = { name: `node-linux-${process.arch}`, version: process.versions.node };
const REGISTRY = "http://127.0.0.1:4873";

test("a service runs the next version, with the Node that it has fetched", async ({ skip, onTestFinished }) => {
	const reason = HAS_OLD_NODE ? systemdSkipReason() : "there is no old Node";
	if (reason !== undefined) skip(reason);

	const machine = new SystemdMachine();
	onTestFinished(() => machine.close());
	await machine.boot();

	const files = join(machine.root, "var/tmp");
	const integrity = publishNode(files);
	for (const path of ["bin/node", "bin/npm", "lib/node_modules/npm"]) {
		cpSync(join(OLD_NODE, "../..", path), join(files, path), { recursive: true, verbatimSymlinks: true });
	}
	for (const version of ["98.0.0", "99.0.0"]) pack(files, version, integrity);
	await machine.run(
		"root",
		"chmod -R a+rX /var/tmp; systemd-run --unit=registry python3 -m http.server -b 127.0.0.1 -d /var/tmp 4873",
	);

	const run = async (script: string): Promise<string> => {
		const { code, out } = await machine.run(
			"member",
			`export PATH=~/.local/bin:/var/tmp/bin:/usr/bin npm_config_registry=${REGISTRY}; ${script}`,
		);
		expect(code, out).toBe(0);
		return out;
	};
	const install = (version: string) =>
		run(`npm install --global --offline --no-audit --prefix ~/.local /var/tmp/${version}.tgz`);
	// Root looks, because each login of the member keeps systemd busy.
	const eventually = (script: string) =>
		expect.poll(async () => (await machine.run("root", `cd ~member; ${script}`)).out, { interval: 1_000 });

	await install("98.0.0");
	expect(await run("echo Test=4253 >worktodo.txt; gimps-node work --nice 0 --service")).toContain("fetching");
	await eventually("cat results.json.txt").toContain('"version":"98.0.0"');

	await machine.run("root", "systemctl stop registry");
	await install("99.0.0");
	expect(await run("gimps-node --version")).toBe("99.0.0\n");
	await eventually("cat .local/state/gimps-node/*.json").toContain("99.0.0");
	// The running service may be rewriting worktodo.txt, and would undo a change to it.
	await run("echo Test=4423 >next.txt; mv next.txt worktodo.add");
	await eventually("grep 4423 results.json.txt").toContain('"version":"99.0.0"');
});

/**
 * Publishes the running Node in the registry's folder, and returns the package's hash. The package is uncompressed and
 * has no C++ headers, because unpacking the real one takes minutes on an overloaded machine.
 */
function publishNode(folder: string): string {
	const content = join(temporaryFolder(), "package");
	mkdirSync(join(content, "bin"), { recursive: true });
	symlinkSync(process.execPath, join(content, "bin/node"));
	writeFileSync(join(content, "package.json"), JSON.stringify(NODE));
	execFileSync("tar", ["chf", join(folder, "node.tgz"), "package"], { cwd: dirname(content) });

	const versions = { [NODE.version]: { ...NODE, dist: { tarball: `${REGISTRY}/node.tgz` } } };
	writeFileSync(join(folder, NODE.name), JSON.stringify({ name: NODE.name, versions }));

	return `sha512-${hash("sha512", readFileSync(join(folder, "node.tgz")), "base64")}`;
}

/** Packs this build under another version. `work` needs none of the dependencies, and only a part of the build. */
function pack(folder: string, version: string, nodeIntegrity: string): void {
	const content = join(folder, "package");
	for (const name of ["bin", "dist/cli", "dist/engine", "dist/kernels"]) {
		cpSync(ROOT + name, join(content, name), { recursive: true, filter: (path) => !path.endsWith(".map") });
	}
	for (const file of globSync(`${content}/dist/cli/*.js`)) {
		writeFileSync(file, readFileSync(file, "utf8").replaceAll(`"${manifest.version}"`, `"${version}"`));
	}

	const pinned = [{ version: NODE.version, integrity: { [NODE.name]: nodeIntegrity } }];
	writeFileSync(join(content, "bin/runtimes.json"), JSON.stringify(pinned));
	writeFileSync(
		join(content, "package.json"),
		JSON.stringify({ ...manifest, version, dependencies: {}, optionalDependencies: {} }),
	);
	execFileSync("tar", ["cf", `${version}.tgz`, "package"], { cwd: folder });
}
