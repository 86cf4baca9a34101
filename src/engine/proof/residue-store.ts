// Stores the intermediate values ("residues") that a probable-prime test needs for its proof: 2^power of them, at the iterations given by
// proofPoints(), each in its own file. They are read only after the test has ended and been checked. If the test rolls back after an error or a
// crash, it simply overwrites the later files.
//
// While the disk is full, a few residues wait in memory. If more pile up, or after any other error in writing, the test continues without storing any.
import { hash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { sync } from "../../platform/atomic-file.ts";
import { isDiskFull, isSystemError } from "../../platform/file-error.ts";
import { open, readFile, renameSync, rm, rmSync, writeFileSync } from "../../platform/retrying-files.ts";

/** How many residues may wait for disk space. Each has up to 35 MB. */
const MAX_PENDING = 8;

interface ResidueStoreOptions {
	readonly folder: string;
	readonly exponent: number;
	readonly power: number;
	/** The iteration at which the test starts or resumes. */
	readonly resumedAt: number;
	/** Called with one line for the user, once for each problem. */
	readonly onWarning: (line: string) => void;
}

export class ResidueStore {
	/** The largest power up to the requested one for which no residue was missing at the start. */
	readonly power: number;
	readonly #options: ResidueStoreOptions;
	readonly #points: readonly number[];
	/** Files written since the last flush(). */
	#unsynced: string[] = [];
	/** The contents of files that have not been written yet, by iteration. */
	readonly #pending = new Map<number, Buffer>();
	#hasLoggedFullDisk = false;
	#hasFailed = false;

	constructor(options: ResidueStoreOptions) {
		this.#options = options;
		this.#unlessFailed(() => this.#renameOldFiles());
		let { power } = options;
		const isMissing = (point: number): boolean => point <= options.resumedAt && !existsSync(this.#path(point));
		while (power > 0 && proofPoints(options.exponent, power).some(isMissing)) power--;
		this.power = power;
		this.#points = proofPoints(options.exponent, power).toSorted((a, b) => a - b);
	}

	/** Returns the first iteration after the given one whose residue is needed, or infinity. */
	nextIteration(iteration: number): number {
		return (this.#hasFailed ? undefined : this.#points.find((point) => point > iteration)) ?? Number.POSITIVE_INFINITY;
	}

	/** Stores a residue, little-endian. After a rollback, this may be called again for the same iteration. */
	add(iteration: number, bytes: Uint8Array): void {
		this.#pending.set(iteration, Buffer.concat([bytes, hash("sha256", bytes, "buffer")]));
		this.#unlessFailed(() => this.#writePending());
	}

	/** Makes the residues received so far survive a power failure, except for those that still wait for disk space. */
	async flush(): Promise<void> {
		this.#unlessFailed(() => this.#writePending());
		try {
			await Promise.all(
				this.#unsynced.splice(0).map(async (path) => {
					await using file = await open(path, "r+");
					await sync(file);
				}),
			);
		} catch (error) {
			this.#fail(error);
		}
	}

	/** Returns undefined if the file is missing or damaged. */
	async read(iteration: number): Promise<Buffer | undefined> {
		const content = this.#pending.get(iteration) ?? (await readFile(this.#path(iteration)).catch(() => undefined));
		if (content === undefined) return undefined;
		const bytes = content.subarray(0, Math.ceil(this.#options.exponent / 8));
		return content.subarray(bytes.length).equals(hash("sha256", bytes, "buffer")) ? bytes : undefined;
	}

	/** Returns the largest power for which no residue is missing or damaged. */
	async intactPower(): Promise<number> {
		for (let { power } = this; power > 0; power--) {
			let isIntact = true;
			for (const point of proofPoints(this.#options.exponent, power)) isIntact &&= (await this.read(point)) !== undefined;
			if (isIntact) return power;
		}
		return 0;
	}

	async remove(): Promise<void> {
		await rm(this.#options.folder, { recursive: true, force: true });
	}

	/** Earlier versions gave a residue the suffix ".unverified" until an error check had covered it. */
	#renameOldFiles(): void {
		const { folder } = this.#options;
		for (const name of existsSync(folder) ? readdirSync(folder) : [])
			if (name.endsWith(".unverified")) renameSync(join(folder, name), this.#path(Number.parseInt(name, 10)));
	}

	#writePending(): void {
		for (const [iteration, content] of this.#pending) {
			const path = this.#path(iteration);
			try {
				mkdirSync(this.#options.folder, { recursive: true });
				// This need not be atomic, since the hash at the end of the file shows whether it is complete.
				writeFileSync(path, content);
			} catch (error) {
				if (!isDiskFull(error) || this.#pending.size > MAX_PENDING) throw error;
				// Removes the incomplete file, which would waste space.
				rmSync(path, { force: true });
				if (!this.#hasLoggedFullDisk)
					this.#options.onWarning(`M${this.#options.exponent}: the disk is full: residues for the proof wait in memory`);
				this.#hasLoggedFullDisk = true;
				return;
			}
			this.#pending.delete(iteration);
			this.#unsynced.push(path);
		}
		this.#hasLoggedFullDisk = false;
	}

	#path(iteration: number): string {
		return join(this.#options.folder, `${iteration}.residue`);
	}

	#unlessFailed(action: () => void): void {
		try {
			if (!this.#hasFailed) action();
		} catch (error) {
			this.#fail(error);
		}
	}

	#fail(error: unknown): void {
		if (!isSystemError(error)) throw error;
		this.#hasFailed = true;
		this.#pending.clear();
		this.#options.onWarning(
			`M${this.#options.exponent}: cannot store residues for a proof, the test continues without one: ${error.message}`,
		);
	}
}

/**
 * The iterations of the 2^power residues, as GIMPS's format prescribes. The spans are the whole test, its half, its quarter and so on, each rounded up,
 * and point r is the sum of the spans selected by the bits of r. For example, 127 squarings and power 2 give the spans 127, 64 and 32, and the points
 * 32, 64, 96 and 127. If the shortest span has only a few squarings, rounding can make points coincide, fall out of order or lie beyond the end.
 */
export function proofPoints(squarings: number, power: number): number[] {
	const spans = [squarings];
	for (let i = 0; i < power; i++) spans.push(Math.ceil(spans[i]! / 2));
	const isSet = (r: number, bit: number): boolean => Math.floor(r / 2 ** bit) % 2 === 1;
	return Array.from({ length: 2 ** power }, (_, i) => spans.reduce((sum, span, j) => (isSet(i + 1, power - j) ? sum + span : sum), 0));
}
