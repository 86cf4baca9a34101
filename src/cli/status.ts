// The command status: asks running nodes for their state, through their data folder or over HTTP,
// and prints it as text or as JSON.
// Values that a node does not report, because it is an older release or another program, are
// shown as "?". For a folder of `gimps-node work`, it prints the progress there instead
// (work/folder-report.ts).
import { setTimeout as sleep } from "node:timers/promises";
import stringWidth from "string-width";
import { attempt } from "../common/attempt.ts";
import { excerpt, sanitize } from "../common/printable-name.ts";
import { optionGroup, UsageError } from "../config/reading.ts";
import { httpRoot, integer } from "../config/values.ts";
import { hasChannel } from "../daemon/control/channel.ts";
import { MAX_READABLE_ID } from "../http/member-names.ts";
import {
	describeStage,
	formatShare,
	longTests,
	nameOfPeer,
	otherReservations,
	readState,
	type ShownSearch,
	type ShownState,
} from "../http/reading.ts";
import { fieldsOf, textOf } from "../http/schema.ts";
import { CommandError, onStopSignal } from "../platform/shutdown.ts";
import { LARGEST_EXPONENT } from "../search/exponents.ts";
import {
	askNodes,
	describeNoNode,
	LOCAL_NODE_OPTIONS,
	type NodeChoice,
	runningNodes,
	textOfAnswers,
} from "./local-nodes.ts";
import { duration } from "./terminal/format.ts";
import { briefOverviewLines, overviewLines } from "./terminal/overview-lines.ts";
import { canUseFullScreen } from "./terminal/style.ts";
import { truncate, openScreen, pad } from "./terminal/screen.ts";
import { defineCommand, parseFileArgument, switchOption } from "./command.ts";
import { checkFolder, isWorkFolder, workReport } from "./work/folder-report.ts";

/**
 * Longer than a dashboard waits for a node that does not answer, so that the other nodes are still
 * shown.
 */
const ANSWER_TIMEOUT_MS = 8_000;
const WATCH_INTERVAL_MS = 2_000;
/** The state of a node has about 10 KB. */
const MAX_ANSWER_BYTES = 16 * 1_048_576;
const MAX_NODES = 1_000;

/**
 * "largest" is the node's largest prime, "frontier" the lowest unresolved exponent, and "twice" the
 * share of the node's tests that checked a result.
 */
const COLUMNS = [
	"node",
	"name",
	"state",
	"largest",
	"frontier",
	"testing",
	"done",
	"to go",
	"tests/s",
	"twice",
	"peers",
	"keys",
];
/**
 * If the table is wider than the terminal, these columns are left out one by one, in this order.
 */
const OPTIONAL_COLUMNS = ["twice", "keys", "tests/s", "frontier", "to go", "peers"];
const GAP = "  ";
const MAX_NAME_WIDTH = 24;
const UNKNOWN = "?";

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
				describe: "HTTP port or address of a node or a dashboard, as with --http",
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
			.example("$0 status --http 8081 --json", "show a node that was started with --http 8081")
			.example("$0 status --dir ~/gimps", "show the progress of the work for GIMPS in this folder")
			.example("$0 status lab7:8080", "show a node on another computer"),
	handler: async (config, argv) => {
		const { http: root, exponent } = config;
		if (exponent !== null && (argv["http"] !== undefined || argv.json)) {
			throw new UsageError("--exponent asks the node in --data-dir, and prints text: give no address and no --json");
		}
		const isNodeNamed = argv["data-dir"] !== undefined || config.node !== null;
		const reportNodes = (maxWidth: number): Promise<string> => {
			if (config.given.has("http")) return nodesReport(root, argv.json, maxWidth);
			// The nodes of a cluster have no channel, and are shown by its dashboard.
			const local = runningNodes(config);
			if (isNodeNamed || (local.length > 0 && local.every(hasChannel))) return localReport(config, argv.json, maxWidth);
			return nodesReport(root, argv.json, maxWidth).catch(
				ifNoAnswer((message) => {
					if (local.length > 0) return localReport(config, argv.json, maxWidth);
					throw new CommandError(`${message}; ${describeNoNode(config)}`);
				}),
			);
		};
		// Without --dir or an address, the work in the current folder is shown if there is any,
		// followed by any running nodes.
		const isFolderGuessed = argv.dir === undefined && argv["http"] === undefined && isWorkFolder(".");
		const dir = isFolderGuessed ? "." : argv.dir;
		if (dir !== undefined) checkFolder(dir);
		const render = async (maxWidth: number): Promise<string> => {
			if (exponent !== null) return textOfAnswers(await askNodes(config, { command: "explain", exponent }));
			if (dir === undefined) return reportNodes(maxWidth);
			const explain = (message: string): string =>
				argv.json || runningNodes(config).length === 0 ? "" : `${message}\n`;
			const nodes = isFolderGuessed ? await reportNodes(maxWidth).catch(ifNoAnswer(explain)) : "";
			return workReport(dir, argv.json) + nodes;
		};
		if (argv.watch) await watch(render);
		else process.stdout.write(await render(process.stdout.columns || Number.POSITIVE_INFINITY));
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

async function localReport(choice: NodeChoice, isJson: boolean, maxWidth: number): Promise<string> {
	const answers = await askNodes(choice, { command: "state" });
	const problems = textOfAnswers(answers);
	const states = answers.flatMap(({ state }) => state ?? []);
	if (isJson) process.stderr.write(problems);
	if (isJson) return states.map((state) => `${JSON.stringify(state)}\n`).join("");
	return statusTable(states, maxWidth) + problems;
}

async function nodesReport(root: string, isJson: boolean, maxWidth: number): Promise<string> {
	const { states, silent } = await fetchStates(root);
	if (isJson) return states.map((state) => `${JSON.stringify(state)}\n`).join("");
	return statusTable(states, maxWidth) + silent.map((node) => `node ${node} does not answer\n`).join("");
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
		text = await render(screen?.size.columns ?? Number.POSITIVE_INFINITY).catch(
			ifNoAnswer((message) => `${message}\n`),
		);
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
	if (states.length === 0)
		throw new CommandError(`no node answers at ${root}: start one on the dashboard, or restart the cluster`);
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

/**
 * Returns a row for each node, followed by the progress of the whole search; for a single node
 * with long tests, its overview. reports: the nodes' answers, not yet validated.
 */
function statusTable(reports: readonly unknown[], maxWidth: number): string {
	const states = reports.map((state) => readState(state));
	const single = states.length === 1 ? states[0] : undefined;
	if (single?.hunt?.has_long_tests === true) return `${overviewLines(single).join("\n")}\n`;
	const overview = single === undefined ? [] : briefOverviewLines(single);
	const rows = [COLUMNS, ...states.map(rowOf)].map((row) => row.map(sanitize));
	const widths = COLUMNS.map((_, column) => Math.max(...rows.map((row) => stringWidth(row[column]!))));
	const shown = columnsThatFit(widths, maxWidth);
	const lines = rows.map((row) => shown.map((column) => pad(row[column]!, widths[column]!)).join(GAP));
	return [...lines, ...searchSummary(states), ...testLines(states).map(sanitize), ...linkLines(states), ...overview]
		.map((line) => `${line.trimEnd()}\n`)
		.join("");
}

function columnsThatFit(widths: readonly number[], maxWidth: number): number[] {
	let shown = COLUMNS.map((_, column) => column);
	const width = (): number => shown.reduce((sum, column) => sum + widths[column]! + GAP.length, -GAP.length);
	for (const name of OPTIONAL_COLUMNS)
		if (width() > maxWidth) shown = shown.filter((column) => COLUMNS[column] !== name);
	return shown;
}

function nodeName({ id, name }: ShownState): string {
	return id > MAX_READABLE_ID ? sanitize(name) : `node ${id}`;
}

function conditionOf({ awake, hunt }: ShownState): string {
	if (!awake) return "asleep";
	if (hunt?.paused != null) return "paused";
	return hunt?.is_leaving === true ? "leaving" : "awake";
}

function rowOf(state: ShownState): string[] {
	const { search, reported } = state;
	const ifReported = (field: string, text: string | number | null): string =>
		reported.has(field) ? String(text) : UNKNOWN;
	return [
		String(state.id),
		truncate(sanitize(state.name), MAX_NAME_WIDTH),
		ifReported("awake", conditionOf(state)),
		ifReported("biggest_prime", `M${state.biggest_prime}`),
		ifReported("search.frontier", search.frontier ?? "all done"),
		...testCells(state),
		ifReported("search.tests_per_second", search.tests_per_second),
		ifReported("search.share_done_twice", `${(100 * search.share_done_twice).toFixed(0)} %`),
		ifReported("peers", state.peers.size),
		ifReported("search.keys", keysOf(search)),
	];
}

/**
 * Returns three cells: the first test and the number of others, its progress, and its remaining
 * time.
 */
function testCells({
	reported,
	search: { testing, workers },
	awake,
	hunt,
}: ShownState): [test: string, done: string, toGo: string] {
	if (!reported.has("search.testing")) return [UNKNOWN, "", ""];
	const [first, ...more] = testing;
	if (first === undefined) return [workers === 0 || !awake ? "nothing" : "nothing now", "", ""];
	const { exponent, purpose, to_go: toGo } = first;
	const test = purpose === "search" ? `M${exponent}` : `M${exponent} (${purpose})`;
	return [
		more.length === 0 ? test : `${test} +${more.length}`,
		describeStage(first),
		hunt?.paused == null ? duration(toGo) : "",
	];
}

function keysOf({ keys, standing }: ShownSearch): string {
	// A key is trusted ("known") once enough of the results that it signed are confirmed. "(2 of 3)"
	// is the progress of the best untrusted key ("stranger").
	const bestConfirmed = Math.max(0, ...standing.map(({ confirmed = 0 }) => confirmed));
	const needed = standing.find(({ state }) => state === "stranger")?.confirmed_needed;
	const parts = [
		keys.known > 0 ? `${keys.known} trusted` : "",
		keys.stranger > 0
			? `${keys.stranger} untrusted${needed === undefined ? "" : ` (${bestConfirmed} of ${needed})`}`
			: "",
		keys.wrong > 0 ? `${keys.wrong} rejected` : "",
		keys.forked > 0 ? `${keys.forked} forked` : "",
	];
	return parts.filter((part) => part !== "").join(", ") || "none";
}

/**
 * Lists the long tests for which the table has no room, and the exponents that other machines have
 * reserved.
 */
function testLines(states: readonly ShownState[]): string[] {
	const running = states.flatMap((state) => {
		const tests = longTests(state).slice(0, state.search.workers);
		return tests.length < 2
			? []
			: tests.map(
					(test) => `M${test.exponent} ${describeStage(test)}, ${duration(test.to_go)} to go, on ${nodeName(state)}`,
				);
	});
	const reporter = bestInformed(states);
	const reserved = (reporter === undefined ? [] : otherReservations(reporter, states)).map(
		({ exponent, done, holder, isConnected, last_seen: at }) => {
			if (isConnected) return `M${exponent} ${formatShare(done)}, by ${holder}, connected`;
			return `M${exponent} ${formatShare(done)}, by ${holder}, last seen ${duration(Math.max(0, Date.now() / 1_000 - at))} ago`;
		},
	);
	const proofs = states.flatMap((state) =>
		state.search.proof_checks.map(
			({ exponent, done, to_go: toGo }) =>
				`M${exponent} ${formatShare(done)} checked, ${duration(toGo)} to go, on ${nodeName(state)}`,
		),
	);
	const titled = (title: string, lines: readonly string[]): string[] =>
		lines.map((line, index) => sanitize(pad(index === 0 ? title : "", 9) + line));
	return [...titled("tests", running), ...titled("proofs", proofs), ...titled("reserved", reserved)];
}

/** The node of the shared search with the most results. */
function bestInformed(states: readonly ShownState[]): ShownState | undefined {
	const inSharedSearch = states.filter(({ reported, search }) => reported.has("search.settled") && search.isShared);
	return inSharedSearch.toSorted((a, b) => b.search.records - a.search.records)[0];
}

/**
 * If the table has a single node, returns a line for each of its links (`ways`), which says how the
 * peer is reached.
 */
function linkLines([state, ...others]: readonly ShownState[]): string[] {
	if (state === undefined || others.length > 0 || state.ways.size === 0) return [];
	const shown = [...state.ways].map(([peer, { text, key }]) => {
		const name = nameOfPeer(state, peer);
		if (name !== undefined) return `         ${name}: ${text}`;
		return `         ${peer}: ${text}${key === "" ? "" : `, key ${key}`}`;
	});
	return ["links", ...shown].map(sanitize);
}

/** Returns the progress of the whole search. */
function searchSummary(states: readonly ShownState[]): string[] {
	const best = bestInformed(states);
	if (best === undefined) return [];
	const { gaps, from, to, settled, listed, verified_here, on_others_word } = best.search;
	const basis = `         ${verified_here} verified by that node, ${on_others_word} on other nodes' word`;
	const shown = gaps.map((gap) => `${gap.from} to ${gap.below - 1}${gap.is_held ? " (being tested)" : ""}`);
	const { factored, tested, double_checked: twice, primes, disputed } = settled;
	return [
		"",
		`range    from ${from} ${to === null ? "upwards" : `to ${to}`}, according to ${nodeName(best)}`,
		`done     ${factored} factored, ${tested} tested once, ${twice} double-checked, ${primes} prime, ${disputed} disputed`,
		...(best.reported.has("search.verified_here") ? [basis] : []),
		// Long tests are chosen at random from a wide window, so the spaces between them mean nothing.
		...(best.hunt?.has_long_tests === true || best.search.reservations.length > 0
			? []
			: [`gaps     ${shown.join(", ") || "none"}`]),
		...(listed === null ? [] : [`lists    ${listed}`]),
	];
}
