// `npm run verify:slurm` follows docs/hunting/slurm.md on a real Slurm (cluster.ts), as an ordinary user:
// six jobs on three hosts, time limits, a preemption, a killed host, and an array that shrinks. It needs
// root and Debian's Slurm, and takes about a quarter of an hour.
import { strict as assert } from "node:assert";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../../../src/common/attempt.ts";
import { VERIFICATION_PREFIX } from "../../../src/engine/saves/saves.ts";
import { openFrom } from "../../node/scripted-peers.ts";
import type { LogLine } from "../daemon-process.ts";
import { SlurmCluster, slurmSkipReason } from "./cluster.ts";

const JOBS = [1, 2, 3, 4, 5, 6];
/** From 750,000 on, tests are reserved like those of weeks on any machine. */
const FROM = 750_000;
/** Until all faults have happened, this throttle makes tests of a minute outlast several jobs. */
const THROTTLE = 15;
const EXPONENTS = openFrom(FROM, 8);
const TO = EXPONENTS.at(-1);
/** A job gets the warning of its time limit after 30 to 60 s. */
const FRESH_MS = 20_000;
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
	setThrottle(THROTTLE);
	const script = "hunt.sbatch join club.txt --prove-above 0 --nice 0";
	const submit = (array: string): Promise<string> =>
		type(`BASH_ENV=$HOME/throttle.sh sbatch --parsable --array=${array} --time=2 --mem=1G ${script}`);
	const array = await submit("1-6");

	const isRequeued = (job: number): boolean => textOf(job).includes("stopped; requeueing");
	await step("each job has reached its time limit", () => JOBS.every(isRequeued));
	// The script has logged nothing since it started the node.
	const isRunning = (job: number): boolean => /starts on(?![^]*hunt\.sbatch:)[^]*"listening"/.test(textOf(job));
	await step(
		"most tests are past their factoring",
		() => JOBS.filter((job) => halfDoneTests(job).length > 0).length > 2,
	);
	// A job that is about to requeue itself would be gone before Slurm could preempt it.
	const isFresh = (job: number): boolean => Date.now() - Date.parse(lines(job, "listening").at(-1).time) < FRESH_MS;
	await step("each job has just started again", () => JOBS.every((job) => isRunning(job) && isFresh(job)));

	const [preempted, crashed, others] = ["n1", "n2", "n3"].map((host) =>
		JOBS.filter((job) => hostsOf(job).at(-1) === host),
	);
	const startsBefore = crashed!.map((job) => lines(job, "listening").length);
	await type("sbatch --partition=owner --nodelist=n1 --exclusive --output=/dev/null --wrap 'sleep 10'");
	await slurm.crash("n2");
	await step("Slurm has preempted n1", () => preempted!.some((job) => textOf(job).includes("DUE TO PREEMPTION")));

	const unfinished = [...preempted!, ...others!].filter((job) => halfDoneTests(job).length > 0).slice(-2);
	assert(unfinished.length > 0, "no test is half done: this machine needs a lower THROTTLE");
	await type(`scancel ${unfinished.map((job) => `${array}_${job}`).join(" ")}`);
	const isDown = async (): Promise<boolean> => (await slurm.run("sinfo -h -n n2 -p idle -o %T")).startsWith("down");
	await step("Slurm has noticed that n2 is dead", isDown);
	slurm.boot("n2");
	await step("the jobs of n2 run again", () =>
		crashed!.every((job, index) => lines(job, "listening").length > startsBefore[index]!),
	);
	const queued = await slurm.run("squeue --noheader --array --format=%K");
	assert(!unfinished.some((job) => queued.split("\n").includes(String(job))), "a cancelled job has come back");
	const status = (await type("gimps-node status")).replaceAll(",", "");
	const unnamed = unfinished.flatMap(halfDoneTests).filter((exponent) => !status.includes(exponent));

	setThrottle(100);
	await submit(unfinished.join(","));
	await step("the queue is empty", async () => (await slurm.run("squeue --noheader")) === "");
	assert.deepEqual(unnamed, [], "status did not name these half-done tests");
	for (const job of JOBS) {
		const starts = lines(job, "listening");
		const identities = new Set(starts.map(({ key, name, folder: own }) => JSON.stringify([key, name, own])));
		const hosts = new Set(hostsOf(job));
		console.log(`job ${job}: ${starts.length} starts on ${[...hosts].join(", ")}`);
		assert.equal(identities.size, 1, `job ${job} has changed its key, name or folder`);
		assert(lines(job, "range settled").length > 0, `job ${job} has ended before the range`);
		assert(lines(job, "cores divided").every(({ workers }) => workers === 1));
	}
}

/** A requeued job keeps its arguments, but its shell reads this file again. */
function setThrottle(percent: number): void {
	writeFileSync(join(slurm.home, "throttle.sh"), `export GIMPS_NODE_THROTTLE=${percent}\n`);
}

/** A test that ran when Slurm's signal came, and that a later job continued, was saved after the signal. */
function checkStops(): void {
	let count = 0;
	for (const job of JOBS) {
		const runs = textOf(job).split(/^hunt\.sbatch: \S+ job .*$/m);
		const exponentsIn = (run: string, msg: string): unknown[] => linesIn(run, msg).map(({ exponent }) => exponent);
		for (const [index, run] of runs.entries()) {
			const signalledAt = Date.parse(/^hunt\.sbatch: (\S+) saving/m.exec(run)?.[1] ?? "");
			const stoppedAt = Date.parse(/^hunt\.sbatch: (\S+) stopped/m.exec(run)?.[1] ?? "");
			const continued = exponentsIn(runs[index + 1] ?? "", "proof planned");
			const givenUp = exponentsIn(run, "test given up");
			const exponent = exponentsIn(run, "proof planned").find((each) => !givenUp.includes(each));
			if (Number.isNaN(signalledAt) || !continued.includes(exponent)) continue;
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
	return exponents.filter((exponent) => attempt(() => statSync(`${testsFolder(job)}/M${exponent}-prp-residues`), null));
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
	return text.split("\n").flatMap((line) => attempt((): LogLine[] => [JSON.parse(line)], []));
}
