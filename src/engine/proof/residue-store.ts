// Stores the intermediate values ("residues") that a probable-prime test needs for its proof: 2^power of them, at the
// iterations given by proofPoints(), each in its own file. They are read for the proof, and by residue-audit.ts. If the
// test rolls back after an error or a crash, it simply overwrites the later files.
//
// If the disk is full or cannot be written, a test whose proof is needed waits. Any other keeps a few residues in memory.
// If that is not enough, its proof's power is lowered by one, which needs only every second residue.
import { hash } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { readIfPresent, removeAtomically, writerPidOf } from "../../platform/atomic-file.ts";
import { sync, syncFolder } from "../../platform/fsync.ts";
import { attempt } from "../../common/attempt.ts";
import { discard, recordDiscard } from "../discards.ts";
import type { OnWarning } from "../engine.ts";
import { explainFileError, explainIfRefused, isDiskFull, isSystemError } from "../../platform/file-error.ts";
import { ensureFolder, open, rename, rm, rmSync, writeFile } from "../../platform/retrying-files.ts";
import { checkFences, isOutage } from "../../platform/write-fence.ts";
import { allowedPower, proofPoints } from "../proof-points.ts";
import { upgradeResidues } from "../saves/upgrade.ts";
import { workFileAt } from "../work-file.ts";

/** How many residues may be held in memory while they cannot be written to disk. Each takes up to 50 MB. */
const MAX_PENDING = 8;
/** The memory limit for pending residues while the disk is unreachable. Small ones may exceed MAX_PENDING. */
const MAX_PENDING_BYTES = MAX_PENDING * 35e6;
const RETRY_MS = 1_000;

interface ResidueStoreOptions {
	readonly folder: string;
	readonly exponent: number;
	readonly power: number;
	/** The iteration at which the test starts or resumes. */
	readonly resumedAt: number;
	/** Called with one line for the user, once for each problem. */
	readonly onWarning: OnWarning;
	readonly onDiskFull?: (() => void) | undefined;
	/** If set, a failing write never lowers the power: write() waits, and flush() rejects. */
	readonly keepsPower?: boolean | undefined;
	/** Signals that the test is stopping. */
	readonly signal?: AbortSignal;
}

export class ResidueStore {
	readonly #options: ResidueStoreOptions;
	#power = 0;
	/** The iterations whose residues this power needs, ascending. */
	#points: readonly number[] = [];
	/** The iterations whose files were written since the last flush(). */
	readonly #unsynced = new Set<number>();
	/** The contents of files that have not been written yet, by iteration. */
	readonly #pending = new Map<number, Buffer>();
	#hasNewResidues = false;
	/** Why the last write failed, or undefined if it succeeded. */
	#writeError: Error | undefined;

	constructor(options: ResidueStoreOptions) {
		this.#options = options;
		attempt(() => upgradeResidues(options.folder), undefined);

		const power = allowedPower(options.folder, options.exponent, options.resumedAt, options.power);

		// An unreachable disk makes all files look missing, so rule that out before lowering the power.
		if (power < options.power) checkFences(options.folder);
		this.#setPower(power);
	}

	/** The power of the proof that these residues allow. It is at most the requested one, and never rises. */
	get power(): number {
		return this.#power;
	}

	/** The iterations whose residues are needed, ascending. */
	get points(): readonly number[] {
		return this.#points;
	}

	get folder(): string {
		return this.#options.folder;
	}

	/** Returns the first iteration after the given one whose residue is needed, or infinity. */
	nextIteration(iteration: number): number {
		return this.#points.find((point) => point > iteration) ?? Number.POSITIVE_INFINITY;
	}

	/** Takes a residue, little-endian, for the next write(). After a rollback, an iteration may be added again. */
	add(iteration: number, bytes: Uint8Array): void {
		this.#pending.set(iteration, Buffer.concat([bytes, hash("sha256", bytes, "buffer")]));
		this.#hasNewResidues = true;
	}

	/** Writes the added residues, and resolves when the test may go on or is stopping. */
	async write(): Promise<void> {
		if (!this.#hasNewResidues) return;
		this.#hasNewResidues = false;

		const { exponent, keepsPower, signal } = this.#options;
		const fitsInMemory = (this.#pending.size * exponent) / 8 <= MAX_PENDING_BYTES;
		for (;;) {
			await this.#writePending();
			if (this.#writeError === undefined) return;
			if (signal?.aborted === true || (fitsInMemory && isOutage(this.#writeError, this.folder))) return;

			if (keepsPower === true) await sleep(RETRY_MS, undefined, { signal }).catch(() => {});
			// This ends, because power 3 needs only 8 (MAX_PENDING) residues in total.
			else if (this.#pending.size > MAX_PENDING) this.#lowerPower("residues cannot be written");
			else return;
		}
	}

	/** Makes the residues added so far survive a power failure, except for those that still cannot be written. */
	async flush(): Promise<void> {
		const { exponent, keepsPower, signal, onWarning } = this.#options;
		await this.#writePending();
		// A save must not get ahead of the residues, because a test that resumed from it would never write them.
		if (keepsPower === true && this.#writeError !== undefined) throw this.#writeError;

		// A residue that is held only in memory would be lost at the next stop, which may cost the whole proof.
		while (isDiskFull(this.#writeError) && this.makeRoom()) await this.#writePending();
		if (signal?.aborted === true && this.#writeError !== undefined) {
			const reason = explainFileError(this.#writeError);
			onWarning(`M${exponent}: cannot save the residues for its proof: ${reason}`, "save-failed");
		}

		const syncFile = async (iteration: number): Promise<void> => {
			await using file = await open(this.#path(iteration), "r+");
			await sync(file);
			this.#unsynced.delete(iteration);
		};

		// Ignore sync errors: the file stays in #unsynced, so the next flush() retries it.
		if (this.#unsynced.size > 0) await explainIfRefused(syncFolder(this.folder));
		await Promise.all([...this.#unsynced].map((iteration) => explainIfRefused(syncFile(iteration))));
	}

	/** Lowers the proof power by one if that frees disk space. Returns whether it did. */
	makeRoom(): boolean {
		if (this.#power <= 1 || this.#options.keepsPower === true) return false;
		const kept = new Set(proofPoints(this.#options.exponent, this.#power - 1));
		if (!this.#points.some((point) => !kept.has(point) && existsSync(this.#path(point)))) return false;
		this.#lowerPower("the disk is full");
		return true;
	}

	/**
	 * Reads a stored residue, or returns undefined if it is missing or damaged. Rejects on a read error, which may be
	 * temporary.
	 */
	async read(iteration: number): Promise<Buffer | undefined> {
		const maxBytes = this.#options.exponent / 8 + 1_024;
		const content = this.#pending.get(iteration) ?? (await readIfPresent(this.#path(iteration), maxBytes));
		if (content === undefined) return undefined;
		const bytes = content.subarray(0, Math.ceil(this.#options.exponent / 8));
		return content.subarray(bytes.length).equals(hash("sha256", bytes, "buffer")) ? bytes : undefined;
	}

	/** Lowers the proof power, by at least one, until the proof no longer needs the residue of this iteration. */
	giveUp(iteration: number): void {
		do this.#setPower(this.#power - 1);
		while (this.#points.includes(iteration));
	}

	/**
	 * Removes all residues or none. If a kill left some behind, the next start would make a second proof, of a lower
	 * power.
	 */
	async remove({ isShort = false } = {}): Promise<void> {
		await discard(this.#options.folder, { isShort, remove: removeAtomically });
	}

	#lowerPower(reason: string): void {
		this.#setPower(this.#power - 1);
		this.#options.onWarning(
			`M${this.#options.exponent}: ${reason}: reducing the proof to power ${this.#power}, which needs half as many residues`,
		);
	}

	/** Sets the proof power, and deletes the residues that such a proof does not need, and half-written ones. */
	#setPower(power: number): void {
		const { exponent, folder } = this.#options;
		this.#power = power;
		this.#points = power === 0 ? [] : proofPoints(exponent, power).toSorted((a, b) => a - b);

		const needed = new Set(this.#points);
		for (const collection of [this.#pending, this.#unsynced]) {
			for (const iteration of collection.keys()) {
				if (!needed.has(iteration)) collection.delete(iteration);
			}
		}

		for (const name of attempt(() => readdirSync(folder), [])) {
			const file = workFileAt(name);
			const isNeedless = file.kind === "residue" && !needed.has(file.iteration);
			if (isNeedless) recordDiscard(join(folder, name));
			if (isNeedless || writerPidOf(name) !== undefined) attempt(() => rmSync(join(folder, name)), undefined);
		}
	}

	async #writePending(): Promise<void> {
		const { folder, exponent, keepsPower, onWarning } = this.#options;
		for (const [iteration, content] of this.#pending) {
			const path = this.#path(iteration);
			const temporary = `${path}.${process.pid}.tmp`;
			try {
				// A write in place could change another node's file: through a hard link from adoptTest(), or if this
				// process is suspended and loses the folder. Syncing is left to flush().
				ensureFolder(folder);
				await writeFile(temporary, content);
				await rename(temporary, path);
			} catch (error) {
				if (!isSystemError(error)) throw error;

				// The incomplete file would waste space, and one from before a rollback may be wrong.
				await Promise.allSettled([temporary, path].map((each) => rm(each, { force: true })));
				const reason = isDiskFull(error) ? "the disk is full" : explainFileError(error);
				const waits = keepsPower === true && !isOutage(error, folder);
				const remedy = waits
					? "the test waits until there is room for its proof"
					: "keeping the proof residues in memory for now";
				if (this.#writeError === undefined) onWarning(`M${exponent}: ${reason}: ${remedy}`, "save-failed");
				if (waits && isDiskFull(error)) this.#options.onDiskFull?.();

				this.#writeError = error;
				return;
			}
			this.#pending.delete(iteration);
			this.#unsynced.add(iteration);
		}

		this.#writeError = undefined;
	}

	#path(iteration: number): string {
		return join(this.#options.folder, `${iteration}.residue`);
	}
}
