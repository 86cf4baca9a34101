// With --respond FILE, users replace the node's routines with functions of their own. This file
// reloads them whenever their file is saved, and protects the node from them: a call that throws,
// hangs or returns nonsense has no effect, and the problem is logged, but not its repetitions.
import { statSync, unwatchFile, watchFile } from "node:fs";
import { basename, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { types } from "node:util";
import type { UserRespond } from "../protocol/custom-respond.ts";
import { replaceable } from "../protocol/user-functions.ts";
import { formatValue, wrapCalls } from "../protocol/valid-actions.ts";
import type { EventRecorder } from "./reports/event-recorder.ts";
import { callWithin, loadRespond } from "./respond-loading.ts";

/** `at` is FILE:LINE, or only FILE if the line is unknown. */
type RespondProblem = Readonly<Record<"reason" | "at", string>>;
type ProblemListener = (problem: RespondProblem) => void;

/** The file has no usable function. The message is one line for the user. */
export class RespondFileError extends Error {
	override readonly name = "RespondFileError";
	readonly problem: RespondProblem;

	constructor(problem: RespondProblem, options?: ErrorOptions) {
		super(`--respond: ${problem.at}: ${problem.reason}`, options);
		this.problem = problem;
	}
}

const MAX_LOGGED_PROBLEMS = 64;
/**
 * While the function runs, the node does nothing else and does not even react to Ctrl-C. After this
 * time its peers normally evict it anyway.
 */
const RESPOND_TIMEOUT_MS = 10_000;
/**
 * The limit for a version that has timed out before. With the full one, every message would stall
 * the node again.
 */
const REPEATED_TIMEOUT_MS = 200;
/** Polling also notices editors that replace a file instead of writing to it. */
const WATCH_INTERVAL_MS = 500;

/**
 * For the first version of a file, the latest one. A node that restarts with a new key continues
 * with that.
 */
const latestVersions = new WeakMap<UserRespond, UserRespond>();
/** When the file of each version was saved. */
const savedAt = new WeakMap<UserRespond, number>();

/**
 * The function that the file exports as its default or as "respond", with its routines. Throws
 * RespondFileError.
 */
export async function readRespond(file: string): Promise<UserRespond> {
	const path = resolve(file);
	// Checked here because the error of import() would name one of our own files, which confuses
	// users.
	const stats = statSync(path, { throwIfNoEntry: false });
	if (stats?.isFile() !== true) throw new RespondFileError({ at: file, reason: "there is no such file" });
	try {
		const version = await loadRespond(path);
		savedAt.set(version, stats.mtimeMs);
		return version;
	} catch (error) {
		throw new RespondFileError(describeError(error, file), { cause: error });
	}
}

/**
 * Returns functions that call the latest version of the user's. If a saved version cannot be
 * loaded, the previous one stays in use.
 */
export function withReloading(
	first: UserRespond,
	file: string,
	recorder: Pick<EventRecorder, "write">,
	isStopping: () => boolean,
): UserRespond {
	const onProblem = (problem: RespondProblem): void => recorder.write("respond-failed", problem);
	const latest = latestVersions.get(first) ?? first;
	const { respond, replace } = replaceable(guarded(latest, file, onProblem));
	const reload = async (): Promise<void> => {
		try {
			const version = await readRespond(file);
			latestVersions.set(first, version);
			replace(guarded(version, file, onProblem));
			recorder.write("respond-reloaded", {});
		} catch (error) {
			if (!(error instanceof RespondFileError)) throw error;
			onProblem(error.problem);
		}
	};
	// One load at a time, so that a slow one cannot replace a newer version.
	let loading = Promise.resolve();
	const onChange = ({ mtimeMs }: { readonly mtimeMs: number }): void => {
		if (isStopping()) unwatchFile(file, onChange);
		// A time of 0 means that the file is gone, perhaps only until an editor has written the new
		// one.
		else if (mtimeMs > 0) loading = loading.then(reload);
	};
	watchFile(file, { interval: WATCH_INTERVAL_MS, persistent: false }, onChange);
	// The file may have been saved while the node was starting.
	const mtimeMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
	if (mtimeMs !== (savedAt.get(latest) ?? mtimeMs)) setImmediate(onChange, { mtimeMs });
	return respond;
}

/**
 * Wraps the user's functions so that an error, a timeout or an invalid result gives no actions, and
 * is reported to `onProblem`.
 */
export function guarded(
	respond: UserRespond,
	file: string,
	onProblem: ProblemListener,
	timeout = RESPOND_TIMEOUT_MS,
): UserRespond {
	const logged = new Set<string>();
	let timeoutMs = timeout;
	return wrapCalls(respond, ({ name }, run) => {
		try {
			return callWithin(timeoutMs, file, run);
		} catch (error) {
			if (isTimeout(error)) timeoutMs = Math.min(timeout, REPEATED_TIMEOUT_MS);
			const { reason, at } = describeError(error, file);
			// Numbers and quoted messages are removed, so that repetitions of the same mistake are
			// recognized.
			const text = `${name} ${at} ${reason.replaceAll(/\{.*\}|\d+/gs, "")}`;
			if (!logged.has(text) && logged.size < MAX_LOGGED_PROBLEMS) {
				logged.add(text);
				onProblem({ reason: name === "respond" ? reason : `${name}: ${reason}`, at });
			}
			return [];
		}
	});
}

function isTimeout(error: unknown): boolean {
	if (!types.isNativeError(error)) return false;
	return error.name === "TimeoutError" || (error as NodeJS.ErrnoException).code === "ERR_SCRIPT_EXECUTION_TIMEOUT";
}

/** Finds the line of the user's file in the error's stack. */
function describeError(error: unknown, file: string): RespondProblem {
	if (!types.isNativeError(error)) return { reason: formatValue(error), at: file };
	const path = resolve(file);
	// Depending on the loader, the stack has the file's URL, its path, or only its name.
	const line = [pathToFileURL(path).href, path, basename(path)].flatMap((name) => {
		const [, afterName = ""] = (error.stack ?? "").split(name);
		return /^(?:\?load=\d+)?:(\d+)/.exec(afterName)?.[1] ?? [];
	})[0];
	return { reason: error.message, at: line === undefined ? file : `${file}:${line}` };
}
