// The command class: a lesson on a LAN. The teacher's machine runs a network and its page; every student's machine adds a node of its own.
import { hostname, userInfo } from "node:os";
import { parseAddress } from "../common/address.ts";
import { MAX_CLUSTER_NODES, CLUSTER_OPTIONS } from "../config/options.ts";
import { type Config, optionGroup, readConfig } from "../config/reading.ts";
import * as parse from "../config/values.ts";
import type { Cluster } from "../lab/cluster/cluster.ts";
import { Classroom } from "../lab/programs/classroom.ts";
import type { Programs } from "../lab/programs/programs.ts";
import { builtInNodeCommand, runCluster } from "./cluster.ts";
import { reachableAddress, reachableUrl } from "../platform/own-addresses.ts";
import { defineCommand, EXAMPLE_COMMAND, nodeCommand } from "./command.ts";
import { CommandError } from "./shutdown.ts";

/** The network starts with this many nodes of gimps-node itself, so that students' nodes can be given a neighbour that works. */
const BUILT_IN_NODES = 3;

const CLASS_OPTIONS = optionGroup("Class:", {
	join: { help: "join a class: HOST:PORT of the teacher's machine, which prints this address", read: parse.address },
	name: { help: "with --join: name shown to the others; default: your user name, or for root the host name", read: parse.nodeName },
	wait: { help: "with --join: seconds to wait if the teacher's side restarts", fallback: "60", read: parse.integer(0, 3_600) },
	port: { help: "port at which students join the class", fallback: "7200", read: parse.port },
	http: CLUSTER_OPTIONS.http,
	visitors: { help: "port of the page on which students write a node in their browser", fallback: "8090", read: parse.port },
	"base-port": { ...CLUSTER_OPTIONS["base-port"], fallback: "7001" },
	"data-dir": { help: "folder for the logs of the nodes and the results of the class", fallback: "gimps-class", read: parse.path },
});

export const classCommand = defineCommand(CLASS_OPTIONS, {
	command: "class",
	describe: "Teach a class: the nodes of all students form one network, shown on one page",
	builder: (yargs) =>
		yargs
			.example("$0 class", "start a class; prints the command that students type to join")
			.example(`$0 class --join 10.0.0.1:7200 -- ${EXAMPLE_COMMAND}`, "join a class with a node of your own"),
	handler: (config, argv) => {
		const command = nodeCommand(argv);
		return config.join === null ? teach(config) : attend(config, config.join, command);
	},
});

/** Joins a class with the student's own node, or with a built-in node if the command is empty. */
async function attend({ name, wait }: Config<typeof CLASS_OPTIONS>, teacher: string, command: readonly string[]): Promise<void> {
	const { attendClass } = await import("../lab/programs/student.ts");
	const { username } = userInfo();
	await attendClass({
		teacher: parseAddress(teacher)!,
		name: name ?? (username === "root" ? hostname() : username),
		command: command.length > 0 ? command : builtInNodeCommand(new Map([["data-dir", "{folder}"]])),
		isJudged: command.length > 0,
		waitSeconds: wait,
	});
}

/** Runs a cluster, and adds a node to it for each student who connects. */
async function teach(config: Config<typeof CLASS_OPTIONS>): Promise<void> {
	const { port, http, visitors, "base-port": basePort, "data-dir": folder } = config;
	const invitation = `node bin/gimps-node.js class --join ${reachableAddress()}:${port}`;
	process.stderr.write(
		`students join with this command:\n\n  ${invitation}\n\nor, without installing anything, in a browser: ${reachableUrl(visitors)}\n\nTo join with a node of their own, they add: -- ${EXAMPLE_COMMAND}\n`,
	);
	const openClassroom = async (cluster: Cluster, { relay }: Programs): Promise<Classroom> => {
		const classroom = new Classroom({
			relay,
			folder,
			nodes: () => cluster.addresses.flatMap((node) => node.port ?? []),
			addNode: () => cluster.addStopped(),
			startNode: (id) => void cluster.start(id),
			onChange: () => cluster.notify(),
		});
		// The students of an earlier run keep their node ids, which are ports counted from basePort.
		const earlierIds = (await classroom.restore()).filter((id) => id < basePort + MAX_CLUSTER_NODES);
		for (let id = basePort + BUILT_IN_NODES; id <= Math.max(...earlierIds); id++) cluster.addStopped();
		cluster.lesson = () => ({ invitation, students: classroom.students });
		await classroom.open(port).catch(({ code }: NodeJS.ErrnoException) => {
			throw new CommandError(`port ${port} ${code === "EADDRINUSE" ? "is in use" : `cannot be used (${code})`}: give another with --port`);
		});
		return classroom;
	};
	const network = { nodes: BUILT_IN_NODES, ours: BUILT_IN_NODES, links: 3, http, visitors, "base-port": basePort, "data-dir": folder };
	// The JSON format turns off the live view, which would hide the command for the students.
	const clusterConfig = readConfig(CLUSTER_OPTIONS, { ...network, "log-format": "json" }, {});
	const nodeOptions = new Map([["data-dir", folder]]);
	await runCluster(clusterConfig, nodeOptions, builtInNodeCommand(nodeOptions), openClassroom);
}
