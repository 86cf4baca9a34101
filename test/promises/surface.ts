// Collects everything that other programs can rely on: commands, options and their values, HTTP
// routes, log lines and metrics. The table of the last release is surface.json. At each release it
// is updated with
//   node test/promises/surface.ts > test/promises/surface.json
import { pathToFileURL } from "node:url";
import yargs from "yargs";
import { loadCommands } from "../../src/cli/commands.ts";
import { WORK_METRICS } from "../../src/cli/work/metrics-file.ts";
import type { Options } from "../../src/options/reading.ts";
import { logicalCores } from "../../src/platform/resources.ts";
import { LOG_LINES } from "../../src/daemon/logging/log-lines.ts";
import { CLUSTER_COMMANDS, NODE_ENDPOINTS } from "../../src/http/contract.ts";
import { createNodeMetrics } from "../../src/http/metrics.ts";
import { NODE_WARNING_KINDS, WORK_WARNING_KINDS } from "../../src/status/warning-kinds.ts";
import { IDLE, FakeNode } from "../http/fake-node.ts";

interface Option {
	/** The value if the option is not given. */
	readonly default: string | null;
	/** Those of TEXTS that the option accepts, separated by spaces. */
	readonly takes: string;
}

export interface Surface {
	/** The options by their command and name. */
	readonly options: Readonly<Record<string, Readonly<Record<string, Option>>>>;
	/** The arguments and options in the help of each command. */
	readonly words: Readonly<Record<string, readonly string[]>>;
	/** The routes of a node, which a cluster serves below the node's port, and those of a cluster. */
	readonly routes: readonly string[];
	/** For example "info: listening". */
	readonly log: readonly string[];
	/** For example "gimps_node_links gauge", "gimps_node_keys{standing}" for each label, and each kind of warning. */
	readonly metrics: readonly string[];
}

/** Each of these texts is tried as a value of every option. */
const TEXTS = [
	..."0 1 2 5 0.5 1.5 10 64 300 5001 65535 1000003 true false public lab1 lab1:5001 127.0.0.1 127.0.0.1:5001 0.0.0.0 ::1 [::1]:5001".split(
		" ",
	),
	..."5001,lab1:5002 http://lab1:8080 some/folder Euclid shared alone auto ll prp trace debug info warn error silent pretty json".split(
		" ",
	),
	..."native-512 wasm-fma-256 wasm-fma-128 wasm-128".split(" "),
];

export async function surface(): Promise<Surface> {
	const commands = await loadCommands(undefined);
	const [options, words]: [Record<string, Record<string, Option>>, Record<string, string[]>] = [{}, {}];
	for (const { addTo, options: table, examples } of commands) {
		const parser = addTo(yargs()).scriptName("gimps-node").exitProcess(false).wrap(null);
		const name = String(
			(parser as unknown as { getInternalMethods(): Internals })
				.getInternalMethods()
				.getCommandInstance()
				.getCommands()[0],
		);
		const help = await new Promise<string>(
			(resolve) => void parser.parse([name, "--help"], (_: unknown, __: unknown, text: string) => resolve(text)),
		);

		options[name] = Object.fromEntries(
			Object.entries(table).map(([option, { fallback = null, read }]) => [
				option,
				{
					default: portableDefault(name, option, fallback),
					takes: TEXTS.filter((text) => takes(read, text)).join(" "),
				},
			]),
		);

		const text = [help, ...examples.flat()].join("\n");
		words[name] = [...new Set([...text.matchAll(/--[a-z][\w-]*|[<[][a-z]\w*[>\]]/g)].map(([word]) => word))]
			.filter((word) => !/^\[(string|boolean|number|default|required)\]$/.test(word))
			.toSorted();
	}

	const fake = new FakeNode(5_001, {
		search: {
			...IDLE,
			testing: [
				{
					exponent: 9_689,
					iteration: 1,
					iterations: 2,
					ms_per_iteration: 1,
					eta: 1,
					purpose: "search",
					stage: "LL",
					done: 0.5,
					to_go: 1,
				},
			],
		},
	});
	const text = await createNodeMetrics(fake).text();
	return {
		options,
		words,
		routes: [
			...Object.entries(NODE_ENDPOINTS).map(([method, verb]) => `${verb} /${method}`),
			"GET /cluster/",
			...Object.entries(CLUSTER_COMMANDS).map(
				([command, parameters]) => `POST /cluster/${withParameterPatterns([command, ...parameters].join("/"))}`,
			),
			"ALL /cluster/*",
		],
		log: Object.values(LOG_LINES)
			.map(({ level, text: line }) => `${level}: ${line}`)
			.toSorted(),
		metrics: [
			...metricsIn(text),
			...Object.keys(NODE_WARNING_KINDS).map((kind) => `gimps_node_warnings{kind=${kind}}`),
			...WORK_METRICS.map(([name, , , label = ""]) => `gimps_work_${name}{${label}}`),
			...Object.keys(WORK_WARNING_KINDS).map((kind) => `gimps_work_warnings{kind=${kind}}`),
		],
	};
}

/**
 * Replaces the placeholders MS and NODE in a route with the patterns that surface.json records for
 * them.
 */
function withParameterPatterns(command: string): string {
	const [node, one, other] = ["node", "one", "other"].map((name) => `:${name}{[0-9]{1,16}}`);
	return command.replace("MS", ":ms{[0-9]{1,4}}").replace("NODE/NODE", `${one}/${other}`).replace("NODE", node!);
}

interface Internals {
	getCommandInstance(): { getCommands(): readonly string[] };
}

/** The table must be the same on every machine. */
export function portableDefault(command: string, option: string, fallback: string | null): string | null {
	return command === "torture" && option === "workers" && fallback === String(logicalCores()) ? "all" : fallback;
}

function takes(read: Options[string]["read"], text: string): boolean {
	try {
		read(text);
		return true;
	} catch {
		return false;
	}
}

function metricsIn(text: string): string[] {
	const types = [...text.matchAll(/^# TYPE (gimps_node_\w+) (\w+)$/gm)].map(([, name, type]) => `${name} ${type}`);
	const labels = [...text.matchAll(/^(gimps_node_\w+)\{([^}]*)\}/gm)].flatMap(([, name, all = ""]) =>
		[...all.matchAll(/(\w+)="/g)].map(([, label]) => `${name}{${label}}`),
	);
	return [...new Set([...types, ...labels])].toSorted();
}

if (process.argv[1] !== undefined && import.meta.url === pathToFileURL(process.argv[1]).href) {
	process.stdout.write(`${JSON.stringify(await surface(), null, "\t")}\n`);
}
