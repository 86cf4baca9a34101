// The folder in which `gimps-node work` runs, in the layout that GIMPS's programs share: assignments are lines in
// worktodo.txt, and results are appended to results.json.txt. The workers of that command read and change these files
// through this class.
//
// Recording a result changes two files: the result is appended, and then the assignment's line is removed. The process
// may be killed in between, and no result may be lost or written twice. So the intended changes (a Recording) are first
// saved in a write-ahead log, recordings.json, which recover() replays at the next start. Calls of read() and record()
// are queued and run one at a time. On a full disk they wait until there is space (disk-reserve.ts). That can take
// days, so a recording has a checksum. A recording that is corrupted meanwhile is dropped, and its assignment and save
// files remain.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { EngineError, type TestKind } from "../engine/engine.ts";
import { numberName } from "../engine/limits.ts";
import { importUnfinishedTest, logUnsupportedWork } from "../engine/prime95-import.ts";
import { maxPower } from "../engine/proof-power.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { rmSync } from "../platform/retrying-files.ts";
import { checkFences } from "../platform/write-fence.ts";
import { type Assignment, formatLine, serverId, type TestAssignment } from "./assignment.ts";
import { type ByteString, fromByteString, toByteString } from "./byte-string.ts";
import { createDiskReserve } from "./disk-reserve.ts";
import { withFileLock } from "./file-lock.ts";
import { checkLink, checkWritable, findStartValue, removeTemporaryFiles } from "./folder-checks.ts";
import { removeMlucasProgress } from "./mlucas-progress.ts";
import { checksumOfRecording, type FactoringDone, isIntact, type Recording } from "./recording.ts";
import { completes, type GimpsResult, numberOf, parseResult } from "./result.ts";
import { ResultsFile } from "./results-file.ts";
import { readText } from "./text-file.ts";
import { readRecordings, removeOldLog, restoreHiddenLines } from "./upgrade.ts";
import { type FolderOptions, openWorktodoFile } from "./worktodo-file.ts";
import { keyOf, type UnusableLine, Worktodo } from "./worktodo.ts";

/** The name of the file in the data folder that lists the primes that still need a second run. */
export const UNCONFIRMED_FILE = "confirming.txt";

interface WorkFolderOptions extends FolderOptions {
	/** Deletes the engine's save files for an exponent. Called once the result of its test is on disk. */
	readonly deleteSaves: (exponent: number) => Promise<void>;
}

type DroppedLine = UnusableLine & { readonly assignment: Assignment | undefined };

export interface RecordOptions {
	/**
	 * Set for the result of factoring that precedes a test. The test's line in worktodo.txt is then updated with these
	 * values instead of being removed.
	 */
	readonly factoringDone?: FactoringDone | undefined;
	/** Called if the disk is full and the result has to wait in memory. */
	readonly onWait?: () => void;
	/**
	 * Set for the first run of a test that found a prime. Its save files are kept, and it is listed in `unconfirmed`
	 * until markConfirmed() is called.
	 */
	readonly isUnconfirmed?: boolean;
}

export class WorkFolder {
	readonly path: string;
	readonly #options: WorkFolderOptions;
	readonly #paths: Readonly<Record<"recordings" | "unconfirmed", string>>;
	readonly #results: ResultsFile;
	readonly #worktodo: ReturnType<typeof openWorktodoFile>;
	readonly #reserve: ReturnType<typeof createDiskReserve>;
	readonly #pendingRecordings = new Set<Recording>();
	#unconfirmed = new Worktodo("");
	#queueTail: Promise<unknown> = Promise.resolve();

	constructor(options: WorkFolderOptions) {
		const { folder, dataDir } = options;
		this.path = folder;
		this.#options = options;
		this.#results = new ResultsFile(join(folder, "results.json.txt"));
		this.#paths = {
			recordings: join(dataDir, "recordings.json"),
			unconfirmed: join(dataDir, UNCONFIRMED_FILE),
		};
		this.#worktodo = openWorktodoFile({ ...options, log: this.#onLongLockWait });
		this.#reserve = createDiskReserve(options);
	}

	/**
	 * Completes what a killed process left unfinished. Like the other methods, it rejects with the signal's reason or
	 * with an error about a file.
	 */
	recover(): Promise<void> {
		const { folder, dataDir, log } = this.#options;
		return this.#enqueue(async () => {
			checkLink(folder);
			// Read the results file now, so that an unreadable one is reported before any work is done.
			this.#results.refresh();
			this.#unconfirmed = new Worktodo(readText(this.#paths.unconfirmed));

			const logged = readRecordings(dataDir, this.#paths.recordings);
			const intact = logged.filter(isIntact);
			for (const recording of intact) this.#pendingRecordings.add(recording);

			if (intact.length < logged.length) {
				log(
					`${this.#paths.recordings} contains a damaged result, which was discarded; the assignment will be run again`,
				);
				attempt(() => this.#saveRecordings(), undefined);
			}

			await this.#worktodo.withLock(() => restoreHiddenLines(this.#worktodo));
			for (const recording of intact) await this.#apply(recording);
			removeOldLog(dataDir);
			await this.#worktodo.withLock(this.#worktodo.resumeMerge);
			removeTemporaryFiles(folder, dataDir);
			this.#reserve.refill();
			checkWritable(folder, dataDir);
			logUnsupportedWork({ folder, dataDir, log });
		});
	}

	/** Whether any program holds the lock of worktodo.txt. Other programs may hold it for minutes. */
	get isLocked(): boolean {
		return existsSync(`${this.#worktodo.path}.lck`);
	}

	/** Merges worktodo.add into worktodo.txt, and returns the content. */
	read(): Promise<Worktodo> {
		return this.#enqueue(() => this.#reserve.retryWhileFull(this.#worktodo.read));
	}

	/** Whether a write is waiting for disk space. */
	get isDiskFull(): boolean {
		return this.#reserve.isFull();
	}

	/** Comments out the line with this assignment id, naming the cause. Returns the line, if there was one. */
	drop(id: string, cause: string): Promise<DroppedLine | undefined> {
		return this.#enqueue(async () => {
			let dropped: DroppedLine | undefined;
			await this.#worktodo.withLock(() => {
				const change = this.#worktodo.load().withDropped(id, cause);
				if (change !== undefined) this.#worktodo.save(change.list);
				dropped = change?.dropped;
			});
			return dropped;
		});
	}

	/**
	 * Removes finished lines that were only commented out in a long worktodo.txt. If this fails, a later read() does it.
	 */
	async tidy(): Promise<void> {
		if (!this.isLocked) await this.#enqueue(this.#worktodo.removeCrossedOut).catch(() => {});
	}

	/**
	 * Writes the result, if any, and then removes or updates the assignment's line in worktodo.txt. Returns the result as
	 * written, with the line's current assignment id. Rejects with EngineError if the result was corrupted in memory
	 * before it could be written.
	 */
	record(assignment: Assignment, result: GimpsResult | null, options: RecordOptions = {}): Promise<GimpsResult | null> {
		const { factoringDone, onWait, isUnconfirmed = false } = options;
		const isTest = assignment.type === "test";
		const changes = {
			key: keyOf(assignment),
			rest: factoringDone ?? null,
			tested: isTest && factoringDone === undefined && !isUnconfirmed ? assignment.exponent : null,
			unconfirmed: isTest && isUnconfirmed ? formatLine(assignment) : undefined,
			used: assignment.type === "Cert" ? findStartValue(this.path, assignment).file : undefined,
			result: result && { line: encodeResult(result), offset: null },
			count: null,
		};
		const recording: Recording = { ...changes, checksum: checksumOfRecording(changes) };
		this.#pendingRecordings.add(recording);

		if (this.#reserve.isFull()) onWait?.();

		return this.#enqueue(async () => {
			try {
				await this.#reserve.retryWhileFull(() => this.#apply(recording), onWait);
			} catch (error) {
				// The user interrupted the work, or a file is unwritable. Save the write-ahead log for the next process to
				// replay.
				attempt(() => this.#saveRecordings(), undefined);
				throw error;
			}
			this.#reserve.refill();
			return recording.result && decodeResult(recording.result.line);
		});
	}

	/** The tests that found a prime, and still need a second run to confirm it. */
	get unconfirmed(): readonly Assignment[] {
		return this.#unconfirmed.assignments;
	}

	markConfirmed(assignment: Assignment): Promise<void> {
		return this.#enqueue(async () => {
			await this.#options.deleteSaves(assignment.exponent);
			await this.#reserve.retryWhileFull(() => this.#saveUnconfirmed(this.#unconfirmed.replace(keyOf(assignment))));
		});
	}

	/**
	 * Whether the results file already has a result that completes this assignment. Always false for assignments without
	 * an id.
	 */
	isRecorded(assignment: Assignment): boolean {
		const aid = serverId(assignment);
		if (aid === undefined) return false;
		const aidField = new RegExp(`"aid"\\s*:\\s*"${aid}"`, "i");
		return this.#results
			.linesAbout(assignment.exponent)
			.some((line) => aidField.test(line) && completes(assignment, line));
	}

	/**
	 * The path for a test's proof, in the folder that AutoPrimeNet uploads from. Proofs for different cofactors of one
	 * Mersenne number get serial numbers, so that none overwrites a proof that awaits upload.
	 */
	proofFile({ exponent, knownFactors }: TestAssignment, power: number): string {
		const proved = this.#provedNumbers(exponent);
		const hasOthers = proved.some((name) => name !== numberName(exponent, knownFactors));
		const serial = hasOthers ? `-${proved.length + 1}` : "";
		return join(this.path, "proof", `${exponent}${serial}-${power}.proof`);
	}

	/**
	 * Looks for a proof file of this test whose result was never recorded because the process was killed, and returns its
	 * proof power. Reusing that power avoids writing a second proof file.
	 */
	powerOfUnrecordedProof(test: TestAssignment): number | undefined {
		const { exponent, knownFactors } = test;
		if (this.#provedNumbers(exponent).includes(numberName(exponent, knownFactors))) return undefined;
		const powers = Array.from({ length: maxPower(exponent) }, (_, index) => index + 1);
		return powers.findLast((power) => existsSync(this.proofFile(test, power)));
	}

	#provedNumbers(exponent: number): string[] {
		const results = this.#results.linesAbout(exponent).map(parseResult);
		return results.filter((result) => "proof" in result).map(numberOf);
	}

	/**
	 * Imports a test that Prime95 left unfinished in this folder, unless the results file already has a result for that
	 * run. Runs are identified by their random shift count.
	 */
	async importPrime95Test(exponent: number, kind: TestKind, needsProof?: boolean): Promise<void> {
		const { folder, dataDir, log } = this.#options;
		const hasResultWithShift = (shift: number): boolean =>
			this.#results.linesAbout(exponent).some((line) => new RegExp(`"shift-count":\\s*${shift}\\b`).test(line));
		await this.#reserve.retryWhileFull(() =>
			importUnfinishedTest({ folder, dataDir, log }, { exponent, kind, hasResultWithShift, needsProof }),
		);
	}

	/**
	 * Makes the changes that an entry of the write-ahead log describes. It can be repeated after a failure, because it
	 * skips the steps that are done.
	 */
	async #apply(recording: Recording): Promise<void> {
		const { key, result, tested: testedExponent, used: certificateInput, unconfirmed } = recording;
		await this.#worktodo.withLock(async () => {
			const matches = this.#worktodo.current().matching(key);
			const [line] = matches;

			// 1. Append the result. AutoPrimeNet also locks worktodo.txt before the results file, so there is no deadlock.
			const lockOptions = { signal: this.#options.signal, log: this.#onLongLockWait };
			if (result !== null) {
				await withFileLock(this.#results.path, lockOptions, () =>
					this.#appendResult(recording, line && serverId(line)),
				);
			}

			// 2. Remove or update the line in worktodo.txt. Matching lines are counted here rather than in record(), because
			// the user may edit the file while step 1 waits for disk space.
			this.#update(recording, { count: recording.count ?? matches.length });
			if (line === undefined || matches.length !== recording.count) return;

			this.#saveRecordings();
			this.#worktodo.replace(key, updatedLine(recording, line));
		});

		// 3. If the test found a prime, add it to the list of primes that await a confirming run.
		if (unconfirmed !== undefined && this.#unconfirmed.matching(key).length === 0) {
			this.#saveUnconfirmed(this.#unconfirmed.appended(`${unconfirmed}\n`));
		}

		// 4. Delete the files of the finished work. A second line for this exponent is a double check, which must not
		//    resume from these save files.
		if (testedExponent !== null) await this.#options.deleteSaves(testedExponent);
		if (certificateInput !== undefined) rmSync(certificateInput, { force: true });
		if (result !== null) removeMlucasProgress(this.path, Number(parseResult(result.line)["exponent"]));

		// Check that the folder is still available: during a disk outage the deletions above silently do nothing.
		checkFences(this.path);
		this.#pendingRecordings.delete(recording);

		// A failure to update the write-ahead log is harmless: the next process replays the entry and finds it complete.
		attempt(() => this.#saveRecordings(), undefined);
	}

	/**
	 * Appends a result to the results file, unless an earlier attempt did. `aid` is the current assignment id, which may
	 * have changed since the work started.
	 */
	#appendResult(recording: Recording, aid: string | undefined): void {
		this.#assertIntact(recording);
		let { line, offset } = recording.result!;
		if (offset === null) {
			const { end } = this.#results;
			if (aid !== undefined) line = encodeResult({ ...decodeResult(line), aid });
			// If another program left an unterminated line, the result starts on a new one.
			if (!end.isTerminated) line = `\n${line}`;
			offset = end.offset;
			this.#update(recording, { result: { line, offset } });
		}

		this.#saveRecordings();
		this.#results.appendOnce(line, offset);
	}

	#update(recording: Recording, change: Partial<Recording>): void {
		this.#assertIntact(recording);
		Object.assign(recording, change);
		recording.checksum = checksumOfRecording(recording);
	}

	#assertIntact(recording: Recording): void {
		if (isIntact(recording)) return;
		this.#pendingRecordings.delete(recording);
		throw new EngineError("the result was corrupted in memory before it could be written, so it was discarded");
	}

	#saveRecordings(): void {
		if (this.#pendingRecordings.size === 0) rmSync(this.#paths.recordings, { force: true });
		else writeAtomicallySync(this.#paths.recordings, JSON.stringify([...this.#pendingRecordings]));
	}

	#saveUnconfirmed(list: Worktodo): void {
		writeAtomicallySync(this.#paths.unconfirmed, fromByteString(list.text));
		this.#unconfirmed = list;
	}

	/**
	 * Saves the pending results and logs the wait for a lock. Another program may hold the lock for minutes, and this
	 * process may be killed meanwhile.
	 */
	readonly #onLongLockWait = (message: string): void => {
		attempt(() => this.#saveRecordings(), undefined);
		this.#options.log(message);
	};

	#enqueue<T>(action: () => Promise<T>): Promise<T> {
		const result = this.#queueTail.then(action);
		this.#queueTail = result.catch(() => {});
		return result;
	}
}

/** The assignment's new line in worktodo.txt; undefined if the line is to be removed. */
function updatedLine({ rest: update }: Recording, line: Assignment): string | undefined {
	return update !== null && line.type === "test" ? formatLine({ ...line, ...update }) : undefined;
}

function encodeResult(result: GimpsResult): ByteString {
	return toByteString(`${JSON.stringify(result)}\n`);
}

function decodeResult(line: ByteString): GimpsResult {
	return JSON.parse(fromByteString(line));
}
