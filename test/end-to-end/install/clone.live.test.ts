// What npm's scripts and the standard tools do in a clone.
import { execFileSync, spawnSync } from "node:child_process";
import {
	appendFileSync,
	chmodSync,
	cpSync,
	existsSync,
	globSync,
	mkdirSync,
	readFileSync,
	rmSync,
	symlinkSync,
	utimesSync,
	writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { transformSync } from "rolldown/utils";
import { afterEach, expect, test } from "vitest";
import manifest from "../../../package.json" with { type: "json" };
import { ROOT } from "../../helpers/daemon-process.ts";
import { isFullSweep } from "../../helpers/long.ts";
import { HAS_OLD_NODE, OLD_NODE } from "../../helpers/old-node.ts";
import { freePorts } from "../../helpers/ports.ts";
import { descendants, HAS_PROC, isAlive, signalAll } from "../../helpers/process-tree.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const ENTRY_POINTS = ["bin/gimps-node.js", "src/build/setup.js", "src/build/start.js"];

/** Source maps and declarations are a large part of the build, and no script reads them. */
const NOT_COPIED = /\.building$|\.js\.map$|[\\/]dist[\\/]types[\\/]/;

function copyClone(): string {
	const clone = bed.folder();
	for (const name of ["bin", "src", "dist", "package.json", "package-lock.json", "tsconfig.json"]) {
		cpSync(ROOT + name, join(clone, name), { recursive: true, filter: (path) => !NOT_COPIED.test(path) });
	}
	for (const name of ["node_modules", ".runtime"]) {
		if (existsSync(ROOT + name)) symlinkSync(ROOT + name, join(clone, name));
	}
	return clone;
}

/** Marks the pages and the declarations as up to date, so that the next build bundles only the program. */
function keepOtherOutputs(clone: string): void {
	const script = `const { hashInputs, SOURCES, stampOf } = require("./src/platform/build-stamp.ts");
		const hash = hashInputs(SOURCES);
		for (const step of ["page", "standalone", "types"]) fs.writeFileSync(stampOf(step), hash);`;
	execFileSync(process.execPath, ["--eval", script], { cwd: clone });
}

test("after a pull, the old build keeps its version, and says that it is old", () => {
	const clone = copyClone();
	const run = () => spawnSync(process.execPath, [join(clone, "bin/gimps-node.js"), "--version"], { encoding: "utf8" });
	writeFileSync(join(clone, "src/.DS_Store"), "");
	expect(run().stderr).toBe("");

	// As after a build, the stamp is now newer than all sources.
	utimesSync(join(clone, "dist/.built-program"), new Date(), new Date());
	expect(run().stderr).toBe("");

	appendFileSync(join(clone, "src/cli/main.ts"), "\n");
	expect(run().stderr).toMatch(/^gimps-node: this build is older than its sources: run `npm run build` in .*\n$/);

	writeFileSync(join(clone, "package.json"), JSON.stringify({ ...manifest, version: "99.0.0" }));
	expect(run()).toMatchObject({ status: 0, stdout: `${manifest.version}\n` });
});

test("a read-only clone works if it is built, and otherwise says what to do", ({ skip }) => {
	skip(process.platform === "win32", "needs Unix permissions");
	const clone = copyClone();
	const asUser = process.getuid?.() === 0 ? ["setpriv", "--bounding-set=-dac_override"] : [];
	const [program, ...args] = [...asUser, process.execPath, join(clone, "src/build/setup.js"), "--repair"];
	const build = () => spawnSync(program, args, { encoding: "utf8" });
	chmodSync(join(clone, "dist"), 0o555);

	const whenBuilt = build();
	appendFileSync(join(clone, "src/cli/main.ts"), "\n");

	const whenOutdated = build();
	chmodSync(join(clone, "dist"), 0o755);
	expect(whenBuilt).toMatchObject({ status: 0, stderr: "" });
	expect(whenOutdated.stderr).toMatch(/^gimps-node set-up: .* needs a build but is read-only: .*\n$/);
	expect(whenOutdated.status).toBe(1);
});

test("three commands finish an interrupted build once, but an installed package never builds", async () => {
	const clone = copyClone();
	const run = async () => {
		const command = bed.run(["page", "gossip.html"], {
			program: [process.execPath, join(clone, "bin/gimps-node.js")],
			cwd: bed.folder(),
		});
		expect((await command.ended).code, command.stderr).toBe(0);
		expect(command.stdout).toBe("");
		return command.stderr;
	};

	rmSync(join(clone, "dist/standalone"), { recursive: true });
	expect((await Promise.all([run(), run(), run()])).join().match(/building gossip/g)).toHaveLength(1);

	for (const path of ["src/build", "dist/python"]) rmSync(join(clone, path), { recursive: true });
	expect(await run()).toContain("it has not been built; reinstall gimps-node");
});

test("with 2>&1, a node logs as JSON that it finishes an interrupted build", async () => {
	const clone = copyClone();
	rmSync(join(clone, "dist/standalone"), { recursive: true });
	const program = ["sh", "-c", 'exec "$@" 2>&1', "sh", process.execPath, join(clone, "bin/gimps-node.js")] as const;
	const node = bed.run(["--port"], { program });
	await node.ended;

	const records = node.stdout.match(/.+/g)!.map((line) => JSON.parse(line));
	expect(records).toContainEqual(expect.objectContaining({ text: expect.stringContaining("building gossip") }));
	expect(records.at(-1)).toMatchObject({ msg: "cannot run" });
});

test("a cluster does not wait for gossip.html, but a command that needs it does", async () => {
	const [clone, cwd] = [copyClone(), bed.folder()];
	rmSync(join(clone, "dist/standalone"), { recursive: true });

	const build = bed.run(["--cluster-first"], {
		program: [process.execPath, join(clone, "src/build/setup.js")],
		tied: false,
	});
	await build.printed("building");
	expect(build.stderr).toMatch(/^gimps-node set-up: building the rest in the background/);

	const command = bed.run(["page", "gossip.html"], {
		program: [process.execPath, join(clone, "dist/cli/main.js")],
		cwd,
	});
	expect((await command.ended).code, command.stderr).toBe(0);
	expect(readFileSync(join(cwd, "gossip.html"), "utf8")).toMatch(/<\/html>\s*<!--[^]+-->\n$/);
	expect((await build.ended).code, build.stderr).toBe(0);
});

/** What each script prints once it works. Those for a cluster are then stopped. */
const USER_SCRIPTS = {
	build: /^$/,
	page: /gossip\.html/,
	start: /"msg":"listening"/,
	assignment: /wrote starter code to respond\.py/,
};
/** These need a registry or another platform, or are the tests themselves. */
const CHECKED_ELSEWHERE = /^(archives|docs|simulate|test|verify:.*)$/;

test("the guides name no npm script that is not started here", () => {
	const guides = globSync(["README.md", "docs/{course,hunting,running}/*.md"], { cwd: ROOT });
	const text = guides.map((page) => readFileSync(ROOT + page, "utf8")).join();
	const named = [...text.matchAll(/npm (?:run ([\w:-]+)|(start|test))/g)].map(([, run, short]) => (run ?? short)!);
	expect(named.filter((name) => !(name in USER_SCRIPTS) && !CHECKED_ELSEWHERE.test(name))).toEqual([]);
});

test.for([...Object.keys(USER_SCRIPTS).map((name) => `npm run --silent ${name}`), "node --run assignment"])(
	"%s does what the guides say",
	async (line) => {
		const [program, ...args] = line.split(" ") as [string, ...string[]];
		const name = args.at(-1) as keyof typeof USER_SCRIPTS;
		const isCluster = name === "start" || name === "assignment";
		const options = isCluster ? ["--", "--nodes", "1", "--http", "0", "--base-port", `${await freePorts()}`] : [];
		const script = bed.run([...args, ...options], { program: [program], cwd: copyClone(), tied: false });
		if (!isCluster) expect((await script.ended).code, script.stderr).toBe(0);
		await expect.poll(() => script.stdout + script.stderr).toMatch(USER_SCRIPTS[name]);

		if (!isCluster) return;
		await until("a node listens", () => script.stdout.includes('"msg":"listening"'));

		// Unlike npm, `node --run` passes no signal on, so the cluster itself is stopped.
		const pids = descendants(script.pid);
		signalAll(pids, "SIGTERM");
		await script.end("SIGTERM");
		await until("no process is left", () => !pids.some(isAlive));
	},
);

test("npm link builds", async () => {
	const [clone, prefix] = [copyClone(), bed.folder()];
	mkdirSync(join(prefix, "lib"));
	writeFileSync(join(clone, "package.json"), JSON.stringify({ ...manifest, version: "99.0.0" }));
	if (!isFullSweep) keepOtherOutputs(clone);

	const env = { npm_config_prefix: prefix };
	const npm = bed.run(["link", "--offline", "--no-audit"], { program: ["npm"], cwd: clone, env, tied: false });
	expect((await npm.ended).code, npm.stderr).toBe(0);
	expect(execFileSync(join(prefix, "bin/gimps-node"), ["--version"], { encoding: "utf8" })).toBe("99.0.0\n");
});

test("npx runs tools with the fetched Node", async ({ skip }) => {
	skip(!HAS_OLD_NODE || !process.execPath.startsWith(`${ROOT}.runtime`), "these tests do not run on a fetched Node");
	const env = { PATH: `${dirname(OLD_NODE)}:/usr/bin:/bin` };
	const npx = bed.run(["--offline", "vitest", "--version"], { program: ["npx"], cwd: ROOT, env, tied: false });
	await npx.ended;
	expect(npx.stdout).toContain(`node-${process.version}`);
});

test.for([
	["its build", "src/build/bundle.js"],
	["its command", "test/soak/soak.ts"],
] as const)("SIGTERM to npm ends a script during %s", async ([, file], { skip }) => {
	skip(!HAS_PROC, "there is no /proc");
	const clone = copyClone();
	mkdirSync(dirname(join(clone, file)), { recursive: true });
	cpSync(join(ROOT, "test/run.ts"), join(clone, "test/run.ts"));
	writeFileSync(join(clone, file), 'console.error("under way"); setTimeout(() => {}, 300_000);');

	const npm = await bed
		.run(["run", "verify", "--", "soak"], { program: ["npm"], cwd: clone, tied: false })
		.printed("under way");
	const pids = descendants(npm.pid);
	npm.child.kill("SIGTERM");
	await until("no process is left", () => !pids.some(isAlive));
});

test.each([...ENTRY_POINTS, "bin/launch.js", "bin/runtime.js", "src/build/clone.js"])(
	"Node 12 can parse %s",
	(file) => {
		const compile = (target: string) => transformSync(file, readFileSync(ROOT + file, "utf8"), { target });
		expect(compile("es2019")).toMatchObject({ code: compile("esnext").code, errors: [], warnings: [] });
	},
);

test.each(ENTRY_POINTS)("%s tells Node 12 in one line what it needs", (file) => {
	const pretend = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "12.22.9" })';
	const { status, stderr } = spawnSync(process.execPath, ["--import", pretend, ROOT + file], { encoding: "utf8" });
	expect(stderr).toMatch(/^gimps-node: Node 12.22.9 is too old.* install Node 24.*\n$/);
	expect(status).toBe(1);
});

test("a global installation from git stops with a command that works", () => {
	const [source, prefix] = [bed.folder(), bed.folder()];
	// Without dependencies and with a tiny build, npm needs no registry.
	for (const name of ["bin", "src/build"]) cpSync(ROOT + name, join(source, name), { recursive: true });
	const fields = Object.entries(manifest).filter(([name]) => !/dependencies$/i.test(name));
	writeFileSync(join(source, "package.json"), JSON.stringify(Object.fromEntries(fields)));
	const build = `import fs from "node:fs"; fs.mkdirSync("dist/cli", { recursive: true });
		fs.writeFileSync("dist/cli/main.js", "console.log('it runs')");`;
	writeFileSync(join(source, "src/build/build.ts"), build);
	const settings = { npm_config_prefix: prefix, npm_config_cache: bed.folder(), npm_config_offline: "true" };
	const env = { PATH: `${dirname(process.execPath)}:${process.env["PATH"]}`, HOME: prefix, ...settings };
	const run = (line: string, cwd = prefix) => spawnSync(line, { cwd, env, shell: true, encoding: "utf8" });
	run("git init && git add . && git -c user.name=test -c user.email=test@example.org commit -m test", source);

	const refused = run(`npm install --global --allow-git=all git+file://${source}`);
	expect(refused.status).toBe(1);
	expect(run(/as in (npm .*)/.exec(refused.stderr)![1]!)).toMatchObject({ status: 0 });
	expect(run("bin/gimps-node").stdout).toBe("it runs\n");
});
