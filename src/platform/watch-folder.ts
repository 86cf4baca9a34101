// Notices changes in a folder without waking an idle process. The system reports only the changes that this host makes,
// so a folder that other hosts may share is also polled, at a slow pace.
import { type FSWatcher, watch } from "node:fs";
import { attempt } from "../common/attempt.ts";
import { isOnLocalDisk } from "./local-disk.ts";

const POLL_INTERVAL_MS = 5_000;

/**
 * Calls `onChange` when a file whose name ends with `suffix` may have appeared or gone, until the returned function is
 * called. Does not keep the process alive.
 */
export function watchFolder(folder: string, suffix: string, onChange: () => void): () => void {
	let timer: NodeJS.Timeout | undefined;
	const poll = (): void => {
		timer ??= setInterval(onChange, POLL_INTERVAL_MS).unref();
	};

	const onEvent = (_type: string, name: string | null): void => {
		if (name === null || name.endsWith(suffix)) onChange();
	};

	// Fall back on polling if watch() fails. By default, Linux allows each user only 128 watching processes (inotify
	// instances).
	const watcher = attempt<FSWatcher | undefined>(() => watch(folder, { persistent: false }, onEvent), undefined);
	watcher?.on("error", poll);
	if (watcher === undefined || !isOnLocalDisk(folder)) poll();
	return () => {
		watcher?.close();
		clearInterval(timer);
	};
}
