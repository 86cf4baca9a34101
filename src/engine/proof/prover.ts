// Manages the proof of one probable-prime test, with which others can verify the result far faster
// than by repeating the test. During the test, 2^power intermediate values ("residues") are stored
// on disk. At the end, the proof is built from them (build-proof.ts), verified, and moved to its
// final place. If residues were lost or the disk is full, the proof gets a lower power. Other
// errors of the disk are waited out for a while. If no proof can be made, that is logged and the
// test still has its result.
import { existsSync } from "node:fs";
import { copyFile, mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { EngineError, type ProofOptions, type ProofSummary } from "../engine.ts";
import { now } from "../host/machine.ts";
import { pauseUnlessAborted } from "../host/thread-task.ts";
import { divideByNine } from "../integers/residue-bytes.ts";
import { MAX_PROOF_POWER, proofFileBytes, residueFolder } from "../proof-power.ts";
import { sync, syncFolder, writeAtomically } from "../../platform/atomic-file.ts";
import { explainIfRefused, isDiskFull, isSystemError } from "../../platform/file-error.ts";
import { freeDiskBytes } from "../../platform/resources.ts";
import { open, rename, rm } from "../../platform/retrying-files.ts";
import { res64 } from "../sequence/sequence.ts";
import { PROGRESS_INTERVAL_MS, type WorkContext } from "../sequence/sequence-run.ts";
import type { Squarer } from "../squaring/squarer.ts";
import { buildProof } from "./build-proof.ts";
import { POWER_SLOTS } from "./powers.ts";
import { proofPoints, ResidueStore } from "./residue-store.ts";
import { verifyProof } from "./verify-proof.ts";

const DISK_POLL_INTERVAL_MS = 1_000;
/**
 * After an error of the disk, the pauses double up to a limit that grows with the test: 8 s for
 * small ones, 2 hours at 160 million.
 */
const FIRST_RETRY_MS = 1_000;
const longestRetryMs = (exponent: number): number => Math.max(8_000, exponent / 20);

export class Prover {
	readonly #exponent: number;
	readonly #options: ProofOptions;
	readonly #context: WorkContext & { readonly dataDir: string };
	readonly #folder: string;
	#store: ResidueStore | undefined;
	/** Whether the log already says that too few residues are left for a proof. */
	#isLossLogged = false;

	constructor(exponent: number, options: ProofOptions, context: WorkContext & { readonly dataDir: string }) {
		this.#exponent = exponent;
		this.#options = options;
		this.#context = context;
		this.#folder = residueFolder(context.dataDir, exponent);
	}

	/**
	 * Returns the store for the test's residues, or undefined if too many from before the iteration
	 * `resumedAt` are missing.
	 */
	residuesFrom(resumedAt: number): ResidueStore | undefined {
		const { power } = this.#options;
		const store = new ResidueStore({
			...this.#context,
			folder: this.#folder,
			exponent: this.#exponent,
			power,
			resumedAt,
		});
		this.#store = store;
		if (store.power < power && resumedAt < this.#exponent) {
			this.#isLossLogged = store.power === 0;
			if (this.#isLossLogged) this.#log("residues of the test so far are missing: no proof");
			else this.#log(`the residues stored so far allow only a proof of power ${store.power}`);
		}
		return store.power === 0 ? undefined : store;
	}

	/**
	 * Returns a new proof, or the existing one. If none can be made, logs why and returns undefined.
	 * `residue` is the test's final value.
	 */
	async prove(residue: Uint8Array): Promise<ProofSummary | undefined> {
		const { signal } = this.#context;
		const { file, waitsForDiskSpace = false } = this.#options;
		let isWaiting = false;
		let retryMs = FIRST_RETRY_MS;
		// After a failure, the remedies are in this order: free space by lowering the power, wait for
		// space if the caller allows it, and try again later.
		for (;;) {
			const isLastTry = retryMs > longestRetryMs(this.#exponent);
			try {
				return await this.#proveOnce(residue, isLastTry);
			} catch (error) {
				if (signal.aborted || !(isSystemError(error) || error instanceof EngineError)) throw error;
				if (isDiskFull(error) && this.#store?.makeRoom() === true) continue;
				if (isDiskFull(error) && waitsForDiskSpace) {
					if (!isWaiting) this.#log(`the disk is full: the result waits until there is room for its proof, ${file}`);
					isWaiting = true;
					await this.#waitForDiskSpace();
					continue;
				}
				if (isLastTry) return this.#log(`no proof in ${file}: ${error.message}`);
				if (retryMs === FIRST_RETRY_MS) this.#log(`cannot make the proof now, and will try again: ${error.message}`);
				await this.#sleep(retryMs);
				retryMs *= 2;
			}
		}
	}

	/** At the last try, residues that cannot be read are given up, which lowers the power. */
	async #proveOnce(residue: Uint8Array, isLastTry: boolean): Promise<ProofSummary | undefined> {
		const store = this.#store;
		if (store === undefined) throw new Error("a proof needs the residues of its test");
		const planned = store.power;
		// The stored residues belong to this test only if the last one equals its result.
		const belongsToThisTest = (await store.read(this.#exponent))?.equals(residue) === true;
		if (belongsToThisTest) await store.dropDamaged(isLastTry);
		const power = belongsToThisTest ? store.power : 0;
		if (power === 0) {
			await store.remove();
			return this.#findEarlierProof(residue);
		}
		if (power < planned) this.#log(`some residues are missing or damaged: a proof of power ${power}`);
		const { squarers, signal } = this.#context;
		const squarer = await squarers.fastest(this.#exponent, { pause: pauseUnlessAborted(signal), slots: POWER_SLOTS });
		const length = squarer.transformLength;
		// If the proof is invalid, the error may have been in building it. The second attempt uses a
		// longer Fourier transform where possible.
		const proof =
			(await this.#buildAndVerify(store, power, squarer)) ??
			(await this.#buildAndVerify(store, power, squarers.different(this.#exponent, length, POWER_SLOTS)));
		if (proof === undefined) this.#log("two new proofs were not valid: no proof");
		// The proof is safe by now, and the residues are removed with the saves at the latest.
		await explainIfRefused(store.remove());
		return proof;
	}

	/**
	 * Builds, writes and verifies a proof. Returns undefined if it is not valid. Closes the squarer.
	 */
	async #buildAndVerify(store: ResidueStore, power: number, squarer: Squarer): Promise<ProofSummary | undefined> {
		const iterations = proofPoints(this.#exponent, power);
		const report = this.#progressReporter(iterations.length);
		/** The points of a proof are counted from 1 (see build-proof.ts). */
		const residue = async (point: number): Promise<Uint8Array> => {
			const bytes = await store.read(iterations[point - 1]!);
			if (bytes === undefined) throw new EngineError("a stored residue is missing");
			report();
			return bytes;
		};
		// The proof is built outside its target folder, because on Windows a program that watches that
		// folder would not notice a rename within it.
		const unverified = join(this.#folder, "made.proof");
		const target = this.#pathFor(power);
		try {
			// If the target's folder cannot be made, the log says so before the long work on the proof.
			await mkdir(dirname(target), { recursive: true });
			await writeAtomically(
				unverified,
				buildProof({ power, residue, squarer, pause: pauseUnlessAborted(this.#context.signal) }),
			);
			// Frees the memory for the squarer of the verification.
			squarer.close();
			const { refusal, proof } = await verifyProof(unverified, { ...this.#context, isOwn: true });
			if (refusal !== null) return this.#log(`the new proof is not valid: ${refusal}`);
			await move(unverified, target);
			return { ...proof, file: target };
		} finally {
			squarer.close();
			await rm(unverified, { force: true });
		}
	}

	/**
	 * Returns a function to call for each residue that the proof uses. Each costs about the same
	 * time.
	 */
	#progressReporter(total: number): () => void {
		const started = now();
		let [count, lastReportAt] = [0, started];
		return () => {
			const done = ++count / total;
			if (now() - lastReportAt < PROGRESS_INTERVAL_MS) return;
			lastReportAt = now();
			const secondsToGo = ((lastReportAt - started) / 1_000) * (1 / done - 1);
			this.#context.onStep?.({ exponent: this.#exponent, kind: "proof", done, secondsToGo });
		};
	}

	/** Looks for a proof of this test that an earlier process wrote, perhaps with another power. */
	async #findEarlierProof(residue: Uint8Array): Promise<ProofSummary | undefined> {
		const files = Array.from({ length: MAX_PROOF_POWER }, (_, i) => this.#pathFor(MAX_PROOF_POWER - i));
		const existing = files.find((path) => existsSync(path));
		if (existing === undefined) {
			return this.#isLossLogged ? undefined : this.#log("too few residues are left: no proof");
		}
		const verdict = await verifyProof(existing, this.#context);
		const isValid = verdict.number === `M${this.#exponent}` && verdict.base === 3 && verdict.refusal === null;
		// The test ends with 3^(2^p), and the verdict reports a ninth of that.
		if (isValid && verdict.res64 === res64(divideByNine(residue, this.#exponent))) return verdict.proof;
		return this.#log(`${existing} does not contain a proof of this test`);
	}

	/**
	 * If the file name ends with the requested power, as in "-8.proof", that is replaced by the power
	 * that the proof has.
	 */
	#pathFor(power: number): string {
		const { file } = this.#options;
		const suffix = `-${this.#options.power}.proof`;
		return file.endsWith(suffix) ? `${file.slice(0, -suffix.length)}-${power}.proof` : file;
	}

	/**
	 * Resolves when the disk seems to have space for the file. A quota shows only when the file is
	 * written.
	 */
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

/**
 * Renames a file. If the target is on another disk, copies it directly to its final name, so that
 * programs that watch the folder notice it.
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
