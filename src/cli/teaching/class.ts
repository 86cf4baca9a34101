// The `class` command: a lesson on a LAN. The teacher's machine runs a network and its dashboard; every student's
// machine adds a node of its own.
//
// Without --join, the command runs the teacher's side (teach()); with it, a student's side (attend()). A "built-in"
// node runs gimps-node itself instead of a student's code.
import { chmodSync, existsSync } from "node:fs";
import { OWNER_ONLY_FOLDER } from "../../platform/private-mode.ts";
import { makeFolder } from "../../storage/data-folder.ts";
import { hostname, userInfo } from "node:os";
import { parseAddress } from "../../common/address.ts";
import { attempt } from "../../common/attempt.ts";
import { CLUSTER_OPTIONS, HTTP_ACCESS_OPTIONS } from "../../options/options.ts";
import { type Config, environmentName, optionGroup, readConfig } from "../../options/reading.ts";
import * as parse from "../../options/values.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { Classroom } from "../../teaching/classroom/classroom.ts";
import { PORT_OFFSET, programNodeId, type Programs } from "../../teaching/classroom/programs.ts";
import { reachableAddress, reachableUrl } from "../../platform/own-addresses.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { runCluster } from "../running/cluster.ts";
import { builtInNodeCommand } from "../running/cluster-modes.ts";
import { defineCommand, EXAMPLE_COMMAND, nodeCommand } from "../command.ts";

/** A class starts with this many built-in nodes, so that each student's node can be given a working neighbour. */
const BUILT_IN_NODES = 3;
/**
 * The class size limit: enough for 100 students, plus those who reconnect under another name or from another device.
 */
const MAX_STUDENTS = 150;
/**
 * How many ports to try for the exercise page (--visitors) if its default port is taken, for example by another class.
 */
const VISITORS_PORTS_TRIED = 10;
const ADDRESS_CHECK_INTERVAL_MS = 3_000;

type ClassConfig = Config<typeof CLASS_OPTIONS>;

const CLASS_OPTIONS = optionGroup("Class:", {
	join: { help: "join the class at HOST:PORT, the address printed on the teacher's machine", read: parse.address },
	name: {
		help: "with --join: your display name; default: your username, or the hostname if you are root",
		read: parse.nodeName,
	},
	wait: {
		help: "with --join: seconds to keep retrying after the connection to the class is lost",
		fallback: "60",
		read: parse.integer(0, 3_600),
	},
	port: { help: "port that students connect to", fallback: "7200", read: parse.port },
	http: CLUSTER_OPTIONS.http,
	...HTTP_ACCESS_OPTIONS,
	visitors: {
		help: "port of the exercise page, where students write a node in their browser, or off",
		fallback: "8090",
		isNegatable: true,
		read: parsePortOrOff,
	},
	"public-url": {
		...CLUSTER_OPTIONS["public-url"],
		help: "public URL of the exercise page, if it has a DNS name or is behind a proxy; the join command uses the same host",
	},
	"base-port": { ...CLUSTER_OPTIONS["base-port"], help: "port and id of the first node", fallback: "7001" },
	"data-dir": {
		help: "folder for logs and results; with --join: for the token that identifies you to the class",
		fallback: "gimps-class",
		read: parse.path,
	},
});

function parsePortOrOff(text: string): number | null {
	if (/^(off|no|false|0)$/i.test(text)) return null;
	const port = attempt(() => parse.port(text), null);
	if (port === null) throw new Error("must be off, or a whole number from 1 to 65535");
	return port;
}

export const classCommand = defineCommand(CLASS_OPTIONS, {
	command: "class",
	describe: "Teach a class: all students' nodes form one network, shown on a dashboard",
	examples: [
		["$0 class", "start a class; prints the command that students type to join"],
		[`$0 class --join 10.0.0.1:7200 -- ${EXAMPLE_COMMAND}`, "join a class with your own node"],
	],
	handler: (config, argv) => {
		const command = nodeCommand(argv);
		const isDefaultPort = argv["visitors"] === undefined && process.env[environmentName("visitors")] === undefined;
		// Unset the environment variables for this command's options. Child nodes would inherit them, and give the same
		// names a different meaning.
		for (const name of Object.keys(CLASS_OPTIONS)) delete process.env[environmentName(name)];
		return config.join === null ? teach(config, isDefaultPort) : attend(config, config.join, command);
	},
});

/** Joins a class with the student's own node, or with a built-in node if the command is empty. */
async function attend(
	{ name, wait, "data-dir": dataFolder }: ClassConfig,
	teacher: string,
	command: readonly string[],
): Promise<void> {
	const { attendClass } = await import("../../teaching/classroom/student.ts");
	await attendClass({
		teacher: parseAddress(teacher)!,
		name: name ?? defaultStudentName(),
		dataFolder,
		command: command.length > 0 ? command : builtInNodeCommand(new Map([["data-dir", "{folder}"]])),
		isJudged: command.length > 0,
		waitSeconds: wait,
	});
}

/**
 * The username, or the hostname for root. userInfo() fails without a passwd entry, as in some containers and schools.
 */
function defaultStudentName(): string {
	const username = attempt(() => userInfo().username, process.env["USER"] ?? "");
	return username === "" || username === "root" ? hostname() : username;
}

/**
 * Runs a cluster, and adds a node to it for each student who connects. `isDefaultPort` is true if the user did not set
 * --visitors.
 */
async function teach(config: ClassConfig, isDefaultPort: boolean): Promise<void> {
	const { port, http, "base-port": basePort, "data-dir": folder } = config;
	const { visitors, "public-url": publicUrl } = config;

	// Students may have accounts on this machine. A folder that the teacher has prepared keeps its mode.
	const isPrepared = config.given.has("data-dir") && existsSync(folder);
	makeFolder(folder);
	if (!isPrepared) attempt(() => chmodSync(folder, OWNER_ONLY_FOLDER), undefined);

	// With --public-url a proxy expects a fixed port, so no others are tried.
	const portCount = isDefaultPort && publicUrl === null ? VISITORS_PORTS_TRIED : 1;
	const visitorsPorts = visitors === null ? [] : Array.from({ length: portCount }, (_, index) => visitors + index);
	const allIds = Array.from({ length: BUILT_IN_NODES + MAX_STUDENTS }, (_, index) => programNodeId(basePort, index));
	const ids = allIds.filter((id, index) => index < BUILT_IN_NODES || id + PORT_OFFSET <= 65_535);
	const invitation = new Invitation(config);
	const open = async (cluster: Cluster, { relay }: Programs): Promise<Classroom> => {
		const classroom = new Classroom({
			relay,
			folder,
			nodes: () => cluster.addresses.flatMap((node) => node.port ?? []),
			addNode: () => cluster.addStopped(),
			startNode: (id) => {
				cluster.start(id);
			},
			onChange: () => cluster.notify(),
		});
		cluster.lesson = () => ({
			invitation: invitation.command,
			students: classroom.students,
			removed: classroom.removed,
			save_problem: classroom.saveProblem,
		});
		cluster.remove = (id) => classroom.remove(id);
		cluster.merge = (id, into) => classroom.merge(id, into);
		invitation.onChange = () => cluster.notify();

		await classroom.restore(ids.slice(BUILT_IN_NODES));
		await classroom.open(port).catch(({ code }: NodeJS.ErrnoException) => {
			throw new CommandError(
				`port ${port} ${code === "EADDRINUSE" ? "is in use" : `cannot be used (${code})`}: choose another with --port${port < 1_024 ? ", 1024 or higher" : ""}`,
			);
		});
		return classroom;
	};

	const network = {
		nodes: BUILT_IN_NODES,
		ours: BUILT_IN_NODES,
		links: 3,
		http,
		"base-port": basePort,
		"data-dir": folder,
	};

	// The JSON format turns off the full-screen terminal view, which would hide the students' join command.
	const clusterConfig = readConfig(CLUSTER_OPTIONS, { ...network, "log-format": "pino" }, {});

	// Raise --max-links, because every student's node may dial a built-in node. Built-in nodes dial few nodes themselves,
	// so that the students carry the traffic.
	const nodeOptions = new Map(
		Object.entries({ "data-dir": folder, links: "0", "max-links": String(2 * MAX_STUDENTS) }),
	);

	const access = {
		"public-url": publicUrl,
		"http-host": config["http-host"],
		"http-no-password": config["http-no-password"],
		"http-allow": config["http-allow"],
		"http-password-file": config["http-password-file"],
	};
	const lesson = { ids, open, visitorsPorts, onReady: (chosenPort: number | null) => invitation.announce(chosenPort) };
	await runCluster({
		config: { ...clusterConfig, ...access },
		nodeOptions,
		command: builtInNodeCommand(nodeOptions),
		lesson,
	});
}

/**
 * The instructions for joining the class. They track this machine's address, which changes when a laptop joins the
 * room's Wi-Fi.
 */
class Invitation {
	onChange: () => void = () => {};
	readonly #config: ClassConfig;
	#host: string;

	constructor(config: ClassConfig) {
		this.#config = config;
		this.#host = reachableAddress(config["public-url"]);
	}

	get command(): string {
		return `node bin/gimps-node.js class --join ${this.#host}:${this.#config.port}`;
	}

	/** Prints the invitation now, and again whenever the address changes. */
	announce(visitorsPort: number | null): void {
		this.#print(visitorsPort);
		setInterval(() => {
			const host = reachableAddress(this.#config["public-url"]);
			if (host === this.#host) return;

			this.#host = host;
			process.stderr.write("this machine's address has changed; ");
			this.#print(visitorsPort);
			this.onChange();
		}, ADDRESS_CHECK_INTERVAL_MS).unref();
	}

	#print(visitors: number | null): void {
		const publicUrl = this.#config["public-url"];
		const browser =
			visitors === null ? [] : [`or, without installing anything, in a browser: ${reachableUrl(visitors, publicUrl)}`];
		const ownNode = `To join with their own node, they add: -- ${EXAMPLE_COMMAND}`;
		process.stderr.write(
			`${["students join with this command:", `  ${this.command}`, ...browser, ownNode].join("\n\n")}\n`,
		);
	}
}
