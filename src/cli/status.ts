// The command status: asks running nodes for their state, through their data folder or over HTTP,
// and prints it as text or as JSON, followed by the folders in which work waits (hunt-folders.ts).
// For a folder of `gimps-node work`, it prints the progress there instead
// (work/folder-report.ts).
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../common/attempt.ts";
import { excerpt } from "../common/printable-name.ts";
import { optionGroup, UsageError } from "../config/reading.ts";
import { httpRoot, integer } from "../config/values.ts";
import { hasChannel } from "../control/channel.ts";
import { fieldsOf, textOf } from "../common/schema.ts";
import { CommandError, onStopSignal } from "../platform/shutdown.ts";
import { LARGEST_EXPONENT } from "../search/exponents.ts";
import { huntFoldersReport } from "./hunt-folders.ts";
import {
	ask,
	askNodes,
	describeNoNode,
	LOCAL_NODE_OPTIONS,
	type NodeChoice,
	runningNodes,
	textOfAnswers,
} from "./local-nodes.ts";
import { withServiceProblems } from "./service/problems.ts";
import { statusTable } from "./terminal/status-table.ts";
import { canUseFullScreen } from "./terminal/style.ts";
import { truncate, openScreen } from "./terminal/screen.ts";
import { defineCommand, parseFileArgument, switchOption } from "./command.ts";
import { askWork, checkFolder, isWorkFolder, workReport } from "./work/folder-report.ts";

/**
 * Longer than a dashboard waits for a node that does not answer, so that the other nodes are still
 * shown.
 */
const ANSWER_TIMEOUT_MS = 8_000;
const WATCH_INTERVAL_MS = 2_000;
/** The state of a node has about 10 KB. */
const MAX_ANSWER_BYTES = 16 * 1_048_576;
const MAX_NODES = 1_000;

const STATUS_OPTIONS = optionGroup("Status:", {
	http: { help: "HTTP port or address of a node or a dashboard", fallback: "8080", read: httpRoot },
	...LOCAL_NODE_OPTIONS,
	exponent: {
		help: "ask the node in the data folder why this exponent is in its state",
		read: integer(2, LARGEST_EXPONENT),
	},
});

export const statusCommand = defineCommand(STATUS_OPTIONS, {
	command: "status [address]",
	describe: "Show the state of a running node",
	builder: (yargs) =>
		yargs
			.positional("address", {
				type: "string",
				describe: "--port of a node in the data folder, or HTTP port or address of a node or a dashboard",
			})
			.middleware((argv) => void (argv["http"] = argv["address"] ?? argv["http"]))
			.option("dir", {
				type: "string",
				coerce: parseFileArgument,
				describe:
					"show the progress of gimps-node work in this folder instead; default: the current folder, if it has such work",
			})
			.option("json", switchOption("print JSON, one line for each node"))
			.option("watch", switchOption("update the output every 2 seconds, until Ctrl-C"))
			.example("$0 status", "show the node that was started in this folder, or the nodes of `npm start`")
			.example("$0 status 5002", "show only the node that was started with --port 5002")
			.example("$0 status --http 8081 --json", "show a node that was started with --http 8081")
			.example("$0 status --dir ~/gimps", "show the progress of the work for GIMPS in this folder")
			.example("$0 status lab7:8080", "show a node on another computer"),
	handler: async (config, argv) => {
		const { http: root, exponent } = config;
		if (exponent !== null && (argv["http"] !== undefined || argv.json)) {
			throw new UsageError("--exponent asks the node in --data-dir, and prints text: give no address and no --json");
		}
		const isNodeNamed = argv["data-dir"] !== undefined || config.node !== null;
		const reportNodes = async (maxWidth: number): Promise<string> => {
			const ofPort = await reportOfPort(config, argv.address, argv.json, maxWidth);
			if (ofPort !== undefined) return ofPort;
			if (config.given.has("http")) return nodesReport(root, argv.json, maxWidth);
			// The nodes of a cluster have no channel, and are shown by its dashboard. Programs that ask
			// for JSON have always got the node on the default HTTP port.
			const local = runningNodes(config);
			const prefersLocal = !argv.json && local.length > 0 && local.every(hasChannel);
			if (isNodeNamed || prefersLocal) return localReport(config, argv.json, maxWidth);
			return nodesReport(root, argv.json, maxWidth).catch(
				ifNoAnswer((message) => {
					if (local.length > 0) return localReport(config, argv.json, maxWidth);
					throw new CommandError(`${describeNoNode(config)}; ${message}`);
				}),
			);
		};
		// Without --dir or an address, the work in the current folder is shown if there is any,
		// followed by any running nodes.
		const isFolderGuessed = argv.dir === undefined && argv["http"] === undefined && isWorkFolder(".");
		const dir = isFolderGuessed ? "." : argv.dir;
		if (dir !== undefined && argv.watch) checkFolder(dir);
		const renderState = async (maxWidth: number): Promise<string> => {
			if (dir !== undefined && !argv.watch) checkFolder(dir);
			if (exponent !== null) return textOfAnswers(await askNodes(config, { command: "explain", exponent }));
			if (dir === undefined) return reportNodes(maxWidth);
			const explain = (message: string): string =>
				argv.json || runningNodes(config).length === 0 ? "" : `${message}\n`;
			const nodes = isFolderGuessed ? await reportNodes(maxWidth).catch(ifNoAnswer(explain)) : "";
			return workReport(dir, argv.json, await askWork(dir)) + nodes;
		};
		const namedFolder = argv.dir ?? (argv["data-dir"] === undefined ? undefined : config["data-dir"]);
		const isRemote = config.given.has("http") && !/^\d+$/.test(argv.address ?? "");
		const shown = { folder: namedFolder && resolve(namedFolder), isJson: argv.json };
		const render = (maxWidth: number): Promise<string> =>
			isRemote ? renderState(maxWidth) : withServiceProblems(renderState(maxWidth), shown);
		const showsFolders = exponent === null && argv.dir === undefined && !config.given.has("http");
		const reportFolders = async (): Promise<string> => (showsFolders ? huntFoldersReport(config) : "");
		if (argv.watch) {
			await watch(async (maxWidth) => {
				const nodes = render(maxWidth).catch(ifNoAnswer((message) => `${message}\n`));
				return (await Promise.all([nodes, argv.json ? "" : reportFolders()])).join("");
			});
		}
		const folders = reportFolders();
		try {
			process.stdout.write(await render(process.stdout.columns || Number.POSITIVE_INFINITY));
		} finally {
			(argv.json ? process.stderr : process.stdout).write(await folders);
		}
	},
});

/**
 * Returns a handler for catch() that substitutes another report if no node answers. Any other error
 * is a bug, and is rethrown.
 */
function ifNoAnswer<Report>(report: (message: string) => Report): (error: unknown) => Report {
	return (error) => {
		if (error instanceof CommandError) return report(error.message);
		throw error;
	};
}

/**
 * Reports on the node in the data folder that listens for peers on this port. Returns undefined if
 * there is none, so that the address is one for HTTP.
 */
async function reportOfPort(
	choice: NodeChoice,
	address: string | undefined,
	isJson: boolean,
	maxWidth: number,
): Promise<string | undefined> {
	if (address === undefined || !/^\d+$/.test(address)) return undefined;
	const port = Number(address);
	const answers = await Promise.all(runningNodes(choice).map((folder) => ask(folder, { command: "state" })));
	const state = answers.find((answer) => fieldsOf(answer.state)["port"] === port)?.state;
	if (state !== undefined) return formatStates([state], isJson, maxWidth);

	// A folder is named after the port of its node, unless that has an --id.
	const named = { ...choice, node: port };
	const [folder] = runningNodes(named);
	if (folder === undefined) return undefined;
	if (hasChannel(folder)) return localReport(named, isJson, maxWidth);
	const dashboard = httpRoot(STATUS_OPTIONS.http.fallback);
	const inCluster = await fetchJson(`${dashboard}/${port}/state`).catch(ifNoAnswer(() => null));
	return inCluster === null ? localReport(named, isJson, maxWidth) : formatStates([inCluster], isJson, maxWidth);
}

function formatStates(states: readonly unknown[], isJson: boolean, maxWidth: number): string {
	return isJson ? states.map((state) => `${JSON.stringify(state)}\n`).join("") : statusTable(states, maxWidth);
}

async function localReport(choice: NodeChoice, isJson: boolean, maxWidth: number): Promise<string> {
	const answers = await askNodes(choice, { command: "state" });
	const problems = textOfAnswers(answers);
	const states = answers.flatMap(({ state }) => state ?? []);
	if (isJson) process.stderr.write(problems);
	return formatStates(states, isJson, maxWidth) + (isJson ? "" : problems);
}

async function nodesReport(root: string, isJson: boolean, maxWidth: number): Promise<string> {
	const { states, silent } = await fetchStates(root);
	const problems = silent.map((node) => `node ${node} does not answer\n`).join("");
	return formatStates(states, isJson, maxWidth) + (isJson ? "" : problems);
}

/**
 * Prints the report repeatedly: in place on a terminal, otherwise one after another. Keeps going if
 * no node answers, since one may start later.
 */
async function watch(render: (maxWidth: number) => Promise<string>): Promise<never> {
	let text = "";
	const draw = (): void => {
		const lines = text.trimEnd().split("\n");
		screen?.draw(lines.slice(0, screen.size.rows).map((line) => truncate(line, screen.size.columns)));
	};
	const screen = canUseFullScreen() ? openScreen({ onRedraw: draw, onQuit: () => process.exit(0) }) : undefined;
	onStopSignal(() => process.exit(0));
	for (;;) {
		text = await render(screen?.size.columns ?? Number.POSITIVE_INFINITY);
		if (screen === undefined) process.stdout.write(text);
		else draw();
		await sleep(WATCH_INTERVAL_MS);
	}
}

/** Reads the state of a node or, if the address is that of a dashboard, of all its nodes. */
async function fetchStates(root: string): Promise<{ states: unknown[]; silent: (number | string)[] }> {
	const single = await fetchJson(`${root}/state`);
	if (single !== null) return { states: [single], silent: [] };
	const list = (await fetchJson(`${root}/nodes`, true)) ?? [];
	const nodes = (list as readonly unknown[]).slice(0, MAX_NODES).map((node) => {
		const { id, url } = fieldsOf(node);
		return { id: typeof id === "number" ? id : null, url: excerpt(textOf(url)) };
	});
	const answers = await Promise.all(
		nodes.map(async ({ id }) => (id === null ? null : fetchJson(`${root}/${id}/state`))),
	);
	const states = answers.filter((state) => state !== null);
	if (states.length === 0) {
		throw new CommandError(`no node answers at ${root}: start one on the dashboard, or restart the cluster`);
	}
	return { states, silent: nodes.flatMap(({ id, url }, index) => (answers[index] === null ? (id ?? url) : [])) };
}

/**
 * Returns the JSON object or list at a URL, or null if the server answers with an error status such
 * as 404.
 */
async function fetchJson(url: string, isList = false): Promise<object | null> {
	const { origin } = new URL(url);
	const remedy = "start a cluster, or a node with --http PORT, and give its HTTP port with --http";
	const chunks: Uint8Array[] = [];
	let bytes = 0;
	try {
		const response = await fetch(url, { signal: AbortSignal.timeout(ANSWER_TIMEOUT_MS) });
		if (!response.ok) return null;
		for await (const chunk of response.body ?? []) {
			if ((bytes += chunk.length) > MAX_ANSWER_BYTES) break;
			chunks.push(chunk);
		}
	} catch (error) {
		const cause = error instanceof Error && error.cause instanceof Error ? error.cause.message : String(error);
		throw new CommandError(`nothing answers at ${origin} (${cause}): ${remedy}`);
	}
	const value = attempt((): unknown => {
		const parsed: unknown = JSON.parse(Buffer.concat(chunks).toString());
		// Throws if the value is nested too deeply to be printed.
		JSON.stringify(parsed, null, 1);
		return parsed;
	}, null);
	if (typeof value === "object" && value !== null && Array.isArray(value) === isList) return value;
	throw new CommandError(`another program answers at ${origin}, not a node: ${remedy}`);
}
