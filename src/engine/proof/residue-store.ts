// Stores the intermediate values ("residues") that a probable-prime test needs for its proof: 2^power of them, at the
// iterations given by proofPoints(), each in its own file. They are read for the proof, and by residue-audit.ts. If the
// test rolls back after an error or a crash, it simply overwrites the later files.
//
// While the disk is full or cannot be written, a few residues wait in memory. If that is not enough, the proof's power
// is lowered by one. That proof needs only every second residue, so half of the files are freed.
import { hash } from "node:crypto";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { readIfPresent, removeAtomically } from "../../platform/atomic-file.ts";
import { sync } from "../../platform/fsync.ts";
import { attempt } from "../../common/attempt.ts";
import type { OnWarning } from "../engine.ts";
import { explainFileError, explainIfRefused, isDiskFull, isSystemError } from "../../platform/file-error.ts";
import { ensureFolder, open, rmSync, writeFileSync } from "../../platform/retrying-files.ts";
import { checkFences, isOutage } from "../../platform/write-fence.ts";
import { upgradeResidues } from "../saves/upgrade.ts";

/** How many residues may be held in memory while they cannot be written to disk. Each takes up to 50 MB. */
const MAX_PENDING = 8;
/**
 * The memory limit for pending residues while the disk is unreachable. Lowering the power would not help then, so more
 * than MAX_PENDING small residues may wait.
 */
const MAX_PENDING_BYTES = MAX_PENDING * 35e6;

interface ResidueStoreOptions {
	readonly folder: string;
	readonly exponent: number;
	readonly power: number;
	/** The iteration at which the test starts or resumes. */
	readonly resumedAt: number;
	/** Called with one line for the user, once for each problem. */
	readonly onWarning: OnWarning;
	/**
	 * Signals that the test is stopping. flush() then warns about residues that it cannot write, because they will be
	 * lost.
	 */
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
	/** Why the last write failed, or undefined if it succeeded. */
	#writeError: Error | undefined;

	constructor(options: ResidueStoreOptions) {
		this.#options = options;
		attempt(() => upgradeResidues(options.folder), undefined);

		let { power } = options;
		const isMissing = (point: number): boolean => point <= options.resumedAt && !existsSync(this.#path(point));
		while (power > 0 && proofPoints(options.exponent, power).some(isMissing)) power--;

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

	/** Stores a residue, little-endian. After a rollback, this may be called again for the same iteration. */
	add(iteration: number, bytes: Uint8Array): void {
		this.#pending.set(iteration, Buffer.concat([bytes, hash("sha256", bytes, "buffer")]));
		this.#writePending();
		const fitsInMemory = this.#pending.size * bytes.length <= MAX_PENDING_BYTES;
		if (this.#writeError !== undefined && isOutage(this.#writeError, this.folder) && fitsInMemory) return;
		// Lower the proof power until few enough unwritten residues remain in memory. The loop terminates because power 3
		// needs only 8 (MAX_PENDING) residues in total.
		while (this.#pending.size > MAX_PENDING) {
			this.#lowerPower("residues cannot be written");
			this.#writePending();
		}
	}

	/** Makes the residues received so far survive a power failure, except for those that still cannot be written. */
	async flush(): Promise<void> {
		this.#writePending();
		// On a full disk, lower the proof power to make room. A residue held only in memory would be lost at the next stop,
		// which may cost the whole proof.
		while (isDiskFull(this.#writeError) && this.makeRoom()) this.#writePending();
		const { exponent, signal, onWarning } = this.#options;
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
		await Promise.all([...this.#unsynced].map((iteration) => explainIfRefused(syncFile(iteration))));
	}

	/** Lowers the proof power by one if that frees disk space. Returns whether it did. */
	makeRoom(): boolean {
		if (this.#power <= 1) return false;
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
	async remove(): Promise<void> {
		await removeAtomically(this.#options.folder);
	}

	#lowerPower(reason: string): void {
		this.#setPower(this.#power - 1);
		this.#options.onWarning(
			`M${this.#options.exponent}: ${reason}: reducing the proof to power ${this.#power}, which needs half as many residues`,
		);
	}

	/** Sets the proof power, and deletes the residues that a proof of that power does not need. */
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
			if (name.endsWith(".residue") && !needed.has(Number.parseInt(name, 10))) {
				attempt(() => rmSync(join(folder, name)), undefined);
			}
		}
	}

	#writePending(): void {
		const { folder, exponent, onWarning } = this.#options;
		for (const [iteration, content] of this.#pending) {
			const path = this.#path(iteration);
			try {
				ensureFolder(folder);
				// Unlink a hard link first: after adoptTest(), overwriting it would change another node's file.
				if (existsSync(path) && statSync(path).nlink > 1) rmSync(path);
				// This need not be atomic, since the hash at the end of the file shows whether it is complete.
				writeFileSync(path, content);
			} catch (error) {
				if (!isSystemError(error)) throw error;

				// Removes the incomplete file, which would waste space.
				attempt(() => rmSync(path, { force: true }), undefined);
				const reason = isDiskFull(error) ? "the disk is full" : explainFileError(error);
				if (this.#writeError === undefined) {
					onWarning(`M${exponent}: ${reason}: keeping the proof residues in memory for now`, "save-failed");
				}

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

/** The highest iteration whose residue is in the folder, or 0. */
export function lastStoredIteration(folder: string): number {
	const names = attempt(() => readdirSync(folder), []).filter((name) => name.endsWith(".residue"));
	return Math.max(0, ...names.map((name) => Number.parseInt(name, 10) || 0));
}

/**
 * The iterations of the 2^power residues, as GIMPS's format prescribes. The test is halved `power` times, rounding up.
 * For example, 127 squarings and power 2 give the spans 64 and 32, and the points 32, 64, 96 and 127. If the shortest
 * span has only a few squarings, rounding can make points coincide, fall out of order or lie beyond the end.
 */
export function proofPoints(squarings: number, power: number): number[] {
	let starts = [0];
	for (let level = 1; level <= power; level++) {
		const span = Math.ceil(squarings / 2 ** level);
		starts = starts.flatMap((start) => [start, start + span]);
	}
	return [...starts.slice(1), squarings];
}
