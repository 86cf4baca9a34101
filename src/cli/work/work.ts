// The `work` command: does the assignments that GIMPS's server hands out, which are lines in a folder's worktodo.txt.
// Results go to results.json.txt and to stdout. With --primenet, the program AutoPrimeNet fetches assignments and
// uploads results. Ctrl-C saves the work, and the same command resumes it.
import { join, resolve } from "node:path";
import { scaleTiming } from "../../common/scale-timing.ts";
import { checkKernel } from "../../options/kernel.ts";
import { type Config, UsageError } from "../../options/reading.ts";
import { Alerts } from "../../control/alerts.ts";
import { refuse, say, serveChannel } from "../../control/channel.ts";
import { createPauses } from "../../control/pauses.ts";
import { noteJob } from "../../control/slurm-queue.ts";
import type { Engine, OnWarning, ProofOptions } from "../../engine/engine.ts";
import { maxPower, MIN_ACCEPTED_POWER } from "../../engine/proof-power.ts";
import type { Patience } from "../../engine/proof-space.ts";
import { describeShortage } from "../../engine/requirements.ts";
import type { TestAssignment } from "../../gimps/assignment.ts";
import { storedPreference } from "../../gimps/autoprimenet.ts";
import { oldLockWarnings, removeAutoPrimeNetLocks } from "../../gimps/file-lock.ts";
import { writeMlucasProgress } from "../../gimps/mlucas-progress.ts";
import { warningAboutPreference } from "../../gimps/primenet-rules.ts";
import { PrimeNetSession } from "../../gimps/primenet-session.ts";
import { reportsMersennePrime, resultSentence } from "../../gimps/result.ts";
import { markSentByPrime95 } from "../../gimps/upload-state.ts";
import { WorkFolder } from "../../gimps/work-folder.ts";
import { Workers } from "../../gimps/workers.ts";
import type { PipelineEngine } from "../../pipeline/pipeline.ts";
import { explainFileError, isSystemError } from "../../platform/file-error.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { slurmJob } from "../../platform/slurm.ts";
import { ignoreOutputErrors } from "../../platform/output.ts";
import { LEASE_TIMING } from "../../storage/folder-lease.ts";
import { defineCommand } from "../command.ts";
import { chooseProof } from "../computing/proof-choice.ts";
import { runOrInstall, withServiceOption } from "../service/service.ts";
import type { OnState } from "../service/types.ts";
import { withEngine } from "../computing/with-engine.ts";
import { type Credit, creditFor } from "./credit.ts";
import { chooseCards } from "./cards.ts";
import { withCores } from "./cores.ts";
import { answerLeave, finishLeaving, LEAVING_NOTE, requireAllSent, resumeLeaving } from "./leaving.ts";
import { DATA_DIR, STATUS_FILE } from "../../control/work-files.ts";
import { writeMetrics } from "./metrics-file.ts";
import { WORK_OPTIONS } from "./options.ts";
import { checkFolder } from "./folder-report.ts";
import { type Failures, startStatusFile, STATUS_TIMING } from "./status-file.ts";
import { workProgress, type WorkProgress } from "./work-progress.ts";
import { hoursPerDay } from "../../options/hours.ts";
import { recordCommand } from "./last-command.ts";
import { withTarget } from "../advice.ts";

type WorkConfig = Config<typeof WORK_OPTIONS>;
type Log = (line: string) => void;

interface Problems {
	/** The latest engine message about a failed save since the current pause began. */
	unsaved: string | undefined;
	readonly failures: Failures;
}

export const workCommand = defineCommand(WORK_OPTIONS, {
	command: "work",
	describe: "Run the GIMPS assignments in worktodo.txt",
	builder: (yargs) => withServiceOption(yargs),
	examples: [
		["$0 work", "run the assignments in ./worktodo.txt; Ctrl-C saves, and running it again resumes"],
		["$0 work --user NAME --primenet", "fetch work from the GIMPS server and upload the results"],
		["$0 work --cores all", "use the whole machine"],
		["$0 work --gpu --workers 0", "test on the graphics cards"],
		["$0 work --dir ~/gimps --workers 4 --exit-when-done", "run four assignments at a time, then exit"],
		["$0 work --hours 22-6 --pause-when-busy 2", "work at night, and only while the machine is not busy"],
	],
	handler: (given, argv) => {
		checkFolder(given.dir);
		if (given.primenet && given.user === null) {
			throw new UsageError("--primenet needs --user: pass your mersenne.org username, or ANONYMOUS");
		}

		const hasCards = given.gpu.length > 0;
		if (given.workers === 0 && !hasCards) throw new UsageError("--workers 0 needs --gpu: pass both, or neither");
		checkKernel(given.kernel, hasCards);

		if (argv.service && given["give-back"] !== null) {
			throw new UsageError("--give-back is a one-time action and cannot be combined with --service");
		}

		const { dir: folder, nice } = given;
		const service = { kind: "work", command: ["work"], options: WORK_OPTIONS, folder, nice, hasCards } as const;
		return runOrInstall(service, argv, (onState) =>
			startWork(given, (state) => {
				if (state === "running" && given["give-back"] === null) recordCommand(folder, argv);
				onState(state);
			}),
		);
	},
});

async function startWork(given: WorkConfig, onState: OnState): Promise<void> {
	// The work continues if the program that reads its output exits.
	ignoreOutputErrors();

	const config = await withCores(given, (line) => process.stderr.write(`${line}\n`));
	const { lines, createEngine } = await chooseCards(config);
	const progress = workProgress({ workers: lines, stream: process.stderr });
	const credit = creditFor(config, progress.log);
	const { workers, threads, nice, throttle, kernel, memory } = config;
	const settings = { workers, threads, nice, throttle, kernel, ...(memory === null ? {} : { memoryMib: memory }) };
	const problems: Problems = { unsaved: undefined, failures: new Map() };
	const onLog: OnWarning = (line, kind) => {
		if (kind === "save-failed" || kind === "process-died") problems.unsaved = line;
		if (kind === "save-failed") problems.failures.set("A save", { at: performance.now(), cause: line });
		if (kind === "process-died") problems.failures.set("A computation", { at: performance.now(), cause: line });
		progress.log(line);
	};

	/** Whether every assignment was completed; undefined if the user interrupted the work. */
	const isAllDone = await withEngine(
		{
			...settings,
			dataDir: join(config.dir, DATA_DIR),
			folderOption: "--dir",
			protects: config.dir,
			timing: scaleTiming(LEASE_TIMING, config.timerScale),
			keepsTrying: !config["exit-when-done"],
			onLog,
			onStarved: progress.log,
			create: createEngine && ((options) => createEngine(options, progress.log)),
			timerScale: config.timerScale,
		},
		(engine, signal) => work({ ...config, lines }, credit, progress, engine, problems, signal, onState),
	);

	progress.clearAll();
	if (isAllDone === undefined) {
		progress.log("interrupted; run the same command to resume from the last checkpoint");
	} else if (!isAllDone) {
		throw new CommandError(
			"some assignments could not be completed and are still in worktodo.txt; see the errors above",
		);
	}
}

/**
 * Works through the folder's assignments. Returns false if some assignments could not be done. Rejects with the
 * signal's reason if interrupted.
 */
async function work(
	config: WorkConfig & { readonly lines: number },
	credit: Credit,
	progress: WorkProgress,
	engine: PipelineEngine,
	problems: Problems,
	signal: AbortSignal,
	onState: OnState,
): Promise<boolean> {
	const { dir, threads, "exit-when-done": exitWhenDone, "give-back": giveBackExponent } = config;
	const log: Log = (line) => progress.log(dir === "." ? line : withTarget(line, { dir }));
	const dataDir = join(dir, DATA_DIR);
	let resultCount = 0;
	/** The exponents of the tests that need disk space, to start, to go on or to write their proof. */
	const waitingForDisk = new Set<number>();
	const { pipeline } = engine;
	const testers = config.workers + (pipeline?.dispatcher.devices.length ?? 0);

	// 1. Open the folder.
	const folder = new WorkFolder({
		folder: dir,
		dataDir,
		signal,
		log,
		deleteSaves: (exponent) => engine.forgetFinishedTests(exponent),
	});

	// 2. Create the workers, and the session with GIMPS's server if it is needed. Their callbacks use `pauses` and
	//    `writeStatus`, which exist by the time they start in step 4.
	const workers: Workers = new Workers({
		workers: config.lines,
		exitWhenDone,
		credit,
		engine,
		proofFor: (test, stop, onDiskFull) => {
			const onWait = (reason: string): void => {
				waitingForDisk.add(test.exponent);
				log(`M${test.exponent}: ${reason}`);
				onDiskFull?.();
			};
			const patience = { signal: stop, onWait };
			return proofFor(test, { ...config, workers: testers }, { folder, log, patience }).finally(() =>
				waitingForDisk.delete(test.exponent),
			);
		},
		needsProofs: config["proof-power"] !== 0 && config["proof-disk"] !== 0,
		checkRequirements: async (exponent) => {
			const shortage = await describeShortage(exponent, { dataDir, workers: testers });
			if (shortage !== undefined) log(shortage);
		},
		folder,
		isPaused: () => pauses.reason !== undefined,
		signal,
		log,
		onProgress: (worker, step) => {
			waitingForDisk.delete(step.exponent);
			progress.show(worker, step);
			writeMlucasProgress(dir, step);
			client?.intake.onProgress(step.exponent);
		},
		onStep: (worker, step) => {
			if (step.kind !== "waiting") waitingForDisk.delete(step.exponent);
			progress.show(worker, step);
		},
		onDiskFull: (exponent) => waitingForDisk.add(exponent),
		onFailure: (cause) => problems.failures.set("An assignment", { at: performance.now(), cause }),
		onIdle: () => client?.requestWork(),
		whyNot: (certificate) => client?.whyNot(certificate),
		onResult: (worker, result) => {
			resultCount++;
			waitingForDisk.delete(Number(result["exponent"]));

			client?.intake.onResult(Number(result["exponent"]));
			progress.clear(worker);
			writeStatus(true);
			process.stdout.write(`${process.stdout.isTTY ? resultSentence(result) : JSON.stringify(result)}\n`);
			if (reportsMersennePrime(result)) alerts.onPrime(Number(result["exponent"]));
		},
	});
	resumeLeaving(workers, dataDir, log);
	const needsServer = config.primenet || giveBackExponent !== null;
	const client = needsServer
		? await openSession({ ...config, workers: config.lines }, credit, problems, {
				folder,
				workers,
				engine,
				signal,
				log,
			})
		: undefined;
	progress.track(
		() => workers.queue,
		(exponent) => engine.estimateSeconds(exponent),
		pipeline,
	);

	// 3. Start watching for reasons to pause, and writing the status file.
	const ownLoad = (): number => Math.min(workers.queue.running.size, testers) * threads;
	const onPause = async (): Promise<string | undefined> => {
		problems.unsaved = undefined;
		await workers.pause();
		return problems.unsaved;
	};
	if (config.hours !== null) log(`working only at these times: ${config.hours.description}`);
	if (config.hours?.doubt !== undefined) log(`warning: ${config.hours.doubt}`);
	const pauses = createPauses(config, { dataDir, ownLoad, onPause, log });
	if (process.platform !== "win32") process.on("SIGUSR1", pauses.toggle);
	pauses.start();
	noteJob(dataDir);
	const closeChannel = serveChannel(
		dataDir,
		async (request) => {
			const { command } = request;
			if (command === "state") return { lines: [], work: writeStatus(true) };
			if (command === "test-alerts") return alerts.test();
			if (command === "leave") return answerLeave(workers, dataDir, !request.undo, pauses.reason);
			if (command !== "pause" && command !== "resume") {
				return refuse("gimps-node work only supports pause, resume and leave");
			}

			const wasPaused = pauses.reason !== undefined;
			const retried = command === "resume" ? (pipeline?.dispatcher.resume() ?? []) : [];
			const obeying = pauses.obey(command, request.forMs);
			writeStatus(true);
			const outcome = await obeying;

			// Write the status again, to include any warning about a failed save.
			writeStatus(true);
			if (retried.length === 0) return say(`the work ${outcome}`);
			return say(...(wasPaused ? [`the work ${outcome}`] : []), `the work is retrying ${retried.join(", ")}`);
		},
		(reason) => log(`cannot respond to pause and resume commands: ${reason}`),
	);
	const alerts: Alerts = new Alerts({
		config,
		folder: dataDir,
		read: () => {
			const { warnings, warningCounts, waitingForDisk: waiting } = writeStatus(true);
			const ofDisk = waiting.map((exponent) => `M${exponent} needs more disk space to continue.`);
			return { texts: [...warnings, ...ofDisk], counts: { ...warningCounts, proof_disk_full: ofDisk.length } };
		},
		onFailure: (reason, exponent) => log(`--on-${exponent === undefined ? "warning" : "prime"} failed: ${reason}`),
	});
	const files = [join(dataDir, STATUS_FILE), ...(config.status === null ? [] : [config.status])];
	const running = (): number[] => Array.from(workers.queue.running.values(), ({ assignment }) => assignment.exponent);
	const stalled = (): number[] => running().filter((exponent) => waitingForDisk.has(exponent));
	const writeStatus = startStatusFile({
		files,
		writeMetrics: (status) => writeMetrics(config.metrics, { ...status, setAside: workers.lines.setAside }, dir),
		timing: scaleTiming(STATUS_TIMING, config.timerScale),
		workers: config.lines,
		progress,
		pauses,
		resultCount: () => resultCount,
		isComputing: () => workers.computing > stalled().length,
		waitingForDisk: () => (folder.isDiskFull && workers.computing === 0 ? running() : stalled()),
		held: () => client?.held,
		setAside: () => workers.lines.blocked,
		warnings: () => ({
			hung: engine.hangs?.() ?? [],
			card: pipeline?.dispatcher.warnings() ?? [],
			deleted_line: workers.warnings,
			primenet: client?.warnings ?? [],
			old_lock: oldLockWarnings(resolve(dir)),
			alert_failed: alerts.failures,
		}),
		notes: () => [...engine.notes(), ...(workers.isLeaving && !workers.hasLeft ? [LEAVING_NOTE] : [])],
		devices: pipeline?.devices,
		failures: problems.failures,
		log,
	});
	alerts.start();

	// 4. Do the work.
	try {
		// Remove stale AutoPrimeNet lock files. A Slurm job with --primenet also removes locks of unknown origin, because
		// it is the folder's only user, and nobody would notice it waiting for them.
		removeAutoPrimeNetLocks(dir, "work", log, { includesUnmarked: config.primenet && slurmJob() !== undefined });
		await folder.recover();
		markSentByPrime95(dir, log);
		onState("running");

		const warning = warningAboutPreference(config.workpref ?? (client && storedPreference(dir)) ?? "");
		if (warning !== undefined) log(`warning: ${warning}`);

		const leave = async (): Promise<true> => {
			await finishLeaving({ workers, client, dir, dataDir, signal, log });
			onState("left");
			return true;
		};

		if (client === undefined) {
			const isDone = await workers.run();
			return workers.hasLeft ? await leave() : isDone;
		}
		if (giveBackExponent !== null) return await giveBack(giveBackExponent, folder, client);

		await client.begin();
		signal.addEventListener("abort", () => void client.stop());

		for (;;) {
			// With --exit-when-done the workers stop as soon as no line is left, so work must be fetched before they start.
			// Otherwise they keep running, and AutoPrimeNet fetches work in the background.
			const hasReachedServer = !exitWhenDone || (await client.exchange());
			signal.throwIfAborted();

			const countBefore = resultCount;
			client.start();

			const isDone = await workers.run();
			await client.stop();
			if (workers.hasLeft) return await leave();

			// Loop again if there are new results: the next exchange with the server uploads them, and may fetch more work.
			if (resultCount > countBefore || (await client.awaitOtherWork())) continue;

			requireAllSent(dir);
			if (hasReachedServer) return isDone;

			throw new CommandError(
				"could not request work from the GIMPS server (see the error above); nothing is lost, so try again later",
			);
		}
	} catch (error) {
		// Errors of the operating system, such as a missing permission, are explained. Other errors are passed on.
		if (!isSystemError(error)) throw error;
		throw new CommandError(
			`cannot use the files in ${dir}: ${explainFileError(error)}; nothing is lost, so try again once that is fixed`,
		);
	} finally {
		closeChannel();
		pauses.stop();
		alerts.stop();
		writeStatus(false);
		process.off("SIGUSR1", pauses.toggle);
		await client?.close();
	}
}

interface SessionDependencies {
	readonly folder: WorkFolder;
	readonly workers: Workers;
	readonly engine: Engine;
	readonly signal: AbortSignal;
	readonly log: Log;
}

function openSession(
	config: WorkConfig,
	{ user, computer }: Credit,
	{ failures }: Problems,
	{ engine, ...dependencies }: SessionDependencies,
): Promise<PrimeNetSession> {
	const { dir, workers, workpref, autoprimenet, hours } = config;
	const flags = {
		"--username": user,
		// -H works in both versions of AutoPrimeNet: it is --hostname in version 1, and --computer-name in version 2.
		"-H": computer,
		"--workpref": workpref,
		// Subtract 1, because AutoPrimeNet fetches one assignment more than --num-cache.
		"--num-cache": workers > 1 ? String(workers - 1) : null,
	};

	const onFailure = (cause: string): void => {
		failures.set("AutoPrimeNet", { at: performance.now(), cause });
	};

	const dailyHours = hoursPerDay(hours);
	const testSeconds = (exponent: number): number => (engine.estimateSeconds(exponent) * 24) / dailyHours;
	const dataDir = join(dir, DATA_DIR);
	return PrimeNetSession.open({
		...dependencies,
		workerCount: workers,
		dataDir,
		file: autoprimenet,
		flags,
		onFailure,
		testSeconds,
	});
}

async function proofFor(
	test: TestAssignment,
	config: WorkConfig,
	{ folder, log, patience }: { readonly folder: WorkFolder; readonly log: Log; readonly patience: Patience },
): Promise<ProofOptions | undefined> {
	const { exponent } = test;
	const { dir, workers, "proof-power": wanted, "proof-disk": diskGib } = config;
	const { proof, description } = await chooseProof({
		exponent,
		power: folder.powerOfUnrecordedProof(test) ?? (wanted === null ? null : Math.min(wanted, maxPower(exponent))),
		diskGib,
		file: (power) => folder.proofFile(test, power),
		workers,
		dataDir: join(dir, DATA_DIR),
		patience,
	});
	const isAccepted = proof === undefined || proof.power >= MIN_ACCEPTED_POWER;
	log(
		`M${exponent}: ${description}${isAccepted ? "" : `; GIMPS does not use proofs below power ${MIN_ACCEPTED_POWER}`}`,
	);

	return proof && { ...proof, waitsForDiskSpace: true };
}

/** Gives an assignment back to the server. Throws CommandError if that fails. */
async function giveBack(exponent: number, folder: WorkFolder, client: PrimeNetSession): Promise<true> {
	const isListed = async (): Promise<boolean> => (await folder.read()).mentions(exponent);
	if (!(await isListed())) throw new CommandError(`--give-back: worktodo.txt has no line for M${exponent}`);
	await client.unreserve(exponent);
	if (await isListed()) {
		throw new CommandError(`could not return M${exponent} to the server; its line is still in worktodo.txt`);
	}
	return true;
}
