// Files and folders that the user may not read or write. The node does not start, names them in one
// line, and does not change them.
import { spawnSync } from "node:child_process";
import {
	chmodSync,
	chownSync,
	mkdirSync,
	readdirSync,
	readFileSync,
	statSync,
	utimesSync,
	writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { CLI } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { freePorts } from "../../helpers/ports.ts";
import { skipFor } from "../../helpers/skip.ts";

/** An unused user id, because root may read and write everything. */
const USER = 61_234;
const AS_USER = ["setpriv", "--reuid", `${USER}`, "--regid", `${USER}`, "--clear-groups"] as const;

function findSkipReason(): string | undefined {
	if (process.getuid?.() !== 0) return "only root may run it as another user";
	const [file, ...args] = AS_USER;
	const tried = spawnSync(file, [...args, process.execPath, "-e", `fs.accessSync(${JSON.stringify(CLI)})`]);
	if (tried.error !== undefined) return "there is no setpriv here (util-linux)";
	return tried.status === 0 ? undefined : "other users may not read this folder";
}

const skipReason = findSkipReason();

const bed = new TestBed();
afterEach(() => bed.close());

describe("a node", skipFor(skipReason), () => {
	test("obeys its owner and root, and no other user", async () => {
		const folder = bed.folder();
		chownSync(folder, USER, USER);
		chmodSync(folder, 0o755);
		await bed.node(["--data-dir", folder], { tied: false, program: [...AS_USER, process.execPath, CLI] });

		const run = async (user: number, command: string): Promise<string> => {
			const asUser = AS_USER.map((word) => word.replace(`${USER}`, `${user}`));
			const program = ["sh", "-c", 'umask 077; exec "$@"', "sh", ...asUser, process.execPath, CLI] as const;
			const started = bed.run([command, "--data-dir", folder], { tied: false, program });
			return `${(await started.ended).code} ${started.stderr}`;
		};
		expect(await run(USER, "pause")).toMatch(/^0 the node has paused/);
		expect(await run(USER + 1, "resume")).toMatch(/^1 .*belongs to another user/);

		chmodSync(folder, 0o700);
		expect(await run(USER + 1, "status")).toMatch(/^1 .*belongs to another user/);
		expect(await run(USER + 1, "resume")).toMatch(/^1 .*belongs to another user/);
		expect(await run(0, "resume")).toBe("0 the node continues\n");
	});

	test("can still write its database after another member of its group has run status", async () => {
		const [port, folder] = [await freePorts(), bed.folder()];
		const home = join(folder, `node-${port}`);
		const run = (user: number, args: readonly string[]) =>
			bed.run([...args, "--data-dir", folder], {
				tied: false,
				program: [...AS_USER.with(2, `${user}`), process.execPath, CLI] as [string, ...string[]],
			});
		const search = (to: number) => run(USER, ["--port", `${port}`, "--to", `${to}`, "--nice", "0", "--exit-when-done"]);
		chownSync(folder, USER, USER);
		expect(await search(4_300).ended).toMatchObject({ code: 0 });
		for (const path of [folder, home]) chmodSync(path, 0o2775);

		// status reads the database to see whether this test has a result.
		const saved = join(home, "tests", "M216091-program");
		mkdirSync(saved, { recursive: true });
		for (const path of [join(saved, ".."), saved]) chownSync(path, USER, USER);
		const status = run(USER + 1, ["status"]);
		await status.ended;
		expect(status.stdout + status.stderr).toContain("M216091");
		expect(readdirSync(home).filter((name) => statSync(join(home, name)).uid !== USER)).toEqual([]);
		expect(await search(4_500).ended).toMatchObject({ code: 0 });
	});

	test("whose owner has opened its folder shows another user its results with --all, and otherwise refers to its owner", async () => {
		const folder = bed.folder();
		chownSync(folder, USER, USER);
		chmodSync(folder, 0o755);

		const args = ["--data-dir", folder, "--workers", "1", "--from", "4253", "--to", "4253", "--nice", "0"];
		const { port } = await bed.node(args, { tied: false, program: [...AS_USER, process.execPath, CLI] });

		const results = async (...more: string[]): Promise<string> => {
			// The database is read in place, so no temporary folder is needed.
			const asOther = ["env", `TMPDIR=${join(folder, "missing")}`, ...AS_USER.with(2, `${USER + 1}`)] as const;
			const run = bed.run(["results", "--data-dir", folder, ...more], {
				tied: false,
				program: [...asOther, process.execPath, CLI],
			});
			return `${(await run.ended).code} ${run.stdout}${run.stderr}`;
		};
		expect(await results("--all")).toMatch(/^1 .*that this user can read/);
		chmodSync(join(folder, `node-${port}`), 0o755);
		await expect.poll(() => results("--all")).toMatch(/^0 .*"exponent":4253/);
		expect(await results()).toMatch(/^1 .*identity.pem belongs to user 61234, .*; run it as the owner,/);
	});

	test("that may not use one of its files names it, and starts when the permissions are correct", async () => {
		const [port, folder] = [await freePorts(), bed.folder()];
		const home = join(folder, `node-${port}`);

		const run = (): ReturnType<TestBed["run"]> =>
			bed.run(["--port", `${port}`, "--data-dir", folder, "--workers", "0"], {
				tied: false,
				program: [...AS_USER, process.execPath, CLI],
			});

		chownSync(folder, USER, USER);
		await (await run().listening()).end("SIGTERM");
		const files = readdirSync(home);

		for (const [name, mode, normal] of [
			["identity.pem", 0o000, 0o600],
			["ledger.sqlite", 0o000, 0o644],
			["", 0o555, 0o755],
		] as const) {
			const path = join(home, name);
			chmodSync(path, mode);

			const refused = run();
			expect(await refused.ended).toMatchObject({ code: 1 });
			expect(refused.stderr.trim().split("\n")).toEqual([expect.stringContaining(path)]);
			chmodSync(path, normal);
		}

		const again = await run().listening();
		expect(again.log.filter(({ level }) => level === "error")).toEqual([]);
		expect(readdirSync(home)).toEqual(expect.arrayContaining(files));
	});
});

test.each([
	["results", "results.json.txt", /permission denied.*results\.json\.txt.*sudo chown/],
	["saves", "gimps-data", /permission denied.*gimps-data belongs to user 0.*; use another .*sudo chown -R \d+ /],
	["tests", "gimps-data/tests", /permission denied.*tests belongs to user 0.*sudo chown -R \d+ /],
])(
	"work reports before its first test that its %s belong to root, for example after a run with sudo",
	skipFor(skipReason),
	async (_, owned, message) => {
		const folder = bed.folder();
		writeFileSync(join(folder, "worktodo.txt"), "DoubleCheck=9941\n");
		if (owned.startsWith("gimps-data")) mkdirSync(join(folder, owned), { recursive: true });
		else writeFileSync(join(folder, owned), "{}\n");
		for (const name of ["", "worktodo.txt", dirname(owned)]) chownSync(join(folder, name), USER, USER);

		const work = bed.run(["work", "--exit-when-done", "--dir", folder], {
			tied: false,
			program: [...AS_USER, process.execPath, CLI],
		});
		expect(await work.ended).toEqual({ code: 1, signal: null });
		expect(work.stdout).toBe("");
		expect(work.stderr.trim().split("\n")).toEqual([expect.stringMatching(message)]);
		expect(readFileSync(join(folder, "worktodo.txt"), "utf8")).toBe("DoubleCheck=9941\n");
	},
);

test.for(["worktodo.txt", "worktodo.add", "results.json.txt", "results_sent.txt", "proof"])(
	"status names %s if it may not read it, and offers no save for deletion",
	skipFor(skipReason),
	async (name) => {
		const folder = bed.folder();
		chmodSync(folder, 0o755);
		mkdirSync(join(folder, "gimps-data", "tests"), { recursive: true });
		writeFileSync(join(folder, "gimps-data", "tests", "M9941-ll.save"), "weeks of work");
		if (name === "proof") mkdirSync(join(folder, name), { mode: 0o700 });
		else writeFileSync(join(folder, name), "DoubleCheck=9941\n", { mode: 0o600 });

		const status = bed.run(["status", "--dir", folder], { tied: false, program: [...AS_USER, process.execPath, CLI] });
		expect((await status.ended).code).toBe(1);
		expect(status.stdout).toBe("");
		expect(status.stderr.trim().split("\n")).toEqual([expect.stringContaining(`denied for ${join(folder, name)}:`)]);
	},
);

test("join does not replace a club's key that it may not read", async ({ skip }) => {
	skip(skipReason !== undefined, skipReason);
	const folder = bed.folder();
	chownSync(folder, USER, USER);
	writeFileSync(join(folder, "invitation.key"), "another club", { mode: 0o600 });

	const options = { cwd: folder, tied: false, program: [...AS_USER, process.execPath, CLI] } as const;
	const port = String(await freePorts());
	await bed.run(["invite", "club.txt", "--from", "5000", "--to", "5100", "--peers", port], options).ended;
	const joining = bed.run(["join", "club.txt", "--data-dir", folder, "--port", port, "--exit-when-done"], options);
	expect((await joining.ended).code).toBe(1);
	expect(joining.stderr).toMatch(/permission denied for .*invitation\.key/);
	expect(readFileSync(join(folder, "invitation.key"), "utf8")).toBe("another club");
});

test("saves that cannot be read or listed are neither deleted nor taken for absent", ({ skip }) => {
	skip(skipReason !== undefined, skipReason);
	const folder = bed.folder();
	const tests = join(folder, "tests");
	const save = join(tests, "M9941-prp.save");
	chmodSync(folder, 0o755);
	mkdirSync(tests);
	chownSync(tests, USER, USER);
	writeFileSync(save, "weeks of work", { mode: 0o600 });
	utimesSync(save, Date.now() / 1_000, Date.now() / 1_000 - 3_600);

	const source = (name: string) => JSON.stringify(new URL(`../../../src/engine/${name}.ts`, import.meta.url).href);
	const script = `
		const { removeFinishedSaves, removeSuperseded } = await import(${source("saves/remove-saves")});
		const { hasBegun } = await import(${source("saved-work")});
		await removeSuperseded("tests", () => true);
		fs.chmodSync("tests", 0o300);
		await removeFinishedSaves("tests", 9941);
		console.log(hasBegun(".", 9941));`;
	const [file, ...args] = [...AS_USER, process.execPath, "--input-type=module", "-e", script];
	const { stdout, stderr } = spawnSync(file, args, { cwd: folder, encoding: "utf8" });
	expect(stdout, stderr).toBe("true\n");
	expect(readdirSync(tests)).toEqual(["M9941-prp.save"]);
});

test("results names the folder of a job that it may not read", async ({ skip }) => {
	skip(skipReason !== undefined, skipReason);
	const folder = bed.folder();
	chownSync(folder, USER, USER);

	const options = { cwd: folder, tied: false, program: [...AS_USER, process.execPath, CLI] } as const;
	await (await bed.node(["--data-dir", folder], options)).end("SIGTERM");
	mkdirSync(join(folder, "node-1"), { mode: 0o700 });

	for (const args of [[], ["--export", "for-gimps"]]) {
		const results = bed.run(["results", "--data-dir", folder, "--all", ...args], options);
		expect((await results.ended).code).toBe(1);
		expect(results.stderr).toMatch(/skipped (a|the) folder.*node-1\b/);
	}
});

test("an export does not take proofs for missing if it may not read their folder", async ({ skip }) => {
	skip(skipReason !== undefined, skipReason);
	const [port, folder] = [await freePorts(), bed.folder()];
	chownSync(folder, USER, USER);

	const options = { cwd: folder, tied: false, program: [...AS_USER, process.execPath, CLI] } as const;
	const search = ["--from=9719", "--to=9749", "--prove-above=0", "--nice=0", "--exit-when-done"];
	await bed.run(["--port", `${port}`, "--data-dir", folder, ...search], options).ended;
	chmodSync(join(folder, `node-${port}`, "proofs"), 0);

	const results = bed.run(["results", "--data-dir", folder, "--export", "for-gimps"], options);
	expect((await results.ended).code).toBe(1);
	expect(results.stderr).toMatch(/permission denied .*chmod u\+rwx \S*proofs"/);
	expect(readdirSync(join(folder, "for-gimps"))).not.toContain("results.json.txt");
});
