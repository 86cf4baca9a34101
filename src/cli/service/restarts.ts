// Restarts an installed service (--service) in two cases that service managers do not handle: after an upgrade, and on
// Windows after a crash. The Task Scheduler restarts only a task that it could not launch.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../../common/attempt.ts";
import { onStopSignal } from "../../platform/shutdown.ts";
import { RESTART_SECONDS } from "./manager.ts";

const UPGRADE_CHECK_INTERVAL_MS = 10_000;
/** EX_TEMPFAIL from sysexits.h. The code must be non-zero, since service managers restart only after a failure. */
const RESTART_EXIT_CODE = 75;
/** Exit codes that need no restart. 130 means that the work was interrupted and saved. */
const SUCCESS_EXIT_CODES = new Set<number | null>([0, 130]);
const CHILD_VARIABLE = "GIMPS_SERVICE_IS_WATCHED";

/**
 * Makes the service save its work and restart when gimps-node is upgraded. Otherwise the old version would keep
 * running, and start compute processes of the new version.
 */
export function restartAfterUpgrade(): void {
	const started = installedBuild();
	let last = started;
	const timer = setInterval(() => {
		const installed = installedBuild();
		// Wait until two checks agree, so that an installation in progress can finish.
		const hasSettled = installed !== undefined && installed === last;
		last = installed;
		if (!hasSettled || installed === started) return;

		clearInterval(timer);
		process.stderr.write("gimps-node has been upgraded: the service is saving its work and restarting\n");
		process.on("exit", () => {
			process.exitCode = RESTART_EXIT_CODE;
		});
		if (!process.emit("SIGTERM", "SIGTERM")) process.exit();
	}, UPGRADE_CHECK_INTERVAL_MS).unref();
}

/**
 * Identifies the build by version and modification time. Neither suffices alone: npm gives all files a fixed date, and
 * a Git clone changes without a new version.
 */
function installedBuild(): string | undefined {
	// The package root is two levels up, because this file is bundled into dist/cli.
	const root = join(import.meta.dirname, "../..");
	return attempt(() => {
		const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
		return `${version} ${statSync(join(root, "dist/cli/main.js")).mtimeMs}`;
	}, undefined);
}

/** Whether restartAfterCrashes() has started this process. */
export function isWatched(): boolean {
	return process.env[CHILD_VARIABLE] !== undefined;
}

/** Runs Node with these arguments until it ends without a failure, or is asked to stop. */
export async function restartAfterCrashes(args: readonly string[], delayMs = 1_000 * RESTART_SECONDS): Promise<void> {
	const stop = new AbortController();
	// On a stop signal, just end the restart loop. The child shares this console window, so it receives the signal
	// directly.
	onStopSignal(() => stop.abort());
	while (!stop.signal.aborted) {
		// The IPC channel makes the child exit when this process does.
		const child = spawn(process.execPath, args, {
			stdio: ["inherit", "inherit", "inherit", "ipc"],
			env: { ...process.env, [CHILD_VARIABLE]: "1" },
		});
		await once(child, "exit");
		if (SUCCESS_EXIT_CODES.has(child.exitCode)) return;
		await sleep(delayMs, undefined, { signal: stop.signal }).catch(() => {});
	}
}
