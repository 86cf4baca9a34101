// How commands reach a running node: through files in its folder `control`, which only its owner
// can open. A command writes ID.request, and the node replaces that with ID.answer. Unlike a socket,
// this works alike on every system, with paths of any length, and in a folder that gets copied.
import { randomUUID } from "node:crypto";
import {
	closeSync,
	existsSync,
	fchmodSync,
	mkdirSync,
	openSync,
	readdirSync,
	readFileSync,
	writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../common/attempt.ts";
import type { NodeState } from "../http/contract.ts";
import { explainFileError, isSystemError } from "../platform/file-error.ts";
import { renameSync, rmSync } from "../platform/retrying-files.ts";
import { StorageError } from "../storage/types.ts";

export type Request =
	| { readonly command: "state" | "pause" | "resume" }
	| { readonly command: "leave"; readonly undo: boolean }
	| { readonly command: "explain"; readonly exponent: number }
	/** `target` is an exponent, or the name of a member. */
	| { readonly command: "take-over"; readonly target: number | string }
	/** Starts to fetch a key's proof from the peers. Refused if there is none. */
	| {
			readonly command: "download-proof";
			readonly key: string;
			readonly proof: Readonly<Record<"exponent" | "power" | "bytes", number> & { hash: string }>;
	  }
	/** Refused unless the node is still fetching or checking a proof for the exponent. */
	| { readonly command: "is-fetching"; readonly exponent: number }
	| { readonly command: "drop"; readonly exponent: number; readonly undo: boolean };

export interface Answer {
	readonly lines: readonly string[];
	readonly isRefused?: boolean;
	readonly state?: NodeState;
}

/** `expiresAt` is in Unix milliseconds. */
type SentRequest = Request & { readonly expiresAt: number };

export const say = (...lines: readonly string[]): Answer => ({ lines });
export const refuse = (line: string): Answer => ({ lines: [line], isRefused: true });

const NODE_POLL_MS = 250;
const COMMAND_POLL_MS = 25;
const ANSWER_TIMEOUT_MS = 20_000;

const channelOf = (folder: string): string => join(folder, "control");

export function hasChannel(folder: string): boolean {
	return existsSync(channelOf(folder));
}

/**
 * Answers requests until the returned function is called. Those to an earlier run are discarded.
 * `onFailure` gets the reason if the channel cannot be created.
 */
export function serveChannel(
	folder: string,
	answer: (request: Request) => Promise<Answer>,
	onFailure: (reason: string) => void,
): () => void {
	const channel = channelOf(folder);
	const remove = (): void => rmSync(channel, { recursive: true, force: true });
	try {
		remove();
		mkdirSync(channel, { mode: 0o700 });
	} catch (error) {
		onFailure(describeFileError(error));
		return () => {};
	}
	const serve = async (file: string): Promise<void> => {
		const request = attempt(() => take(file) as SentRequest | null, null);
		// A command that was interrupted has left its request, which a suspended node finds much later.
		if (request === null || Date.now() > request.expiresAt) return;
		const reply = await answer(request).catch((error: unknown) => refuse(describeFileError(error)));
		// If this fails, the command reports that it got no answer.
		attempt(() => put(file.replace(/request$/, "answer"), reply), undefined);
	};
	const timer = setInterval(() => {
		for (const name of attempt(() => readdirSync(channel), [])) {
			if (name.endsWith(".request")) void serve(join(channel, name));
		}
	}, NODE_POLL_MS).unref();
	return () => {
		clearInterval(timer);
		attempt(remove, undefined);
	};
}

/** Null if the node does not answer in time. The request is then withdrawn. */
export async function askNode(folder: string, request: Request): Promise<Answer | null> {
	const path = join(channelOf(folder), randomUUID());
	put(`${path}.request`, { ...request, expiresAt: Date.now() + ANSWER_TIMEOUT_MS });
	const deadline = performance.now() + ANSWER_TIMEOUT_MS;
	while (performance.now() < deadline && hasChannel(folder)) {
		await sleep(COMMAND_POLL_MS);
		if (existsSync(`${path}.answer`)) return take(`${path}.answer`) as Answer;
	}
	rmSync(`${path}.request`, { force: true });
	return null;
}

function put(file: string, value: SentRequest | Answer): void {
	const descriptor = openSync(`${file}.part`, "wx");
	try {
		// The folder keeps others out. The node must be able to read a request of root, whatever its umask.
		attempt(() => fchmodSync(descriptor, 0o644), undefined);
		writeFileSync(descriptor, JSON.stringify(value));
	} finally {
		closeSync(descriptor);
	}
	renameSync(`${file}.part`, file);
}

function take(file: string): unknown {
	const text = readFileSync(file, "utf8");
	rmSync(file, { force: true });
	return JSON.parse(text);
}

/** Any other error is a bug, and is rethrown. */
function describeFileError(error: unknown): string {
	if (error instanceof StorageError) return error.message;
	if (isSystemError(error)) return explainFileError(error);
	throw error;
}
