// Runs a command when the system starts it as a service: restores its environment, checks its prerequisites, and
// reports its state (report.ts). A failed check ends the process, and the system restarts it a few seconds later, so
// the service recovers once a missing disk or driver appears.
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { LOWEST_PRIORITY } from "../../platform/priority.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { VERSION } from "../../platform/version.ts";
import { managerOf } from "./managers.ts";
import type { ServiceKind } from "./manager.ts";
import { findMissingData, markOf, MISSING_DATA_REMEDY, recordedMark } from "./own-data.ts";
import { obeyStopRequests, readReport, type Report, writeReport } from "./report.ts";
import { isWatched, restartAfterCrashes, restartAfterUpgrade } from "./restarts.ts";
import type { Run, Service } from "./types.ts";
import { neededVariables, restoreVariables, variablesFileOf } from "./variables.ts";

export async function runAsService(service: Service, reportFile: string, run: Run): Promise<void> {
	const { kind, folder, nodeFolder, programs = [], hasCards = false, nice } = service;
	const earlier = readReport(reportFile);
	if (earlier?.state === "left") {
		const state =
			kind === "work" ? "this work was ended with leave: to resume" : "this node has left the search: to rejoin";
		process.stderr.write(`${state}, rerun its command with --service\n`);
		return;
	}
	if (process.platform === "win32" && !isWatched()) return restartAfterCrashes(process.argv.slice(1));

	restoreVariables(variablesFileOf(reportFile));
	const variables = Object.keys(neededVariables(process.env, { hasCards }));
	// Keep the previous run's data fingerprint only if the data folder is the same. An edited --config file may name a
	// different one.
	let mark = earlier !== undefined && earlier.folder === folder ? recordedMark(earlier) : undefined;
	// List the paths that the service needs to start. Use argv0 instead of execPath, because the service may start Node
	// through a symlink, which must exist too.
	const needed = [process.argv0, resolve(process.argv[1]!), process.cwd(), ...(service.files ?? [])];
	const paths = needed.filter((path) => existsSync(path));
	let lastState: Report["state"];
	const report = (state: Report["state"], error?: string): Report => {
		const current = { pid: process.pid, state, error, folder, mark, paths, hasCards, variables, version: VERSION };
		lastState = state;
		writeReport(reportFile, current);
		return current;
	};
	const starting = report("starting", earlier?.error);
	process.on("exit", (code) => {
		if (code === 0 && lastState === "running") report("ended");
	});
	if (process.platform === "win32") obeyStopRequests(reportFile);
	restartAfterUpgrade();
	try {
		const missing = findMissingData(kind, starting);
		if (missing !== undefined) throw new CommandError(`${missing}: ${MISSING_DATA_REMEDY}`);
		if (mark === undefined && programs.length > 0) await checkCards(programs, service.programFolder);
		await run((state) => {
			if (state === "running") mark = markOf(nodeFolder);
			if (state === "running" && nice === LOWEST_PRIORITY) lowerPriority(kind);
			report(state);
		});
	} catch (error) {
		report("failed", (error as Error).message);
		throw error;
	}
}

/** Tests the GPU programs again, because passing in a terminal says nothing about the service's environment. */
async function checkCards(commands: readonly string[], folder: string | undefined): Promise<void> {
	const { findFailingProgram } = await import("../../daemon/compute/cards/trial.ts");
	const problem = await findFailingProgram(commands, folder);
	if (problem === undefined) return;
	throw new CommandError(`${problem}; if it works in a terminal, set the variables that it needs in a wrapper script`);
}

function lowerPriority(kind: ServiceKind): void {
	try {
		managerOf(kind).lowerPriority?.();
	} catch (error) {
		process.stderr.write(`the service may slow other programs down, because ${(error as Error).message}\n`);
	}
}
