// Lets several judges run at once. A judge mostly waits, except at its beginning, when it starts up to 16 nodes. If all
// judges began together, those starts would make correct nodes miss their deadlines.
import { readFileSync } from "node:fs";
import { attempt } from "../../../src/common/attempt.ts";
import type { DaemonProcess } from "../../helpers/daemon-process.ts";
import { descendants, HAS_PROC } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";

/** This many of a judge's nodes may search for primes for as long as it runs. */
const MAX_BUSY_NODES = 2;
/** Without /proc, the time after which a judge's nodes are assumed to have started. */
const ASSUMED_START_MS = 10_000;

let previous: Promise<unknown> = Promise.resolve();

/** Calls `startJudge` once the nodes of all earlier judges have started. */
export function startInTurn(startJudge: () => DaemonProcess): Promise<DaemonProcess> {
	const started = previous.then(startJudge);
	previous = started.then((judge) => {
		const assumedAt = performance.now() + ASSUMED_START_MS;
		const hasStarted = () => (HAS_PROC ? hasStartedNodes(judge.pid) : performance.now() > assumedAt);
		return until("the judge has started its nodes", () => judge.hasEnded || hasStarted());
	});
	return started;
}

function hasStartedNodes(judge: number): boolean {
	const children = descendants(judge);
	return children.length > 0 && !isBusy(judge) && children.filter(isBusy).length <= MAX_BUSY_NODES;
}

/** Whether the main thread of a process is running, or waiting for a processor or the disk. */
function isBusy(pid: number): boolean {
	return attempt(() => /\) [RD] /.test(readFileSync(`/proc/${pid}/stat`, "utf8")), false);
}
