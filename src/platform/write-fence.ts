// A write fence blocks writes to a shared folder once this process no longer owns it. Ownership is recorded in the
// folder's lease file (storage/folder-lease.ts), which contains its holder's random token. Before each write, the
// functions of retrying-files.ts read that file, and fail unless it has this process's token.
//
// A different token means that another host has taken the folder over permanently. An unreadable lease file means only
// that the folder is "out of reach": its disk may come back.
//
// The check uses no clock, because none reliably shows that the process or its machine was suspended. It cannot stop a
// write that was in progress when the process was suspended, or a write to a file that is already open.
import { resolve, sep } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../common/attempt.ts";
import { readTextSync } from "./locked-files.ts";

const LOOK_INTERVAL_MS = 500;

/**
 * A guard that allows writes to a folder only while its lease file contains `token`. It is plain data, so that a child
 * process can obey the fences of its parent. The paths are absolute.
 */
export interface Fence {
	/** Everything below this folder is protected. */
	readonly folder: string;
	readonly leaseFile: string;
	readonly token: string;
}

export type Tenure = "held" | "out-of-reach" | "taken";

/** A write refused by a fence. It has the fields of a system error, so callers handle it like any disk failure. */
export class FenceError extends Error {
	readonly code = "ESTALE";
	readonly syscall = "write";
	readonly path: string;
	readonly isTemporary: boolean;

	constructor(folder: string, tenure: Exclude<Tenure, "held">) {
		super(`${folder} ${tenure === "taken" ? "no longer belongs to this process" : "is out of reach"}`);
		this.path = folder;
		this.isTemporary = tenure === "out-of-reach";
	}
}

/** The active fences, keyed by lease path. Like a lock, a fence belongs to the whole process. */
const fences = new Map<string, { readonly fence: Fence; readonly look: () => Tenure }>();

/**
 * Registers a fence, which guards writes to its folder. `look` checks whether this process still holds the folder. The
 * lease holder passes its own function, so that it learns of a change as soon as a write detects one.
 */
export function addFence(fence: Fence, look: () => Tenure = () => readTenure(fence)): void {
	fences.set(fence.leaseFile, { fence, look });
}

export function removeFence(leaseFile: string): void {
	fences.delete(leaseFile);
}

export function removeFenceIfLost(leaseFile: string): void {
	if (fences.get(leaseFile)?.look() === "taken") removeFence(leaseFile);
}

export function fencesAround(path: string): Fence[] {
	if (fences.size === 0) return [];
	const inside = resolve(path) + sep;
	return Array.from(fences.values(), ({ fence }) => fence).filter(({ folder }) => inside.startsWith(folder + sep));
}

export function readTenure({ leaseFile, token }: Fence): Tenure {
	const text = attempt(() => readTextSync(leaseFile), "");
	if (text === "") return "out-of-reach";
	return text.includes(token) ? "held" : "taken";
}

/** Throws FenceError if the path must not be written now. */
export function checkFences(path: string): void {
	const refusal = refusalAt(path);
	if (refusal !== undefined) throw refusal;
}

/** Whether the path's fenced folder is unreachable. If so, a file that seems to be missing may well exist. */
export function isOutOfReach(path: string): boolean {
	return refusalAt(path)?.isTemporary === true;
}

/** Whether an operation in this folder has failed only because the folder was out of reach. */
export function isOutage(error: unknown, folder: string): boolean {
	return error instanceof FenceError ? error.isTemporary : isOutOfReach(folder);
}

/**
 * Resolves once the folder is reachable again or has been taken over. Rejects with the signal's reason if the wait is
 * aborted.
 */
export async function untilInReach(folder: string, signal?: AbortSignal): Promise<void> {
	while (isOutOfReach(folder)) {
		await sleep(LOOK_INTERVAL_MS, undefined, { signal }).catch(() => signal?.throwIfAborted());
	}
}

/**
 * Runs the action. If it fails because the folder's disk is unreachable, waits for the disk to return and tries again.
 */
export async function retryAfterOutage<T>(
	folder: string | null,
	signal: AbortSignal | undefined,
	action: () => T | Promise<T>,
): Promise<T> {
	for (;;) {
		try {
			return await action();
		} catch (error) {
			if (folder === null || !isOutage(error, folder)) throw error;
			await untilInReach(folder, signal);
		}
	}
}

function refusalAt(path: string): FenceError | undefined {
	for (const { folder, leaseFile } of fencesAround(path)) {
		const tenure = fences.get(leaseFile)!.look();
		if (tenure !== "held") return new FenceError(folder, tenure);
	}
	return undefined;
}

/**
 * Wraps a file function whose first argument is a path. Before a write and after any failure, the wrapper checks that
 * this process still owns any leased folder that contains the path.
 */
export function fencedSync<Args extends unknown[], Result>(
	action: (...args: Args) => Result,
	isWrite: (...args: NoInfer<Args>) => boolean = () => true,
) {
	return (...args: Args): Result => {
		if (typeof args[0] === "string" && isWrite(...args)) checkFences(args[0]);
		try {
			return action(...args);
		} catch (error) {
			return rethrow(error, args[0]);
		}
	};
}

/** Like fencedSync(), for an asynchronous function. */
export function fenced<Args extends unknown[], Result>(
	action: (...args: Args) => Promise<Result>,
	isWrite?: (...args: NoInfer<Args>) => boolean,
) {
	const checked = fencedSync(action, isWrite);
	return async (...args: Args): Promise<Result> => checked(...args).catch((error: unknown) => rethrow(error, args[0]));
}

function rethrow(error: unknown, path: unknown): never {
	if (typeof path === "string") checkFences(path);
	throw error;
}
