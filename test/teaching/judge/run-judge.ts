// Runs the judge as a process, with shorter periods than the default ones, and returns its report.
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { CheckId } from "../../../src/teaching/judge/checks.ts";
import type { DaemonProcess } from "../../helpers/daemon-process.ts";
import type { TestBed } from "../../helpers/test-bed.ts";

/**
 * The node's periods in seconds. The judge and the nodes that it starts read them from the
 * environment.
 */
export const QUICK_PERIODS = {
	GIMPS_NODE_PING_EVERY: "1",
	GIMPS_NODE_EVICT_EVERY: "0.5",
	GIMPS_NODE_STALE_AFTER: "3",
} as const;

export interface CheckResult {
	readonly id: CheckId;
	readonly level: number;
	readonly section: number;
	readonly outcome: "passed" | "failed" | "not reached";
	readonly reason?: string;
	readonly conversation?: readonly { readonly by: "node" | "judge"; readonly text: string }[];
}

export interface Report {
	readonly code: number | null;
	readonly passed: boolean;
	readonly checks: readonly CheckResult[];
	readonly crashes: readonly { readonly ending: string; readonly stderr: string }[];
	readonly stderr: string;
}

export function localPath(name: string): string {
	return fileURLToPath(new URL(name, import.meta.url));
}

/**
 * The path of Python's interpreter, or "" if there is none. The judge starts dozens of nodes, and `python3` may be a
 * version manager's script, which costs more than a node.
 */
export function findPython(): string {
	const { status, stdout } = spawnSync("python3", ["-c", "import sys; print(sys.executable)"], { encoding: "utf8" });
	return status === 0 ? stdout.trim() : "";
}

export function runJudge(bed: TestBed, command: readonly string[], options: readonly string[] = []): Promise<Report> {
	return reportOf(startJudge(bed, command, options));
}

export function startJudge(bed: TestBed, command: readonly string[], options: readonly string[]): DaemonProcess {
	return bed.run(["judge", "--json", ...options, "--", ...command], { env: QUICK_PERIODS });
}

export async function reportOf(judge: DaemonProcess): Promise<Report> {
	const { code } = await judge.ended;
	if (judge.stdout === "") throw new Error(`the judge printed nothing: ${judge.stderr}`);
	return { ...(JSON.parse(judge.stdout) as Omit<Report, "code" | "stderr">), code, stderr: judge.stderr };
}

/** Returns the reasons of all checks with this outcome, by the checks' ids. */
export function failures({ checks }: Report, outcome: CheckResult["outcome"] = "failed"): Record<string, string> {
	return Object.fromEntries(
		checks.filter((check) => check.outcome === outcome).map(({ id, reason = "" }) => [id, reason]),
	);
}
