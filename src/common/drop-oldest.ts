// Bounds the size of a Map or Set by deleting the entries that were added first. For least-recently-used order, delete
// a key before adding it again.

export function dropOldest(entries: Map<unknown, unknown> | Set<unknown>, limit: number): void {
	for (const key of entries.keys()) {
		if (entries.size <= limit) return;
		entries.delete(key);
	}
}
