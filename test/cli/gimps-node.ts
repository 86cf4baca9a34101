// Runs a command of gimps-node until it ends, or interrupts it.
import { spawn } from "node:child_process";
import { CLI } from "../helpers/daemon-process.ts";

/**
 * Makes stderr look like a wide terminal, because progress is shown there at once, and elsewhere
 * only after some seconds.
 */
export const ON_TERMINAL: readonly string[] = preloadArgs(
	"Object.assign(process.stderr, { isTTY: true, columns: 200 })",
);
/**
 * Sets normal priority. At the default, which is the lowest, a computation could take minutes while
 * other tests run.
 */
export const ENVIRONMENT = { ...process.env, TERM: "xterm", GIMPS_NODE_NICE: "0" };

export interface Outcome {
	readonly code: number | null;
	readonly out: string;
	readonly stderr: string;
}

export interface RunOptions {
	readonly dataDir: string;
	/** The signal is sent as soon as the text on stderr matches this. */
	readonly interruptAt?: RegExp | undefined;
	/** The default is SIGINT. */
	readonly signal?: NodeJS.Signals;
	/** The width of the terminal that shows the results. Without it they go to a pipe. */
	readonly columns?: number | undefined;
}

/** Returns the arguments that make Node run this script before the program. */
export function preloadArgs(script: string): string[] {
	return ["--import", `data:text/javascript,${encodeURIComponent(script)}`];
}

export function runGimpsNode(
	args: readonly string[],
	{ dataDir, interruptAt, signal = "SIGINT", columns }: RunOptions,
): Promise<Outcome> {
	const terminal = [
		...(interruptAt === undefined ? [] : ON_TERMINAL),
		...(columns === undefined ? [] : preloadArgs(`process.stdout.columns = ${columns}`)),
	];
	const child = spawn(process.execPath, [...terminal, CLI, ...args], {
		env: { ...ENVIRONMENT, GIMPS_NODE_DATA_DIR: dataDir },
	});
	let out = "";
	let stderr = "";
	let interrupted = false;

	child.stdout.setEncoding("utf8").on("data", (text: string) => (out += text));
	child.stderr.setEncoding("utf8").on("data", (text: string) => {
		stderr += text;
		if (interruptAt === undefined || interrupted || !interruptAt.test(stderr)) return;
		interrupted = true;
		child.kill(signal);
	});
	return new Promise((resolve) => child.on("close", (code) => resolve({ code, out, stderr })));
}
