// The `judge` command: runs a conformance test (teaching/judge/) on a node that a user has written, and prints the
// report on stdout. The checks are grouped into levels of increasing difficulty. The exit code is 0 if all of them
// pass. Ctrl-C also stops the processes that it has started. Given files instead of a command, it grades their
// functions (judge-files.ts).
import { sanitize } from "../../common/printable-name.ts";
import { NODE_OPTIONS } from "../../options/options.ts";
import { closestMatch } from "../../common/closest-match.ts";
import { optionGroup, parseOption, UsageError } from "../../options/reading.ts";
import { integer, oneOf, path } from "../../options/values.ts";
import { type Layout, LAYOUTS } from "../../teaching/grading/layouts.ts";
import {
	CHECK_IDS,
	type CheckId,
	CHECKS,
	checksUpTo,
	UNTESTED_RULES,
	type Part,
	PARTS,
	PART_TITLES,
} from "../../teaching/judge/checks.ts";
import { judge, type Verdict } from "../../teaching/judge/judge.ts";
import type { Entry } from "../../teaching/judge/conversation.ts";
import type { Outcome } from "../../teaching/judge/trial.ts";
import { untilInterrupted } from "../../platform/shutdown.ts";
import { GENERATE_INTERVAL_MS } from "../../protocol/base/limits.ts";
import { parseMessage } from "../../protocol/messages/parse.ts";
import { chooseStyle, createPaint } from "../terminal/style.ts";
import { defineCommand, EXAMPLE_COMMAND, NODE_COMMAND_HINT, nodeCommand, switchOption } from "../command.ts";

const ONE_AT_A_TIME =
	"the command overwrites the running program, so its copies must run one at a time: build it beforehand to save minutes";

const TOO_BUSY =
	"The machine was too busy to judge the levels marked --, so your node may well pass them. Close other programs, and run the judge again.";

/** How long the checks up to each level usually take, for the message at the start. Level 5 has two parts. */
const USUAL_SECONDS: Readonly<Record<Part, number>> = { 1: 3, 2: 12, 3: 20, 4: 20, "5a": 40, "5b": 40, 6: 45, 7: 45 };
const MAX_LEVEL = PARTS.at(-1);
const paint = createPaint(chooseStyle("pretty", { isTerminal: process.stdout.isTTY }) === "coloured");

const JUDGE_OPTIONS = {
	...optionGroup("Judge:", {
		// The default stops at level 6, so that nodes that passed before level 7 was added still pass.
		level: {
			help: `highest level to test, from 1 to ${MAX_LEVEL}; level 5 consists of 5a and 5b`,
			fallback: "6",
			read: parseLevel,
		},
		check: { help: "instead of --level, run one check, by its name in the report, such as redials", read: parseCheck },
		"start-within": {
			help: "seconds to wait for the node to listen on its port",
			fallback: "100",
			read: integer(1, 3_600),
		},
	}),
	...optionGroup("Timing that the node is expected to follow:", {
		"ping-every": NODE_OPTIONS["ping-every"],
		"evict-every": NODE_OPTIONS["evict-every"],
		"stale-after": NODE_OPTIONS["stale-after"],
		"generate-every": {
			...NODE_OPTIONS["generate-every"],
			help: "seconds between prime searches",
			fallback: String(GENERATE_INTERVAL_MS / 1_000),
		},
	}),
};

const PROGRAM_OPTIONS = [...Object.keys(JUDGE_OPTIONS), "network"].map((name) => `--${name}`);

/** Parses --level. A level with several parts stands for its last part: 5 means 5b. */
function parseLevel(text: string): Part {
	const part = PARTS.findLast((candidate) => candidate === text || String(Number.parseInt(candidate)) === text);
	if (part === undefined) {
		throw new Error(`must be a whole number from 1 to ${MAX_LEVEL}, 5a or 5b (levels 8 to 11 require judge --network)`);
	}
	return part;
}

function parseCheck(text: string): CheckId {
	const id = CHECK_IDS.find((candidate) => candidate === text);
	const suggestion = closestMatch(text, CHECK_IDS);
	if (id === undefined) throw new Error(`must be ${suggestion ?? `one of ${CHECK_IDS.join(", ")}`}`);
	return id;
}

export const judgeCommand = defineCommand(JUDGE_OPTIONS, {
	command: "judge [files..]",
	describe: "Grade respond files, or test a complete node against the protocol",
	completions: { feedback: [], template: [], hints: ["1", "2", "3"], layout: Object.keys(LAYOUTS) },
	builder: (yargs) =>
		yargs
			.positional("files", {
				type: "string",
				array: true,
				describe: "Python, TypeScript or JavaScript files, or folders or zip archives of them",
			})
			.option("csv", switchOption("with files: print the report as CSV"))
			.option("feedback", {
				type: "string",
				requiresArg: true,
				describe:
					"with files: write a feedback file for each student to this folder, or to FOLDER-2 and so on if it is not empty",
				coerce: (text: unknown) => parseOption(path, { source: "--feedback", text: String(text) }),
			})
			.option("template", {
				type: "string",
				requiresArg: true,
				describe:
					"with files: the file, folder or zip that students started from (base code); its unchanged files earn no points",
				coerce: (text: unknown) => parseOption(path, { source: "--template", text: String(text) }),
			})
			.option("hints", {
				type: "string",
				requiresArg: true,
				describe: "with one file: how many hints to print; 1: the idea (default), 2: the names to use, 3: the code",
				coerce: (text: unknown) => parseOption(integer(0, 9), { source: "--hints", text: String(text) }),
			})
			.option("layout", {
				type: "string",
				requiresArg: true,
				describe:
					"how to split a folder or zip into students: auto (default), canvas, moodle, blackboard, gradescope, folders (each file or subfolder), or files (each solution)",
				coerce: (text: unknown) =>
					parseOption(oneOf(Object.keys(LAYOUTS) as Layout[]), { source: "--layout", text: String(text) }),
			})
			.option("json", switchOption("print the report as one JSON object"))
			.option(
				"network",
				switchOption("test 25 copies as a network (levels 8 to 11); ignores --level, --check and the timing options"),
			)
			.usage(
				"$0 judge [--csv | --json] FILE...\n$0 judge [options] -- COMMAND ARGS\n\nFiles are checked against the rules of the exercise. They are not sandboxed: they can use the network.\n\nIn ARGS, {port} is replaced by the node's port, {peers} by the ports of its peers (such as 5002,5003), and {folder} by an empty folder.",
			),
	examples: [
		["$0 judge respond.py", "show which rules pass, with advice on the next one"],
		["$0 judge --csv submissions", "print a row for each submission in a folder"],
		[`$0 judge --level 1 -- ${EXAMPLE_COMMAND}`, "test only whether it answers PING"],
		[`$0 judge --check redials -- ${EXAMPLE_COMMAND}`, "run a single check"],
		[`$0 judge --network -- ${EXAMPLE_COMMAND}`, "measure the reach, speed and traffic of a message among 25 copies"],
		['$0 judge -- ./node --port "{port}" --peers "{peers}"', "test levels 1 to 6"],
	],
	handler: async (config, argv) => {
		const command = nodeCommand(argv);
		const { files = [] } = argv;
		if (files.length > 0) {
			const programOption = command.length > 0 ? "-- COMMAND" : PROGRAM_OPTIONS.find((name) => argv[name.slice(2)]);
			if (programOption !== undefined) {
				throw new UsageError(`judge: ${NODE_COMMAND_HINT}; ${programOption} does not apply to files`);
			}
			if (argv.csv && argv.json) throw new UsageError("judge: pass either --csv or --json, not both");

			const { judgeFiles } = await import("./judge-files.ts");
			const format = (["csv", "json"] as const).find((name) => argv[name]) ?? "text";
			const { layout = "auto", feedback, template, hints = 1 } = argv;
			return judgeFiles(files, { format, layout, feedback, template, hints }, paint);
		}

		if (command.length === 0) {
			throw new UsageError(`judge: pass a file that defines respond, or ${NODE_COMMAND_HINT}`);
		}
		if (argv.csv) throw new UsageError("judge: --csv applies only to files; use --json for a complete node");

		const fileOption = (["layout", "feedback", "template", "hints"] as const).find((name) => argv[name] !== undefined);
		if (fileOption !== undefined) throw new UsageError(`judge: --${fileOption} applies only to files: remove it`);
		if (argv.network) return judgeAsNetwork(command, config["start-within"] * 1_000, argv.json);

		const checks = config.check === null ? checksUpTo(config.level) : [config.check];
		const startedAt = performance.now();

		if (!argv.json) {
			const count = checks.length === 1 ? "1 check" : `${checks.length} checks in parallel`;
			const usual = USUAL_SECONDS[config.check === null ? config.level : CHECKS[config.check].part];
			process.stderr.write(`running ${count}: about ${usual} s, and up to about two minutes if many fail\n`);
		}

		let finished = 0;
		let isSlow = false;
		const onSlowStart = (reason: string): void => {
			if (!argv.json && !isSlow) {
				process.stderr.write(`${reason}. The startup timeout is ${config["start-within"]} s (--start-within)\n`);
			}
			isSlow = true;
		};

		const showsProgress = !argv.json && process.stderr.isTTY;
		const verdict = await untilInterrupted((signal) =>
			judge({
				command,
				checks,
				startWithinMs: config["start-within"] * 1_000,
				periods: config,
				signal,
				onSlowStart,
				onProgramInUse: () => process.stderr.write(`${ONE_AT_A_TIME}\n`),
				onOutcome: () => showsProgress && process.stderr.write(`\r${++finished} of ${checks.length} `),
			}),
		);
		if (showsProgress) process.stderr.write("\r");
		if (verdict === undefined) return;

		const seconds = (performance.now() - startedAt) / 1_000;
		process.stdout.write(argv.json ? jsonReport(verdict, seconds) : textReport(verdict, seconds, process.stdout.isTTY));
		process.exitCode = hasPassed(verdict) ? 0 : 1;
	},
});

/** Measures a network of the user's nodes, and compares it with gimps-node and with plain flooding. */
async function judgeAsNetwork(command: readonly string[], startWithinMs: number, isJson: boolean): Promise<void> {
	const { judgeNetwork } = await import("../../teaching/judge/network.ts");
	const report = (text: string): void => {
		process.stderr.write(`${text}\n`);
	};

	const verdict = await untilInterrupted((signal) => judgeNetwork({ command, startWithinMs, signal, report }));
	if (verdict === undefined) return;

	const { levels, saw } = verdict;
	const lines = levels.flatMap(({ level, sentence, passed, judged, yours, ours, flood }) => {
		const failure = judged ? paint.tone.error("FAIL") : paint.dim("--  ");
		const mark = passed ? paint.green("ok  ") : failure;
		const others = paint.dim(`gimps-node: ${ours}   plain flood: ${flood}`);
		return [`  ${mark} Level ${level}: ${sentence}`, `         yours: ${yours}   ${others}`];
	});
	const passed = levels.every((level) => level.passed);
	if (!passed) lines.push("", "What the judge saw:", ...saw.map((seen) => `  ${seen}`));
	if (levels.some(({ judged }) => !judged)) lines.push("", TOO_BUSY);
	process.stdout.write(isJson ? `${JSON.stringify({ passed, levels, saw })}\n` : `${lines.join("\n")}\n`);
	process.exitCode = passed ? 0 : 1;
}

/** How many entries of a failed check's transcript (the messages between the node and the judge) are printed. */
const MAX_SHOWN_ENTRIES = 12;
const MAX_SHOWN_CHARACTERS = 200;
const MAX_OUTPUT_LINES = 12;
/** The number of fields in a base protocol message. A message with more is shown as JSON instead of abbreviated. */
const BASE_PROTOCOL_FIELDS = 6;

function hasPassed({ checks }: Verdict): boolean {
	return checks.every(({ outcome }) => outcome.is === "passed");
}

function jsonReport(verdict: Verdict, seconds: number): string {
	const { checks, failedNodes } = verdict;
	const rows = checks.map(({ outcome, ...check }) => {
		const { is, ...rest } = outcome;
		if (!("conversation" in rest)) return { ...check, outcome: is, ...rest };
		const conversation = rest.conversation.map(({ parsed: _parsed, ...entry }) => ({
			...entry,
			at: Math.round(entry.at),
		}));
		return { ...check, outcome: is, ...rest, conversation };
	});
	const crashes = failedNodes.flatMap(({ isCrashed, ending, stderr }) => (isCrashed ? { ending, stderr } : []));
	return `${JSON.stringify({ passed: hasPassed(verdict), seconds: Math.round(seconds * 10) / 10, checks: rows, crashes, left_out: UNTESTED_RULES })}\n`;
}

/** Formats the verdict as text. On a terminal a passed level takes one line, so that the failures stay in view. */
function textReport({ checks, failedNodes }: Verdict, seconds: number, isTerminal: boolean): string {
	const parts = [...Map.groupBy(checks, ({ part }) => part)].map(([part, partChecks]) => {
		const title = paint.bold(`Level ${part}: ${PART_TITLES[part]}`);
		const isFolded = isTerminal && partChecks.length > 1 && partChecks.every(({ outcome }) => outcome.is === "passed");
		if (isFolded) return `${title}  ${paint.green("ok")}, all ${partChecks.length} checks\n`;
		return `${title}\n${partChecks.map(checkReport).join("")}`;
	});

	// Avoid repeating output: show each distinct stderr of the crashed nodes once, and only one of the other nodes, since
	// all run the same program.
	const withOutput = failedNodes.filter(
		({ isCrashed, stdout, stderr }) => isCrashed || (stdout + stderr).trim() !== "",
	);
	const outputs = [...new Map(withOutput.map((node) => [node.isCrashed ? node.stderr : null, node])).values()].map(
		formatOutput,
	);
	const count = (is: Outcome["is"]): number => checks.filter(({ outcome }) => outcome.is === is).length;
	const summary = `${count("passed")} passed, ${count("failed")} failed, ${count("not reached")} not reached, in ${seconds.toFixed(0)} s`;
	const legend =
		"\nIn a conversation, > marks what your node did, and < what the judge did as the peer with the id shown; (n) is the connection number.\n";
	return `${[...parts, ...outputs].join("\n")}${count("failed") > 0 ? legend : ""}\n${summary}\n`;
}

function checkReport({ id, sentence, section, outcome }: Verdict["checks"][number]): string {
	if (outcome.is === "passed") return `  ${paint.green("ok  ")} ${sentence}\n`;
	const where = paint.dim(`[${id}; read docs/protocol/base.md, section ${section}]`);
	if (outcome.is === "not reached") {
		return `  ${paint.dim("--  ")} ${sentence}\n         not reached: ${outcome.reason}   ${where}\n`;
	}

	const shown = outcome.conversation.slice(0, MAX_SHOWN_ENTRIES).map((entry) => `         ${formatEntry(entry)}\n`);
	const hidden = outcome.conversation.length - MAX_SHOWN_ENTRIES;
	const more = hidden > 0 ? `         ... ${hidden} more\n` : "";
	return `  ${paint.tone.error("FAIL")} ${sentence}\n         but ${outcome.reason}   ${where}\n${shown.join("")}${more}`;
}

function formatEntry({ at, by, peer, link, what, text }: Entry): string {
	const shown = what === "says" ? (abbreviate(text) ?? sanitize(text)) : what;
	const cut = shown.length > MAX_SHOWN_CHARACTERS ? `${shown.slice(0, MAX_SHOWN_CHARACTERS)} ...` : shown;
	return `${paint.dim(`${(at / 1_000).toFixed(3).padStart(7)} s  ${peer} (${link})`)} ${by === "node" ? ">" : "<"} ${cut}`;
}

/**
 * Abbreviates a message. Returns null if the user should see the JSON, because the message is invalid or has an unusual
 * type or fields.
 */
function abbreviate(text: string): string | null {
	const read = parseMessage(text);
	if (read.kind !== "message" || Object.keys(JSON.parse(text) as object).length > BASE_PROTOCOL_FIELDS) return null;
	const { msg_type: type, msg_id, msg_forwarder: forwarder, msg_originator: originator, ttl } = read.message;
	if (read.message.msg_type === "PRIME") {
		return `PRIME  data ${read.message.data}, ttl ${ttl}, msg_id ${msg_id}, originator ${originator}, forwarder ${forwarder}`;
	}
	return ttl === 0 && (type === "PING" || type === "PONG")
		? `${type}   msg_id ${msg_id}, forwarder ${forwarder}`
		: null;
}

/** Returns the last lines that a node wrote, and how it ended. */
function formatOutput({ isCrashed, ending, stdout, stderr }: Verdict["failedNodes"][number]): string {
	const texts = [stdout, stderr].filter((text) => text.trim() !== "");
	const lines = texts.flatMap((text) => text.trimEnd().split("\n")).slice(-MAX_OUTPUT_LINES);
	const what = lines.length === 0 ? "wrote nothing" : "wrote:";
	return `A node ${isCrashed ? ending : "kept running"}, and ${what}\n${lines.map((text) => `  | ${text}\n`).join("")}`;
}
