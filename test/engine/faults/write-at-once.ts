// Writes the same files as writeAtomically(), without waiting for other threads or the disk.
import { existsSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";

export function writeAtomically(path: string, pieces: Iterable<Uint8Array>, backupPath?: string): Promise<void> {
	const content = Buffer.concat([...pieces]);
	mkdirSync(dirname(path), { recursive: true });
	if (backupPath !== undefined && existsSync(path)) renameSync(path, backupPath);
	writeFileSync(path, content);
	return Promise.resolve();
}
