// `npm run verify -- slurm` follows docs/hunting/slurm.md on a real Slurm (cluster.ts), as an ordinary user:
// four jobs on three hosts with a small --proof-disk, a pause across a time limit, a cancelled job whose
// test is taken over, a hung host, a killed host and a preemption. Each fault comes when the one before
// it is over, so a busy machine only makes it slower. It needs root and Debian's Slurm, and takes about
// ten minutes.
import { strict as assert } from "node:assert";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../../../src/common/attempt.ts";
import { lastStoredIteration } from "../../../src/engine/proof-points.ts";
import { savedShares } from "../../../src/engine/saved-work.ts";
import { VERIFICATION_PREFIX } from "../../../src/engine/work-file.ts";
import { openFrom } from "../../search/core/scripted-peers.ts";
import { type LogLine, parseLogLine } from "../../helpers/daemon-process.ts";
import { SlurmCluster, slurmSkipReason } from "./cluster.ts";

const JOBS = [1, 2, 3, 4];
/** From 750,000 on, tests are reserved like those of weeks on any machine. */
const FROM = 750_000;
/** While the faults happen, this throttle makes tests of a minute outlast several jobs. */
const THROTTLE = 10;
const EXPONENTS = openFrom(FROM, 5);
const TO = EXPONENTS.at(-1);
/** Enough for a test with a proof of power 3, or for three such proofs. */
const PROOF_DISK_GIB = 0.001_07;
const TIME_LIMIT_MINUTES = 120;
const STEP_TIMEOUT_MS = 40 * 60_000;

const reason = slurmSkipReason();
if (reason !== undefined) {
	console.error(`cannot start Slurm: ${reason}`);
	process.exit(2);
}
const folder = mkdtempSync(join(tmpdir(), "gimps-node-slurm-"));
console.log(`the logs are in ${folder}, which stays if a check fails`);
const slurm = await SlurmCluster.start(folder);
const saveTimes = new Map<string, Set<number>>();
const watcher = setInterval(noteSaves, 200);
try {
	await hunt();
	await checkExport();
	checkStops();
} finally {
	clearInterval(watcher);
	await slurm.close();
}
rmSync(folder, { recursive: true });
console.log("all checks have passed");

async function hunt(): Promise<void> {
	await type(`gimps-node invite club.txt --from ${FROM} --to ${TO} --peers login:5001`);
	slurm.spawn("exec gimps-node join club.txt --workers 0 --name login --proof-disk 100 >login.log 2>&1");
	await type("cp ../gimps-node/docs/clusters/hunt.sbatch .");
	setThrottle(100);
	const script = `hunt.sbatch join club.txt --prove-above 0 --nice 0 --proof-disk ${PROOF_DISK_GIB}`;
	const options = `--parsable --hold --array=${JOBS.join(",")} --time=${TIME_LIMIT_MINUTES} --mem=1G`;
	const array = await type(`BASH_ENV=$HOME/throttle.sh sbatch ${options} ${script}`);
	assert.match(await type("gimps-node pause --node 1"), /job 1 is in the queue/);
	await type(`gimps-node resume --node 1 && scontrol release ${array}`);
	await step("all jobs run", () => JOBS.every((job) => startsOf(job) > 0));
	await step("a test is half done", () => JOBS.some((job) => halfDoneTests(job).length > 0));

	setThrottle(THROTTLE);
	await pauseAcrossTimeLimit(array);
	await type("gimps-node resume");
	const cancelled = await cancelAndTakeOver(array);
	const remaining = JOBS.filter((job) => job !== cancelled);
	await loseTwoHosts(remaining);
	setThrottle(100);
	const isTesting = (job: number): boolean => runsOf(job).at(-1).includes('"msg":"searching"');
	await step("the tests continue", () => remaining.some(isTesting));
	await expectRestart(remaining, "a preemption", () =>
		type("sbatch --partition=owner --nodes=2 --exclusive --output=/dev/null --wrap true"),
	);

	await step("the queue is empty", async () => (await slurm.run("squeue --noheader")) === "");
	assert.equal(startsOf(cancelled), 2, "the cancelled job has come back");
	for (const job of remaining) {
		assert.doesNotMatch(textOf(job), /starts from the beginning|its proof failed|is refused|will be ignored/);

		const starts = lines(job, "listening");
		const identities = new Set(starts.map(({ key, node_name: name, folder: own }) => JSON.stringify([key, name, own])));
		const hosts = new Set(hostsOf(job));
		console.log(`job ${job}: ${starts.length} starts on ${[...hosts].join(", ")}`);
		assert.equal(identities.size, 1, `job ${job} has changed its key, name or folder`);
		assert(lines(job, "range settled").length > 0, `job ${job} has ended before the range`);
		assert(lines(job, "cores divided").every(({ workers }) => workers === 1));
	}
}

/** Afterwards all jobs run again, and only one is not paused. */
async function pauseAcrossTimeLimit(array: string): Promise<void> {
	await type("gimps-node pause");
	const resumed = JOBS.find((job) => halfDoneTests(job).length > 0)!;
	await expectRestart(JOBS, "their time limit", async () => {
		await slurm.update("PartitionName=idle State=DOWN Hidden=YES");
		await slurm.update(`JobId=${array} TimeLimit=2`);

		const pending = "squeue --all --noheader --array --states=PD | wc -l";
		await step("all jobs wait in the queue", async () => Number(await slurm.run(pending)) === JOBS.length);
		assert.doesNotMatch(
			await type("SQUEUE_PARTITION=owner gimps-node status"),
			/take-over|No job will|Nothing is working/,
		);
		assert.match(await type(`gimps-node resume --node ${resumed}`), /is in the queue/);

		await slurm.update(`JobId=${array} TimeLimit=${TIME_LIMIT_MINUTES}`);
		await slurm.update("PartitionName=idle State=UP Hidden=NO");
	});
	await step("one job continues, and the others are still paused", () =>
		JOBS.every((job) => (job === resumed ? /"msg":"searching"/ : /"msg":"[^"]*paused"/).test(runsOf(job).at(-1))),
	);
}

/** Returns the cancelled job. */
async function cancelAndTakeOver(array: string): Promise<number> {
	const cancelled = JOBS.findLast((job) => halfDoneTests(job).length > 0)!;
	const exponent = Number(halfDoneTests(cancelled)[0]);
	await type(`scancel ${array}_${cancelled}`);

	const queue = "squeue --noheader --array --format=%K";
	await step("that job has ended", async () => !(await slurm.run(queue)).includes(String(cancelled)));
	assert.match(await type("gimps-node status"), new RegExp(`No job will continue .*M${exponent}`));

	const answer = await type(`gimps-node drop job-${cancelled} --take-over`);
	assert(answer.includes(`M${exponent} resumes at`));

	const heirs = JOBS.filter((job) => lines(job, "test taken over").length > 0);
	assert.equal(heirs.length, 1);

	const shareOf = async (job: number): Promise<number> =>
		(await savedShares(join(testsFolder(job), ".."))).get(exponent)!;
	assert((await shareOf(heirs[0]!)) >= (await shareOf(cancelled)), "the last save was not taken over");

	return cancelled;
}

/** One host hangs with its locks until its jobs run elsewhere. Another is killed, and boots again. */
async function loseTwoHosts(jobs: readonly number[]): Promise<void> {
	const hostOf = (job: number): string => hostsOf(job).at(-1);
	const [hung = "", killed = ""] = new Set(jobs.map(hostOf));
	const affected = jobs.filter((job) => [hung, killed].includes(hostOf(job)));
	await expectRestart(affected, `${hung} has hung and ${killed} was killed`, async () => {
		slurm.hang(hung);
		await slurm.crash(killed);
		const state = `sinfo --noheader --nodes=${killed} --partition=idle --format=%T`;
		await step(`Slurm has given ${killed} up`, async () => (await slurm.run(state)).startsWith("down"));
		slurm.boot(killed);
	});
	await slurm.crash(hung);
}

async function expectRestart(jobs: readonly number[], cause: string, provoke: () => Promise<unknown>): Promise<void> {
	const before = jobs.map(startsOf);
	await provoke();
	await step(`jobs ${jobs.join(", ")} run again after ${cause}`, async () => {
		assert.equal(await slurm.run("squeue --noheader --states=FAILED"), "", "a job has failed");
		return jobs.every((job, index) => startsOf(job) > before[index]!);
	});
}

/** A requeued job keeps its arguments, but its shell reads this file again. */
function setThrottle(percent: number): void {
	writeFileSync(join(slurm.home, "throttle.sh"), `export GIMPS_NODE_THROTTLE=${percent}\n`);
}

/** A test that ran when Slurm's signal came, and that a later job continued, was saved after the signal. */
function checkStops(): void {
	let count = 0;
	for (const job of JOBS) {
		const runs = runsOf(job);
		const exponentsIn = (run: string, msg: string): unknown[] => linesIn(run, msg).map(({ exponent }) => exponent);
		for (const [index, run] of runs.entries()) {
			const signalledAt = Date.parse(/^hunt\.sbatch: (\S+) saving/m.exec(run)?.[1] ?? "");
			const stoppedAt = Date.parse(/^hunt\.sbatch: (\S+) stopped/m.exec(run)?.[1] ?? "");
			const continued = exponentsIn(runs[index + 1] ?? "", "searching");
			const givenUp = exponentsIn(run, "test given up");
			const exponent = exponentsIn(run, "searching").find((each) => !givenUp.includes(each));

			// A paused job has saved before the signal.
			const isPaused = /"msg":"[^"]*paused"(?![^]*resumed")/.test(run);
			if (isPaused || Number.isNaN(signalledAt) || !continued.includes(exponent)) continue;

			// Slurm may signal the compute process a moment before the script reads its clock.
			const times = [...(saveTimes.get(`${job} ${Number(exponent)}`) ?? [])];
			// A test that is still being factored may have no such save yet.
			if (!times.some((time) => time <= stoppedAt)) continue;

			const isSaved = times.some((time) => time > signalledAt - 500 && time <= stoppedAt);
			assert(isSaved, `job ${job} did not save M${Number(exponent)} at ${new Date(signalledAt).toISOString()}`);
			count++;
		}
	}

	assert(count > 0);
	console.log(`each of ${count} orderly stops has saved its test after the signal`);
}

async function checkExport(): Promise<void> {
	await type("gimps-node results --export for-gimps --all --user hunter");
	const results = linesOfJson(readFileSync(join(slurm.home, "for-gimps/results.json.txt"), "utf8"));
	const exported = results.map(({ exponent }) => Number(exponent)).toSorted((a, b) => a - b);
	assert.deepEqual(exported, EXPONENTS);

	const tests = results.filter(({ worktype }) => String(worktype).startsWith("PRP"));
	const proofs = readdirSync(join(slurm.home, "for-gimps/proof"));
	assert.equal(proofs.length, tests.length);
	assert(
		results.every(({ status, proof }) => status === "F" || proof !== undefined),
		"a test has no proof",
	);

	for (const proof of proofs) await slurm.run(`gimps-node verify for-gimps/proof/${proof} --nice 0 --data-dir checks`);
	console.log(`one export has all ${EXPONENTS.length} exponents: ${tests.length} with valid proofs, and factors`);
}

/** Runs a command as the user, and shows it with its output. */
async function type(command: string): Promise<string> {
	console.log(`$ ${command}`);
	const output = await slurm.run(command);
	if (output !== "") console.log(output);
	return output;
}

async function step(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
	const deadline = performance.now() + STEP_TIMEOUT_MS;
	while (!(await isDone())) {
		assert(performance.now() < deadline, `timed out waiting until ${what}`);
		await sleep(1_000);
	}
	console.log(`${new Date().toISOString().slice(11, 19)} ${what}`);
}

function startsOf(job: number): number {
	return lines(job, "listening").length;
}

/** The job's log, divided at its starts. */
function runsOf(job: number): string[] {
	return textOf(job).split(/^hunt\.sbatch: \S+ job .*$/m);
}

function hostsOf(job: number): string[] {
	return textOf(job).match(/(?<=starts on )\S+/g) ?? [];
}

function testsFolder(job: number): string {
	return join(slurm.home, `gimps-data/node-${job}/tests`);
}

function savesOf(job: number): string[] {
	return attempt(() => readdirSync(testsFolder(job)), []).filter((name) => /^M\d+-prp\.save$/.test(name));
}

function halfDoneTests(job: number): string[] {
	const exponents = savesOf(job).flatMap((name) => /^M(\d+)-prp/.exec(name)?.[1] ?? []);
	return exponents.filter((exponent) => lastStoredIteration(`${testsFolder(job)}/M${exponent}-prp-residues`) > 0);
}

/**
 * Remembers when each job has written a save of each exponent. After a test's last squaring, those are
 * the saves of building and checking its proof.
 */
function noteSaves(): void {
	for (const job of JOBS) {
		const files = attempt(() => readdirSync(testsFolder(job), { recursive: true, encoding: "utf8" }), []);
		const ofProof = files.filter((name) => name.endsWith(".stage") || name.startsWith(VERIFICATION_PREFIX));
		for (const name of savesOf(job)) {
			const key = `${job} ${Number.parseInt(name.slice(1), 10)}`;
			const times = [name, ...ofProof].flatMap((file) =>
				attempt(() => [statSync(join(testsFolder(job), file)).mtimeMs], []),
			);
			saveTimes.set(key, new Set([...(saveTimes.get(key) ?? []), ...times]));
		}
	}
}

function textOf(job: number): string {
	return attempt(() => readFileSync(join(slurm.home, `job-${job}.log`), "utf8"), "");
}

function lines(job: number, msg: string): LogLine[] {
	return linesIn(textOf(job), msg);
}

function linesIn(text: string, msg: string): LogLine[] {
	return linesOfJson(text).filter((line) => line.msg === msg);
}

function linesOfJson(text: string): LogLine[] {
	return text.split("\n").flatMap((line) => attempt((): LogLine[] => [parseLogLine(line)], []));
}
