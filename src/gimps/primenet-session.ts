// Connects the workers of `gimps-node work --primenet` with AutoPrimeNet, the client of GIMPS's server, and carries out
// what primenet-rules.ts decides.
//
// A line of worktodo.txt that cannot be run is "set aside". It stays in the file, so AutoPrimeNet never closes it,
// and a FetchPolicy excludes it from the amount of queued work. Its progress is still reported, unless it is
// "unsupported": of a kind that this program never runs, such as ECM.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { excerpt } from "../common/printable-name.ts";
import { EngineError } from "../engine/engine.ts";
import { MAX_TRANSFORM_EXPONENT } from "../engine/limits.ts";
import { hasPrime95Save } from "../engine/prime95-import.ts";
import { hasBegun } from "../engine/saved-work.ts";
import { isSystemError } from "../platform/file-error.ts";
import { rmSync } from "../platform/retrying-files.ts";
import { type CertAssignment, idOfLine, parseLine, serverId, Unsupported } from "./assignment.ts";
import { AutoPrimeNet, type AutoPrimeNetOptions } from "./autoprimenet.ts";
import { writeSavedProgress } from "./mlucas-progress.ts";
import { accountWarning } from "./prime95-results.ts";
import * as rules from "./primenet-rules.ts";
import { savedProgress, saveOf } from "./saved-progress.ts";
import { takeOverFromPrime95 } from "./upload-state.ts";
import type { WorkFolder } from "./work-folder.ts";
import type { Workers } from "./workers.ts";
import type { Worktodo } from "./worktodo.ts";

const REVIEW_INTERVAL_MS = 1_000;
/** With --exit-when-done, the command exits rather than wait longer than this to request work. */
const MAX_AWAITED_PAUSE_MS = 30_000;
/**
 * How long a warning about a server response is shown. AutoPrimeNet contacts the server every hour, so a lasting
 * problem renews its warning in time.
 */
const WARNING_SHOWN_MS = 2 * 3_600_000;

interface SessionOptions extends Omit<AutoPrimeNetOptions, "folder" | "onAnswer" | "certificateLimit" | "beforeStart"> {
	readonly folder: WorkFolder;
	readonly workers: Pick<Workers, "readUnusable" | "abandon" | "isLeaving">;
	readonly workerCount: number;
	readonly testSeconds: rules.TestSeconds;
	readonly signal: AbortSignal;
}

export class PrimeNetSession {
	readonly #options: SessionOptions;
	readonly intake = new rules.Intake();
	#client!: AutoPrimeNet;
	/** The assignments that the server has cancelled but that are still in worktodo.txt: a map from id to reason. */
	readonly #ended = new Map<string, string>();
	/** When each warning about a server response last occurred, as a performance.now() time. */
	readonly #warnings = new Map<string, number>();
	/** The ids of the assignments that this process has fetched. */
	readonly #fetchedIds = new Set<string>();
	/**
	 * The exponents that were in worktodo.txt at the last #review(). Their progress files for AutoPrimeNet are already
	 * written.
	 */
	#listedExponents: ReadonlySet<number> = new Set();
	#held: rules.Held | undefined;
	/** The warning shown while the assignment limit leaves a worker without work. */
	#limitWarning: string | undefined;
	/** Whether a line of worktodo.txt has been cancelled or has become unusable since AutoPrimeNet last read the file. */
	#needsOtherWork = false;
	#hasLostLine = false;
	#loggedPause: string | undefined;
	#stopped = new AbortController();
	#watching: Promise<void> = Promise.resolve();
	#lastReview: Promise<void> = Promise.resolve();

	private constructor(options: SessionOptions) {
		this.#options = options;
	}

	/** Creates a session. Rejects with EngineError if the user has to install AutoPrimeNet or Python. */
	static async open(options: SessionOptions): Promise<PrimeNetSession> {
		const session = new PrimeNetSession(options);
		session.#client = await AutoPrimeNet.find({
			...options,
			folder: options.folder.path,
			onAnswer: (answer) => session.#onAnswer(answer),
			certificateLimit: () => rules.certificateLimit(options.testSeconds, MAX_TRANSFORM_EXPONENT),
			beforeStart: () => session.#prepare(),
		});
		const warning = accountWarning(options.folder.path, options.flags["--username"]);
		if (warning !== undefined) session.#warnings.set(warning, performance.now());
		return session;
	}

	/** The number of assignments held, and their limit; undefined while no limit applies. */
	get held(): rules.Held | undefined {
		return this.#held;
	}

	get warnings(): string[] {
		const now = performance.now();
		const recent = [...this.#warnings].filter(([, at]) => now - at < WARNING_SHOWN_MS).map(([warning]) => warning);
		return [...recent, this.#limitWarning ?? this.intake.warning(now) ?? []].flat();
	}

	/**
	 * Takes over Prime95's unsent results, and records the existing assignments. Call this after WorkFolder.recover(),
	 * and before work is fetched.
	 */
	async begin(): Promise<void> {
		const { folder, log, signal } = this.#options;
		await takeOverFromPrime95(folder.path, { signal, log });
		const { assignments } = await folder.read();
		this.intake.onStart(assignments.flatMap((line) => serverId(line)?.toUpperCase() ?? []));
	}

	/** Keeps AutoPrimeNet running, and reacts to the server's responses, until stop() is called. */
	start(): void {
		this.#stopped = new AbortController();
		this.#client.start();
		this.#watching = this.#watch(this.#stopped.signal);
	}

	async stop(): Promise<void> {
		this.#stopped.abort();
		await this.#client.stop();
		await this.#watching;
	}

	async close(): Promise<void> {
		await this.stop();
		await this.#unlessFilesFail(() => this.#dropEnded());
	}

	/** Sends all results and fetches work, once. Returns whether the server was reached. */
	async exchange(): Promise<boolean> {
		this.#hasLostLine = false;
		const hasReachedServer = await this.#client.exchange();
		await this.#prepare();
		return hasReachedServer;
	}

	/**
	 * Whether to call exchange() again, to replace an assignment that has become unusable since the previous call began.
	 * Waits out any backoff first, and rejects with EngineError if that would take too long.
	 */
	async awaitOtherWork(): Promise<boolean> {
		await this.#prepare();
		if (this.#limitWarning !== undefined) throw new EngineError(this.#limitWarning);
		if (!this.#hasLostLine) return false;

		const now = performance.now();
		const pauseMs = this.intake.pauseMs(now);
		if (pauseMs > MAX_AWAITED_PAUSE_MS) throw new EngineError(this.intake.warning(now));

		const { signal } = this.#options;
		await sleep(pauseMs, undefined, { signal }).catch(() => signal.throwIfAborted());
		return true;
	}

	/** Requests more work, unless fetching is paused. Call this while a worker is idle. */
	requestWork(): void {
		// At the assignment limit nothing can be fetched, so restart AutoPrimeNet only if there may be an assignment to
		// return to the server.
		if (this.#limitWarning !== undefined && !this.#needsOtherWork) return;
		if (this.intake.pauseMs(performance.now()) === 0) this.#client.requestWork({ isUrgent: this.#needsOtherWork });
	}

	/**
	 * Runs AutoPrimeNet to return the first assignment for this exponent to the server and remove it from worktodo.txt.
	 */
	async unreserve(exponent: number): Promise<void> {
		await this.#client.run("--unreserve", String(exponent));
	}

	/** The reason not to start this certificate; undefined if it can run. */
	whyNot(certificate: CertAssignment): string | undefined {
		const reason = serverId(certificate) && rules.whyTooLong(certificate, this.#options.testSeconds);
		return reason && !hasBegun(this.#options.dataDir, certificate.exponent, "cert") ? reason : undefined;
	}

	#onAnswer(answer: rules.Answer): void {
		const reaction = rules.reactionTo(answer);
		if (reaction.type === "fetched") {
			this.intake.onFetched(performance.now(), reaction);
			this.#fetchedIds.add(reaction.id);
		}

		if (reaction.type === "drop") this.#ended.set(reaction.id, reaction.reason);
		if (reaction.type !== "warn") return;

		if (!this.#warnings.has(reaction.warning)) this.#options.log(reaction.warning);
		this.#warnings.set(reaction.warning, performance.now());
	}

	async #watch(signal: AbortSignal): Promise<void> {
		while (await sleep(REVIEW_INTERVAL_MS, true, { signal }).catch(() => false)) {
			if (!this.#options.folder.isLocked) await this.#review();
			if (this.#needsOtherWork) this.requestWork();
		}
	}

	/** Updates the FetchPolicy and gives back unusable work. AutoPrimeNet must not be running. */
	async #prepare(): Promise<void> {
		await this.#review();
		for (const fetched of this.intake.takeGiveBacks()) await this.#unlessFilesFail(() => this.#giveBack(fetched));
		this.#needsOtherWork = false;
	}

	async #giveBack({ id, exponent }: rules.Fetched): Promise<void> {
		const { folder, dataDir, log, signal } = this.#options;

		// Keep the assignment if another line has the same exponent: --unreserve takes only an exponent, so AutoPrimeNet
		// could return the wrong one.
		const isShared = (await folder.read()).linesAbout(exponent).some((line) => idOfLine(line) !== id);
		if (isShared || hasBegun(dataDir, exponent) || hasPrime95Save(folder.path, exponent)) return;

		signal.throwIfAborted();
		log(`M${exponent}: returning it to the GIMPS server, because it cannot run here and has not been started`);
		await this.unreserve(exponent);
		await this.#review();
		if (!(await folder.read()).mentions(exponent)) rmSync(join(folder.path, `M${exponent}.cert`), { force: true });
	}

	/** Drops cancelled assignments and updates the FetchPolicy. Calls are serialized. */
	#review(): Promise<void> {
		const { folder, workers, log } = this.#options;
		const review = async (): Promise<void> => {
			await this.#dropEnded();
			const lines = (await workers.readUnusable()).map(({ line }) => ({ line, id: idOfLine(line) }));
			const worktodo = await folder.read();
			await this.#publishSavedProgress(worktodo);
			this.#updatePolicy(
				worktodo,
				lines.map(({ line }) => line),
			);

			const now = performance.now();
			if (this.intake.onUnusable(now, lines)) this.#onLostLine();

			const warning = this.#limitWarning ?? this.intake.warning(now);
			if (warning !== undefined && warning !== this.#loggedPause) log(warning);
			this.#loggedPause = warning;
		};
		this.#lastReview = this.#lastReview.then(() => this.#unlessFilesFail(review));
		return this.#lastReview;
	}

	/**
	 * Writes the saved progress of newly listed assignments for AutoPrimeNet to report. GIMPS recycles assignments that
	 * look unstarted, so progress must be reported even for those that are still queued.
	 */
	async #publishSavedProgress({ assignments }: Worktodo): Promise<void> {
		const { folder, dataDir, testSeconds } = this.#options;
		const added = assignments.filter(({ exponent }) => !this.#listedExponents.has(exponent));
		const runs = added.length === 0 ? [] : await savedProgress(folder.path, dataDir, added);
		for (const run of added.flatMap((assignment) => saveOf(assignment, runs) ?? [])) {
			writeSavedProgress(folder.path, run, (1_000 * testSeconds(run.exponent)) / run.exponent);
		}
		this.#listedExponents = new Set(assignments.map(({ exponent }) => exponent));
	}

	#updatePolicy(worktodo: Worktodo, setAside: readonly string[]): void {
		const { workerCount } = this.#options;
		const idsOf = (lines: readonly string[]): Set<string> => new Set(lines.flatMap((line) => idOfLine(line) ?? []));
		const runnable = new Set(worktodo.assignments.flatMap((line) => serverId(line)?.toUpperCase() ?? []));
		const unsupported = idsOf(setAside.filter((line) => parseLine(line) instanceof Unsupported)).difference(runnable);
		// Assignments of unsupported types count towards the assignment limit only if this process fetched them, since only
		// then is the server likely to send more.
		const inherited = unsupported.difference(this.#fetchedIds);
		const stuck = idsOf(setAside).difference(inherited);

		this.#held = undefined;
		this.#limitWarning = undefined;

		if (stuck.size > 0) {
			const count = stuck.union(runnable).size;
			const limit = rules.assignmentLimit(workerCount);
			this.#held = { count, limit };
			if (count >= limit && count - stuck.size < workerCount) {
				this.#limitWarning = `fetching is paused: ${count} assignments are unfinished (limit ${limit}) and ${stuck.size} of them are set aside. Fix the cause and restart, or stop and return them with "gimps-node work --give-back EXPONENT"`;
			}
		}

		// Raise the limit by the number of `inherited` assignments: we don't count them, but bin/start-autoprimenet.py
		// counts every assignment in worktodo.txt.
		const limitInFile = this.#held === undefined ? null : this.#held.limit + inherited.size;
		this.#client.setPolicy({
			setAside,
			unsupported: [...unsupported],
			limit: this.#options.workers.isLeaving ? 0 : limitInFile,
		});
	}

	async #dropEnded(): Promise<void> {
		const { folder, workers, log } = this.#options;

		for (const [id, reason] of this.#ended) {
			const dropped = await folder.drop(id, reason);
			this.#ended.delete(id);

			// The cancelled assignment may have been finished and removed from worktodo.txt in the meantime.
			if (dropped === undefined) continue;

			if (dropped.assignment !== undefined) workers.abandon(dropped.assignment);
			log(`worktodo.txt: stopped and commented out: ${excerpt(dropped.line)} (${dropped.reason})`);
			this.intake.onDropped(performance.now(), id);
			this.#onLostLine();
		}
	}

	#onLostLine(): void {
		this.#needsOtherWork = true;
		this.#hasLostLine = true;
	}

	/**
	 * Runs an action, ignoring file errors, EngineErrors and aborts so that running tests continue. A file error is
	 * reported later, when a worker next reads worktodo.txt.
	 */
	async #unlessFilesFail(action: () => Promise<void>): Promise<void> {
		try {
			await action();
		} catch (error) {
			if (!(this.#options.signal.aborted || isSystemError(error) || error instanceof EngineError)) throw error;
		}
	}
}
