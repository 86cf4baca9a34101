// The registry of CLI commands, for main.ts and help.ts. Their modules are loaded on demand, because loading all of
// them takes longer than testing a small exponent.
import type { Command } from "./command.ts";

type Loaders = Readonly<Record<string, () => Promise<Command>>>;

/** The commands grouped by audience, with the headings and order that the help uses. */
export const COMMAND_GROUPS: Readonly<Record<string, Loaders>> = {
	"Running nodes": {
		run: () => import("./running/run.ts").then((module) => module.runCommand),
		cluster: () => import("./running/cluster.ts").then((module) => module.clusterCommand),
		status: () => import("./running/status.ts").then((module) => module.statusCommand),
		dashboard: () => import("./running/dashboard.ts").then((module) => module.dashboardCommand),
		results: () => import("./running/results.ts").then((module) => module.resultsCommand),
		pause: () => import("./running/pause.ts").then((module) => module.pauseCommand),
		resume: () => import("./running/pause.ts").then((module) => module.resumeCommand),
		"test-alerts": () => import("./running/test-alerts.ts").then((module) => module.testAlertsCommand),
		backup: () => import("./backup/commands.ts").then((module) => module.backupCommand),
		restore: () => import("./backup/commands.ts").then((module) => module.restoreCommand),
		key: () => import("./running/private-network.ts").then((module) => module.keyCommand),
		dht: () => import("./running/private-network.ts").then((module) => module.dhtCommand),
		"remove-service": () => import("./service/install.ts").then((module) => module.removeServiceCommand),
	},
	"Learning and teaching": {
		page: () => import("./teaching/page.ts").then((module) => module.pageCommand),
		judge: () => import("./teaching/judge.ts").then((module) => module.judgeCommand),
		class: () => import("./teaching/class.ts").then((module) => module.classCommand),
	},
	"Hunting as a club": {
		invite: () => import("./club/invite.ts").then((module) => module.inviteCommand),
		join: () => import("./club/join.ts").then((module) => module.joinCommand),
		leave: () => import("./club/leave.ts").then((module) => module.leaveCommand),
		drop: () => import("./club/leave.ts").then((module) => module.dropCommand),
		known: () => import("./club/known.ts").then((module) => module.knownCommand),
	},
	"Computing, and working for GIMPS": {
		work: () => import("./work/work.ts").then((module) => module.workCommand),
		test: () => import("./computing/compute.ts").then((module) => module.testCommand),
		factor: () => import("./computing/compute.ts").then((module) => module.factorCommand),
		verify: () => import("./computing/compute.ts").then((module) => module.verifyCommand),
		certify: () => import("./computing/compute.ts").then((module) => module.certifyCommand),
		bench: () => import("./computing/bench.ts").then((module) => module.benchCommand),
		torture: () => import("./computing/torture.ts").then((module) => module.tortureCommand),
	},
};

const LOADERS: Loaders = Object.assign({}, ...Object.values(COMMAND_GROUPS));

export const COMMAND_NAMES: readonly string[] = Object.keys(LOADERS);

/** Loads the command with this name, or all commands if there is no such name. */
export function loadCommands(name: string | undefined): Promise<readonly Command[]> {
	const names = name !== undefined && COMMAND_NAMES.includes(name) ? [name] : COMMAND_NAMES;
	return Promise.all(names.flatMap((each) => LOADERS[each]?.() ?? []));
}
