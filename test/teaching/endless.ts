// Makes endless code cheaper to grade. It uses up a whole time limit for each kind of call that it never leaves, so for
// a file that is marked as endless, the grader's clocks run as on a slower processor. Only work counts for more, and
// never a wait for the processor, so a busy machine does not make an ordinary call time out.
import { isFullSweep } from "../helpers/long.ts";

const MARK = "This code never returns.";
/** The full sweeps keep the real limits. */
const SLOWDOWN = isFullSweep ? 1 : 5;

/** Marks a file in which some calls would exceed any time limit, and all others are quick. */
export function markEndless(code: string, language: string): string {
	return `${code}\n${language === "py" ? "#" : "//"} ${MARK}\n`;
}

/** Multiplies the CPU time, and moves the real clock with it. A long gap between two readings is not multiplied. */
const SLOW_DOWN = `function slowDown(method, clock, isOn) {
	const [readUsage, now] = [process[method].bind(process), clock.now.bind(clock)];
	let [latest, extra] = [Infinity, 0];
	process[method] = () => {
		const { user, system } = readUsage();
		if (isOn()) extra += ${SLOWDOWN - 1} * Math.min(Math.max(0, user + system - latest), 100_000);
		latest = user + system;
		return { user: user + extra, system };
	};
	clock.now = () => now() + Math.floor(extra / 1_000);
}`;

/** Python is timed in the grading thread, and JavaScript in the main thread of the grading process. */
const IN_THREAD = `${SLOW_DOWN} slowDown("threadCpuUsage", Date, () => true);`;
const IN_PROCESS = `${SLOW_DOWN}
const threads = process.getBuiltinModule("worker_threads");
if (process.execArgv.includes("--permission") && threads.isMainThread) {
	let endlessLanguage;
	slowDown("cpuUsage", performance, () => endlessLanguage === "js");
	threads.Worker = class extends threads.Worker {
		constructor(url, options) {
			const { code, language } = options.workerData.job.submission;
			endlessLanguage = code.includes("${MARK}") && language;
			super(url, endlessLanguage === "py" ? { ...options, env: { NODE_OPTIONS: "${importOf(IN_THREAD)}" } } : options);
		}
	};
	process.getBuiltinModule("module").syncBuiltinESMExports();
}`;

function importOf(source: string): string {
	return `--import=data:text/javascript,${encodeURIComponent(source)}`;
}

/** Extends the environment of a command that grades marked files. */
export function withQuickTimeouts({ NODE_OPTIONS = "" }: Readonly<Record<string, string>> = {}) {
	return { NODE_OPTIONS: `${NODE_OPTIONS} ${importOf(IN_PROCESS)}` };
}

/** A browser has no CPU time, but Python reads the clock many times a millisecond while it runs. */
const IN_WORKER = `{
	const { now } = Date;
	let [latest, extra, isEndless] = [now(), 0, false];
	addEventListener("message", ({ data }) => {
		isEndless = (data?.job?.submission ?? data?.source)?.code.includes("# ${MARK}");
	});
	Date.now = () => {
		const before = latest;
		latest = now();
		if (isEndless && latest === before + 1) extra += ${SLOWDOWN - 1};
		return latest + extra;
	};
}`;

/** The init script for a page that runs marked Python. JavaScript keeps its limits there, which are in real time. */
export const QUICK_TIMEOUTS_IN_PAGE = `Blob = class extends Blob {
	constructor(parts, options) {
		super(/javascript/.test(options?.type) ? [${JSON.stringify(IN_WORKER)}, ...parts] : parts, options);
	}
}`;
