// Manages the proof of one probable-prime test, with which others can verify the result far faster than by repeating
// the test. During the test, 2^power intermediate values ("residues") are stored on disk. At the end, the proof is
// built from them (build-proof.ts), verified, and moved to its final place. A damaged residue is computed again. If too
// many were lost, the proof gets a lower "power": it then needs fewer residues, but takes longer to verify. If the caller
// cannot use that power, the test goes back for the residues instead. A full disk also lowers the power, unless the proof
// waits for space. After other disk errors, the prover retries for a while. If no proof can be written, that is logged
// and the test still has its result. But if a proof is made and fails, the test has no result until residue-audit.ts
// has found the error. It also has no result if the proof's check stays inconclusive, or if the hardware fails. The
// residues then stay, and any device that continues the test builds the proof.
import { existsSync } from "node:fs";
import { copyFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { backoffDelay } from "../../common/backoff.ts";
import { DamagedStateError } from "../checksums.ts";
import {
	EngineError,
	GpuError,
	NotAProofError,
	type ProofOptions,
	type ProofSummary,
	type ProofVerdict,
	type ResidueResult,
	UnreliableError,
} from "../engine.ts";
import { pauseUnlessAborted } from "../host/thread-task.ts";
import { numberName } from "../limits.ts";
import { MAX_PROOF_POWER, MIN_ACCEPTED_POWER, proofFileBytes, residueFolder } from "../proof-power.ts";
import { sync, syncFolder } from "../../platform/fsync.ts";
import { explainIfRefused, isDiskFull, isSystemError } from "../../platform/file-error.ts";
import { freeDiskBytes } from "../../platform/resources.ts";
import { ensureFolder, open, rename } from "../../platform/retrying-files.ts";
import { checkFences, retryAfterOutage } from "../../platform/write-fence.ts";
import type { Save } from "../saves/save.ts";
import { type SaveStore, SHORT_TEST_SECONDS } from "../saves/saves.ts";
import type { WorkContext } from "../sequence/sequence-run.ts";
import type { Unshifted } from "../sequence/shifts.ts";
import { measuredProgress } from "../task/step-progress.ts";
import { buildProof, removeBegunProof } from "./build-proof.ts";
import { POWER_SLOTS } from "./powers.ts";
import { ResidueAudit, saveBeforeAudit } from "./residue-audit.ts";
import { allowedPower, lastStoredIteration, proofPoints } from "../proof-points.ts";
import { ResidueStore } from "./residue-store.ts";
import { verifyProof } from "./verify-proof.ts";

const DISK_POLL_INTERVAL_MS = 1_000;
/**
 * After a disk error, the retry delays double up to a limit that grows with the test: 8 s for small ones, 2 hours at
 * p = 160 million.
 */
const RETRY_MS = { min: 1_000, max: Number.POSITIVE_INFINITY };
const longestRetryMs = (exponent: number): number => Math.max(8_000, exponent / 20);

/**
 * The largest fraction of the stored residues that is recomputed when damaged. Beyond it, lowering the proof power is
 * cheaper.
 */
const MAX_RECOMPUTED_SHARE = 1 / 64;

/** Thrown if a test's proof is invalid, or proves a different result. */
class FailedProofError extends Error {
	override readonly name = "FailedProofError";
}

/** Thrown if a proof was built but could not be verified on this machine, so it may be invalid. */
class UnverifiedProofError extends EngineError {}

class DamagedResidueError extends Error {
	override readonly name = "DamagedResidueError";
	readonly iteration: number;

	constructor(iteration: number) {
		super(`the residue of iteration ${iteration} is missing or damaged`);
		this.iteration = iteration;
	}
}

/** The test to be proved: its final value, and the result that was derived from it. */
interface Claim {
	readonly last: Unshifted;
	readonly result: ResidueResult;
}

export class Prover {
	readonly #givenExponent: number;
	readonly #options: ProofOptions;
	readonly #context: WorkContext & { readonly dataDir: string };
	readonly #folder: string;
	/** The lowest power that the caller can use. */
	#minPower: number;
	#store: ResidueStore | undefined;
	/** Whether the log already says that too few residues are left for a proof. */
	#isLossLogged = false;
	#recomputedCount = 0;

	constructor(exponent: number, options: ProofOptions, context: WorkContext & { readonly dataDir: string }) {
		this.#givenExponent = exponent;
		this.#options = options;
		this.#context = context;
		this.#folder = residueFolder(context.dataDir, exponent);

		const { power, waitsForDiskSpace, minPower = waitsForDiskSpace === true ? MIN_ACCEPTED_POWER : 0 } = options;
		this.#minPower = Math.min(power, minPower);
	}

	/**
	 * Returns the save from which the test should continue, normally `saved`. If there is no save, if it is ahead of the
	 * residues that the proof needs, or if the test's proof has failed, this audits the stored residues and returns a
	 * save made from the last correct one.
	 */
	async recover(saved: Save | undefined, saves: SaveStore): Promise<Save | undefined> {
		const lastIteration = lastStoredIteration(this.#folder);
		const begunPower = saved === undefined || lastIteration === 0 ? 0 : this.#begunPower(saved);
		if (begunPower > 0 && this.#options.minPower === undefined) this.#minPower = Math.min(this.#minPower, begunPower);

		if (saved !== undefined && this.#isAheadOfResidues(saved, lastIteration, begunPower > 0)) {
			checkFences(this.#folder);
			const cause = saved.proofPower === 0 ? "it was begun without a proof" : "earlier residues are missing";
			this.#log(`${cause}, so the test goes back for the residues that its proof needs`);
			saved = undefined;
		}
		if (lastIteration === 0 || (saved !== undefined && saved.state.audit === undefined)) return saved;

		// A store that is opened at the start keeps the full power, so that the audit finds the missing residues.
		const store = this.#openStore(this.#powerUpTo(lastIteration) < this.#minPower ? 0 : lastIteration);
		const audit = new ResidueAudit(this.#exponent, store, lastIteration, this.#context);
		try {
			await removeBegunProof(this.#unverifiedPath);
			const audited = await audit.run(saved ?? saveBeforeAudit(this.#exponent), saves);
			const { iteration } = audited.state.current;
			// A test that is interrupted before its first save resumes this way too, although nothing has gone wrong.
			if (saved !== undefined || iteration < lastIteration) {
				this.#log(`its stored residues are right up to iteration ${iteration} of ${this.#exponent}`);
			}
			return audited;
		} catch (error) {
			throw isSystemError(error) ? new EngineError(`cannot check the stored residues: ${error.message}`) : error;
		}
	}

	/**
	 * Opens the store for the proof's residues. Returns undefined if so many residues before iteration `resumedAt` are
	 * missing that no proof is possible.
	 */
	residuesFrom(resumedAt: number): ResidueStore | undefined {
		const { power } = this.#options;
		const store = this.#openStore(resumedAt);
		this.#store = store;
		if (store.power < power && resumedAt < this.#exponent) {
			this.#isLossLogged = store.power === 0;
			if (this.#isLossLogged) this.#log("earlier residues are missing, so this test will have no proof");
			else this.#log(`the residues stored so far allow only a proof of power ${store.power}`);
		}
		return store.power === 0 ? undefined : store;
	}

	/**
	 * Builds and verifies the test's proof, or reuses an existing one. Returns `{ failure }` if the proof does not
	 * confirm the test's result, and "repeat" if the test must run again to get the residues. If no proof can be built,
	 * logs why and returns undefined. Rejects with EngineError if the verification remains inconclusive, or if the
	 * hardware fails.
	 */
	async prove(claim: Claim): Promise<ProofSummary | { readonly failure: string } | "repeat" | undefined> {
		const { signal } = this.#context;
		const { file, waitsForDiskSpace = false } = this.#options;
		let isWaiting = false;
		let retries = 0;

		// On a full disk, wait or lower the power. Retry after other errors, with exponential backoff.
		for (;;) {
			const retryMs = backoffDelay(retries, RETRY_MS);
			const isLastTry = retryMs > longestRetryMs(this.#exponent);
			try {
				return await retryAfterOutage(this.#context.dataDir, signal, () => this.#proveOnce(claim, isLastTry));
			} catch (error) {
				if (error instanceof FailedProofError) return { failure: error.message };

				// A node stops when its disk is full, so a stop and a disk error often coincide. The next start tries again.
				if (isSystemError(error)) signal.throwIfAborted();
				if (signal.aborted || isHardwareFailure(error)) throw error;
				if (!(isSystemError(error) || error instanceof EngineError)) throw error;
				if (isDiskFull(error) && this.#store?.makeRoom() === true) continue;
				if (isDiskFull(error) && waitsForDiskSpace) {
					if (!isWaiting) this.#log(`the disk is full: the result waits until there is room for its proof, ${file}`);
					isWaiting = true;
					this.#context.onDiskFull?.();
					await this.#waitForDiskSpace();
					continue;
				}

				if (isLastTry && error instanceof UnverifiedProofError) {
					throw new EngineError(
						`M${this.#exponent}: its result is withheld, because its proof cannot be verified: ${error.message}`,
					);
				}
				if (isLastTry) return this.#log(`no proof in ${file}: ${error.message}`);

				if (retries++ === 0) this.#log(`cannot build the proof now, will retry: ${error.message}`);
				await this.#sleep(retryMs);
			}
		}
	}

	/**
	 * Returns the exponent, after comparing it with the residue folder's name to detect memory corruption. With a
	 * corrupted exponent, recomputing a residue could take months.
	 */
	get #exponent(): number {
		if (residueFolder(this.#context.dataDir, this.#givenExponent) === this.#folder) return this.#givenExponent;
		throw new DamagedStateError("the exponent of the proof has changed in memory");
	}

	/** The power for which a save's test was storing residues. For an old save, only the files can tell. */
	#begunPower({ proofPower, state }: Save): number {
		return proofPower ?? this.#powerUpTo(state.current.iteration);
	}

	/** Whether the test cannot get a usable proof if it continues from this save. */
	#isAheadOfResidues({ state }: Save, lastIteration: number, wasForProof: boolean): boolean {
		const { iteration } = state.current;
		// A finished test without residues may have its proof already, which prove() finds out.
		if (this.#minPower === 0 || (iteration >= this.#exponent && lastIteration === 0)) return false;

		// A test that has begun with a proof keeps its power. Any other has no reason for a lower one.
		return this.#powerUpTo(iteration) < (wasForProof ? this.#minPower : this.#options.power);
	}

	#powerUpTo(iteration: number): number {
		return allowedPower(this.#folder, this.#exponent, Math.min(iteration, this.#exponent - 1), this.#options.power);
	}

	#openStore(resumedAt: number): ResidueStore {
		const { power, waitsForDiskSpace: keepsPower } = this.#options;
		return new ResidueStore({
			...this.#context,
			folder: this.#folder,
			exponent: this.#exponent,
			power,
			resumedAt,
			keepsPower,
		});
	}

	/**
	 * The proof is built outside its target folder, because on Windows a program that watches that folder would not
	 * notice a rename within it.
	 */
	get #unverifiedPath(): string {
		return join(this.#folder, "made.proof");
	}

	async #proveOnce(claim: Claim, isLastTry: boolean): Promise<ProofSummary | "repeat" | undefined> {
		const store = this.#store;
		if (store === undefined) throw new Error("a proof needs the residues of its test");

		const planned = store.power;
		while (store.power > 0) {
			try {
				await this.#build(store, claim, isLastTry);
				if (store.power < planned) {
					this.#log(`some residues are missing or damaged: falling back to a proof of power ${store.power}`);
				}
				return await this.#verifyAndMove(store, claim.result);
			} catch (error) {
				if (error instanceof DamagedResidueError) {
					await this.#repair(store, error.iteration, isLastTry);
				} else {
					// The partial proof file would take space that a lower power needs.
					if (isDiskFull(error)) await removeBegunProof(this.#unverifiedPath);
					throw error;
				}
			}
		}

		await store.remove();
		const earlier = await this.#findEarlierProof(claim.result);
		if (earlier !== undefined && earlier.power >= this.#minPower) return earlier;

		checkFences(this.#folder);
		if (this.#minPower > 0) return "repeat";
		return this.#isLossLogged ? undefined : this.#log("too few residues are left, so this test will have no proof");
	}

	/** Builds the proof file. On the last attempt, an unreadable residue counts as damaged. */
	async #build(store: ResidueStore, { last, result }: Claim, isLastTry: boolean): Promise<void> {
		const exponent = this.#exponent;
		const { squarers, signal, onStep } = this.#context;
		const { power } = store;
		const iterations = proofPoints(exponent, power);

		/** Returns the residue with this 1-based number, as buildProof() requests it. */
		const residue = async (point: number): Promise<Uint8Array> => {
			const iteration = iterations[point - 1]!;
			if (iteration === exponent) return last.residue;

			const reading = store.read(iteration);
			const bytes = await (isLastTry ? reading.catch(() => undefined) : reading);
			if (bytes === undefined) throw new DamagedResidueError(iteration);

			return bytes;
		};

		// Create the target folder first, to fail before the long work on the proof.
		ensureFolder(dirname(this.#pathFor(power)));

		// If the test had errors, the proof is built with a longer Fourier transform where possible.
		const squarer =
			result.errors > 0
				? squarers.different(exponent, result.transformLength, POWER_SLOTS)
				: await squarers.fastest(exponent, { pause: pauseUnlessAborted(signal), slots: POWER_SLOTS });
		const onProgress = measuredProgress((done, secondsToGo) =>
			onStep?.({ exponent, kind: "proof", done, secondsToGo }),
		);
		const source = { power, knownFactors: result.knownFactors, residue, squarer, onProgress };
		await buildProof(this.#unverifiedPath, source, this.#context).finally(() => squarer.close());
	}

	/** Computes a damaged residue again, or else lowers the power. Throws FailedProofError if that would be too low. */
	async #repair(store: ResidueStore, iteration: number, isLastTry: boolean): Promise<void> {
		const exponent = this.#exponent;
		const isAffordable = this.#recomputedCount < MAX_RECOMPUTED_SHARE * store.points.length;

		// In a very short test, rounding can put a proof residue beyond the last iteration. Such a residue is not
		// recomputed.
		if (isAffordable && !isLastTry && iteration < exponent) {
			const audit = new ResidueAudit(exponent, store, exponent, this.#context);
			if (await audit.recompute(iteration)) {
				this.#recomputedCount++;
				return;
			}
		}

		if (iteration < exponent && proofPoints(exponent, this.#minPower).includes(iteration)) {
			throw new FailedProofError(new DamagedResidueError(iteration).message);
		}
		store.giveUp(iteration);
	}

	async #verifyAndMove(store: ResidueStore, result: ResidueResult): Promise<ProofSummary> {
		const target = this.#pathFor(store.power);
		const verdict = await verifyProof(this.#unverifiedPath, { ...this.#context, isOwn: true }).catch(
			(error: unknown) => {
				if (error instanceof NotAProofError) throw new FailedProofError(error.message);
				throw error instanceof EngineError && !isHardwareFailure(error)
					? new UnverifiedProofError(error.message)
					: error;
			},
		);
		if (verdict.refusal !== null) throw new FailedProofError(verdict.refusal);

		assertSameResult(verdict, result);
		await move(this.#unverifiedPath, target);

		// Ignore a failure to delete the residues: the proof is complete, and leftovers are deleted later with the test's
		// saves.
		await explainIfRefused(store.remove({ isShort: result.seconds < SHORT_TEST_SECONDS }));
		return { ...verdict.proof, file: target };
	}

	/** Looks for a proof of this test that an earlier process wrote, perhaps with another power. */
	async #findEarlierProof(result: ResidueResult): Promise<ProofSummary | undefined> {
		const files = Array.from({ length: MAX_PROOF_POWER }, (_, i) => this.#pathFor(MAX_PROOF_POWER - i));
		const existing = files.find((path) => existsSync(path));
		if (existing === undefined) return undefined;

		const verdict = await verifyProof(existing, this.#context).catch((error: unknown) => {
			if (!(error instanceof NotAProofError)) throw error;
		});
		const isSameNumber = verdict?.number === numberName(this.#exponent, result.knownFactors) && verdict.base === 3;
		if (!isSameNumber || verdict.refusal !== null) {
			return this.#log(`${existing} does not contain a proof of this test`);
		}

		assertSameResult(verdict, result);
		return verdict.proof;
	}

	/** The path of a proof of this power. A suffix with the requested power, such as "-8.proof", is adjusted to match. */
	#pathFor(power: number): string {
		const { file } = this.#options;
		const suffix = `-${this.#options.power}.proof`;
		return file.endsWith(suffix) ? `${file.slice(0, -suffix.length)}-${power}.proof` : file;
	}

	/** Resolves when the disk seems to have space for the proof file. Writing may still fail because of a quota. */
	async #waitForDiskSpace(): Promise<void> {
		const neededBytes = proofFileBytes(this.#exponent, this.#store?.power ?? 0);
		do {
			await this.#sleep(DISK_POLL_INTERVAL_MS);
		} while ((await freeDiskBytes(this.#context.dataDir)) < neededBytes);
	}

	#sleep(ms: number): Promise<void> {
		const { signal } = this.#context;
		return sleep(ms, undefined, { signal }).catch(() => signal.throwIfAborted());
	}

	/** Returns undefined, so that callers can log and give up in one statement. */
	#log(line: string): undefined {
		this.#context.onWarning(`M${this.#exponent}: ${line}`);
	}
}

function isHardwareFailure(error: unknown): boolean {
	return error instanceof GpuError || error instanceof UnreliableError;
}

function assertSameResult(verdict: ProofVerdict, result: ResidueResult): void {
	if (verdict.res64 !== result.res64 || verdict.prime !== (result.isCofactorPrime ?? result.prime)) {
		throw new FailedProofError(`it shows the residue ${verdict.res64}, but the test ended with ${result.res64}`);
	}
}

/**
 * Renames a file. If the target is on another disk, copies it directly to its final name, so that programs that watch
 * the folder notice it.
 */
async function move(from: string, to: string): Promise<void> {
	try {
		await rename(from, to);
	} catch (error) {
		if (!isSystemError(error) || error.code !== "EXDEV") throw error;
		await copyFile(from, to);
		await using copy = await open(to, "r+");
		await sync(copy);
	}
	await syncFolder(dirname(to));
}
