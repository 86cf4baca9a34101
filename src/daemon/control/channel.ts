// How commands reach a running node: through files in its folder `control`, which only its owner
// can open. A command writes ID.request, and the node replaces that with ID.answer. Unlike a socket,
// this works alike on every system, with paths of any length, and in a folder that gets copied.
import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../../common/attempt.ts";
import type { NodeState } from "../../http/contract.ts";
import { renameSync, rmSync, writeFileSync } from "../../platform/retrying-files.ts";

export type Request =
	| { readonly command: "state" | "pause" | "resume" }
	| { readonly command: "leave"; readonly undo: boolean }
	| { readonly command: "explain"; readonly exponent: number }
	| { readonly command: "drop"; readonly exponent: number; readonly undo: boolean };

export interface Answer {
	readonly lines: readonly string[];
	readonly isRefused?: boolean;
	readonly state?: NodeState;
}

const NODE_POLL_MS = 250;
const COMMAND_POLL_MS = 25;
const ANSWER_TIMEOUT_MS = 20_000;

const channelOf = (folder: string): string => join(folder, "control");

export function hasChannel(folder: string): boolean {
	return existsSync(channelOf(folder));
}

/** Answers requests until the returned function is called. Those to an earlier run are discarded. */
export function serveChannel(folder: string, answer: (request: Request) => Promise<Answer>): () => void {
	const channel = channelOf(folder);
	const remove = (): void => rmSync(channel, { recursive: true, force: true });
	remove();
	mkdirSync(channel, { mode: 0o700 });
	const serve = async (file: string): Promise<void> => {
		const request = attempt(() => take(file) as Request | null, null);
		if (request === null) return;
		const reply = await answer(request);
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
	put(`${path}.request`, request);
	const deadline = performance.now() + ANSWER_TIMEOUT_MS;
	while (performance.now() < deadline && hasChannel(folder)) {
		await sleep(COMMAND_POLL_MS);
		if (existsSync(`${path}.answer`)) return take(`${path}.answer`) as Answer;
	}
	rmSync(`${path}.request`, { force: true });
	return null;
}

function put(file: string, value: Request | Answer): void {
	writeFileSync(`${file}.part`, JSON.stringify(value));
	renameSync(`${file}.part`, file);
}

function take(file: string): unknown {
	const text = readFileSync(file, "utf8");
	rmSync(file, { force: true });
	return JSON.parse(text);
}
