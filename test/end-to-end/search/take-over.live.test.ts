// Kills a node at file operations of `drop NAME --take-over` (events/fault-at.c), and damages the
// folder that it takes the test from. A test draws its shift when it starts, so a result with the shift
// of the first member has continued that member's save.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { lastStepsSkipReason } from "../../events/last-steps.ts";
import { type DaemonProcess, type ProcessOptions, ROOT } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";
import { skipFor } from "../../helpers/skip.ts";

const EXPONENT = 50_069;
/** This hits the mark, a residue, the save and the database. 1 tries every operation. */
const OPERATIONS_BETWEEN_KILLS = 5;
const TAKE_OVER = "drop node-1 --take-over";
const TESTS = "gimps-data/node-1/tests";
const RESIDUES = `${TESTS}/M${EXPONENT}-prp-residues`;

const skipReason = lastStepsSkipReason();

const bed = new TestBed();
afterAll(() => bed.close());

describe("a take-over", { ...skipFor(skipReason), tags: "long" }, () => {
	/** A hunt in which job 1 has stopped in the middle of its test, and job 2 is paused. */
	let template = "";
	/** What job 1 reports if it finishes the test itself. */
	let expected: Awaited<ReturnType<typeof exportedResult>>;

	beforeAll(async () => {
		template = bed.folder();
		execFileSync("cc", ["-shared", "-fPIC", "-o", join(template, "fault-at.so"), `${ROOT}test/events/fault-at.c`]);
		await command(
			template,
			`invite club.txt --from ${EXPONENT} --to ${EXPONENT} --peers 127.0.0.1:${await freePorts()}`,
		);
		const first = startJob(template, 1, { GIMPS_NODE_THROTTLE: "5" });
		const residues = (): string[] => readdirSync(join(template, RESIDUES)).filter((name) => name.endsWith(".residue"));
		await until("two residues are stored", () => residues().length >= 2);
		await first.end("SIGTERM");
		mkdirSync(join(template, "gimps-data/node-2"));
		writeFileSync(join(template, "gimps-data/node-2/paused"), "");

		const hunt = copyOf(template);
		await finish(startJob(hunt, 1));
		expected = await exportedResult(hunt);
		expect(await command(hunt, `verify export/proof/${readdirSync(join(hunt, "export/proof"))[0]}`)).toMatch(/^0 /);
	});

	test("loses nothing by a kill, and its first member can still finish", { timeout: 900_000 }, async () => {
		for (let at = 1; ; at += OPERATIONS_BETWEEN_KILLS) {
			const hunt = copyOf(template);
			const killed = await startJob(hunt, 2, {
				LD_PRELOAD: join(hunt, "fault-at.so"),
				FAULT_FOLDER: "node-2/",
				FAULT_FROM: ".adopted",
				FAULT_TRACE: join(hunt, "trace"),
				FAULT_AT: String(at),
			}).listening();
			const drop = bed.run(TAKE_OVER.split(" "), { cwd: hunt });
			const isAnswered = (await Promise.race([drop.ended, killed.ended])).code === 0;
			await Promise.all([drop.end("SIGKILL"), killed.end("SIGKILL")]);

			const heir = await startJob(hunt, 2).listening();
			if (!isAnswered) expect(await command(hunt, TAKE_OVER)).toMatch(/resumes at|already has M\d+/);
			await command(hunt, "resume");
			await finish(heir);
			expect(await exportedResult(hunt), `after a kill before operation ${at}`).toEqual(expected);
			expect(filesIn(join(hunt, TESTS))).toEqual(filesIn(join(template, TESTS)));
			if (!isAnswered) continue;

			expect(at).toBeGreaterThan(10);
			await finish(startJob(hunt, 1));
			return expect(await exportedResult(hunt)).toEqual(expected);
		}
	});

	test.for(["save", "residue"])("gives the same result and proof if a %s is cut short", async (kind) => {
		const hunt = copyOf(template);
		const folder = join(hunt, kind === "save" ? TESTS : RESIDUES);
		const names = readdirSync(folder).filter((name) => name.endsWith(kind === "save" ? "prp.save" : ".residue"));
		truncateSync(join(folder, names[0]!), 0);

		const heir = await startJob(hunt, 2).listening();
		expect(await command(hunt, TAKE_OVER)).toContain("resumes at");

		await command(hunt, "resume");
		await finish(heir);
		expect(await exportedResult(hunt)).toMatchObject({ res64: expected.res64, proof: expected.proof });
	});
});

function copyOf(hunt: string): string {
	const copy = bed.folder();
	cpSync(hunt, copy, { recursive: true });
	return copy;
}

/** Untied, the job and its children are a process group of their own, which the fault kills. */
function startJob(hunt: string, index: number, env: ProcessOptions["env"] = {}): DaemonProcess {
	return bed.run(["join", "club.txt", "--job", String(index), "--prove-above", "0"], { cwd: hunt, env, tied: false });
}

async function finish(job: DaemonProcess): Promise<void> {
	await job.logged("range settled");
	await job.end("SIGTERM");
}

/** Returns the exit code and the output. */
async function command(hunt: string, line: string): Promise<string> {
	const run = bed.run(line.split(" "), { cwd: hunt });
	return `${(await run.ended).code} ${run.stdout}${run.stderr}`;
}

/** Throws unless the export has exactly one line. `proof` has the MD5 of the file. */
async function exportedResult(hunt: string): Promise<{ res64: string; shift: number; proof: object }> {
	await command(hunt, "results --export export --all");
	const line = JSON.parse(readFileSync(join(hunt, "export/results.json.txt"), "utf8"));
	return { res64: line.res64, shift: line["shift-count"], proof: line.proof };
}

function filesIn(folder: string): Record<string, string> {
	const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
	return Object.fromEntries(files.map(({ parentPath, name }) => [name, readFileSync(join(parentPath, name), "hex")]));
}
