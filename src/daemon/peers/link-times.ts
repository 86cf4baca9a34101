// Remembers when each member was last connected to this node. In a club the times survive a restart, in a file that maps
// public keys to Unix seconds. A missing or damaged file only makes the times unknown.
import { attempt } from "../../common/attempt.ts";
import { dropOldest } from "../../common/drop-oldest.ts";
import { isCount } from "../../common/json-values.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { readTextSync } from "../../platform/locked-files.ts";

const MAX_KEYS = 1_024;
/** A crash loses at most this much of a connection that has not changed. */
const SAVE_EVERY_SECONDS = 3_600;

export class LinkTimes {
	readonly #file: string | null;
	readonly #byKey = new Map<string, number>();
	readonly #ofThisRun = new Set<string>();
	#connected: readonly string[] = [];
	#savedAt = 0;

	constructor(file: string | null) {
		this.#file = file;
		const stored = file === null ? [] : attempt(() => Object.entries(JSON.parse(readTextSync(file))), []);
		for (const [key, time] of stored) {
			if (isCount(time)) this.#byKey.set(key, time);
		}
	}

	/** Returns 0 for a key that has never been connected. */
	get(key: string): number {
		return this.#byKey.get(key) ?? 0;
	}

	wasLinkedInThisRun(key: string): boolean {
		return this.#ofThisRun.has(key);
	}

	/** Whether a member's connection ended after `from` and not after `to`, and has not returned. */
	hasLostLink(from: number, to: number): boolean {
		return [...this.#ofThisRun].some(
			(key) => from < this.get(key) && this.get(key) <= to && !this.#connected.includes(key),
		);
	}

	get hasAnyLink(): boolean {
		return this.#connected.length > 0;
	}

	/** Call this every few seconds. A link that has closed since the last call counts until now. */
	update(now: number, connected: readonly string[]): void {
		for (const key of [...this.#connected, ...connected]) {
			this.#byKey.delete(key);
			dropOldest(this.#byKey.set(key, Math.ceil(now)), MAX_KEYS);
			dropOldest(this.#ofThisRun.add(key), MAX_KEYS);
		}

		const isChanged = connected.join() !== this.#connected.join();
		this.#connected = connected;
		if (!isChanged && (connected.length === 0 || now < this.#savedAt + SAVE_EVERY_SECONDS)) return;

		this.#savedAt = now;
		this.save();
	}

	save(): void {
		const file = this.#file;
		if (file === null || this.#byKey.size === 0) return;
		attempt(
			() => writeAtomicallySync(file, JSON.stringify(Object.fromEntries(this.#byKey)), { isDurable: false }),
			undefined,
		);
	}
}
