// The test of ordinary events, in the manner of Jepsen (https://jepsen.io): four real nodes and one
// `gimps-node work` live through random events (schedule.ts), and afterwards the manual's promises
// must hold (promises.ts). Each seed has namespaces of its own, so several can run at once, and none
// touches the network, the disks or the processes of the machine. The mode "assignment" has its own events
// and promises (assignment/).
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DaemonProcess } from "../helpers/daemon-process.ts";
import { labSkipReason } from "../helpers/network-lab.ts";
import { FAKETIME } from "../helpers/shared-disk.ts";
import { noBrowser } from "../web/browser.ts";
import { isCorrect, type ResultLine } from "./arithmetic.ts";
import type { Mode } from "./site.ts";

export interface SeedOptions {
	readonly seed: number;
	readonly mode: Mode | "assignment";
	/** See planEvents(). */
	readonly events: number | readonly string[];
	/** The built clone whose program is tested. */
	readonly clone: string;
	/** Whether slow healing is a fault. That needs a machine that is not overloaded. */
	readonly checksTimes?: boolean;
}

const NAMESPACES = ["--net", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc"];

/** The reason if this machine cannot run the test, otherwise undefined. */
export function eventsSkipReason(): string | undefined {
	const missing = ["nft", "script", "sqlite3", "tc"].find((tool) => spawnSync(tool, ["--version"]).error !== undefined);
	if (missing !== undefined) return `there is no ${missing} here (nftables, util-linux, sqlite3, iproute2)`;
	return FAKETIME === undefined ? "there is no libfaketime (faketime)" : labSkipReason();
}

export function assignmentSkipReason(): string | undefined {
	return spawnSync("tmux", ["-V"]).error === undefined ? (noBrowser ?? labSkipReason()) : "there is no tmux here";
}

/** Resolves with "" if all promises hold, and otherwise with the seed, its events and its faults. */
export async function runSeed(options: SeedOptions): Promise<string> {
	const folder = mkdtempSync(join(tmpdir(), `gimps-node-events-${options.seed}-`));
	const main = join(import.meta.dirname, options.mode === "assignment" ? "assignment" : "", "seed-main.ts");

	// The shell is the first process of the namespace, and collects the orphans of killed nodes.
	const run = new DaemonProcess([main, JSON.stringify({ ...options, folder })], {
		program: ["unshare", ...NAMESPACES, "bash", "-c", '"$@"; exit', "-", process.execPath],
		hasStdin: true,
		tied: false,
	});
	const faults = (await run.ended).code === 0 ? await faultsIn(folder) : [`the test itself has failed: ${run.stderr}`];
	if (faults.length === 0) {
		rmSync(folder, { recursive: true });
		return "";
	}

	const { seed, mode, events } = options;
	return [
		run.stdout,
		...faults.filter((fault) => !run.stdout.includes(fault)).map((fault) => `FAULT: ${fault}\n`),
		`The logs and disks are in ${folder}. To repeat these events:\n`,
		`npm run verify -- events --seeds ${seed} --mode ${mode} --events ${String(events)}\n`,
	].join("");
}

/** The residues are computed in this process, which needs each only once for all seeds. */
async function faultsIn(folder: string): Promise<string[]> {
	const outcome: { faults: string[]; results: ResultLine[] } = JSON.parse(
		readFileSync(join(folder, "outcome.json"), "utf8"),
	);
	const verdicts = await Promise.all(outcome.results.map(isCorrect));
	const wrong = outcome.results.filter((_, index) => !verdicts[index]);
	return [...outcome.faults, ...wrong.map((line) => `wrong result: ${JSON.stringify(line)}`)];
}
