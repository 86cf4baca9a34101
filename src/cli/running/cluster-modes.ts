// The four kinds of cluster: gimps-node's own nodes, a student assignment (--respond), copies of a user's program, and
// a class. They differ in how a node starts, and in what happens once all nodes run. cluster.ts has the steps that they
// share.
import type { Cluster } from "../../cluster/cluster.ts";
import { type Member, type NodeEvents, type NodeProcess, startOwnNode } from "../../cluster/node-process.ts";
import { type ClusterConfig, clusterPort } from "../../options/options.ts";
import type { Dashboard } from "../../http/serve.ts";
import { Assignment } from "../../teaching/assignment.ts";
import type { Classroom } from "../../teaching/classroom/classroom.ts";
import { asNodeProcess, Programs } from "../../teaching/classroom/programs.ts";
import { explainBusyPort, suggestBasePort } from "../command.ts";

/** The cluster to run, as the user specified it on the command line. */
export interface ClusterPlan {
	readonly config: ClusterConfig;
	/** The options to pass to the nodes that run gimps-node, by name. */
	readonly nodeOptions: ReadonlyMap<string, string>;
	/** The command that starts a node of another program. If it is empty, all nodes run gimps-node. */
	readonly command: readonly string[];
	readonly lesson?: ClassOptions;
}

/** The extra settings and hooks with which `gimps-node class` runs a cluster. */
interface ClassOptions {
	/** The ids of all nodes that the class can have, in ascending order. */
	readonly ids: readonly number[];
	/** Opens the server through which students add their nodes. */
	readonly open: (cluster: Cluster, programs: Programs) => Promise<Classroom>;
	/** The ports to try, in order, for the page on which browsers join as nodes. Overrides --visitors. */
	readonly visitorsPorts: readonly number[];
	/** Called once all ports are open, with the port that browsers join on. */
	readonly onReady: (visitorsPort: number | null) => void;
}

export interface Mode {
	readonly startNode: (member: Member, events: NodeEvents) => NodeProcess;
	/** Whether the initial nodes run a user's command, which may build the program first. */
	readonly mayBuild?: boolean;
	/** Called once the initial nodes accept connections. */
	readonly onRunning?: (dashboard: Dashboard) => void;
	readonly assignment?: Assignment;
	readonly classroom?: Classroom;
}

export async function openMode(plan: ClusterPlan, cluster: Cluster, warn: (text: string) => void): Promise<Mode> {
	const { config, command, lesson } = plan;
	if (config.respond !== null) {
		return assignmentMode(plan, new Assignment(config.respond, config, cluster));
	}
	if (command.length === 0) return ownNodesMode(plan);

	const programs = await openPrograms(config, warn);
	if (lesson === undefined) return { startNode: programStarter(plan, programs), mayBuild: true };

	return classMode(plan, programs, await lesson.open(cluster, programs));
}

function ownNodesMode({ config, nodeOptions }: ClusterPlan): Mode {
	return { startNode: (member, events) => startOwnNode(member, config, nodeOptions, events) };
}

function assignmentMode({ config, nodeOptions }: ClusterPlan, assignment: Assignment): Mode {
	const startNode: Mode["startNode"] = (member, events) => {
		const onRespond: NodeEvents["onRespond"] = (report) => assignment.onNodeReport(member.port, report);
		return startOwnNode(member, config, nodeOptions, { ...events, onRespond });
	};
	return { assignment, startNode };
}

function classMode(plan: ClusterPlan, programs: Programs, classroom: Classroom): Mode {
	return {
		classroom,
		startNode: programStarter(plan, programs, classroom),
		onRunning: (dashboard) => classroom.admitStudents(() => dashboard.history.all.finds),
	};
}

/**
 * Returns a function that starts a node behind the cluster's relay. In a class, a student's node runs on that student's
 * machine.
 */
function programStarter(
	{ config, nodeOptions, command }: ClusterPlan,
	programs: Programs,
	classroom?: Classroom,
): Mode["startNode"] {
	return (member, events) => {
		const { port: id, peers, isOurs: isBuiltIn } = member;
		programs.makeReachable(id);
		const studentProgram = classroom?.start(id, peers, events);
		const program =
			studentProgram ?? programs.start(isBuiltIn ? builtInNodeCommand(nodeOptions) : command, id, peers, events);
		return asNodeProcess(member, program, programs.relay, config["http-password-file"]);
	};
}

/**
 * Returns the command for a built-in node in a cluster of users' programs. It uses --search alone, because the cluster
 * rewrites node ids, which breaks signatures.
 */
export function builtInNodeCommand(nodeOptions: ReadonlyMap<string, string>): string[] {
	const overrides = { port: "{port}", peers: "{peers}", search: "alone", workers: "0" };
	const options = { "log-level": "error", ...Object.fromEntries(nodeOptions), ...overrides };
	return [
		process.execPath,
		process.argv[1]!,
		"run",
		...Object.entries(options).map(([name, text]) => `--${name}=${text}`),
	];
}

/** Sets up the launcher for users' programs, and the relay between them that lets the dashboard see their messages. */
async function openPrograms(config: ClusterConfig, warn: (text: string) => void): Promise<Programs> {
	const { "base-port": basePort, nodes } = config;
	const programs = new Programs({ basePort, folder: config["data-dir"], warn });
	const ports = Array.from({ length: nodes }, (_, index) => clusterPort(config, index));
	await programs.open(ports).catch(explainBusyPort(suggestBasePort(basePort)));
	return programs;
}
