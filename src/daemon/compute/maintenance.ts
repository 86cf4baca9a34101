// The periodic work of a daemon outside its state machine: statistics, the progress log, and cleaning up.
import type { DaemonNode } from "../create-node.ts";
import { ADDRESS_CHECK_INTERVAL_MS } from "../peers/lan.ts";
import { createProgressLog } from "../logging/progress-log.ts";
import { SAMPLE_INTERVAL_MS } from "../logging/search-rate.ts";
import { OWN_STATUS_INTERVAL_MS } from "../club/own-status.ts";
import type { Parts, Reports } from "../parts.ts";
import { PEER_MEMORY_INTERVAL_MS } from "../peers/peer-memory.ts";
import { MEMBERS_INTERVAL_MS } from "../club/member-list.ts";

const MAINTENANCE_INTERVAL_MS = 60_000;

/** Starts the daemon's timers. None of them keeps the process alive. */
export function startTimers({ config, node }: Parts, { members, ownStatus }: Reports): NodeJS.Timeout[] {
	const sampleSpeed = (): void => node.recorder.searchRate.sample(node.clock.now(), node.workDone());
	sampleSpeed();
	const logProgress = createProgressLog(node.recorder, node.clock.now());
	const timers = [
		setInterval(() => members.onTimer(), MEMBERS_INTERVAL_MS).unref(),
		setInterval(() => node.peerMemory.save(), PEER_MEMORY_INTERVAL_MS).unref(),
		setInterval(sampleSpeed, SAMPLE_INTERVAL_MS).unref(),
		setInterval(() => maintain(node, logProgress), MAINTENANCE_INTERVAL_MS).unref(),
	];
	if (ownStatus.isPublished) timers.push(setInterval(() => ownStatus.publish(), OWN_STATUS_INTERVAL_MS).unref());
	if (config.followsOwnAddress === true) {
		timers.push(setInterval(node.checkOwnAddress, ADDRESS_CHECK_INTERVAL_MS).unref());
	}
	return timers;
}

function maintain(
	{ core, clock, driver, engines, tests, proofs, recorder, workDone }: DaemonNode,
	logProgress: ReturnType<typeof createProgressLog>,
): void {
	// After a grace period, delete the saves of finished tests and of resolved exponents. The save files of double checks
	// that will resume are kept.
	for (const engine of engines) {
		engine
			.removeSupersededSaves((exponent) => core.isSuperseded(exponent))
			.catch((error: Error) => recorder.write("engine", { engine: error.message }));
	}
	if (core.unpublishedRecords === 0 && !driver.isStorageFailing) {
		void tests.removeSupersededProofs((exponent) => core.isSuperseded(exponent));
	}
	const cpuSeconds = engines.reduce((sum, engine) => sum + engine.cpuSeconds(), 0);
	const work = { testing: tests.running(), testsDone: tests.testsDone, squarings: workDone().squarings, cpuSeconds };
	logProgress({ now: clock.now(), above: core.status().searchedAbove, ...work });
	for (const { exponent, done, to_go } of proofs.running()) {
		recorder.write("checking-proof", { exponent, percent: Number((100 * done).toFixed(2)), seconds_to_go: to_go });
	}
}
