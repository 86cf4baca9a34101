// Holds the notices (../notices.ts) of the stored journals during a start, because they can be
// applied only once all results are known. A notice takes 8 bytes in a journal and 300 in memory,
// so the journals of untrusted keys alone could fill the heap, at every start. Hence the limit.
import type { Notice } from "../notices.ts";

export const MAX_RESTORED_NOTICES = 131_072;

export class RestoredNotices {
	/**
	 * By public key, since a journal's number may pass to another key meanwhile; the oldest first.
	 */
	readonly byKey = new Map<string, Notice[]>();
	#count = 0;

	add(key: string, notice: Notice): void {
		const notices = this.byKey.get(key) ?? [];
		notices.push(notice);
		this.byKey.set(key, notices);
		if (++this.#count > MAX_RESTORED_NOTICES) this.#dropOlderHalves();
	}

	/**
	 * Spares the keys that have less than half of the average, and so frees about a quarter or more.
	 */
	#dropOlderHalves(): void {
		const spared = this.#count / this.byKey.size / 2;
		for (const notices of this.byKey.values()) {
			if (notices.length >= spared) this.#count -= notices.splice(0, Math.ceil(notices.length / 2)).length;
		}
	}
}
