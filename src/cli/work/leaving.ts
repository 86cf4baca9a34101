// Handles `gimps-node leave` in `gimps-node work`, which then finishes its assignments in progress and exits. The marker
// file lists those assignments, so that a restart finishes the same ones.
import { resolve } from "node:path";
import { plural } from "../../common/plural.ts";
import { type Answer, refuse, say } from "../../control/channel.ts";
import { readMarker, setMarker } from "../../control/markers.ts";
import { uploadsProofs } from "../../gimps/autoprimenet.ts";
import type { PrimeNetSession } from "../../gimps/primenet-session.ts";
import { countDeliverable } from "../../gimps/upload-state.ts";
import type { Workers } from "../../gimps/workers.ts";
import { keyOf } from "../../gimps/worktodo.ts";
import { CommandError } from "../../platform/shutdown.ts";

export const LEAVING_NOTE = "leaving: no new assignments are started; gimps-node leave --undo reverses this";

/** Continues leaving if an earlier run had begun to. */
export function resumeLeaving(workers: Workers, dataDir: string, log: (line: string) => void): void {
	const promised = readMarker(dataDir, "leaving");
	if (promised === undefined) return;

	workers.isLeaving = true;
	workers.lines.promised = promised;
	log(LEAVING_NOTE);
}

/** Starts or cancels leaving. The request survives a restart. */
export function answerLeave(workers: Workers, dataDir: string, isLeaving: boolean, pauseReason?: string): Answer {
	if (workers.hasLeft && !isLeaving) return refuse("the work is already exiting: start it again afterwards");
	if (!isLeaving && !workers.isLeaving) return say("the work was not leaving");

	const { toFinish } = workers;
	workers.isLeaving = isLeaving;
	workers.lines.promised = isLeaving ? [...new Set([...workers.lines.promised, ...toFinish.map(keyOf)])] : [];
	const refusal = setMarker(dataDir, "leaving", isLeaving, workers.lines.promised);
	const caveats = refusal === undefined ? [] : [`a restart will undo this, because ${refusal}`];
	if (!isLeaving) return say("the work is no longer leaving", ...caveats);

	const exponents = toFinish.map(({ exponent }) => `M${exponent}`);
	const names = workers.queue.isUnread === true ? "those in progress" : exponents.join(", ");
	if (names === "") return say("the work starts no new assignments, has none to finish, and exits");

	return say(
		`the work starts no new assignments, and exits after ${names}; gimps-node leave --undo reverses this`,
		...(pauseReason === undefined ? [] : [`it is paused now: ${pauseReason}`]),
		...caveats,
	);
}

interface Work {
	readonly workers: Workers;
	readonly client: PrimeNetSession | undefined;
	readonly dir: string;
	readonly dataDir: string;
	readonly signal: AbortSignal;
	readonly log: (line: string) => void;
}

/** Uploads the last results and proofs. If any remain, it throws CommandError, and the next start is still leaving. */
export async function finishLeaving({ workers, client, dir, dataDir, signal, log }: Work): Promise<void> {
	await client?.exchange();
	signal.throwIfAborted();
	if (client !== undefined) requireAllSent(dir);

	setMarker(dataDir, "leaving", false);
	log("exiting, as requested with gimps-node leave");

	const count = workers.queue.waiting.length + workers.lines.blocked.length;
	if (count === 0) return;

	const remedy = client === undefined ? "" : ': to return one to GIMPS, run "gimps-node work --give-back EXPONENT"';
	log(`${count} assignment${count === 1 ? " is" : "s are"} still in worktodo.txt${remedy}`);
}

/**
 * Throws CommandError if the folder has a result or proof that AutoPrimeNet should have sent. The files decide, because
 * it exits normally after some errors of the server.
 */
export function requireAllSent(dir: string): void {
	const { results, proofs } = countDeliverable(dir);

	const missing = [];
	if (results > 0) missing.push(plural(results, "result"));
	if (proofs > 0 && uploadsProofs(dir)) missing.push(`${plural(proofs, "proof")} in ${resolve(dir, "proof")}`);
	if (missing.length === 0) return;

	throw new CommandError(
		`could not send ${missing.join(" and ")} to the GIMPS server (see the error above); keep this folder, and run the same command later`,
	);
}
