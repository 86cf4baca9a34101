// Decides when a long computation modulo 2^p - 1 saves. Frequent saves lose less work, but large ones cost time and
// wear out the disk.
import { now } from "../host/machine.ts";

/** The largest share of the time that regular saves may take, unless `saveIntervalMs` is 0. */
const MAX_SAVE_SHARE = 0.01;
/** Most saves hold up to three residues (save-file.ts). */
const RESIDUES_PER_SAVE = 3;
const DAY_MS = 86_400_000;
/**
 * `saveBytesPerDay` never delays a process's first save beyond this time. That way, even a job that is killed without
 * warning every ten minutes makes progress.
 */
const FIRST_SAVE_MS = 240_000;

/** Limits on how often to save (see WorkContext). Without `saveIntervalMs`, no save is ever due. */
export interface SaveLimits {
	readonly saveIntervalMs?: number;
	readonly saveBytesPerDay?: number;
	/** Overrules the limits on the bytes and the time that saves may take. */
	readonly maxSaveIntervalMs?: number | undefined;
}

export class SaveTimer {
	readonly #intervalMs: number;
	readonly #maxIntervalMs: number;
	#dueAt: number;

	constructor(exponent: number, limits: SaveLimits) {
		const { saveIntervalMs = Infinity, saveBytesPerDay = Infinity, maxSaveIntervalMs = Infinity } = limits;
		const saveBytes = RESIDUES_PER_SAVE * Math.ceil(exponent / 8);
		this.#intervalMs = Math.max(saveIntervalMs, (DAY_MS * saveBytes) / saveBytesPerDay);
		this.#maxIntervalMs = Math.max(saveIntervalMs, maxSaveIntervalMs);
		this.#dueAt = now() + Math.min(this.#intervalMs, Math.max(saveIntervalMs, FIRST_SAVE_MS));
	}

	get isDue(): boolean {
		return now() >= this.#dueAt;
	}

	/** Schedules the next save. Call it after each save, with the time at which that save began. */
	recordSave(startedAt: number): void {
		const tookMs = now() - startedAt;
		const intervalMs = this.#intervalMs === 0 ? 0 : Math.max(this.#intervalMs, tookMs / MAX_SAVE_SHARE);
		this.#dueAt = startedAt + Math.min(intervalMs, this.#maxIntervalMs);
	}
}
