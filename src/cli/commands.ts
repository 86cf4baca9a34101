// The registry of CLI commands, for main.ts and help.ts. Their modules are loaded on demand, because loading all of
// them takes longer than testing a small exponent.
import type { Command } from "./command.ts";

type Loaders = Readonly<Record<string, () => Promise<Command>>>;

/** The commands grouped by audience, with the headings and order that the help uses. */
export const COMMAND_GROUPS: Readonly<Record<string, Loaders>> = {
	"Running nodes": {
		run: () => import("./run.ts").then((module) => module.runCommand),
		cluster: () => import("./cluster.ts").then((module) => module.clusterCommand),
		status: () => import("./status.ts").then((module) => module.statusCommand),
		dashboard: () => import("./dashboard.ts").then((module) => module.dashboardCommand),
		results: () => import("./results.ts").then((module) => module.resultsCommand),
		pause: () => import("./pause.ts").then((module) => module.pauseCommand),
		resume: () => import("./pause.ts").then((module) => module.resumeCommand),
		key: () => import("./private-network.ts").then((module) => module.keyCommand),
		dht: () => import("./private-network.ts").then((module) => module.dhtCommand),
		"remove-service": () => import("./service/install.ts").then((module) => module.removeServiceCommand),
	},
	"Learning and teaching": {
		page: () => import("./page.ts").then((module) => module.pageCommand),
		judge: () => import("./judge.ts").then((module) => module.judgeCommand),
		class: () => import("./class.ts").then((module) => module.classCommand),
	},
	"Hunting as a club": {
		invite: () => import("./club/invite.ts").then((module) => module.inviteCommand),
		join: () => import("./club/join.ts").then((module) => module.joinCommand),
		leave: () => import("./leave.ts").then((module) => module.leaveCommand),
		drop: () => import("./leave.ts").then((module) => module.dropCommand),
		known: () => import("./known.ts").then((module) => module.knownCommand),
	},
	"Computing, and working for GIMPS": {
		work: () => import("./work/work.ts").then((module) => module.workCommand),
		test: () => import("./compute.ts").then((module) => module.testCommand),
		factor: () => import("./compute.ts").then((module) => module.factorCommand),
		verify: () => import("./compute.ts").then((module) => module.verifyCommand),
		certify: () => import("./compute.ts").then((module) => module.certifyCommand),
		bench: () => import("./bench.ts").then((module) => module.benchCommand),
		torture: () => import("./torture.ts").then((module) => module.tortureCommand),
	},
};

const LOADERS: Loaders = Object.assign({}, ...Object.values(COMMAND_GROUPS));

export const COMMAND_NAMES: readonly string[] = Object.keys(LOADERS);

/** Loads the command with this name, or all commands if there is no such name. */
export function loadCommands(name: string | undefined): Promise<readonly Command[]> {
	const names = name !== undefined && COMMAND_NAMES.includes(name) ? [name] : COMMAND_NAMES;
	return Promise.all(names.flatMap((each) => LOADERS[each]?.() ?? []));
}
